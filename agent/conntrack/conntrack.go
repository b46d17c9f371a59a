package conntrack

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// Messages and attributes of linux/netfilter/nfnetlink_conntrack.h.
const (
	messageGet, messageDelete = 1, 2

	tupleOriginal, tupleReply                   = 1, 2
	tupleIP, tupleProtocol                      = 1, 2
	sourceIP, destinationIP                     = 1, 2
	protocolNumber, sourcePort, destinationPort = 1, 2, 3

	headerBytes = 4 // struct nfgenmsg
)

// Client queries the kernel. It needs CAP_NET_ADMIN, and is not safe for concurrent use.
type Client struct {
	conn   *netlink.Conn
	buffer [4096]byte
}

// Open returns a Client, which the caller must close.
func Open() (*Client, error) {
	conn, err := netlink.Dial(unix.NETLINK_NETFILTER, nil)
	if err != nil {
		return nil, fmt.Errorf("open connection tracking: %w", err)
	}
	return &Client{conn: conn}, nil
}

// Close releases the Client's socket.
func (c *Client) Close() error { return c.conn.Close() }

// Destination returns the address to which client sent a datagram that has arrived at local.
func (c *Client) Destination(client, local netip.AddrPort) (netip.AddrPort, error) {
	_, err := c.conn.Send(newRequest(messageGet, 0, encodeTuple(tupleReply, local, client)))
	var entry []byte
	if err == nil {
		entry, err = c.receiveOne()
	}
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("find the destination of a datagram: %w", err)
	}
	_, to := originalTuple(entry)
	return to, nil
}

// receiveOne returns the body of a response, which the kernel has queued during the request. Conn.Receive would wait
// for more, because the kernel marks a single entry as one of several parts.
func (c *Client) receiveOne() ([]byte, error) {
	raw, err := c.conn.SyscallConn()
	if err != nil {
		return nil, err
	}
	var n int
	closed := raw.Control(func(fd uintptr) { n, err = unix.Read(int(fd), c.buffer[:]) })
	if err := errors.Join(closed, err); err != nil {
		return nil, err
	}
	if n < unix.NLMSG_HDRLEN+headerBytes {
		return nil, unix.EBADMSG
	}
	body := c.buffer[unix.NLMSG_HDRLEN:n]
	if binary.NativeEndian.Uint16(c.buffer[4:]) == unix.NLMSG_ERROR {
		return nil, unix.Errno(-int32(binary.NativeEndian.Uint32(body)))
	}
	return body, nil
}

// Forget deletes the entries from one network to another, so that current rules apply to their next datagrams.
func (c *Client) Forget(sources, destinations netip.Prefix) error {
	entries, err := c.conn.Execute(newRequest(messageGet, netlink.Dump, nil))
	if err != nil {
		return fmt.Errorf("list tracked flows: %w", err)
	}
	for _, entry := range entries {
		if from, to := originalTuple(entry.Data); sources.Contains(from.Addr()) && destinations.Contains(to.Addr()) {
			_, err := c.conn.Execute(newRequest(messageDelete, netlink.Acknowledge, encodeTuple(tupleOriginal, from, to)))
			if err != nil && !errors.Is(err, unix.ENOENT) {
				return fmt.Errorf("delete a tracked flow: %w", err)
			}
		}
	}
	return nil
}

func newRequest(kind netlink.HeaderType, flags netlink.HeaderFlags, attributes []byte) netlink.Message {
	return netlink.Message{
		Header: netlink.Header{Type: unix.NFNL_SUBSYS_CTNETLINK<<8 | kind, Flags: netlink.Request | flags},
		Data:   append([]byte{unix.AF_INET, unix.NFNETLINK_V0, 0, 0}, attributes...)}
}

func encodeTuple(direction uint16, from, to netip.AddrPort) []byte {
	encode := func(all ...netlink.Attribute) []byte {
		data, _ := netlink.MarshalAttributes(all) // fails only for a wrong Length, and none is set
		return data
	}
	nest := func(kind uint16, all ...netlink.Attribute) netlink.Attribute {
		return netlink.Attribute{Type: kind | netlink.Nested, Data: encode(all...)}
	}
	return encode(nest(direction,
		nest(tupleIP, netlink.Attribute{Type: sourceIP, Data: from.Addr().Unmap().AsSlice()},
			netlink.Attribute{Type: destinationIP, Data: to.Addr().Unmap().AsSlice()}),
		nest(tupleProtocol, netlink.Attribute{Type: protocolNumber, Data: []byte{unix.IPPROTO_UDP}},
			netlink.Attribute{Type: sourcePort, Data: binary.BigEndian.AppendUint16(nil, from.Port())},
			netlink.Attribute{Type: destinationPort, Data: binary.BigEndian.AppendUint16(nil, to.Port())})))
}

// originalTuple returns the addresses of an entry before NAT, or zero values if it is not for UDP.
func originalTuple(entry []byte) (from, to netip.AddrPort) {
	tuple := attribute(entry[min(headerBytes, len(entry)):], tupleOriginal)
	ips, protocol := attribute(tuple, tupleIP), attribute(tuple, tupleProtocol)
	if number := attribute(protocol, protocolNumber); len(number) != 1 || number[0] != unix.IPPROTO_UDP {
		return from, to
	}
	address := func(ip, port []byte) netip.AddrPort {
		if len(ip) != 4 || len(port) != 2 {
			return netip.AddrPort{}
		}
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte(ip)), binary.BigEndian.Uint16(port))
	}
	return address(attribute(ips, sourceIP), attribute(protocol, sourcePort)),
		address(attribute(ips, destinationIP), attribute(protocol, destinationPort))
}

// attribute returns the value of an attribute in data, or nil.
func attribute(data []byte, kind uint16) []byte {
	decoder, err := netlink.NewAttributeDecoder(data)
	for err == nil && decoder.Next() {
		if decoder.Type() == kind {
			return decoder.Bytes()
		}
	}
	return nil
}

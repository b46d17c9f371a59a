package udp

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// socketBufferBytes absorbs bursts. The kernel caps it at net.core.rmem_max.
const socketBufferBytes = 2 << 20

// listenAddresses returns the addresses for a public port. Port 53 leaves loopback to the host's own resolver, such as
// systemd-resolved, so it needs a socket for each other address.
func listenAddresses(host string, port int) ([]string, error) {
	if port != 53 || host != "" && !net.ParseIP(host).IsUnspecified() {
		return []string{net.JoinHostPort(host, strconv.Itoa(port))}, nil
	}
	own, err := net.InterfaceAddrs()
	var all []string
	for _, address := range own {
		if network, ok := address.(*net.IPNet); ok && network.IP.IsGlobalUnicast() {
			all = append(all, net.JoinHostPort(network.IP.String(), strconv.Itoa(port)))
		}
	}
	return all, err
}

// listen opens a socket that reports the destination of each datagram.
func listen(ctx context.Context, address string) (*net.UDPConn, error) {
	config := net.ListenConfig{Control: func(network, _ string, raw syscall.RawConn) (err error) {
		level, option := unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO // it also covers IPv4 on a socket for both
		if network == "udp4" {
			level, option = unix.IPPROTO_IP, unix.IP_PKTINFO
		}
		closed := raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), level, option, 1) })
		return cmp.Or(closed, err)
	}}
	conn, err := config.ListenPacket(ctx, "udp", address)
	if err != nil {
		return nil, err
	}
	socket := conn.(*net.UDPConn)
	_ = socket.SetReadBuffer(socketBufferBytes) // the default works too
	return socket, nil
}

// destinationIn returns the address in the control message of a datagram, or the zero value.
func destinationIn(control []byte) netip.Addr {
	if len(control) < unix.SizeofCmsghdr {
		return netip.Addr{}
	}
	switch header, data, _, _ := unix.ParseOneSocketControlMessage(control); { // data is empty after an error
	case header.Level == unix.IPPROTO_IP && len(data) >= unix.SizeofInet4Pktinfo:
		return netip.AddrFrom4([4]byte(data[8:]))
	case header.Level == unix.IPPROTO_IPV6 && len(data) >= unix.SizeofInet6Pktinfo:
		return netip.AddrFrom16([16]byte(data))
	}
	return netip.Addr{}
}

// sentFrom returns the control message that sets a datagram's source. Without it, a host with several addresses would
// choose one by its routes, and the client would ignore the reply.
func sentFrom(local netip.Addr) []byte {
	if local.Is4() {
		return unix.PktInfo4(&unix.Inet4Pktinfo{Spec_dst: local.As4()})
	}
	return unix.PktInfo6(&unix.Inet6Pktinfo{Addr: local.As16()})
}

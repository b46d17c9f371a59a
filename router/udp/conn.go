package udp

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"syscall"
	"time"
)

const (
	// MaxDatagramBytes is above the size of any UDP payload.
	MaxDatagramBytes = 1<<16 - 1
	// sendTime limits a write to a stream.
	sendTime = 5 * time.Second
)

// Conn carries the datagrams of one flow. One goroutine may send while another receives. Any error is final.
type Conn interface {
	Send(datagram []byte) error
	// Receive returns the next datagram, which belongs to the caller.
	Receive() ([]byte, error)
	Close() error
}

// Dial returns a Conn with a UDP socket of its own.
func Dial(to netip.AddrPort) (Conn, error) {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(to))
	if err != nil {
		return nil, err
	}
	return socketConn{conn}, nil
}

type socketConn struct{ *net.UDPConn }

func (c socketConn) Send(datagram []byte) error {
	_, err := c.Write(datagram)
	if errors.Is(err, syscall.ECONNREFUSED) { // an earlier datagram found the port closed
		_, err = c.Write(datagram)
	}
	if errors.Is(err, syscall.EMSGSIZE) { // IPv6 allows 20 bytes more than IPv4
		return nil
	}
	return err
}

// Receive asks for the size first, so that an idle flow holds no buffer.
func (c socketConn) Receive() ([]byte, error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return nil, err
	}
	for {
		var size int
		closed := raw.Read(func(fd uintptr) bool {
			size, _, err = syscall.Recvfrom(int(fd), nil, syscall.MSG_PEEK|syscall.MSG_TRUNC)
			return !errors.Is(err, syscall.EAGAIN)
		})
		datagram := make([]byte, max(size, 1)) // an empty buffer would not consume an empty datagram
		if err = cmp.Or(closed, err); err == nil {
			if size, err = c.Read(datagram); err == nil {
				return datagram[:size], nil
			}
		}
		if !errors.Is(err, syscall.ECONNREFUSED) {
			return nil, err
		}
	}
}

// OverStream returns a Conn that sends each datagram after 2 bytes with its length.
func OverStream(stream net.Conn) Conn { return streamConn{stream} }

type streamConn struct{ stream net.Conn }

func (c streamConn) Send(datagram []byte) error {
	frame := binary.BigEndian.AppendUint16(make([]byte, 0, 2+len(datagram)), uint16(len(datagram)))
	_ = c.stream.SetWriteDeadline(time.Now().Add(sendTime)) // fails only on a closed connection
	_, err := c.stream.Write(append(frame, datagram...))
	return err
}

func (c streamConn) Receive() ([]byte, error) {
	var length [2]byte
	if _, err := io.ReadFull(c.stream, length[:]); err != nil {
		return nil, err
	}
	datagram := make([]byte, binary.BigEndian.Uint16(length[:]))
	_, err := io.ReadFull(c.stream, datagram)
	return datagram, err
}

// Close skips TLS's close_notify, which could block.
func (c streamConn) Close() error {
	if secure, ok := c.stream.(interface{ NetConn() net.Conn }); ok {
		return secure.NetConn().Close()
	}
	return c.stream.Close()
}

// ErrStale means that a Conn no longer leads to where the flow must go.
var ErrStale = errors.New("the route has changed")

// While returns a Conn that sends only while current reports true.
func While(conn Conn, current func() bool) Conn { return conditionalConn{conn, current} }

type conditionalConn struct {
	Conn
	current func() bool
}

func (c conditionalConn) Send(datagram []byte) error {
	if !c.current() {
		return ErrStale
	}
	return c.Conn.Send(datagram)
}

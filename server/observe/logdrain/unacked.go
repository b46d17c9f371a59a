package logdrain

import (
	"crypto/tls"
	"fmt"
	"net"

	"golang.org/x/sys/unix"
)

// unackedBytes returns the number of bytes written to a TCP connection that the peer has not acknowledged.
func unackedBytes(conn net.Conn) (int, error) {
	if t, ok := conn.(*tls.Conn); ok {
		conn = t.NetConn()
	}
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return 0, nil
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return 0, fmt.Errorf("inspect connection: %w", err)
	}
	var n int
	var failed error
	if err := raw.Control(func(fd uintptr) { n, failed = unix.IoctlGetInt(int(fd), unix.TIOCOUTQ) }); err != nil {
		return 0, fmt.Errorf("inspect connection: %w", err)
	}
	return n, failed
}

package socket

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"paas/router/wire"
)

// Conn is a TCP connection that reads and writes with raw system calls, bypassing the Go scheduler. The calls never
// block, and most return before the scheduler could run another goroutine. Notifying it would add 10 % to the cost of a
// request.
type Conn struct {
	*net.TCPConn
	raw      syscall.RawConn
	in, out  transfer
	sent     bool                  // a request was sent, at least in part; guarded by in.mu
	buffers  *wire.BufferPool      // lends the response buffer; guarded by in.mu
	incoming func(fd uintptr) bool // receive, bound once to avoid an allocation
	outgoing func(fd uintptr) bool // transmit, likewise
	asking   func(fd uintptr) bool // exchange, likewise
}

// transfer is one read or write. mu guards its fields.
type transfer struct {
	mu    sync.Mutex
	p     []byte
	n     int
	errno syscall.Errno
}

// Wrap returns c as a *Conn if it is a TCP connection, and otherwise c.
func Wrap(c net.Conn) net.Conn {
	t, ok := c.(*net.TCPConn)
	if !ok {
		return c
	}
	raw, err := t.SyscallConn()
	if err != nil {
		return c
	}
	s := &Conn{TCPConn: t, raw: raw}
	s.incoming, s.outgoing, s.asking = s.receive, s.transmit, s.exchange
	return s
}

// NetConn returns the underlying connection.
func (s *Conn) NetConn() net.Conn { return s.TCPConn }

func (s *Conn) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	t := &s.in
	t.mu.Lock()
	defer t.mu.Unlock()
	t.p, t.n, t.errno = p, 0, 0
	err := s.raw.Read(s.incoming)
	t.p = nil
	switch {
	case err != nil:
		return 0, err
	case t.errno != 0:
		return 0, s.failed("read", t.errno)
	case t.n == 0:
		return 0, io.EOF
	}
	return t.n, nil
}

func (s *Conn) Write(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	t := &s.out
	t.mu.Lock()
	defer t.mu.Unlock()
	t.p, t.n, t.errno = p, 0, 0
	err := s.raw.Write(s.outgoing)
	t.p = nil
	if err == nil && t.errno != 0 {
		err = s.failed("write", t.errno)
	}
	return t.n, err
}

// ErrNotIdle means that the peer closed an idle connection or sent unsolicited bytes.
var ErrNotIdle = errors.New("unexpected data on an idle connection")

// RoundTrip sends all of request and reads the start of the response. It borrows the buffer from lend only when the
// response has arrived, so that the buffer is still in the CPU cache. It returns ErrNotIdle, without sending, if the
// connection was not idle. It skips the read directly after the write, which almost never finds data.
func (s *Conn) RoundTrip(request []byte, lend *wire.BufferPool) (p []byte, n int, err error) {
	in, out := &s.in, &s.out
	in.mu.Lock()
	defer in.mu.Unlock()
	out.mu.Lock()
	defer out.mu.Unlock()
	in.n, in.errno = 0, 0
	out.p, out.n, out.errno = request, 0, 0
	s.sent, s.buffers = false, lend
	err = s.raw.Read(s.asking)
	if err == nil && s.sent && out.errno == 0 && out.n < len(request) { // the kernel did not take all at once
		if err = s.raw.Write(s.outgoing); err == nil && out.errno == 0 {
			err = s.raw.Read(s.asking)
		}
	}
	p, in.p, out.p = in.p, nil, nil
	switch {
	case err != nil:
	case !s.sent:
		err = ErrNotIdle
	case out.errno != 0:
		err = s.failed("write", out.errno)
	case in.errno != 0:
		err = s.failed("read", in.errno)
	case in.n == 0:
		err = io.EOF
	}
	return p, in.n, err
}

// exchange sends the request on its first call and receives on later ones. The netpoller records readiness from before
// the first call, so it cannot miss the response.
func (s *Conn) exchange(fd uintptr) bool {
	if s.sent {
		if s.in.p == nil {
			s.in.p = s.buffers.Small()
		}
		return s.receive(fd)
	}
	if !IsIdle(fd) {
		return true
	}
	s.sent = true
	return !s.transmit(fd) || s.out.errno != 0
}

// IsIdle reports whether a connection is open and has no pending data, as far as the kernel knows.
func IsIdle(fd uintptr) bool {
	var b [1]byte
	_, _, errno := syscall.RawSyscall6(syscall.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(&b[0])), 1,
		syscall.MSG_PEEK|syscall.MSG_DONTWAIT, 0, 0)
	return errno == syscall.EAGAIN
}

func (s *Conn) failed(op string, errno syscall.Errno) error {
	return &net.OpError{Op: op, Net: "tcp", Source: s.LocalAddr(), Addr: s.RemoteAddr(), Err: os.NewSyscallError(op, errno)}
}

// receive reads once. It reports false if there is nothing yet.
func (s *Conn) receive(fd uintptr) bool {
	t := &s.in
	for {
		n, _, errno := syscall.RawSyscall6(syscall.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(&t.p[0])), uintptr(len(t.p)),
			syscall.MSG_DONTWAIT, 0, 0)
		switch errno {
		case syscall.EINTR:
			continue
		case syscall.EAGAIN:
			return false
		case 0:
			t.n = int(n)
		}
		t.errno = errno
		return true
	}
}

// transmit writes as much as the kernel takes. It reports false while some is left.
func (s *Conn) transmit(fd uintptr) bool {
	t := &s.out
	for t.n < len(t.p) {
		n, _, errno := syscall.RawSyscall6(syscall.SYS_SENDTO, fd, uintptr(unsafe.Pointer(&t.p[t.n])),
			uintptr(len(t.p)-t.n), syscall.MSG_DONTWAIT|syscall.MSG_NOSIGNAL, 0, 0)
		switch errno {
		case syscall.EINTR:
			continue
		case syscall.EAGAIN:
			return false
		case 0:
			t.n += int(n)
			continue
		}
		t.errno = errno
		return true
	}
	return true
}

// listener wraps each accepted connection.
type listener struct{ net.Listener }

func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return Wrap(c), nil
}

// FD returns the file descriptor under a connection, or -1. It is valid until the connection is closed.
func FD(c net.Conn) int {
	fd := -1
	if s := tcpConn(c); s != nil {
		if raw, err := s.SyscallConn(); err == nil {
			_ = raw.Control(func(n uintptr) { fd = int(n) })
		}
	}
	return fd
}

// HungUp reports whether the peer has closed or reset the socket under c, even if data is still unread.
func HungUp(c net.Conn) (gone bool) {
	if s := tcpConn(c); s != nil {
		if raw, err := s.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) {
				n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
				gone = n > 0
			})
		}
	}
	return gone
}

// tcpConn unwraps TLS and other layers and returns the TCP connection, or nil.
func tcpConn(c net.Conn) *net.TCPConn {
	for {
		switch under := c.(type) {
		case *net.TCPConn:
			return under
		case interface{ NetConn() net.Conn }: // TLS, remoteConn
			c = under.NetConn()
		case interface{ Raw() net.Conn }: // the PROXY protocol
			c = under.Raw()
		default:
			return nil
		}
	}
}

// PastDeadline returns a deadline in the past, which makes pending reads and writes fail immediately.
func PastDeadline() time.Time { return time.Unix(1, 0) }

// WrapListener returns a listener that passes each accepted connection through Wrap.
func WrapListener(l net.Listener) net.Listener { return listener{l} }

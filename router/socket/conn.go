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

	"paas/router/wire"
)

// Conn is a TCP connection that reads and writes without telling Go's scheduler. These system calls
// never wait, and most are over before the scheduler could use the time for another goroutine. Telling
// it would cost a tenth of what a request costs.
type Conn struct {
	*net.TCPConn
	raw      syscall.RawConn
	in, out  transfer
	asked    bool                  // a request was sent, at least in part; guarded by in.mu
	lend     *wire.Lender          // of the buffer for its answer; guarded by in.mu
	incoming func(fd uintptr) bool // receive, made once
	outgoing func(fd uintptr) bool // transmit, made once
	asking   func(fd uintptr) bool // exchange, made once
}

// transfer is one read or write. mu guards its fields.
type transfer struct {
	mu    sync.Mutex
	p     []byte
	n     int
	errno syscall.Errno
}

// Wrap returns c as a socket if it is a TCP connection, else c.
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

// NetConn returns the connection below.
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

// ErrNotIdle says that a replica closed an idle connection, or sent something that was not asked for.
var ErrNotIdle = errors.New("the idle connection was not silent")

// RoundTrip sends all of request and reads the beginning of the answer into a buffer that it borrows
// from lend only when the answer is there: the processor still has that one in its cache. It returns errSpoke if the
// other side was not silent before: nothing was sent then. A read that comes right after the write
// finds nothing as a rule, so ask spares that system call.
func (s *Conn) RoundTrip(request []byte, lend *wire.Lender) (p []byte, n int, err error) {
	in, out := &s.in, &s.out
	in.mu.Lock()
	defer in.mu.Unlock()
	out.mu.Lock()
	defer out.mu.Unlock()
	in.n, in.errno = 0, 0
	out.p, out.n, out.errno = request, 0, 0
	s.asked, s.lend = false, lend
	err = s.raw.Read(s.asking)
	if err == nil && s.asked && out.errno == 0 && out.n < len(request) { // the kernel did not take all at once
		if err = s.raw.Write(s.outgoing); err == nil && out.errno == 0 {
			err = s.raw.Read(s.asking)
		}
	}
	p, in.p, out.p = in.p, nil, nil
	switch {
	case err != nil:
	case !s.asked:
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

// exchange sends the request when it is called first, and then receives. Go notes from before the first
// call on when something comes, so an answer cannot be missed.
func (s *Conn) exchange(fd uintptr) bool {
	if s.asked {
		if s.in.p == nil {
			s.in.p = s.lend.Small()
		}
		return s.receive(fd)
	}
	if !IsIdle(fd) {
		return true
	}
	s.asked = true
	return !s.transmit(fd) || s.out.errno != 0
}

// IsIdle reports whether an idle connection is open and nothing came on it, as far as the kernel knows.
func IsIdle(fd uintptr) bool {
	var b [1]byte
	_, _, errno := syscall.RawSyscall6(syscall.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(&b[0])), 1, syscall.MSG_PEEK|syscall.MSG_DONTWAIT, 0, 0)
	return errno == syscall.EAGAIN
}

func (s *Conn) failed(op string, errno syscall.Errno) error {
	return &net.OpError{Op: op, Net: "tcp", Source: s.LocalAddr(), Addr: s.RemoteAddr(), Err: os.NewSyscallError(op, errno)}
}

// receive reads once. It reports false if there is nothing yet.
func (s *Conn) receive(fd uintptr) bool {
	t := &s.in
	for {
		n, _, errno := syscall.RawSyscall6(syscall.SYS_RECVFROM, fd, uintptr(unsafe.Pointer(&t.p[0])), uintptr(len(t.p)), syscall.MSG_DONTWAIT, 0, 0)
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
		n, _, errno := syscall.RawSyscall6(syscall.SYS_SENDTO, fd, uintptr(unsafe.Pointer(&t.p[t.n])), uintptr(len(t.p)-t.n), syscall.MSG_DONTWAIT|syscall.MSG_NOSIGNAL, 0, 0)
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

// listener accepts connections as sockets.
type listener struct{ net.Listener }

// Accept waits for the next client.
func (l listener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return Wrap(c), nil
}

// FD returns the socket below a connection, or -1. It is good until the connection is closed.
func FD(c net.Conn) int {
	fd := -1
	if s := tcpConn(c); s != nil {
		if raw, err := s.SyscallConn(); err == nil {
			_ = raw.Control(func(n uintptr) { fd = int(n) })
		}
	}
	return fd
}

// tcpConn finds the TCP connection below TLS and what else is around it; nil if there is none.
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

package memnet

import (
	"bytes"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// window is the number of unread bytes at which Write blocks.
const window = 1 << 20

// stream is one direction of a connection.
type stream struct {
	mu            sync.Mutex
	changed       chan struct{} // closed and replaced by each change
	data          bytes.Buffer
	readClosed    bool
	writeClosed   bool
	readDeadline  time.Time
	writeDeadline time.Time
}

func (s *stream) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.notify()
}

func (s *stream) notify() {
	close(s.changed)
	s.changed = make(chan struct{})
}

// wait releases s.mu until the stream changes or the deadline passes.
func (s *stream) wait(deadline time.Time) {
	changed := s.changed
	s.mu.Unlock()
	defer s.mu.Lock()
	var expired <-chan time.Time
	if !deadline.IsZero() {
		expired = time.After(time.Until(deadline))
	}
	select {
	case <-changed:
	case <-expired:
	}
}

func passed(deadline time.Time) bool { return !deadline.IsZero() && !time.Now().Before(deadline) }

type conn struct {
	in, out       *stream
	local, remote net.Addr
}

func pipe(a, b net.Addr) (*conn, *conn) {
	ab, ba := &stream{changed: make(chan struct{})}, &stream{changed: make(chan struct{})}
	return &conn{in: ba, out: ab, local: a, remote: b}, &conn{in: ab, out: ba, local: b, remote: a}
}

func (c *conn) opError(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.local, Addr: c.remote, Err: err}
}

func (c *conn) Read(p []byte) (int, error) {
	s := c.in
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch {
		case s.readClosed:
			return 0, c.opError("read", net.ErrClosed)
		case passed(s.readDeadline):
			return 0, c.opError("read", os.ErrDeadlineExceeded)
		case s.data.Len() > 0:
			s.notify()
			return s.data.Read(p)
		case s.writeClosed:
			return 0, io.EOF
		}
		s.wait(s.readDeadline)
	}
}

func (c *conn) Write(p []byte) (int, error) {
	s := c.out
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch {
		case s.writeClosed:
			return 0, c.opError("write", net.ErrClosed)
		case passed(s.writeDeadline):
			return 0, c.opError("write", os.ErrDeadlineExceeded)
		case s.readClosed:
			return 0, c.opError("write", syscall.EPIPE)
		case s.data.Len() < window:
			s.notify()
			return s.data.Write(p)
		}
		s.wait(s.writeDeadline)
	}
}

// CloseWrite makes the peer read io.EOF after the data that was written.
func (c *conn) CloseWrite() error {
	c.out.update(func() { c.out.writeClosed = true })
	return nil
}

func (c *conn) Close() error {
	c.in.update(func() { c.in.readClosed = true })
	return c.CloseWrite()
}

func (c *conn) LocalAddr() net.Addr  { return c.local }
func (c *conn) RemoteAddr() net.Addr { return c.remote }

func (c *conn) SetDeadline(t time.Time) error {
	c.in.update(func() { c.in.readDeadline = t })
	return c.SetWriteDeadline(t)
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.in.update(func() { c.in.readDeadline = t })
	return nil
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.out.update(func() { c.out.writeDeadline = t })
	return nil
}

package socket

import (
	"errors"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// ErrQuiet means that a Reader has no data for now. Call Park.
var ErrQuiet = errors.New("the connection is quiet")

// busyGap is the longest pause between messages at which a goroutine is worth keeping.
const busyGap = 100 * time.Millisecond

// Reader reads from a connection that is quiet most of the time. It detects that by a timeout, which also proves that
// no layer above the socket, such as TLS, has data left. Only Interrupt may be called concurrently.
type Reader struct {
	conn      net.Conn
	poller    *Poller // nil if reads block
	raw       syscall.RawConn
	key       int32
	epoll     int
	operation int // of the next epoll_ctl

	lastData time.Time
	deadline time.Time // zero before the first read after Park

	mu          sync.Mutex
	resume      func() // nil unless parked
	interrupted bool
}

// Read reads from the connection, or returns ErrQuiet.
func (r *Reader) Read(p []byte) (int, error) {
	if r.poller == nil {
		return r.conn.Read(p)
	}
	if r.deadline.IsZero() {
		r.setDeadline(time.Now().Add(2 * busyGap))
	}
	n, err := r.conn.Read(p)
	if n > 0 && n < len(p) { // probably the end of a message
		now := time.Now()
		if now.Sub(r.lastData) >= busyGap {
			r.setDeadline(PastDeadline()) // the next read makes no system call
		} else if r.deadline.Sub(now) < busyGap {
			r.setDeadline(now.Add(2 * busyGap))
		}
		r.lastData = now
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		r.mu.Lock()
		defer r.mu.Unlock()
		if !r.interrupted {
			return n, ErrQuiet
		}
	}
	return n, err
}

func (r *Reader) setDeadline(t time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.deadline = t
	if !r.interrupted {
		_ = r.conn.SetReadDeadline(t) // on a closed connection the read fails too
	}
}

// Park follows ErrQuiet. It calls resume in a new goroutine when data arrives, the peer closes, or Interrupt or
// StopReads is called. Closing the connection does not call it.
func (r *Reader) Park(resume func()) {
	if !r.arm(resume) {
		r.Close()
		r.setDeadline(time.Time{})
		go resume()
	}
}

func (r *Reader) arm(resume func()) (armed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.interrupted {
		return false
	}
	_ = r.raw.Control(func(fd uintptr) {
		event := unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLRDHUP | unix.EPOLLONESHOT, Fd: r.key}
		armed = unix.EpollCtl(r.epoll, r.operation, int(fd), &event) == nil
	})
	if armed {
		r.resume, r.operation, r.deadline = resume, unix.EPOLL_CTL_MOD, time.Time{}
	}
	return armed
}

func (r *Reader) wake() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.resume != nil {
		go r.resume()
		r.resume = nil
	}
}

// Interrupt makes pending and future reads and writes of the connection fail.
func (r *Reader) Interrupt() {
	r.mu.Lock()
	r.interrupted = true
	_ = r.conn.SetDeadline(PastDeadline())
	r.mu.Unlock()
	r.wake()
}

// Close leaves the Poller. It does not close the connection.
func (r *Reader) Close() {
	if r.poller != nil {
		r.poller.remove(r)
		r.poller = nil
	}
}

// StopReads shuts down the receiving side of the socket under c. Unlike a deadline, this reaches a parked Reader.
func StopReads(c net.Conn) {
	if t := tcpConn(c); t != nil {
		_ = t.CloseRead() // fails only if the connection has ended
	}
}

// StopWrites shuts down the sending side of the socket under c. Unlike a deadline, this also stops TLS's close_notify,
// which would wait 5 s for a peer that does not read.
func StopWrites(c net.Conn) {
	if t := tcpConn(c); t != nil {
		_ = t.CloseWrite() // fails only if the connection has ended
	}
}

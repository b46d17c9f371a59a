package simulation

import (
	"context"
	"hash/crc32"
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"time"
)

// The simulation runs on one CPU without preemption, so its own data needs no locks.

// signal wakes all goroutines that wait for a change.
type signal struct{ c chan struct{} }

func (s *signal) changed() <-chan struct{} {
	if s.c == nil {
		s.c = make(chan struct{})
	}
	return s.c
}

func (s *signal) notify() {
	if s.c != nil {
		close(s.c)
		s.c = nil
	}
}

// link is one direction of the path between two hosts.
type link struct {
	cuts   int           // partitions that block it; data waits until they end, as with TCP
	delay  time.Duration // added to the base latency
	healed signal
}

func (l *link) cut() (heal func()) {
	l.cuts++
	return func() {
		l.cuts--
		l.healed.notify()
	}
}

// latency returns the travel time of the next packet.
func (s *simulation) latency(l *link) time.Duration {
	return s.between(200*time.Microsecond, 2*time.Millisecond) + s.between(l.delay/2, l.delay)
}

// dial connects two processes, and passes the far end to accept on the far host.
func (s *simulation) dial(ctx context.Context, from *process, to *host, accept func(*process, net.Conn)) (net.Conn, error) {
	out, back := &from.host.links[to.number], &to.links[from.host.number]
	for handshake := time.After(s.latency(out) + s.latency(back)); ; handshake = time.After(time.Second) {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-handshake:
		}
		if out.cuts+back.cuts == 0 {
			break
		}
	}
	peer := to.process
	if peer == nil || from.killed {
		return nil, syscall.ECONNREFUSED
	}
	there, here := &stream{link: out}, &stream{link: back}
	near, far := &conn{sim: s, owner: from, in: here, out: there}, &conn{sim: s, owner: peer, in: there, out: here}
	from.conns, peer.conns = append(from.conns, near), append(peer.conns, far)
	peer.start(func() { accept(peer, far) })
	return near, nil
}

// packet is the data of one write, or the end of the stream if data is nil.
type packet struct {
	data    []byte
	arrival time.Time
}

// stream is one direction of a connection. It delivers packets in order, and its buffer has no limit.
type stream struct {
	link     *link
	packets  []packet
	deadline time.Time // of reads
	signal
}

type conn struct {
	sim     *simulation
	owner   *process
	in, out *stream
	closed  bool
}

func (c *conn) Read(p []byte) (int, error) {
	for in := c.in; ; {
		wake := in.deadline
		var healed <-chan struct{}
		switch now := time.Now(); {
		case c.closed:
			return 0, net.ErrClosed
		case !wake.IsZero() && !now.Before(wake):
			return 0, os.ErrDeadlineExceeded
		case len(in.packets) == 0:
		case in.link.cuts > 0:
			healed = in.link.healed.changed()
		case now.Before(in.packets[0].arrival):
			if wake.IsZero() || in.packets[0].arrival.Before(wake) {
				wake = in.packets[0].arrival
			}
		case in.packets[0].data == nil:
			return 0, io.EOF
		default:
			n := copy(p, in.packets[0].data)
			if in.packets[0].data = in.packets[0].data[n:]; len(in.packets[0].data) == 0 {
				in.packets = in.packets[1:]
			}
			return n, nil
		}
		var timer <-chan time.Time
		if !wake.IsZero() {
			timer = time.After(time.Until(wake))
		}
		select {
		case <-in.changed():
		case <-healed:
		case <-timer:
		}
	}
}

func (c *conn) Write(p []byte) (int, error) {
	if c.closed {
		return 0, net.ErrClosed
	}
	if len(p) > 0 {
		c.send(slices.Clone(p))
	}
	return len(p), nil
}

func (c *conn) send(data []byte) {
	c.sim.traffic = crc32.Update(c.sim.traffic, crc32.IEEETable, data) + uint32(c.sim.elapsed())
	c.out.packets = append(c.out.packets, packet{data, time.Now().Add(c.sim.latency(c.out.link))})
	c.out.notify()
}

func (c *conn) Close() error {
	if !c.closed {
		c.closed = true
		c.owner.conns = slices.DeleteFunc(c.owner.conns, func(other *conn) bool { return other == c })
		c.send(nil)
		c.in.notify()
	}
	return nil
}

func (c *conn) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (c *conn) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
func (c *conn) SetDeadline(t time.Time) error    { return c.SetReadDeadline(t) }
func (c *conn) SetWriteDeadline(time.Time) error { return nil }

func (c *conn) SetReadDeadline(t time.Time) error {
	c.in.deadline = t
	c.in.notify()
	return nil
}

package upstream

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"paas/router/socket"
	"paas/router/wire"
)

// connPool holds the idle HTTP/1 connections to one replica. No goroutine watches them; the request that takes one
// checks that it is still usable.
type connPool struct {
	replica     *Replica
	dial        func(context.Context) (net.Conn, error)
	clock       *socket.Sweeper
	buffers     *wire.BufferPool
	idleTimeout time.Duration

	mu   sync.Mutex
	idle []*Conn // most recently used last
}

// Conn is an HTTP/1 connection to a replica, with the state of the response that is being read. It serves one request
// at a time.
type Conn struct {
	conn      net.Conn
	fd        int // file descriptor, or -1
	pool      *connPool
	idleSince time.Duration
	reused    bool

	response wire.Head
	buf      []byte // pooled; held while a response is read
	r, w     int    // the unread bytes of buf
	body     framing
	left     int64 // remaining bytes of a body with Content-Length
	chunks   wire.Chunks
}

// framing is the way in which a response body is delimited (RFC 9112, 6.3).
type framing uint8

const (
	noBody framing = iota
	byLength
	byChunks
	byClose
)

// get returns an idle connection or dials. If asks is set, it leaves the check for unsolicited bytes to Conn.RoundTrip.
func (l *connPool) get(asks bool) (*Conn, error) {
	for {
		c := l.pop()
		if c == nil {
			break
		}
		if l.clock.Now()-c.idleSince < l.idleTimeout && (asks || c.stillIdle()) {
			c.reused = true
			return c, nil
		}
		_ = c.conn.Close()
	}
	return l.open(context.Background())
}

func (l *connPool) open(ctx context.Context) (*Conn, error) {
	conn, err := l.dial(ctx)
	if err != nil {
		return nil, &DialError{err}
	}
	return &Conn{conn: socket.Wrap(conn), fd: socket.FD(conn), pool: l}, nil
}

func (l *connPool) pop() *Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := len(l.idle) - 1
	if n < 0 {
		return nil
	}
	c := l.idle[n]
	l.idle[n] = nil
	l.idle = l.idle[:n]
	return c
}

// expire closes connections that have been idle since before.
func (l *connPool) expire(before time.Duration) {
	l.mu.Lock()
	n := 0
	for n < len(l.idle) && l.idle[n].idleSince <= before {
		n++
	}
	old := slices.Clone(l.idle[:n])
	l.idle = slices.Delete(l.idle, 0, n)
	l.mu.Unlock()
	for _, c := range old {
		_ = c.conn.Close()
	}
}

// stillIdle reports whether an idle connection is open and has no pending data. Unsolicited bytes, such as a body after
// a bodiless response, would be taken as the response to another client's request.
func (c *Conn) stillIdle() bool {
	if c.fd < 0 {
		return true
	}
	return socket.IsIdle(uintptr(c.fd))
}

// Interrupt makes pending reads and writes fail.
func (c *Conn) Interrupt() { _ = c.conn.SetDeadline(socket.PastDeadline()) }

// CanRoundTrip reports whether c is a plain TCP connection, which RoundTrip requires.
func (c *Conn) CanRoundTrip() bool {
	_, ok := c.conn.(*socket.Conn)
	return ok
}

// RoundTrip writes a complete request and reads the head of its response. It returns socket.ErrNotIdle, without
// sending anything, if the replica has closed the connection or sent unsolicited bytes.
func (c *Conn) RoundTrip(request, method []byte) (err error) {
	if c.buf, c.w, err = c.conn.(*socket.Conn).RoundTrip(request, c.pool.buffers); err != nil {
		return err
	}
	return c.ReadHead(method)
}

// NetConn returns the underlying connection.
func (c *Conn) NetConn() net.Conn { return c.conn }

// Replica returns the other end of c.
func (c *Conn) Replica() *Replica { return c.pool.replica }

// Reused reports whether c has served an earlier request.
func (c *Conn) Reused() bool { return c.reused }

// Stale reports whether c was reused and has received no byte of a response.
func (c *Conn) Stale() bool { return c.reused && c.w == 0 }

// EndsByClose reports whether only the end of the connection marks the end of the response body.
func (c *Conn) EndsByClose() bool { return c.body == byClose }

// Detach releases the head and the buffer after an upgrade, and returns the bytes that were read beyond the head.
// Afterwards c is read through NetConn.
func (c *Conn) Detach() []byte {
	p := slices.Clone(c.buf[c.r:c.w])
	c.pool.buffers.Put(c.buf)
	c.buf, c.r, c.w, c.response = nil, 0, 0, wire.Head{}
	return p
}

// fill reads more into the buffer.
func (c *Conn) fill() error {
	lend := c.pool.buffers
	if c.buf == nil {
		c.buf = lend.Small()
	}
	if c.r == c.w {
		c.r, c.w = 0, 0
		if len(c.buf) < wire.Big && (c.body == byLength && c.left > wire.Small || c.body == byChunks && c.chunks.Left > wire.Small) {
			lend.Put(c.buf)
			c.buf = lend.Big()
		}
	}
	switch {
	case c.w < len(c.buf):
	case c.r > 0:
		c.r, c.w = 0, copy(c.buf, c.buf[c.r:c.w])
	case len(c.buf) < wire.Big:
		b := lend.Big()
		copy(b, c.buf)
		lend.Put(c.buf)
		c.buf = b
	case len(c.buf) < maxResponseHead:
		c.buf = append(c.buf, make([]byte, len(c.buf))...) // some apps send that many cookies
	default:
		return wire.ErrMalformed
	}
	n, err := c.conn.Read(c.buf[c.w:])
	c.w += n
	if n > 0 {
		return nil
	}
	return err
}

// maxResponseHead limits the size of a response head, in bytes.
const maxResponseHead = 256 << 10

// ReadHead reads the next response head. method is that of the request.
func (c *Conn) ReadHead(method []byte) error {
	for seen := 0; ; {
		if n := wire.HeadEnd(c.buf[c.r:c.w], seen); n > 0 {
			if err := c.response.ParseResponse(c.buf[c.r : c.r+n]); err != nil {
				return err
			}
			c.r += n
			break
		}
		seen = c.w - c.r
		if err := c.fill(); err != nil {
			return err
		}
	}
	h := &c.response
	switch {
	case !HasBody(h.Status, method):
		c.body = noBody
	case h.Chunked:
		c.body, c.chunks = byChunks, wire.Chunks{}
	case h.Length == 0:
		c.body = noBody
	case h.Length > 0:
		c.body, c.left = byLength, h.Length
	default:
		c.body = byClose
	}
	return nil
}

// HasBody reports whether a response can have a body.
func HasBody(status int, method []byte) bool {
	return status >= 200 && status != 204 && status != 304 && string(method) != "HEAD"
}

// Head returns the head that was read last. It is valid until Part waits.
func (c *Conn) Head() *wire.Head { return &c.response }

// Part returns the next bytes of the body, which are valid until the next call. done is set with or after the last
// bytes. Unless wait is set, it returns no data if none is buffered.
func (c *Conn) Part(wait bool) (data []byte, done bool, err error) {
	for {
		if c.body == noBody {
			return nil, true, nil
		}
		if c.r < c.w {
			p := c.buf[c.r:c.w]
			switch c.body {
			case byLength:
				n := int(min(c.left, int64(len(p))))
				c.left -= int64(n)
				c.r += n
				return p[:n], c.left == 0, nil
			case byClose:
				c.r = c.w
				return p, false, nil
			}
			data, used, done, err := c.chunks.Next(p)
			c.r += used
			if len(data) > 0 || done || err != nil {
				return data, done, err
			}
		}
		if !wait {
			return nil, false, nil
		}
		if err := c.fill(); err != nil {
			if errors.Is(err, io.EOF) && c.body == byClose {
				return nil, true, nil
			}
			return nil, false, errors.Join(io.ErrUnexpectedEOF, err)
		}
		c.pool.replica.NoteTransfer()
	}
}

// Trailers returns the trailer lines after the body is done.
func (c *Conn) Trailers() []byte {
	if c.body != byChunks {
		return nil
	}
	return c.chunks.Trailers
}

// Done ends the exchange, and returns c to the idle connections if it can be reused. whole reports whether the
// response was read to its end.
func (c *Conn) Done(whole bool) {
	keep := whole && c.r == c.w && c.body != byClose && c.response.KeepAlive() && c.response.Status >= 200
	c.pool.buffers.Put(c.buf)
	c.buf, c.r, c.w = nil, 0, 0
	if !keep {
		_ = c.conn.Close()
		return
	}
	c.idleSince = c.pool.clock.Now()
	c.pool.mu.Lock()
	defer c.pool.mu.Unlock()
	c.pool.idle = append(c.pool.idle, c)
}

package router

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

// links are the HTTP/1 connections to one replica. Nothing waits on idle ones: the request
// that takes one finds out whether it is still good.
type links struct {
	dial  func(context.Context) (net.Conn, error)
	clock *socket.Sweeper
	lend  *wire.Lender
	keep  time.Duration // Limits.UpstreamIdle

	mu   sync.Mutex
	idle []*link // the one that was used last is the last
}

// link is one of them, and the answer that is read from it.
type link struct {
	conn   net.Conn
	fd     int // its socket, or -1
	home   *links
	since  time.Duration // idle since
	reused bool

	answer wire.Head
	buf    []byte // lent while an answer is read
	r, w   int    // the unread bytes of buf
	body   framing
	left   int64 // of a body by length
	chunks wire.Chunks
}

// framing says where the body of an answer ends (RFC 9112, 6.3).
type framing uint8

const (
	noBody framing = iota
	byLength
	byChunks
	byClose
)

// get returns an idle connection or dials. A request that is sent with socket.ask finds out by itself whether
// the connection is still silent.
func (l *links) get(asks bool) (*link, error) {
	for {
		c := l.pop()
		if c == nil {
			break
		}
		if l.clock.Now()-c.since < l.keep && (asks || c.quiet()) {
			c.reused = true
			return c, nil
		}
		_ = c.conn.Close()
	}
	return l.open()
}

// open dials.
func (l *links) open() (*link, error) {
	conn, err := l.dial(context.Background())
	if err != nil {
		return nil, &dialError{err}
	}
	return &link{conn: socket.Wrap(conn), fd: socket.FD(conn), home: l}, nil
}

func (l *links) pop() *link {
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
func (l *links) expire(before time.Duration) {
	l.mu.Lock()
	n := 0
	for n < len(l.idle) && l.idle[n].since <= before {
		n++
	}
	old := slices.Clone(l.idle[:n])
	l.idle = slices.Delete(l.idle, 0, n)
	l.mu.Unlock()
	for _, c := range old {
		_ = c.conn.Close()
	}
}

// quiet reports whether an idle connection is open and silent, as far as the kernel knows. What a
// replica sent without being asked, as the body of an answer that has none, would be taken for the
// answer to the next request, and that is another client's.
func (c *link) quiet() bool {
	if c.fd < 0 {
		return true
	}
	return socket.IsIdle(uintptr(c.fd))
}

func (c *link) interrupt() { _ = c.conn.SetDeadline(socket.PastDeadline()) } // long past

// ask sends a request, and waits for the head of its answer. If none comes, the connection is given
// back, and stale says that it had been idle and brought no byte of an answer.
func (c *link) ask(q *request) (stale bool, err error) {
	q.pace.on(c)
	if err = c.send(q); err == nil {
		return false, nil
	}
	stale = c.reused && c.w == 0
	q.pace.off()
	c.done(false)
	return stale, err
}

// send writes a request and reads the head of its answer.
func (c *link) send(q *request) error {
	if s, ok := c.conn.(*socket.Conn); ok && q.upload == nil {
		q.pace.asked.Store(max(1, int64(c.home.clock.Now())))
		var err error
		if c.buf, c.w, err = s.RoundTrip(q.out, c.home.lend); err != nil {
			return err
		}
		return c.readHead(q.method)
	}
	if _, err := c.conn.Write(q.out); err != nil {
		return err
	}
	if q.upload != nil {
		q.upload(&linkBody{conn: c.conn, chunked: q.chunked})
	} else {
		q.pace.asked.Store(max(1, int64(c.home.clock.Now())))
	}
	return c.readHead(q.method)
}

// fill reads more into the buffer.
func (c *link) fill() error {
	lend := c.home.lend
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
	case len(c.buf) < maxAnswerHead:
		c.buf = append(c.buf, make([]byte, len(c.buf))...) // some apps send that many cookies
	default:
		return wire.ErrMalformed
	}
	n, err := c.conn.Read(c.buf[c.w:])
	if c.w += n; n > 0 {
		return nil
	}
	return err
}

// maxAnswerHead bounds the head of an answer.
const maxAnswerHead = 256 << 10

func (c *link) readHead(method []byte) error {
	for seen := 0; ; {
		if n := wire.HeadEnd(c.buf[c.r:c.w], seen); n > 0 {
			if err := c.answer.ParseAnswer(c.buf[c.r : c.r+n]); err != nil {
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
	h := &c.answer
	switch {
	case !hasBody(h.Status, method):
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

// hasBody reports whether an answer can have a body.
func hasBody(status int, method []byte) bool {
	return status >= 200 && status != 204 && status != 304 && string(method) != "HEAD"
}

func (c *link) head() *wire.Head { return &c.answer }

func (c *link) part(wait bool) (data []byte, done bool, err error) {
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
	}
}

func (c *link) trailers() []byte {
	if c.body != byChunks {
		return nil
	}
	return c.chunks.Trailers
}

func (c *link) done(whole bool) {
	keep := whole && c.r == c.w && c.body != byClose && c.answer.KeepAlive() && c.answer.Status >= 200
	c.home.lend.Put(c.buf)
	c.buf, c.r, c.w = nil, 0, 0
	if !keep {
		_ = c.conn.Close()
		return
	}
	c.since = c.home.clock.Now()
	c.home.mu.Lock()
	defer c.home.mu.Unlock()
	c.home.idle = append(c.home.idle, c)
}

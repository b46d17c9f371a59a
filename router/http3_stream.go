package router

import (
	"errors"
	"io"
	"net/http"
	"net/textproto"
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http2/hpack"

	"paas/router/socket"
	"paas/router/wire"
)

// stream3 moves the bytes of one stream over HTTP/3.
type stream3 struct {
	st      *stream
	w       http.ResponseWriter
	req     *http.Request
	control *http.ResponseController
	first   [1]byte // of the body, if bare had to look
	ahead   int     // bytes in first
	begun   bool    // the head of the answer was written
	whole   bool    // all of the answer was
}

// protocol names the client's protocol for the request log.
func (st *stream) protocol() string {
	if st.quic != nil {
		return "HTTP/3"
	}
	return "HTTP/2"
}

func (s *client1) protocol() string {
	if s.head.Minor == 0 {
		return "HTTP/1.0"
	}
	return "HTTP/1.1"
}

// offer3 tells a client over HTTP/2 that HTTP/3 is spoken here, too.
func (st *stream) offer3(block []byte) []byte {
	if p := st.conn.r.quic; p != nil && st.quic == nil && !st.conn.peer.trusted {
		block = wire.AppendPair(block, []byte("alt-svc"), []byte(p.offer))
	}
	return block
}

// bare reports whether the request has no body. Nothing in its head says so, and requests without
// one may be repeated; those that mostly have one need not wait for the answer.
func (q *stream3) bare() bool {
	if q.st.length >= 0 || hasContent([]byte(q.st.method)) {
		return q.st.length == 0
	}
	_ = q.control.SetReadDeadline(time.Now().Add(q.st.conn.r.limits.Header))
	n, err := q.req.Body.Read(q.first[:])
	_ = q.control.SetReadDeadline(time.Time{})
	q.ahead = n
	return n == 0 && err == io.EOF
}

// leave is called when the client has reset the stream or closed the connection.
func (st *stream) leave() {
	st.conn.mu.Lock()
	defer st.conn.mu.Unlock()
	st.gone = true
	st.cancel()
}

// halt ends reads that are not wanted any more, and writes that the client does not take. The caller
// holds conn.mu. A nil stream3 has none.
func (q *stream3) halt() {
	if q == nil {
		return
	}
	if q.st.stopped {
		_ = q.control.SetReadDeadline(socket.PastDeadline())
	}
	if q.st.over {
		_ = q.control.SetWriteDeadline(socket.PastDeadline())
	}
}

// pour sends the request's body on as it comes. It reports whether the replica has all of it.
func (q *stream3) pour(to body) bool {
	st, clock := q.st, q.st.conn.r.clock
	b := st.conn.r.lend.Big()
	defer st.conn.r.lend.Put(b)
	n := copy(b, q.first[:q.ahead])
	for got, last := int64(0), false; ; n = 0 {
		if n == 0 {
			var err error
			st.pace.reading.Store(true)
			n, err = q.req.Body.Read(b)
			st.pace.reading.Store(false)
			if last = errors.Is(err, io.EOF); err != nil && !last {
				if !errors.Is(err, os.ErrDeadlineExceeded) { // the client broke off
					st.leave()
				}
				return false
			}
		}
		got += int64(n)
		st.pace.uploaded.Store(got)
		st.pace.moved.Store(int64(clock.Now()))
		if last = last || got == st.length; last { // before the replica can answer to the last byte
			st.conn.mu.Lock()
			st.ended = true
			st.conn.mu.Unlock()
			st.pace.complete(clock.Now())
		}
		if n > 0 {
			if _, err := to.Write(b[:n]); err != nil {
				return false
			}
			st.pace.moved.Store(int64(clock.Now()))
		}
		if last {
			return to.end(q.trailers()) == nil
		}
	}
}

// trailers are those of the request, as lines.
func (q *stream3) trailers() []byte {
	var h heading
	for name, values := range q.req.Trailer {
		for _, v := range values {
			h.field(hpack.HeaderField{Name: strings.ToLower(name), Value: v})
		}
	}
	return h.lines
}

// send writes a head or trailers, and a part of the body. It returns when quic-go has taken them, which is
// when the client may have them.
func (q *stream3) send(head, data []byte, last bool) error {
	st := q.st
	st.conn.mu.Lock()
	over := st.over
	st.begun = st.begun || !over
	st.conn.mu.Unlock()
	if over {
		return errReset
	}
	st.pace.writing.Store(max(1, int64(st.conn.r.clock.Now())))
	defer st.pace.writing.Store(0)
	fresh := !q.begun
	if head != nil {
		q.fields(head)
	}
	if len(data) > 0 {
		if _, err := q.w.Write(data); err != nil {
			return err
		}
	}
	if fresh && q.begun && (!last || len(data) == 0) { // quic-go holds back what is small, and guesses lengths
		if err := q.control.Flush(); err != nil {
			return err
		}
	}
	q.whole = last
	return nil
}

// fields hands over a block of fields. One without a status holds trailers.
func (q *stream3) fields(block []byte) {
	to, prefix, status := q.w.Header(), "", 0
	if q.begun {
		prefix = http.TrailerPrefix
	} else {
		clear(to) // of answers with a status of 1xx
	}
	_, _ = hpack.NewDecoder(0, func(f hpack.HeaderField) {
		if f.Name == ":status" {
			status, _ = strconv.Atoi(f.Value)
			return
		}
		name := prefix + textproto.CanonicalMIMEHeaderKey(f.Name)
		to[name] = append(to[name], f.Value)
	}).Write(block) // it was written here
	if q.begun {
		return
	}
	if q.begun = status >= 200; q.begun && to["Content-Type"] == nil {
		to["Content-Type"] = nil // none, rather than a guess
	}
	q.w.WriteHeader(status)
}

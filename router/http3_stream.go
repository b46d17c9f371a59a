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

// http3Stream is the transport of one stream over HTTP/3.
type http3Stream struct {
	st      *stream
	w       http.ResponseWriter
	req     *http.Request
	control *http.ResponseController
	first   [1]byte // the first byte of the body, if bare had to read it
	ahead   int     // bytes in first
	begun   bool    // the response head was written
	whole   bool    // the whole response was written
}

// protocol names the client's protocol for the request log.
func (st *stream) protocol() string {
	if st.quic != nil {
		return "HTTP/3"
	}
	return "HTTP/2"
}

func (s *http1Conn) protocol() string {
	if s.head.Minor == 0 {
		return "HTTP/1.0"
	}
	return "HTTP/1.1"
}

// appendAltSvc advertises HTTP/3 to an HTTP/2 client.
func (st *stream) appendAltSvc(block []byte) []byte {
	if p := st.conn.r.quic; p != nil && st.quic == nil && !st.conn.peer.trusted {
		block = wire.AppendPair(block, []byte("alt-svc"), []byte(p.altSvc))
	}
	return block
}

// bare reports whether the request has no body, and thus may be retried. HTTP/3 headers do not show this, so it reads
// one byte, except for methods that usually have a body.
func (q *http3Stream) bare() bool {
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

// halt interrupts the reads of a stopped upload and the writes of an ended stream. The caller holds conn.mu. It does
// nothing if q is nil.
func (q *http3Stream) halt() {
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

// copyBody forwards the request body as it arrives, and reports whether the replica got all of it.
func (q *http3Stream) copyBody(to body) bool {
	st, clock := q.st, q.st.conn.r.clock
	b := st.conn.r.lend.Big()
	defer st.conn.r.lend.Put(b)
	n := copy(b, q.first[:q.ahead])
	for got, last := int64(0), false; ; n = 0 {
		if n == 0 {
			var err error
			st.progress.reading.Store(true)
			n, err = q.req.Body.Read(b)
			st.progress.reading.Store(false)
			if last = errors.Is(err, io.EOF); err != nil && !last {
				if !errors.Is(err, os.ErrDeadlineExceeded) { // the client aborted
					st.leave()
				}
				return false
			}
		}
		got += int64(n)
		st.progress.uploaded.Store(got)
		st.progress.lastActivity.Store(int64(clock.Now()))
		if last = last || got == st.length; last { // before the replica can respond to the last byte
			st.conn.mu.Lock()
			st.ended = true
			st.conn.mu.Unlock()
			st.progress.complete(clock.Now())
		}
		if n > 0 {
			if _, err := to.Write(b[:n]); err != nil {
				return false
			}
			st.progress.lastActivity.Store(int64(clock.Now()))
		}
		if last {
			return to.end(q.trailers()) == nil
		}
	}
}

// trailers returns the request's trailers as lines.
func (q *http3Stream) trailers() []byte {
	var h headerDecoder
	for name, values := range q.req.Trailer {
		for _, v := range values {
			h.field(hpack.HeaderField{Name: strings.ToLower(name), Value: v})
		}
	}
	return h.lines
}

// send writes a head or trailers, and a part of the body. It returns when quic-go has accepted them, which depends on
// the client's flow control.
func (q *http3Stream) send(head, data []byte, last bool) error {
	st := q.st
	st.conn.mu.Lock()
	over := st.over
	st.begun = st.begun || !over
	st.conn.mu.Unlock()
	if over {
		return errReset
	}
	st.progress.writing.Store(max(1, int64(st.conn.r.clock.Now())))
	defer st.progress.writing.Store(0)
	fresh := !q.begun
	if head != nil {
		q.fields(head)
	}
	if len(data) > 0 {
		if _, err := q.w.Write(data); err != nil {
			return err
		}
	}
	if fresh && q.begun && (!last || len(data) == 0) { // quic-go buffers small writes and guesses lengths
		if err := q.control.Flush(); err != nil {
			return err
		}
	}
	q.whole = last
	return nil
}

// fields passes a header block to quic-go. A block after the final head holds trailers.
func (q *http3Stream) fields(block []byte) {
	to, prefix, status := q.w.Header(), "", 0
	if q.begun {
		prefix = http.TrailerPrefix
	} else {
		clear(to) // left over from a 1xx response
	}
	_, _ = hpack.NewDecoder(0, func(f hpack.HeaderField) {
		if f.Name == ":status" {
			status, _ = strconv.Atoi(f.Value)
			return
		}
		name := prefix + textproto.CanonicalMIMEHeaderKey(f.Name)
		to[name] = append(to[name], f.Value)
	}).Write(block) // the router encoded it
	if q.begun {
		return
	}
	if q.begun = status >= 200; q.begun && to["Content-Type"] == nil {
		to["Content-Type"] = nil // disables content sniffing
	}
	q.w.WriteHeader(status)
}

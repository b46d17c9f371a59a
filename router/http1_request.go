package router

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"paas/router/socket"
	"paas/router/wire"
)

// exchange serves the request whose head was read. It reports whether the connection can be reused.
func (s *http1Conn) exchange() (more bool) {
	r, ex := s.r, &s.ex
	r.counters.requests.Add(1)
	s.begin()
	defer func() {
		if s.tunnel == nil {
			s.finish()
		}
	}()
	if string(s.head.Target) == healthPath {
		if f, own := r.checkHealth(ex, string(s.head.Method)); own {
			return s.refuse(f)
		}
	}
	if h := s.local(); h != nil {
		w, ok := s.runHandler(h)
		if !ok {
			return s.refuse(failBadRequest)
		}
		if w.status != 0 {
			return s.sendOwn(w.status, w.fields(), w.body.Bytes())
		}
	}
	if f, ok := s.admit(); !ok {
		r.paceRefusal(ex, f)
		return s.refuse(f)
	}
	s.progress.admitted(ex)
	r.startRecheck(ex, s)
	out := s.compose(r.lend.Small()[:0])
	q := request{method: s.head.Method, chunked: s.head.Chunked, client: s, progress: &s.progress}
	q.out, q.upload, q.repeats = s.body(out)
	a, err := r.respond(ex, &q)
	r.lend.Put(q.out)
	if err != nil {
		s.stop()
		f, ok := r.explain(ex, err, s.progress.endCause())
		return ok && s.refuse(f)
	}
	ex.heard()
	return s.relay(a)
}

// admit validates the host and calls Router.admit.
func (s *http1Conn) admit() (failure, bool) {
	if !s.host.ok {
		return failBadRequest, false
	}
	s.takeSignInCookies()
	return s.r.admit(&s.ex, string(s.head.Method), s.sni)
}

// begin starts the exchange, and determines the request's host and origin.
func (s *http1Conn) begin() {
	s.ex = exchange{fields: &s.head, start: time.Now(), protocol: s.protocol(), upgrade: s.head.Upgrades, length: s.head.Length,
		acceptsEvents: string(s.head.Get("accept")) == eventStreamType}
	s.progress.begin(s.r.clock.Now())
	s.until.Store(0)
	s.unread.Store(s.head.Chunked || s.head.Length > 0)
	if string(s.head.Host) != s.host.raw || s.host.raw == "" {
		s.host = s.name()
	}
	ex := &s.ex
	ex.host, ex.authority = s.host.host, s.host.authority
	ex.origin = origin{id: newRequestID(), client: s.peer.text, scheme: "https", port: s.r.publicPort, public: s.host.authority}
	if !s.secure {
		ex.scheme = "http"
		_, port, _ := parseHost(ex.authority)
		ex.port = cmp.Or(port, "80")
	}
	if s.peer.trusted {
		ex.applyProxyHeaders(s.r.trusted(), s.peer.addr, ex.authority, &s.head)
	}
}

// name parses the request's host. HTTP/1.0 may omit the Host header; the TLS server name is used then.
func (s *http1Conn) name() hostInfo {
	raw := string(s.head.Host)
	said := raw
	if s.head.Host == nil && s.head.Minor == 0 {
		said = s.sni
	}
	named := parseHostInfo(said)
	named.raw = raw
	return named
}

// parseHostInfo parses the host that a client sent.
func parseHostInfo(said string) hostInfo {
	n := hostInfo{raw: said}
	var port string
	n.host, port, n.ok = parseHost(said)
	n.authority = n.host
	if port != "" {
		n.authority = net.JoinHostPort(strings.Trim(n.host, "[]"), port)
	}
	return n
}

// finish releases the resources of the exchange and records its metrics.
func (s *http1Conn) finish() {
	s.ex.received = s.progress.uploaded.Load()
	s.ex.noteEnd(s.progress.endCause())
	s.progress.stop()
	path, _, _ := bytes.Cut(s.head.Target, []byte("?"))
	s.ex.finish(s.head.Method, path)
}

// compose appends the head for the replica, without the final empty line.
func (s *http1Conn) compose(out []byte) []byte {
	h, ex := &s.head, &s.ex
	out = append(appendTarget(append(append(out, h.Method...), ' '), ex.route, h.Target), " HTTP/1.1\r\nHost: "...)
	out = append(append(out, ex.authority...), "\r\n"...)
	out = h.AppendRequest(out)
	if s.peer.trusted {
		out = ex.origin.append(out)
	} else {
		if s.host.forwarded == nil {
			s.host.forwarded = ex.origin.append(nil)
		}
		out = append(out, s.host.forwarded...)
	}
	out = ex.stamp(out)
	if h.Upgrades {
		out = appendUpgrade(out, h)
	}
	switch {
	case h.Chunked:
		out = append(out, "Transfer-Encoding: chunked\r\n"...)
	case h.Length < 0 && hasContent(h.Method):
		out = append(out, "Content-Length: 0\r\n"...)
	}
	return out
}

// append appends the forwarding headers.
func (o *origin) append(out []byte) []byte {
	quoted := o.client
	if strings.Contains(quoted, ":") {
		quoted = `"[` + quoted + `]"`
	}
	for _, line := range [...][2]string{{"X-Forwarded-For", o.client}, {"X-Forwarded-Proto", o.scheme},
		{"X-Forwarded-Host", o.public}, {"X-Forwarded-Port", o.port},
		{"X-Real-Ip", o.client}, {"Forwarded", "for=" + quoted + `;host="` + o.public + `";proto=` + o.scheme}} {
		out = append(append(append(append(out, line[0]...), ": "...), line[1]...), "\r\n"...)
	}
	return out
}

func appendUpgrade(out []byte, h *wire.Head) []byte {
	for _, f := range h.Fields {
		if f.Kind == wire.Upgrade {
			out = wire.AppendField(append(out, "Connection: Upgrade\r\n"...), f.Name, f.Value)
		}
	}
	return out
}

// body terminates the head, and appends the body if it is small and already buffered. Otherwise it returns a function
// that streams the body. Only requests without a body may be retried.
func (s *http1Conn) body(out []byte) (whole []byte, upload func(body), repeats bool) {
	h := &s.head
	out = append(out, "\r\n"...)
	if !s.unread.Load() {
		return out, nil, idempotent(string(h.Method))
	}
	if have := int64(s.n - s.i); !h.Chunked && have >= h.Length && len(out)+int(h.Length) <= cap(out) {
		out = append(out, s.buf[s.i:s.i+int(h.Length)]...)
		s.i += int(h.Length)
		s.progress.uploaded.Store(h.Length)
		s.unread.Store(false)
		return out, nil, false
	}
	s.progress.uploading.Store(true)
	return out, func(to body) { s.uploading.Go(func() { s.upload(s.ex.policy.limitBody(to, &s.progress)) }) }, false
}

// upload streams the rest of a request's body.
func (s *http1Conn) upload(to body) {
	defer s.r.recoverPanic(s.conn)
	b := s.r.lend.Big()
	defer s.r.lend.Put(b)
	n := copy(b, s.buf[s.i:s.n])
	s.i = s.n
	left, chunks := s.head.Length, wire.Chunks{}
	for {
		used, done, err := s.forwardBody(to, b[:n], &left, &chunks)
		if err != nil {
			return
		}
		n = copy(b, b[used:n])
		if done {
			s.after = bytes.Clone(b[:n])
			return
		}
		s.progress.reading.Store(true)
		k, err := s.conn.Read(b[n:])
		s.progress.reading.Store(false)
		n += k
		s.progress.uploaded.Add(int64(k))
		s.progress.lastActivity.Store(int64(s.r.clock.Now()))
		if err != nil {
			if !s.halted.Load() && s.progress.endCause() == notEnded { // the client is gone, and the replica would wait for the rest
				s.Hangup()
			}
			return
		}
	}
}

// forwardBody forwards the part of the request body that is in p.
func (s *http1Conn) forwardBody(to body, p []byte, left *int64, chunks *wire.Chunks) (used int, done bool, err error) {
	if !s.head.Chunked {
		used = int(min(*left, int64(len(p))))
		if *left -= int64(used); *left == 0 {
			s.uploaded() // before the replica can respond to the last byte
		}
		if used > 0 {
			_, err = to.Write(p[:used])
		}
		if *left == 0 && err == nil {
			err = to.end(nil)
		}
		return used, *left == 0, err
	}
	for used < len(p) {
		data, n, last, err := chunks.Next(p[used:])
		if err != nil {
			s.progress.end(endedBadFraming)
			return used, false, err
		}
		used += n
		if len(data) > 0 {
			if _, err := to.Write(data); err != nil {
				return used, false, err
			}
		}
		if last {
			s.uploaded()
			return used, true, to.end(chunks.Trailers)
		}
		if n == 0 {
			break
		}
	}
	return used, false, nil
}

// uploaded records that the request is complete.
func (s *http1Conn) uploaded() {
	s.unread.Store(false)
	s.progress.complete(s.r.clock.Now())
}

// stop interrupts an unfinished upload and waits for its goroutine.
func (s *http1Conn) stop() {
	if s.unread.Load() {
		s.halted.Store(true)
		_ = s.conn.SetReadDeadline(socket.PastDeadline())
	}
	s.uploading.Wait()
}

// linger discards up to most bytes from the client for a short time. Closing with unread bytes would reset the
// connection and could destroy the response.
func linger(c net.Conn, most int64) {
	if half, ok := c.(interface{ CloseWrite() error }); ok {
		_ = half.CloseWrite()
	}
	if t, ok := c.(*tls.Conn); ok {
		c = t.NetConn()
	}
	_ = c.SetReadDeadline(time.Now().Add(lingerTime))
	_, _ = io.CopyN(io.Discard, c, most)
}

// refuse sends an error page. It reports whether the connection can be reused.
func (s *http1Conn) refuse(f failure) bool {
	if s.ex.id == "" {
		s.ex.id = newRequestID()
	}
	if f.to != "" {
		return s.sendOwn(f.status, f.redirectFields(string(s.head.Target)), nil)
	}
	s.ex.failed = f.code
	fields, body := f.answer(string(s.head.Get("accept")), s.ex.id)
	return s.sendOwn(f.status, fields, body)
}

// sendOwn sends a response that the router generated. It reports whether the connection can be reused.
func (s *http1Conn) sendOwn(status int, fields [][2]string, body []byte) bool {
	s.ex.status = status
	keep := status != http.StatusBadRequest && !s.unread.Load() && !s.halted.Load() &&
		s.progress.endCause() == notEnded && s.keepAlive()
	out := append(strconv.AppendInt([]byte("HTTP/1.1 "), int64(status), 10), ' ')
	out = append(append(out, http.StatusText(status)...), "\r\n"...)
	for _, field := range s.r.withHeaders(&s.ex, fields) {
		out = wire.AppendField(out, []byte(field[0]), []byte(field[1]))
	}
	out = s.appendConnection(append(append(append(out, "Date: "...), s.r.clock.Date()...), "\r\n"...), keep)
	out = append(out, "\r\n"...)
	if string(s.head.Method) != http.MethodHead {
		out = append(out, body...)
		s.ex.sent = int64(len(body))
	}
	s.limit(s.r.limits.Idle)
	if _, err := s.conn.Write(out); err != nil {
		return false
	}
	if s.unread.Load() {
		linger(s.conn, math.MaxInt64)
	}
	return keep
}

// newRequestID returns 32 hex digits. IDs appear in logs and error pages and protect nothing, so crypto/rand is not
// needed.
func newRequestID() string {
	const digits = "0123456789abcdef"
	var id [32]byte
	for i := 0; i < len(id); i += 16 {
		for j, n := 0, rand.Uint64(); j < 16; j, n = j+1, n>>4 {
			id[i+j] = digits[n&15]
		}
	}
	return string(id[:])
}

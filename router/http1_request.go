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

// exchange answers the request whose head was read. It reports whether the connection may carry
// another one.
func (s *client1) exchange() (more bool) {
	r, ex := s.r, &s.ex
	r.counters.requests.Add(1)
	s.begin()
	defer s.finish()
	if h := s.local(); h != nil {
		w, ok := s.ask(h)
		if !ok {
			return s.refuse(failBadRequest)
		}
		if w.status != 0 {
			return s.say(w.status, w.fields(), w.body.Bytes())
		}
	}
	if f, ok := s.admit(); !ok {
		return s.refuse(f)
	}
	s.pace.load.Store(ex.load)
	out := s.compose(r.lend.Small()[:0])
	q := request{method: s.head.Method, chunked: s.head.Chunked, client: s, pace: &s.pace}
	q.out, q.upload, q.repeats = s.body(out)
	a, err := r.ask(ex, &q)
	r.lend.Put(q.out)
	if err != nil {
		s.stop()
		f, ok := r.explain(ex, err, s.pace.why())
		return ok && s.refuse(f)
	}
	ex.heard()
	return s.answer(a)
}

// admit counts the request in with its app, if it is one that the router serves.
func (s *client1) admit() (failure, bool) {
	if !s.named.ok {
		return failBadRequest, false
	}
	return s.r.admit(&s.ex, string(s.head.Method), s.sni)
}

// begin finds out whom the request is for and where it comes from.
func (s *client1) begin() {
	s.ex = exchange{fields: &s.head, start: time.Now(), protocol: s.protocol(), upgrade: s.head.Switches}
	s.pace.begin(s.r.clock.Now())
	s.until.Store(0)
	s.unread.Store(s.head.Chunked || s.head.Length > 0)
	if string(s.head.Host) != s.named.raw || s.named.raw == "" {
		s.named = s.name()
	}
	ex := &s.ex
	ex.host, ex.authority = s.named.host, s.named.authority
	ex.origin = origin{id: newRequestID(), client: s.peer.text, scheme: "https", port: s.r.publicPort, public: s.named.authority}
	if !s.secure {
		ex.scheme = "http"
		_, port, _ := parseHost(ex.authority)
		ex.port = cmp.Or(port, "80")
	}
	if s.peer.trusted {
		ex.believe(s.r.config.Trusted, s.peer.addr, ex.authority, &s.head)
	}
}

// name reads the host that a request is for. HTTP/1.0 needs no field for it: the handshake names
// the host then.
func (s *client1) name() naming {
	raw := string(s.head.Host)
	said := raw
	if s.head.Host == nil && s.head.Minor == 0 {
		said = s.sni
	}
	named := nameOf(said)
	named.raw = raw
	return named
}

// nameOf reads the host that a client names.
func nameOf(said string) naming {
	n := naming{raw: said}
	var port string
	n.host, port, n.ok = parseHost(said)
	if n.authority = n.host; port != "" {
		n.authority = net.JoinHostPort(strings.Trim(n.host, "[]"), port)
	}
	return n
}

// finish gives back what the exchange holds, and counts it.
func (s *client1) finish() {
	s.ex.received = s.pace.uploaded.Load()
	s.pace.stop()
	path, _, _ := bytes.Cut(s.head.Target, []byte("?"))
	s.ex.finish(s.head.Method, path)
}

// compose writes the head that the replica gets, but for the empty line at its end.
func (s *client1) compose(out []byte) []byte {
	h, ex := &s.head, &s.ex
	out = append(append(append(append(out, h.Method...), ' '), h.Target...), " HTTP/1.1\r\nHost: "...)
	out = append(append(out, ex.authority...), "\r\n"...)
	out = h.AppendRequest(out)
	if s.peer.trusted {
		out = ex.origin.append(out)
	} else {
		if s.named.forwarded == nil {
			s.named.forwarded = ex.origin.append(nil)
		}
		out = append(out, s.named.forwarded...)
	}
	out = ex.stamp(out)
	if h.Switches {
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

// append writes the lines that say where a request comes from.
func (o *origin) append(out []byte) []byte {
	quoted := o.client
	if strings.Contains(quoted, ":") {
		quoted = `"[` + quoted + `]"`
	}
	for _, line := range [...][2]string{{"X-Forwarded-For", o.client}, {"X-Forwarded-Proto", o.scheme}, {"X-Forwarded-Host", o.public}, {"X-Forwarded-Port", o.port},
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

// body ends the head, and appends a body that is here already and small. A longer one has to be
// uploaded. Only requests without one are repeated.
func (s *client1) body(out []byte) (whole []byte, upload func(body), repeats bool) {
	h := &s.head
	out = append(out, "\r\n"...)
	if !s.unread.Load() {
		return out, nil, idempotent(string(h.Method))
	}
	if have := int64(s.n - s.i); !h.Chunked && have >= h.Length && len(out)+int(h.Length) <= cap(out) {
		out = append(out, s.buf[s.i:s.i+int(h.Length)]...)
		s.i += int(h.Length)
		s.pace.uploaded.Store(h.Length)
		s.unread.Store(false)
		return out, nil, false
	}
	s.pace.uploading.Store(true)
	return out, func(to body) { s.uploading.Go(func() { s.upload(to) }) }, false
}

// upload streams the rest of a request's body.
func (s *client1) upload(to body) {
	defer s.r.survive(s.conn)
	b := s.r.lend.Big()
	defer s.r.lend.Put(b)
	n := copy(b, s.buf[s.i:s.n])
	s.i = s.n
	left, chunks := s.head.Length, wire.Chunks{}
	for {
		used, done, err := s.pass(to, b[:n], &left, &chunks)
		if err != nil {
			return
		}
		n = copy(b, b[used:n])
		if done {
			s.after = bytes.Clone(b[:n])
			return
		}
		s.pace.reading.Store(true)
		k, err := s.conn.Read(b[n:])
		s.pace.reading.Store(false)
		n += k
		s.pace.uploaded.Add(int64(k))
		s.pace.moved.Store(int64(s.r.clock.Now()))
		if err != nil {
			if !s.halted.Load() && s.pace.why() == notEnded { // the client is gone, and the replica waits for the rest
				s.Hangup()
			}
			return
		}
	}
}

// pass sends on what there is of a body in p.
func (s *client1) pass(to body, p []byte, left *int64, chunks *wire.Chunks) (used int, done bool, err error) {
	if !s.head.Chunked {
		used = int(min(*left, int64(len(p))))
		if *left -= int64(used); *left == 0 {
			s.uploaded() // before the replica can answer to the last byte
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
			s.r.counters.ambiguous.Add(1)
			s.pace.end(endedUnclear)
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

// uploaded notes that the request is complete.
func (s *client1) uploaded() {
	s.unread.Store(false)
	s.pace.complete(s.r.clock.Now())
}

// stop ends an upload that hangs, and waits for it.
func (s *client1) stop() {
	if s.unread.Load() {
		s.halted.Store(true)
		_ = s.conn.SetReadDeadline(socket.PastDeadline())
	}
	s.uploading.Wait()
}

// linger throws away what the client still sends, for a moment and up to most bytes: closing with
// unread bytes resets the connection, and the answer is lost with it.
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

// refuse answers with a failure. It reports whether the connection may carry another request.
func (s *client1) refuse(f failure) bool {
	if s.ex.id == "" {
		s.ex.id = newRequestID()
	}
	if f.to != "" {
		return s.say(f.status, f.moved(string(s.head.Target)), nil)
	}
	s.ex.failed = f.code
	fields, body := f.answer(string(s.head.Get("accept")), s.ex.id)
	return s.say(f.status, fields, body)
}

// say sends an answer of the router itself. It reports whether the connection may carry another request.
func (s *client1) say(status int, fields [][2]string, body []byte) bool {
	s.ex.status = status
	keep := status != http.StatusBadRequest && !s.unread.Load() && !s.halted.Load() && s.pace.why() == notEnded && s.keeps()
	out := append(strconv.AppendInt([]byte("HTTP/1.1 "), int64(status), 10), ' ')
	out = append(append(out, http.StatusText(status)...), "\r\n"...)
	for _, field := range fields {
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

// newRequestID makes 32 hexadecimal digits. They name a request in logs and error pages and
// guard nothing, so they need not come from crypto/rand.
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

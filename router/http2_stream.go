package router

import (
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"paas/router/wire"
)

// stream is one HTTP/2 or HTTP/3 request and its response.
type stream struct {
	conn     *http2Conn
	quic     *http3Stream // the HTTP/3 transport; nil for HTTP/2
	id       uint32
	progress progressTimer
	ex       exchange

	method, path    string
	accept, timeout string
	encodings       []byte      // Accept-Encoding
	proxyFields     proxyFields // headers that only a trusted proxy may send
	length          int64       // of the request body; -1 if unknown
	out             []byte      // the request headers as HTTP/1 lines
	request         request
	verb            [8]byte // room for most methods
	uploading       sync.WaitGroup
	largeHead       bool
	validHost       bool // the host is valid
	bare            bool // the request has no body

	// Guarded by conn.mu.
	next      *stream // the following stream, if it has no goroutine yet
	credit    int64   // bytes that window updates have granted, less those that were sent
	begun     bool    // a response head was sent
	whole     bool    // the whole response was sent
	over      bool    // nothing more is sent or received
	gone      bool    // the client reset the stream
	body      []byte  // received and not yet forwarded
	held      int64   // bytes of the client's window that the replica has not taken yet
	got       int64
	ended     bool // the request body is complete
	stopped   bool // the upload must stop
	trailers  []byte
	tunnelled bool // upgraded to another protocol
	more      sync.Cond
}

// proxyFields are the forwarding headers that a trusted proxy sent.
type proxyFields []hpack.HeaderField

func (s *proxyFields) add(f hpack.HeaderField) { *s = append(*s, f) }

func (s proxyFields) Values(name string) (all []string) {
	for _, f := range s {
		if strings.EqualFold(f.Name, name) {
			all = append(all, f.Value)
		}
	}
	return all
}

// open starts a stream whose head was read.
func (s *http2Conn) open(h *headerDecoder, ends, wrong bool) error {
	st := h.st
	code := http2.ErrCodeNo
	switch {
	case h.large:
		st.largeHead, h.method = true, "GET"
	case wrong || !h.complete() || ends && st.length > 0:
		code = http2.ErrCodeProtocol
	}
	if code == http2.ErrCodeNo && !h.large {
		st.begin(h)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last = st.id
	switch {
	case s.draining: // the client got GOAWAY and retries elsewhere
		code = http2.ErrCodeRefusedStream
	case code == http2.ErrCodeNo && (s.unanswered >= maxStreams || s.running >= 2*maxStreams):
		code = http2.ErrCodeRefusedStream
	}
	if code != http2.ErrCodeNo {
		s.r.lend.Put(h.lines)
		if !ends {
			s.markEndedEarly(st.id)
		}
		s.resetLocked(st.id, code)
		return nil
	}
	s.running++
	s.unanswered++
	s.streams[st.id] = st
	st.more.L = &s.mu
	st.ended = ends
	st.progress.uploading.Store(!ends)
	st.bare = ends
	if s.newest == nil {
		go st.start()
	} else {
		s.newest.next = st
	}
	s.newest = st
	return nil
}

// start starts the connection's next stream and then runs this one. Go runs the newest goroutine first and puts the
// others behind all that are already waiting. Streams that arrived together therefore stay together only if each starts
// the next, and then their responses leave in one write.
func (st *stream) start() {
	s := st.conn
	s.mu.Lock()
	next := st.next
	st.next = nil
	if next == nil {
		s.newest = nil
	}
	s.mu.Unlock()
	if next != nil {
		go next.start()
	}
	st.run(st.bare)
}

// begin starts the exchange and completes the request's header lines.
func (st *stream) begin(h *headerDecoder) {
	s, ex := st.conn, &st.ex
	ex.start, ex.protocol, ex.fields = time.Now(), st.protocol(), st
	st.method, st.path = h.method, h.path
	if h.authority != s.host.raw {
		s.host = parseHostInfo(h.authority)
	}
	st.validHost = s.host.ok
	ex.host, ex.authority = s.host.host, s.host.authority
	ex.origin = origin{id: newRequestID(), client: s.peer.text, scheme: "https", port: s.r.publicPort, public: s.host.authority}
	if ex.grpc {
		ex.callDeadline = callDeadline(st.timeout, ex.start)
	}
	st.out = h.lines
	if h.protocol != "" {
		st.upgrade(h.protocol)
	}
	if h.cookie = ex.takeSignInCookies(h.cookie); len(h.cookie) > 0 {
		st.out = wire.AppendField(st.out, []byte("Cookie"), h.cookie)
	}
	if s.peer.trusted {
		ex.applyProxyHeaders(s.r.trusted(), s.peer.addr, ex.authority, st.proxyFields)
		return
	}
	if s.host.forwarded == nil {
		s.host.forwarded = ex.origin.append(nil)
	}
	st.out = append(st.out, s.host.forwarded...)
}

// run forwards the request and sends the response.
func (st *stream) run(bare bool) {
	s := st.conn
	s.r.counters.requests.Add(1)
	st.progress.limits = &s.r.limits
	st.progress.begin(s.r.clock.Now())
	whole := st.exchange(bare)
	st.finish()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.streams, st.id)
	st.discard()
	st.complete(true)
	if !st.ended && !st.gone {
		s.markEndedEarly(st.id)
		if !st.over && whole { // the client need not send the rest: RFC 9113, 8.1
			s.resetLocked(st.id, http2.ErrCodeNo)
		}
	}
	if st.over && !st.begun {
		s.resets++
	}
	st.over = true
	s.running--
	if s.running == 0 && s.dead != nil {
		s.room.Broadcast()
	}
	s.closeIfDrained()
}

// exchange serves the request. It reports whether the whole response was sent.
func (st *stream) exchange(bare bool) bool {
	defer st.conn.r.recoverPanic(st.conn.conn)
	a, refused := st.fetch(bare)
	if a == nil {
		return refused
	}
	whole := st.relay(a, st.request.method)
	sent := st.stop()
	if !sent {
		a.Interrupt() // the upload may wait for the replica
	}
	st.uploading.Wait()
	a.Done(st.progress.stopWaiting() && whole && sent)
	return whole
}

// fetch gets the reply for the request. If a is nil, refused reports whether an error page was sent. It is a separate
// function so that its variables are off the stack when the response is encrypted, which needs the most stack.
func (st *stream) fetch(bare bool) (a reply, refused bool) {
	r, ex := st.conn.r, &st.ex
	if f, ok := st.admit(); !ok {
		r.lend.Put(st.out)
		if bare || ex.upgrade { // an unread body would hold the flow-control window of the connection
			r.paceRefusal(ex, f)
		}
		return nil, st.refuse(f)
	}
	st.progress.admitted(ex)
	r.startRecheck(ex, st)
	if ex.upgrade { // the client's data is not a request body
		bare = true
	}
	head := st.compose(st.out[len(st.out):], bare) // after the header lines, where there usually is room
	q := &st.request
	*q = request{method: append(st.verb[:0], st.method...), out: head, chunked: !bare && st.length < 0,
		repeats: bare && !ex.upgrade && idempotent(st.method), client: st, progress: &st.progress}
	if !bare {
		q.upload = func(to body) { st.uploading.Go(func() { st.upload(ex.policy.limitBody(to, &st.progress)) }) }
	}
	a, err := r.respond(ex, q)
	r.lend.Put(st.out)
	if err != nil {
		st.stop()
		st.uploading.Wait()
		f, ok := r.explain(ex, err, st.progress.endCause())
		return nil, ok && st.refuse(f)
	}
	ex.heard()
	return a, false
}

func (st *stream) admit() (failure, bool) {
	switch {
	case st.largeHead:
		return failLargeHead, false
	case !st.validHost:
		return failBadRequest, false
	}
	if st.path == healthPath {
		if f, own := st.conn.r.checkHealth(&st.ex, st.method); own {
			return f, false
		}
	}
	st.ex.length, st.ex.acceptsEvents = st.length, st.accept == eventStreamType
	return st.conn.r.admit(&st.ex, st.method, st.conn.sni)
}

// compose appends the head for the replica.
func (st *stream) compose(out []byte, bare bool) []byte {
	ex := &st.ex
	out = append(appendTarget(append(append(out, st.method...), ' '), ex.route, st.path), " HTTP/1.1\r\nHost: "...)
	out = append(append(append(out, ex.authority...), "\r\n"...), st.out...)
	if st.conn.peer.trusted {
		out = ex.origin.append(out)
	}
	out = ex.stamp(out)
	switch {
	case st.length >= 0:
	case !bare:
		out = append(out, "Transfer-Encoding: chunked\r\n"...)
	case hasContent([]byte(st.method)):
		out = append(out, "Content-Length: 0\r\n"...)
	}
	return append(out, "\r\n"...)
}

// finish releases the resources of the exchange and records its metrics.
func (st *stream) finish() {
	st.ex.received = st.progress.uploaded.Load()
	st.ex.noteEnd(st.progress.endCause())
	st.progress.stop()
	path, _, _ := strings.Cut(st.path, "?")
	st.ex.finish(append(st.verb[:0], st.method...), []byte(path))
}

// expire ends the exchange after a timeout. It leaves time to send an error page, unless the client has stopped
// reading. The caller holds conn.mu.
func (st *stream) expire(why cause) {
	if !st.progress.end(why) {
		return
	}
	c := &st.conn.r.counters
	if why == endedIdle {
		c.timeouts.Add(1)
	} else if why != endedLate {
		c.slowClients.Add(1)
	}
	st.stopped = true
	if why == endedSlowRead {
		st.over = true
		go st.conn.reset(st.id, http2.ErrCodeCancel)
	}
	st.quic.halt()
	st.more.Broadcast()
	st.conn.room.Broadcast()
}

// cancel ends a stream whose client is gone. The caller holds conn.mu.
func (st *stream) cancel() {
	st.over, st.stopped = true, true
	st.progress.end(endedGone)
	st.quic.halt()
	st.more.Broadcast()
	st.conn.room.Broadcast()
}

// refuse sends an error page, or a gRPC status.
func (st *stream) refuse(f failure) bool {
	ex := &st.ex
	if ex.id == "" {
		ex.id = newRequestID()
	}
	if f.to != "" {
		return st.sendOwn(f.status, f.redirectFields(st.path), nil)
	}
	ex.failed, ex.status = f.code, f.status
	if ex.grpc {
		ex.status = http.StatusOK
		block := wire.AppendPair(wire.AppendStatus(nil, http.StatusOK), []byte("content-type"), []byte(grpcType))
		block = wire.AppendPair(wire.AppendPair(block, []byte("x-router-error"), []byte(f.code)), []byte("x-request-id"),
			[]byte(ex.id))
		return st.send(appendStatusOf(block, f), nil, true) == nil
	}
	fields, body := f.answer(st.accept, ex.id)
	return st.sendOwn(f.status, fields, body)
}

// sendOwn sends a response that the router generated.
func (st *stream) sendOwn(status int, fields [][2]string, body []byte) bool {
	st.ex.status = status
	block := st.appendAltSvc(wire.AppendPair(wire.AppendStatus(nil, status), []byte("date"), []byte(st.conn.r.clock.Date())))
	for _, f := range st.conn.r.withHeaders(&st.ex, fields) {
		block = wire.AppendPair(block, []byte(f[0]), []byte(f[1]))
	}
	if st.method == http.MethodHead {
		body = nil
	}
	st.ex.sent = int64(len(body))
	return st.send(block, body, true) == nil
}

// appendStatusOf appends the gRPC status of a failure.
func appendStatusOf(block []byte, f failure) []byte {
	for name, values := range grpcStatus(f) {
		block = wire.AppendPair(block, []byte(name), []byte(values[0]))
	}
	return block
}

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

// stream is one request over HTTP/2, and its answer.
type stream struct {
	conn *client2
	quic *stream3 // that carries it over HTTP/3; nil over HTTP/2
	id   uint32
	pace pace
	ex   exchange

	method, path    string
	accept, timeout string
	encodings       []byte // that the client accepts
	said            said   // fields that only a trusted proxy may send
	length          int64  // of the request's body; -1 if the client did not say it
	out             []byte // the request's head for HTTP/1
	request         request
	verb            [8]byte // room for most methods
	uploading       sync.WaitGroup
	refusal         failure
	named           bool // its host is one
	bare            bool // the request ended with its head

	// Guarded by conn.mu.
	next      *stream // came after it, and has no goroutine yet
	window    int64
	begun     bool   // a head of an answer was sent
	whole     bool   // all of the answer was
	over      bool   // nothing more is sent or taken
	gone      bool   // the client ended it
	body      []byte // came and was not sent on
	held      int64  // of the client's window: what came and the replica does not have yet
	got       int64
	ended     bool // no more of the body will come
	stopped   bool // the upload is to end
	trailers  []byte
	tunnelled bool // it speaks another protocol
	more      sync.Cond
}

// said are fields of a request by name.
type said []hpack.HeaderField

func (s *said) add(f hpack.HeaderField) { *s = append(*s, f) }

// Values implements values.
func (s said) Values(name string) (all []string) {
	for _, f := range s {
		if strings.EqualFold(f.Name, name) {
			all = append(all, f.Value)
		}
	}
	return all
}

// open starts a stream whose head was read.
func (s *client2) open(h *heading, ends, wrong bool) error {
	st := h.st
	code := http2.ErrCodeNo
	switch {
	case h.large:
		st.refusal, h.method = failLargeHead, "GET"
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
	case s.leaving: // the client was told, and asks elsewhere
		code = http2.ErrCodeRefusedStream
	case code == http2.ErrCodeNo && (s.unanswered >= maxStreams || s.running >= 2*maxStreams):
		code = http2.ErrCodeRefusedStream
	}
	if code != http2.ErrCodeNo {
		s.r.lend.Put(h.lines)
		if !ends {
			s.forgive(st.id)
		}
		s.resetLocked(st.id, code)
		return nil
	}
	s.running++
	s.unanswered++
	s.streams[st.id] = st
	st.more.L = &s.mu
	st.window, st.ended = s.initial, ends
	st.pace.uploading.Store(!ends)
	st.bare = ends
	if s.newest == nil {
		go st.start()
	} else {
		s.newest.next = st
	}
	s.newest = st
	return nil
}

// start runs a stream, after it has given the next one of its connection a goroutine. Go runs the
// newest goroutine first and the others after all that waited before. So streams that came together stay
// together only if each starts the next, and then their answers leave in one write.
func (st *stream) start() {
	s := st.conn
	s.mu.Lock()
	next := st.next
	if st.next = nil; next == nil {
		s.newest = nil
	}
	s.mu.Unlock()
	if next != nil {
		go next.start()
	}
	st.run(st.bare)
}

// begin writes the request's head for HTTP/1, but for the empty line at its end.
func (st *stream) begin(h *heading) {
	s, ex := st.conn, &st.ex
	ex.start, ex.protocol, ex.fields = time.Now(), st.protocol(), st
	st.method, st.path = h.method, h.path
	if h.authority != s.named.raw {
		s.named = nameOf(h.authority)
	}
	st.named = s.named.ok
	ex.host, ex.authority = s.named.host, s.named.authority
	ex.origin = origin{id: newRequestID(), client: s.peer.text, scheme: "https", port: s.r.publicPort, public: s.named.authority}
	if ex.grpc {
		ex.callEnds = callEnds(st.timeout, ex.start)
	}
	st.out = h.lines
	if h.protocol != "" {
		st.upgrade(h.protocol)
	}
	if len(h.cookie) > 0 {
		st.out = wire.AppendField(st.out, []byte("Cookie"), h.cookie)
	}
	if s.peer.trusted {
		ex.believe(s.r.config.Trusted, s.peer.addr, ex.authority, st.said)
		return
	}
	if s.named.forwarded == nil {
		s.named.forwarded = ex.origin.append(nil)
	}
	st.out = append(st.out, s.named.forwarded...)
}

// run asks a replica and sends the answer.
func (st *stream) run(bare bool) {
	s := st.conn
	s.r.counters.requests.Add(1)
	st.pace.limits = &s.r.limits
	st.pace.begin(s.r.clock.Now())
	whole := st.exchange(bare)
	st.finish()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.streams, st.id)
	st.discard()
	st.complete(true)
	if !st.ended && !st.gone {
		s.forgive(st.id)
		if !st.over && whole { // the client need not send the rest: RFC 9113, 8.1
			s.resetLocked(st.id, http2.ErrCodeNo)
		}
	}
	if st.over && !st.begun {
		s.resets++
	}
	st.over = true
	if s.running--; s.running == 0 && s.dead != nil {
		s.room.Broadcast()
	}
	s.left()
}

// exchange answers the request. It reports whether all of the answer was sent.
func (st *stream) exchange(bare bool) bool {
	defer st.conn.r.survive(st.conn.conn)
	a, refused := st.ask(bare)
	if a == nil {
		return refused
	}
	whole := st.answer(a, st.request.method)
	sent := st.stop()
	if !sent {
		a.Interrupt() // the upload may wait for the replica
	}
	st.uploading.Wait()
	a.Done(st.pace.off() && whole && sent)
	return whole
}

// ask sends the request to a replica. Without a reply it reports whether the client was told why. The variables that
// this takes are off the stack when the answer is encrypted, which takes most of it.
func (st *stream) ask(bare bool) (a reply, refused bool) {
	r, ex := st.conn.r, &st.ex
	if f, ok := st.admit(); !ok {
		r.lend.Put(st.out)
		return nil, st.refuse(f)
	}
	st.pace.load.Store(ex.load)
	if ex.upgrade { // what the client sends is no body
		bare = true
	}
	head := st.compose(st.out[len(st.out):], bare) // behind its fields, where there is room as a rule
	q := &st.request
	*q = request{method: append(st.verb[:0], st.method...), out: head, chunked: !bare && st.length < 0, repeats: bare && !ex.upgrade && idempotent(st.method), client: st, pace: &st.pace}
	if !bare {
		q.upload = func(to body) { st.uploading.Go(func() { st.upload(to) }) }
	}
	a, err := r.ask(ex, q)
	r.lend.Put(st.out)
	if err != nil {
		st.stop()
		st.uploading.Wait()
		f, ok := r.explain(ex, err, st.pace.why())
		return nil, ok && st.refuse(f)
	}
	ex.heard()
	return a, false
}

func (st *stream) admit() (failure, bool) {
	switch {
	case st.refusal.status != 0:
		return st.refusal, false
	case !st.named:
		return failBadRequest, false
	}
	return st.conn.r.admit(&st.ex, st.method, st.conn.sni)
}

// compose writes the head that the replica gets.
func (st *stream) compose(out []byte, bare bool) []byte {
	ex := &st.ex
	out = append(append(append(append(out, st.method...), ' '), st.path...), " HTTP/1.1\r\nHost: "...)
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

// finish gives back what the exchange holds, and counts it.
func (st *stream) finish() {
	st.ex.received = st.pace.uploaded.Load()
	st.pace.stop()
	path, _, _ := strings.Cut(st.path, "?")
	st.ex.finish(append(st.verb[:0], st.method...), []byte(path))
}

// give ends the exchange from outside. There is time left to tell the client why, unless it takes
// nothing. The caller holds conn.mu.
func (st *stream) give(why cause) {
	if !st.pace.end(why) {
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
	st.pace.end(endedGone)
	st.quic.halt()
	st.more.Broadcast()
	st.conn.room.Broadcast()
}

// refuse answers with a failure.
func (st *stream) refuse(f failure) bool {
	ex := &st.ex
	if ex.id == "" {
		ex.id = newRequestID()
	}
	if f.to != "" {
		return st.say(f.status, f.moved(st.path), nil)
	}
	ex.failed, ex.status = f.code, f.status
	if ex.grpc {
		ex.status = http.StatusOK
		block := wire.AppendPair(wire.AppendStatus(nil, http.StatusOK), []byte("content-type"), []byte(grpcType))
		block = wire.AppendPair(wire.AppendPair(block, []byte("x-router-error"), []byte(f.code)), []byte("x-request-id"), []byte(ex.id))
		return st.send(appendStatusOf(block, f), nil, true) == nil
	}
	fields, body := f.answer(st.accept, ex.id)
	return st.say(f.status, fields, body)
}

// say sends an answer of the router itself.
func (st *stream) say(status int, fields [][2]string, body []byte) bool {
	st.ex.status = status
	block := st.offer3(wire.AppendPair(wire.AppendStatus(nil, status), []byte("date"), []byte(st.conn.r.clock.Date())))
	for _, f := range fields {
		block = wire.AppendPair(block, []byte(f[0]), []byte(f[1]))
	}
	if st.method == http.MethodHead {
		body = nil
	}
	st.ex.sent = int64(len(body))
	return st.send(block, body, true) == nil
}

// appendStatusOf writes how a call of gRPC failed.
func appendStatusOf(block []byte, f failure) []byte {
	for name, values := range grpcStatus(f) {
		block = wire.AppendPair(block, []byte(name), []byte(values[0]))
	}
	return block
}

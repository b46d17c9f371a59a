package router

import (
	"bytes"

	"golang.org/x/net/http2"

	"paas/router/upstream"
	"paas/router/wire"
)

// relay copies a reply to the client. It reports whether all of it was sent.
func (st *stream) relay(a reply, method []byte) bool {
	for a.Head().Status < 200 {
		if c, ok := a.(*upstream.Conn); ok && a.Head().Status == 101 && st.ex.upgrade {
			return st.tunnel(c)
		}
		if a.Head().Status == 101 || st.send(st.block(nil, a.Head()), nil, false) != nil || a.ReadHead(method) != nil {
			f, ok := st.conn.r.explain(&st.ex, errCutShort, st.progress.endCause())
			return ok && st.refuse(f)
		}
	}
	if !st.conn.r.admitStream(&st.ex, a.Head(), st) {
		st.refuse(failConnections)
		return false
	}
	st.ex.status = a.Head().Status
	st.progress.responseStarted(st.conn.r.clock.Now())
	a = st.conn.r.compressors.compress(a, st.encodings, method)
	defer releaseCompressor(a)
	room := st.conn.r.lend.Small()
	defer st.conn.r.lend.Put(room)
	block := st.block(room[:0], a.Head())
	for {
		data, done, err := a.Part(block == nil)
		if err != nil {
			return st.abortResponse(block)
		}
		st.progress.lastActivity.Store(int64(st.conn.r.clock.Now()))
		st.ex.sent += int64(len(data))
		var trailers []byte
		if done {
			trailers = trailerBlock(a.Trailers())
		}
		if len(data) > 0 || block != nil || done && trailers == nil {
			if st.send(block, data, done && trailers == nil) != nil {
				return false
			}
		}
		if trailers != nil {
			return st.send(trailers, nil, true) == nil
		}
		block = nil
		if done {
			return true
		}
	}
}

// sendInterim sends a 1xx response.
func (st *stream) sendInterim(h *wire.Head) { _ = st.send(st.block(nil, h), nil, false) }

// block appends the header block of a response.
func (st *stream) block(block []byte, h *wire.Head) []byte {
	st.ex.policy.setHeaders(h)
	st.conn.r.fixLoopbackHeaders(&st.ex, h)
	block = wire.AppendStatus(block, h.Status)
	for _, f := range h.Fields {
		if h.Passes(f) && wire.IsValue(f.Value) { // clients reject the whole response for a control character
			block = wire.AppendPair(block, f.Name, f.Value)
		}
	}
	if !h.Dated && h.Status >= 200 {
		block = wire.AppendPair(block, []byte("date"), []byte(st.conn.r.clock.Date()))
	}
	if h.Status >= 200 {
		block = st.appendAffinity(st.appendAltSvc(block), h)
	}
	if h.Status >= 200 && st.ex.noIndex {
		block = wire.AppendPair(block, []byte("x-robots-tag"), []byte("noindex"))
	}
	return block
}

// trailerBlock encodes trailer lines. It returns nil if there are none.
func trailerBlock(lines []byte) (block []byte) {
	for line := range bytes.Lines(lines) {
		name, value, _ := bytes.Cut(line, []byte(":"))
		block = wire.AppendPair(block, name, bytes.TrimSpace(value))
	}
	return block
}

// abortResponse ends a response that the replica did not finish. gRPC clients get a status in the trailers, because
// they cannot interpret a reset.
func (st *stream) abortResponse(block []byte) bool {
	st.ex.noteTruncation(st.progress.endCause())
	if !st.ex.grpc {
		st.conn.reset(st.id, http2.ErrCodeInternal)
		return false
	}
	f := failBroken
	switch {
	case st.progress.endCause() == endedIdle:
		f = f.because("Neither the client nor the replica sent any data for %gs.", st.ex.policy.idleLimit(st.progress.limits).Seconds())
		f.advice, f.run = failIdleTimeout.advice, failIdleTimeout.run
	case st.ex.outlived():
		f = failDeadline
	case st.ex.failed == failDrain.code:
		f = failDrain
	}
	if block != nil && st.send(block, nil, false) != nil {
		return false
	}
	return st.send(appendStatusOf(nil, f), nil, true) == nil
}

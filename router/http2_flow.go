package router

import (
	"errors"
	"runtime"

	"golang.org/x/net/http2"

	"paas/router/socket"
	"paas/router/wire"
)

// noTable is the HPACK instruction that sets the size of the dynamic table to 0.
const noTable = 0x20

// frameHead is the length of a frame header, in bytes.
const frameHead = 9

// maxGathered is the size, in bytes, at which queued frames are written without waiting for more.
const maxGathered = 16 << 10

var errReset = errors.New("the stream is closed")

// handleData buffers a part of a request body.
func (s *http2Conn) handleData(f *http2.DataFrame) error {
	n := int64(f.Length)
	s.mu.Lock()
	defer s.mu.Unlock()
	if f.StreamID > s.last {
		return http2.ConnectionError(http2.ErrCodeProtocol)
	}
	if s.taken += n; s.taken > clientWindow {
		return http2.ConnectionError(http2.ErrCodeFlowControl)
	}
	st := s.streams[f.StreamID]
	switch {
	case st == nil && !s.endedEarly(f.StreamID): // RFC 9113, 5.1
		return http2.ConnectionError(http2.ErrCodeStreamClosed)
	case st != nil && (st.ended || st.gone):
		st.cancel()
		s.resetLocked(st.id, http2.ErrCodeStreamClosed)
		s.refundWindow(nil, n)
		return nil
	case st == nil, st.over:
		s.refundWindow(nil, n)
		return nil
	}
	data := f.Data()
	s.refundWindow(st, n-int64(len(data))) // padding
	st.got += int64(len(data))
	st.held += int64(len(data))
	st.progress.uploaded.Store(st.got)
	st.progress.lastActivity.Store(int64(s.r.clock.Now()))
	if st.held > streamWindow || st.length >= 0 && st.got > st.length {
		st.cancel()
		s.resetLocked(st.id, http2.ErrCodeProtocol)
	}
	st.body = append(st.body, data...)
	if st.stopped {
		st.discard()
	}
	st.more.Signal()
	if f.StreamEnded() {
		return s.endBody(st)
	}
	return nil
}

// endBody records that a request is complete. The caller holds mu.
func (s *http2Conn) endBody(st *stream) error {
	st.ended = true
	if st.length >= 0 && st.got != st.length && !st.over { // RFC 9113, 8.1.1
		st.cancel()
		s.resetLocked(st.id, http2.ErrCodeProtocol)
	}
	st.more.Signal()
	return nil
}

// refundWindow returns n bytes to the flow-control windows. The caller holds mu.
func (s *http2Conn) refundWindow(st *stream, n int64) {
	if n == 0 {
		return
	}
	s.taken -= n
	s.out = wire.AppendNumber(s.out, wire.FrameWindow, 0, uint32(n))
	if st != nil && !st.ended && !st.over {
		s.out = wire.AppendNumber(s.out, wire.FrameWindow, st.id, uint32(n))
	}
	s.flushSoon()
}

// discard drops the buffered request body. The caller holds mu.
func (st *stream) discard() {
	st.consumed(len(st.body))
	st.body = nil
}

// consumed lets the client send n more bytes. The caller holds mu.
func (st *stream) consumed(n int) {
	st.held -= int64(n)
	st.conn.refundWindow(st, int64(n))
}

// handleWindowUpdate enlarges the send window of a stream or of the connection.
func (s *http2Conn) handleWindowUpdate(id uint32, n int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if id == 0 {
		if s.window += n; s.window > maxWindow {
			return http2.ConnectionError(http2.ErrCodeFlowControl)
		}
	} else if id > s.last {
		return http2.ConnectionError(http2.ErrCodeProtocol)
	} else if st := s.streams[id]; st != nil {
		st.credit += n
		s.mostCredit = max(s.mostCredit, st.credit)
		if st.window() > maxWindow {
			st.cancel()
			s.resetLocked(id, http2.ErrCodeFlowControl)
		}
	}
	s.room.Broadcast()
	return nil
}

// window returns the stream's send window. It is relative to the initial window, so that a client who changes that
// thousands of times in one frame causes no work for each stream. The caller holds mu.
func (st *stream) window() int64 { return st.conn.initial + st.credit }

// overflows reports whether an initial window would make that of a stream too large, and makes mostCredit exact. The
// caller holds mu.
func (s *http2Conn) overflows(initial int64) bool {
	s.mostCredit = 0
	for _, st := range s.streams {
		s.mostCredit = max(s.mostCredit, st.credit)
	}
	return initial+s.mostCredit > maxWindow
}

// upload forwards the request body to the replica.
func (st *stream) upload(to body) {
	defer st.conn.r.recoverPanic(st.conn.conn)
	if st.copyBody(to) {
		return
	}
	st.conn.mu.Lock()
	defer st.conn.mu.Unlock()
	st.stopped = true
	st.discard()
}

// copyBody forwards the body as it arrives, and reports whether the replica got all of it. The client's window reopens
// only after the replica has taken the data, which bounds the router's buffer.
func (st *stream) copyBody(to body) bool {
	if st.quic != nil {
		return st.quic.copyBody(to)
	}
	s := st.conn
	for p := []byte(nil); ; {
		s.mu.Lock()
		st.progress.reading.Store(true)
		for len(st.body) == 0 && !st.ended && !st.stopped {
			st.more.Wait()
		}
		st.progress.reading.Store(false)
		if st.stopped {
			s.mu.Unlock()
			return false
		}
		last := st.ended
		p, st.body = st.body, p[:0]
		s.mu.Unlock()
		if last {
			st.progress.complete(s.r.clock.Now())
		}
		if len(p) > 0 {
			_, err := to.Write(p)
			s.mu.Lock()
			st.consumed(len(p))
			s.mu.Unlock()
			if err != nil {
				return false
			}
			st.progress.lastActivity.Store(int64(s.r.clock.Now()))
		}
		if last {
			return to.end(st.trailers) == nil
		}
	}
}

// stop ends the upload. It reports whether the whole request was forwarded.
func (st *stream) stop() bool {
	st.conn.mu.Lock()
	defer st.conn.mu.Unlock()
	if st.stopped = st.stopped || !st.ended || len(st.body) > 0; st.stopped {
		st.quic.halt()
	}
	st.more.Broadcast()
	return !st.stopped
}

// send appends frames to out as the client's windows allow, and flushes them.
func (st *stream) send(head, data []byte, last bool) error {
	if st.quic != nil {
		return st.quic.send(head, data, last)
	}
	s := st.conn
	s.mu.Lock()
	defer s.mu.Unlock()
	for head != nil && len(s.out) >= maxUnsent && !st.over && s.dead == nil {
		s.flush()
		if len(s.out) >= maxUnsent {
			st.wait()
		}
	}
	if head != nil && !st.over && s.dead == nil {
		if !s.sentHeaders { // clients that allow no dynamic table expect a size update: RFC 7541, 4.2
			s.sentHeaders, head = true, append([]byte{noTable}, head...)
		}
		st.begun = true
		s.fit(len(head) + min(len(data), s.frame) + 2*frameHead)
		s.out = wire.AppendBlock(s.out, st.id, head, last && len(data) == 0, s.frame)
		if len(data) == 0 {
			st.complete(last)
			s.flush()
			return nil
		}
	}
	for {
		if st.over || s.dead != nil {
			return errReset
		}
		n := max(0, min(int64(len(data)), st.window(), s.window, int64(s.frame))) // clients may make a window negative
		if n > 0 && len(s.out) < maxUnsent || len(data) == 0 {
			flags := byte(0)
			if last && n == int64(len(data)) {
				flags = wire.FlagEndStream
			}
			s.fit(int(n) + frameHead)
			s.out = append(wire.AppendFrame(s.out, wire.FrameData, flags, st.id, int(n)), data[:n]...)
			data = data[n:]
			st.credit -= n
			s.window -= n
			if len(data) == 0 {
				st.complete(last)
				s.flush()
				return nil
			}
			continue
		}
		s.flush()
		if min(st.window(), s.window) > 0 && len(s.out) < maxUnsent || st.over || s.dead != nil {
			continue
		}
		st.wait()
	}
}

// wait blocks until the client reads or enlarges a window. The caller holds mu.
func (st *stream) wait() {
	st.progress.writing.Store(max(1, int64(st.conn.r.clock.Now())))
	st.conn.room.Wait()
	st.progress.writing.Store(0)
}

// complete frees the stream's slot once its last frame is queued. The caller holds mu.
func (st *stream) complete(last bool) {
	if last && !st.whole {
		st.whole = true
		st.conn.unanswered--
	}
}

// flushSoon flushes in a new goroutine. The reader and the sweeper must not block, because the client may read nothing
// until its own frames are read. The caller holds mu.
func (s *http2Conn) flushSoon() {
	if s.flushing || s.queued || s.dead != nil {
		return
	}
	s.queued = true
	s.r.active.Go(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.queued = false
		s.flush()
		s.closeIfDrained()
	})
}

// flush writes out, unless another goroutine is doing so. The caller holds mu, which is released during the write.
func (s *http2Conn) flush() {
	if s.flushing || s.dead != nil || len(s.out) == 0 { // blocked streams flush too, and must not wake each other needlessly
		return
	}
	s.flushing = true
	if s.running > 1 {
		s.gather()
	}
	for len(s.out) > 0 && s.dead == nil {
		p := s.out
		s.out = s.r.lend.Small()[:0]
		s.mu.Unlock()
		s.writing.Store(max(1, int64(s.r.clock.Now())))
		_, err := s.conn.Write(p)
		s.writing.Store(0)
		s.mu.Lock()
		s.r.lend.Put(p)
		if err != nil {
			s.dead = err
			_ = s.conn.SetReadDeadline(socket.PastDeadline())
		}
		s.room.Broadcast()
	}
	s.flushing = false
	s.room.Broadcast()
	if len(s.out) == 0 { // an idle connection holds no buffer
		s.r.lend.Put(s.out)
		s.out = nil
	}
}

// gather yields before a write for as long as other streams keep adding frames. The caller holds mu.
func (s *http2Conn) gather() {
	for had := 0; had < len(s.out) && len(s.out) < maxGathered; {
		had = len(s.out)
		s.mu.Unlock()
		runtime.Gosched()
		s.mu.Lock()
	}
}

// fit makes room for n more bytes in out. The caller holds mu.
func (s *http2Conn) fit(n int) {
	n += len(s.out)
	if n <= cap(s.out) || n > wire.Big {
		return // append allocates larger buffers
	}
	out := s.r.lend.Small
	if n > wire.Small {
		out = s.r.lend.Big
	}
	old := s.out
	s.out = append(out()[:0], old...)
	s.r.lend.Put(old)
}

package router

import (
	"errors"
	"runtime"

	"golang.org/x/net/http2"

	"paas/router/socket"
	"paas/router/wire"
)

// noTable is the update of HPACK that makes the dynamic table as small as it can be.
const noTable = 0x20

// frameHead is the length of the head of a frame, in bytes.
const frameHead = 9

// maxGathered is the size, in bytes, from which on frames do not wait for more.
const maxGathered = 16 << 10

var errReset = errors.New("the stream is over")

// takeData takes a part of a request's body.
func (s *client2) takeData(f *http2.DataFrame) error {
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
	case st == nil && !s.forgiven(f.StreamID): // RFC 9113, 5.1
		return http2.ConnectionError(http2.ErrCodeStreamClosed)
	case st != nil && (st.ended || st.gone):
		st.cancel()
		s.resetLocked(st.id, http2.ErrCodeStreamClosed)
		s.giveBack(nil, n)
		return nil
	case st == nil, st.over:
		s.giveBack(nil, n)
		return nil
	}
	data := f.Data()
	s.giveBack(st, n-int64(len(data))) // padding
	st.got += int64(len(data))
	st.held += int64(len(data))
	st.pace.uploaded.Store(st.got)
	st.pace.moved.Store(int64(s.r.clock.Now()))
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

// endBody notes that a request is complete. The caller holds mu.
func (s *client2) endBody(st *stream) error {
	st.ended = true
	if st.length >= 0 && st.got != st.length && !st.over { // RFC 9113, 8.1.1
		st.cancel()
		s.resetLocked(st.id, http2.ErrCodeProtocol)
	}
	st.more.Signal()
	return nil
}

// giveBack opens the windows again. The caller holds mu.
func (s *client2) giveBack(st *stream, n int64) {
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

// discard drops what no replica gets. The caller holds mu.
func (st *stream) discard() {
	st.passed(len(st.body))
	st.body = nil
}

// passed lets the client send as much again. The caller holds mu.
func (st *stream) passed(n int) {
	st.held -= int64(n)
	st.conn.giveBack(st, int64(n))
}

// takeWindow lets the client have more of an answer, or of all answers.
func (s *client2) takeWindow(id uint32, n int64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if id == 0 {
		if s.window += n; s.window > 1<<31-1 {
			return http2.ConnectionError(http2.ErrCodeFlowControl)
		}
	} else if id > s.last {
		return http2.ConnectionError(http2.ErrCodeProtocol)
	} else if st := s.streams[id]; st != nil {
		if st.window += n; st.window > 1<<31-1 {
			st.cancel()
			s.resetLocked(id, http2.ErrCodeFlowControl)
		}
	}
	s.room.Broadcast()
	return nil
}

// upload sends a request's body on to the replica.
func (st *stream) upload(to body) {
	defer st.conn.r.survive(st.conn.conn)
	if st.pour(to) {
		return
	}
	st.conn.mu.Lock()
	defer st.conn.mu.Unlock()
	st.stopped = true
	st.discard()
}

// pour writes the body as it comes. It reports whether the replica has all of it. The client may
// send more when the replica has taken what came, so that neither makes the router keep much.
func (st *stream) pour(to body) bool {
	if st.quic != nil {
		return st.quic.pour(to)
	}
	s := st.conn
	for p := []byte(nil); ; {
		s.mu.Lock()
		st.pace.reading.Store(true)
		for len(st.body) == 0 && !st.ended && !st.stopped {
			st.more.Wait()
		}
		st.pace.reading.Store(false)
		if st.stopped {
			s.mu.Unlock()
			return false
		}
		last := st.ended
		p, st.body = st.body, p[:0]
		s.mu.Unlock()
		if last {
			st.pace.complete(s.r.clock.Now())
		}
		if len(p) > 0 {
			_, err := to.Write(p)
			s.mu.Lock()
			st.passed(len(p))
			s.mu.Unlock()
			if err != nil {
				return false
			}
			st.pace.moved.Store(int64(s.r.clock.Now()))
		}
		if last {
			return to.end(st.trailers) == nil
		}
	}
}

// stop ends the upload. It reports whether all of the request was sent on.
func (st *stream) stop() bool {
	st.conn.mu.Lock()
	defer st.conn.mu.Unlock()
	if st.stopped = st.stopped || !st.ended || len(st.body) > 0; st.stopped {
		st.quic.halt()
	}
	st.more.Broadcast()
	return !st.stopped
}

// send puts frames into out, as far as the client's windows allow, and sees to it that they are
// written.
func (st *stream) send(head, data []byte, last bool) error {
	if st.quic != nil {
		return st.quic.send(head, data, last)
	}
	s := st.conn
	s.mu.Lock()
	defer s.mu.Unlock()
	for head != nil && len(s.out) >= maxUnsent && !st.over && s.dead == nil {
		if s.flush(); len(s.out) >= maxUnsent {
			st.wait()
		}
	}
	if head != nil && !st.over && s.dead == nil {
		if !s.spoke { // heads use no dynamic table, and clients that allow none want to be told: RFC 7541, 4.2
			s.spoke, head = true, append([]byte{noTable}, head...)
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
		n := max(0, min(int64(len(data)), st.window, s.window, int64(s.frame))) // clients may make a window negative
		if n > 0 && len(s.out) < maxUnsent || len(data) == 0 {
			flags := byte(0)
			if last && n == int64(len(data)) {
				flags = wire.FlagEndStream
			}
			s.fit(int(n) + frameHead)
			s.out = append(wire.AppendFrame(s.out, wire.FrameData, flags, st.id, int(n)), data[:n]...)
			data = data[n:]
			st.window -= n
			s.window -= n
			if len(data) == 0 {
				st.complete(last)
				s.flush()
				return nil
			}
			continue
		}
		s.flush()
		if min(st.window, s.window) > 0 && len(s.out) < maxUnsent || st.over || s.dead != nil {
			continue
		}
		st.wait()
	}
}

// wait is for the client to take something, or to allow more. The caller holds mu.
func (st *stream) wait() {
	st.pace.writing.Store(max(1, int64(st.conn.r.clock.Now())))
	st.conn.room.Wait()
	st.pace.writing.Store(0)
}

// complete makes room for another stream when the last frame of this one is on its way. The caller
// holds mu.
func (st *stream) complete(last bool) {
	if last && !st.whole {
		st.whole = true
		st.conn.unanswered--
	}
}

// flushSoon is flush for the reader and the sweeper, which must not wait for the client: it may take
// nothing until its own frames were read. The caller holds mu.
func (s *client2) flushSoon() {
	if s.flushing || s.queued || s.dead != nil {
		return
	}
	s.queued = true
	s.r.active.Go(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.queued = false
		s.flush()
		s.left()
	})
}

// flush writes what is in out unless another goroutine does. The caller holds mu, which is free
// while the socket takes the bytes.
func (s *client2) flush() {
	if s.flushing || s.dead != nil || len(s.out) == 0 { // streams that wait for the client flush, too: they must not wake each other for nothing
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
	if len(s.out) == 0 { // an idle connection holds nothing
		s.r.lend.Put(s.out)
		s.out = nil
	}
}

// gather lets other streams add their frames before the first one writes, for as long as some do.
// The caller holds mu.
func (s *client2) gather() {
	for had := 0; had < len(s.out) && len(s.out) < maxGathered; {
		had = len(s.out)
		s.mu.Unlock()
		runtime.Gosched()
		s.mu.Lock()
	}
}

// fit makes room for n more bytes in out. The caller holds mu.
func (s *client2) fit(n int) {
	n += len(s.out)
	if n <= cap(s.out) || n > wire.Big {
		return // append finds room for what is larger
	}
	out := s.r.lend.Small
	if n > wire.Small {
		out = s.r.lend.Big
	}
	old := s.out
	s.out = append(out()[:0], old...)
	s.r.lend.Put(old)
}

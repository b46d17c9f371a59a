package router

import (
	"bytes"
	"math"
	"net/http"

	"paas/router/upstream"
	"paas/router/wire"
)

// answer copies a reply to the client. It reports whether the connection may carry another request.
func (s *client1) answer(a reply) bool {
	for {
		h := a.Head()
		if h.Status == http.StatusSwitchingProtocols {
			return s.tunnel(a)
		}
		if h.Status >= 200 {
			break
		}
		s.early(h)
		if a.ReadHead(s.head.Method) != nil {
			return s.broken(a)
		}
	}
	s.ex.status = a.Head().Status
	s.pace.answered()
	sent := a
	if s.head.Minor == 1 { // HTTP/1.0 needs the length
		sent = s.r.packers.pack(a, s.head.Get("accept-encoding"), s.head.Method)
	}
	out, chunked, keep := s.answerHead(s.r.lend.Small()[:0], sent.Head())
	out, whole := s.copy(sent, out, chunked)
	s.r.lend.Put(out)
	release(sent)
	return s.end(a, whole) && keep
}

// early sends an answer with a status of 1xx.
func (s *client1) early(h *wire.Head) {
	if s.head.Minor == 0 || h.Status == http.StatusSwitchingProtocols { // HTTP/1.0 knows none
		return
	}
	out := append(append([]byte("HTTP/1.1 "), h.Line...), "\r\n"...)
	_, _ = s.write(append(h.AppendAnswer(out), "\r\n"...)) // a connection that is dead fails the next write, too
}

// keeps reports whether client and router let the connection go on after this request.
func (s *client1) keeps() bool {
	return s.head.KeepAlive() && !s.head.Switches && !s.r.clock.Draining()
}

// answerHead writes the head that the client gets.
func (s *client1) answerHead(out []byte, h *wire.Head) (head []byte, chunked, keep bool) {
	s.r.keepNear(&s.ex, h)
	out = append(append(append(out, "HTTP/1.1 "...), h.Line...), "\r\n"...)
	out = h.AppendAnswer(out)
	if !h.Dated { // RFC 9110, 6.6.1
		out = append(append(append(out, "Date: "...), s.r.clock.Date()...), "\r\n"...)
	}
	out = s.stick(out, h)
	keep = s.keeps() && !s.unread.Load() // after an answer to half a request it is unclear where the next one begins
	if upstream.HasBody(h.Status, s.head.Method) && (h.Chunked || h.Length < 0) {
		if chunked = s.head.Minor == 1; chunked {
			out = append(out, "Transfer-Encoding: chunked\r\n"...)
		} else {
			keep = false // only the connection's end ends the body
		}
	} else if h.Length == 0 && upstream.HasBody(h.Status, s.head.Method) && h.Get("content-length") == nil { // HTTP/2 needs none
		out = append(out, "Content-Length: 0\r\n"...)
	}
	return append(s.appendConnection(out, keep), "\r\n"...), chunked, keep
}

// appendConnection says whether the connection goes on, if the client does not expect it.
func (s *client1) appendConnection(out []byte, keep bool) []byte {
	out = s.offer3(out)
	switch {
	case !keep:
		return append(out, "Connection: close\r\n"...)
	case s.head.Minor == 0:
		return append(out, "Connection: keep-alive\r\n"...)
	}
	return out
}

// copy sends out and the body after it. What is here already goes out in one write, and nothing
// waits for more. It returns out for another use, and whether all was sent.
func (s *client1) copy(a reply, out []byte, chunked bool) (spare []byte, whole bool) {
	for done, wait := false, false; !done; {
		var data []byte
		var err error
		if data, done, err = a.Part(wait); err != nil {
			_, _ = s.write(out) // what came, and then an end that no client takes for the real one
			return out, false
		}
		s.pace.moved.Store(int64(s.r.clock.Now()))
		s.ex.sent += int64(len(data))
		if chunked {
			if len(data) > 0 {
				out = wire.AppendChunk(out, data)
			}
			if done {
				out = wire.AppendLast(out, a.Trailers())
			} else if wait = len(data) == 0; !wait && len(out) < 16<<10 {
				continue
			}
		} else if wait = true; len(out)+len(data) <= cap(out) {
			out = append(out, data...)
		} else { // large: not copied
			if len(out) > 0 {
				_, err = s.write(out)
			}
			out = out[:0]
			if err == nil {
				_, err = s.write(data)
			}
		}
		if err == nil && len(out) > 0 {
			_, err = s.write(out)
			out = out[:0]
		}
		if err != nil {
			s.pace.end(endedGone)
			return out, false
		}
	}
	return out, true
}

// write sends to the client, who may take Limits.Idle for it.
func (s *client1) write(p []byte) (int, error) {
	s.pace.writing.Store(max(1, int64(s.r.clock.Now())))
	n, err := s.conn.Write(p)
	s.pace.writing.Store(0)
	s.pace.moved.Store(int64(s.r.clock.Now()))
	return n, err
}

// end gives the replica's connection back, if it is as good as before.
func (s *client1) end(a reply, whole bool) bool {
	unread := s.unread.Load()
	if unread {
		a.Interrupt() // the upload may wait for the replica
	}
	s.stop()
	alone := s.pace.off() // not before: the replica may never take the last bytes
	a.Done(whole && alone && !unread)
	if !whole || !alone {
		return false
	}
	if unread {
		linger(s.conn, math.MaxInt64)
		return false
	}
	return true
}

// broken ends an exchange whose answer never came whole.
func (s *client1) broken(a reply) bool {
	s.end(a, false)
	f, ok := s.r.explain(&s.ex, errCutShort, s.pace.why())
	return ok && s.refuse(f)
}

// tunnel joins client and replica, which have agreed on another protocol, until either ends.
func (s *client1) tunnel(a reply) bool {
	c, ok := a.(*upstream.Conn)
	h := a.Head()
	if !ok || s.unread.Load() || !s.head.Switches || !h.Switches || !bytes.EqualFold(h.Get("upgrade"), s.head.Get("upgrade")) {
		return s.broken(a)
	}
	s.uploading.Wait()
	s.resume()
	s.ex.status = h.Status
	out := append(append([]byte("HTTP/1.1 "), h.Line...), "\r\n"...)
	out = append(appendUpgrade(h.AppendAnswer(out), h), "\r\n"...)
	out = append(out, c.TakeBuffered()...)
	_, err := s.write(out)
	if s.enter(phaseUpgraded); err != nil || s.r.clock.Draining() {
		return s.end(a, false)
	}
	s.pace.stop() // it may be silent
	s.uploading.Go(func() {
		if _, err := c.NetConn().Write(s.buf[s.i:s.n]); err == nil {
			s.r.join(c.NetConn(), s.conn)
		}
		s.i = s.n
	})
	s.r.join(s.conn, c.NetConn())
	s.uploading.Wait()
	return s.end(a, false)
}

package router

import (
	"math"
	"net/http"

	"paas/router/upstream"
	"paas/router/wire"
)

// relay copies a reply to the client. It reports whether the connection can be reused.
func (s *http1Conn) relay(a reply) bool {
	for {
		h := a.Head()
		if h.Status == http.StatusSwitchingProtocols {
			return s.upgrade(a)
		}
		if h.Status >= 200 {
			break
		}
		s.sendInterim(h)
		if a.ReadHead(s.head.Method) != nil {
			return s.broken(a)
		}
	}
	if !s.r.admitStream(&s.ex, a.Head(), s) {
		s.end(a, false)
		return s.refuse(failConnections)
	}
	s.ex.status = a.Head().Status
	s.progress.responseStarted(s.r.clock.Now())
	sent := a
	if s.head.Minor == 1 { // HTTP/1.0 needs the length
		sent = s.r.compressors.compress(a, s.head.Get("accept-encoding"), s.head.Method)
	}
	out, chunked, keep := s.appendHead(s.r.lend.Small()[:0], sent.Head())
	out, whole := s.copy(sent, out, chunked)
	s.r.lend.Put(out)
	releaseCompressor(sent)
	return s.end(a, whole) && keep
}

// sendInterim sends a 1xx response.
func (s *http1Conn) sendInterim(h *wire.Head) {
	if s.head.Minor == 0 || h.Status == http.StatusSwitchingProtocols { // HTTP/1.0 has no 1xx responses
		return
	}
	out := append(append([]byte("HTTP/1.1 "), h.Line...), "\r\n"...)
	_, _ = s.write(append(h.AppendResponse(out), "\r\n"...)) // on a dead connection the next write fails too
}

// keepAlive reports whether both the client and the router want to keep the connection after this request.
func (s *http1Conn) keepAlive() bool {
	return s.head.KeepAlive() && !s.head.Upgrades && !s.r.clock.Draining() && !s.r.health.shedding.Load()
}

// appendHead appends the response head for the client.
func (s *http1Conn) appendHead(out []byte, h *wire.Head) (head []byte, chunked, keep bool) {
	s.ex.policy.setHeaders(h)
	s.r.fixLoopbackHeaders(&s.ex, h)
	out = append(append(append(out, "HTTP/1.1 "...), h.Line...), "\r\n"...)
	out = h.AppendResponse(out)
	if !h.Dated { // RFC 9110, 6.6.1
		out = append(append(append(out, "Date: "...), s.r.clock.Date()...), "\r\n"...)
	}
	out = s.appendAffinity(out, h)
	if s.ex.noIndex {
		out = append(out, "X-Robots-Tag: noindex\r\n"...)
	}
	keep = s.keepAlive() && !s.unread.Load() // with the body unread, the start of the next request is unknown
	if upstream.HasBody(h.Status, s.head.Method) && (h.Chunked || h.Length < 0) {
		if chunked = s.head.Minor == 1; chunked {
			out = append(out, "Transfer-Encoding: chunked\r\n"...)
		} else {
			keep = false // closing the connection ends the body
		}
	} else if h.Length == 0 && upstream.HasBody(h.Status, s.head.Method) && h.Get("content-length") == nil { // HTTP/2 responses may omit it
		out = append(out, "Content-Length: 0\r\n"...)
	}
	return append(s.appendConnection(out, keep), "\r\n"...), chunked, keep
}

// appendConnection appends Alt-Svc, and a Connection header unless the protocol's default applies.
func (s *http1Conn) appendConnection(out []byte, keep bool) []byte {
	out = s.appendAltSvc(out)
	switch {
	case !keep:
		return append(out, "Connection: close\r\n"...)
	case s.head.Minor == 0:
		return append(out, "Connection: keep-alive\r\n"...)
	}
	return out
}

// copy sends out, followed by the body. Buffered data goes out in one write, without waiting for more. It returns out
// for reuse, and whether everything was sent.
func (s *http1Conn) copy(a reply, out []byte, chunked bool) (spare []byte, whole bool) {
	for done, wait := false, false; !done; {
		var data []byte
		var err error
		if data, done, err = a.Part(wait); err != nil {
			s.ex.noteTruncation(s.progress.endCause())
			_, _ = s.write(out) // then the connection is closed without a valid end
			return out, false
		}
		s.progress.lastActivity.Store(int64(s.r.clock.Now()))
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
		} else {
			wait = true
			if len(out)+len(data) <= cap(out) {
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
		}
		if err == nil && len(out) > 0 {
			_, err = s.write(out)
			out = out[:0]
		}
		if err != nil {
			s.progress.end(endedGone)
			return out, false
		}
	}
	return out, true
}

// write sends p to the client, within Limits.Idle.
func (s *http1Conn) write(p []byte) (int, error) {
	s.progress.writing.Store(max(1, int64(s.r.clock.Now())))
	n, err := s.conn.Write(p)
	s.progress.writing.Store(0)
	s.progress.lastActivity.Store(int64(s.r.clock.Now()))
	return n, err
}

// end releases the replica's connection, which is reused if the exchange ended cleanly.
func (s *http1Conn) end(a reply, whole bool) bool {
	unread := s.unread.Load()
	if unread {
		a.Interrupt() // the upload may wait for the replica
	}
	s.stop()
	alone := s.progress.stopWaiting() // not earlier: the replica may never read the last bytes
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

// broken ends an exchange that got no valid response.
func (s *http1Conn) broken(a reply) bool {
	s.end(a, false)
	f, ok := s.r.explain(&s.ex, errCutShort, s.progress.endCause())
	return ok && s.refuse(f)
}

package router

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
	"golang.org/x/net/http2/hpack"

	"paas/router/socket"
)

// http3Conn is a client's HTTP/3 connection. Its requests use the same stream type and rules as HTTP/2; only the
// transport differs (http3Stream).
type http3Conn struct {
	http2Conn // without a socket and frames
	quic      *quic.Conn
	// lingered is the time since the last stream of a draining connection ended. It counts ticks rather than wall time,
	// because a stalled process sends nothing of the last response. It is guarded by mu.
	lingered time.Duration
}

type http3ConnKey struct{}

// newConn registers a connection whose handshake is complete.
func (p *quicPort) newConn(ctx context.Context, c *quic.Conn) context.Context {
	if g, ok := ctx.Value(handshakeKey{}).(*quicHandshake); ok {
		g.over(true)
	}
	s := &http3Conn{quic: c}
	s.r, s.peer, s.sni, s.streams = p.r, p.r.peerOf(c), strings.ToLower(c.ConnectionState().TLS.ServerName), map[uint32]*stream{}
	s.room.L = &s.mu
	p.r.clock.Add(s)
	context.AfterFunc(c.Context(), func() { p.r.clock.Remove(s) })
	return context.WithValue(ctx, http3ConnKey{}, s)
}

func (s *http3Conn) Check(now time.Duration) int32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.resets -= (s.resets + 7) / 8
	for _, st := range s.streams {
		if why := st.progress.check(now); why != notEnded {
			st.expire(why)
		}
	}
	if s.draining && s.running == 0 {
		s.lingered += socket.Tick
	}
	if s.lingered > lingerTime || s.resets > 2*maxStreams {
		s.Abort()
	}
	return -1 // quic-go notices a disconnect
}

// Drain closes the connection after its streams have ended. quic-go sends GOAWAY, and the client gets lingerTime to
// read it; closing earlier would leave it unclear which requests were served.
func (s *http3Conn) Drain() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.draining = true
	for _, st := range s.streams {
		if st.tunnelled {
			st.cancel()
		}
	}
}

func (s *http3Conn) Abort() {
	s.r.active.Go(func() { _ = s.quic.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "") })
}

// serveStream serves one request.
func serveStream(w http.ResponseWriter, req *http.Request) {
	s := req.Context().Value(http3ConnKey{}).(*http3Conn)
	st := &stream{conn: &s.http2Conn, length: -1}
	st.quic = &http3Stream{st: st, w: w, req: req, control: http.NewResponseController(w)}
	h := &headerDecoder{st: st, lines: s.r.lend.Small()[:0]}
	h.read(req)
	if !s.open(h) {
		s.r.lend.Put(h.lines)
		panic(http.ErrAbortHandler) // resets the stream
	}
	bare := h.protocol == "" && st.quic.bare()
	s.mu.Lock()
	st.ended = st.ended || bare
	s.mu.Unlock()
	st.progress.uploading.Store(!bare)
	stop := context.AfterFunc(req.Context(), st.leave)
	st.run(bare)
	stop()
	if !st.quic.whole {
		panic(http.ErrAbortHandler)
	}
}

// read decodes a request as if it had arrived over HTTP/2, so that the same headers are refused and rewritten.
func (h *headerDecoder) read(req *http.Request) {
	path := req.RequestURI
	pseudo := [][2]string{{":method", req.Method}, {":scheme", "https"}, {":authority", req.Host}, {":path", path}}
	if req.Method == http.MethodConnect && req.Proto != "HTTP/3.0" {
		pseudo = append(pseudo, [2]string{":protocol", req.Proto})
	}
	for _, f := range pseudo {
		h.field(hpack.HeaderField{Name: f[0], Value: f[1]})
	}
	for name, values := range req.Header {
		name = strings.ToLower(name)
		for _, v := range values {
			h.field(hpack.HeaderField{Name: name, Value: v})
		}
	}
	for name := range req.Trailer {
		h.field(hpack.HeaderField{Name: "trailer", Value: name})
	}
}

// open registers a stream. It reports false if the request is malformed or there are too many streams.
func (s *http3Conn) open(h *headerDecoder) bool {
	st := h.st
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.running >= 2*maxStreams:
		return false
	case h.large:
		st.largeHead, h.method = true, http.MethodGet
	case !h.complete():
		return false
	default:
		st.begin(h)
	}
	s.last++
	st.id = s.last
	s.running++
	s.lingered = 0
	s.unanswered++
	s.streams[st.id] = st
	st.more.L = &s.mu
	return true
}

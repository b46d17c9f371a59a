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
	"paas/router/wire"
)

// client3 is the HTTP/3 connection of a client. Its requests are streams like those of HTTP/2, with all
// that is decided for them; only what moves their bytes is another (stream3).
type client3 struct {
	client2 // without a socket and frames
	quic    *quic.Conn
	// lingered is the time since the last stream of a connection that is to end. It counts ticks, because
	// a process that stalls sends nothing of the last answer meanwhile. It is guarded by mu.
	lingered time.Duration
}

type client3Key struct{}

// meet begins a connection whose handshake is over.
func (p *quicPort) meet(ctx context.Context, c *quic.Conn) context.Context {
	if g, ok := ctx.Value(greetingKey{}).(*greeting); ok {
		g.over(true)
	}
	s := &client3{quic: c}
	s.r, s.peer, s.sni, s.streams = p.r, p.r.peerOf(c), strings.ToLower(c.ConnectionState().TLS.ServerName), map[uint32]*stream{}
	s.room.L = &s.mu
	p.r.clock.Add(s)
	context.AfterFunc(c.Context(), func() { p.r.clock.Remove(s) })
	return context.WithValue(ctx, client3Key{}, s)
}

func (s *client3) Check(now time.Duration) int32 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.resets -= (s.resets + 7) / 8
	for _, st := range s.streams {
		if why := st.pace.judge(now); why != notEnded {
			st.give(why)
		}
	}
	if s.leaving && s.running == 0 {
		s.lingered += socket.Tick
	}
	if s.lingered > lingerTime || s.resets > 2*maxStreams {
		s.Abort()
	}
	return -1 // quic-go hears of it when the client leaves
}

// Drain lets the connection end when its streams have. quic-go tells the client (GOAWAY), which gets
// lingerTime to read that: an end that comes first would leave it unclear what was served.
func (s *client3) Drain() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leaving = true
	for _, st := range s.streams {
		if st.tunnelled {
			st.cancel()
		}
	}
}

func (s *client3) Abort() {
	s.r.active.Go(func() { _ = s.quic.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "") })
}

// serveStream answers one request.
func serveStream(w http.ResponseWriter, req *http.Request) {
	s := req.Context().Value(client3Key{}).(*client3)
	st := &stream{conn: &s.client2, length: -1}
	st.quic = &stream3{st: st, w: w, req: req, control: http.NewResponseController(w)}
	h := &heading{st: st, lines: s.r.lend.Small()[:0]}
	h.read(req)
	if !s.open(h) {
		s.r.lend.Put(h.lines)
		panic(http.ErrAbortHandler) // resets the stream
	}
	bare := h.protocol == "" && st.quic.bare()
	s.mu.Lock()
	st.ended = st.ended || bare
	s.mu.Unlock()
	st.pace.uploading.Store(!bare)
	stop := context.AfterFunc(req.Context(), st.leave)
	st.run(bare)
	stop()
	if !st.quic.whole {
		panic(http.ErrAbortHandler)
	}
}

// read takes a head as if it had come over HTTP/2: the same fields are refused and changed.
func (h *heading) read(req *http.Request) {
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
		h.lines = wire.AppendTrailerNames(h.lines, []byte(name))
	}
}

// open counts a stream in. It reports false if the request is none, or one too many.
func (s *client3) open(h *heading) bool {
	st := h.st
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.running >= 2*maxStreams:
		return false
	case h.large:
		st.refusal, h.method = failLargeHead, http.MethodGet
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

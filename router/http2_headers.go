package router

import (
	"strconv"
	"strings"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"paas/router/wire"
)

// heading is a head of HTTP/2 that is being decoded. It is written for HTTP/1 on the way.
type heading struct {
	st                              *stream // nil for trailers
	method, path, scheme, authority string
	protocol                        string // that the stream is to speak: RFC 8441
	host                            string // of a field, which :authority replaces
	begun                           bool   // a field has come, so no pseudo-field may follow
	wrong                           bool   // which is the stream's fault, not the connection's
	large                           bool   // more than clients may send
	size                            int
	cookie                          []byte
	lines                           []byte // fields, or trailers
}

// takeHead begins a stream, or ends the body of one with trailers.
func (s *client2) takeHead(f *http2.HeadersFrame) error {
	id, ends := f.StreamID, f.StreamEnded()
	s.mu.Lock()
	old := s.streams[id]
	over := old != nil && (old.ended || old.gone)
	ignored := old == nil && id <= s.last && s.forgiven(id) // trailers of a request that was answered early
	s.mu.Unlock()
	if over || old == nil && !ignored && (id%2 == 0 || id <= s.last) {
		return http2.ConnectionError(http2.ErrCodeStreamClosed)
	}
	s.now = heading{}
	if old == nil && !ignored {
		s.now.st = &stream{conn: s, id: id, length: -1}
		s.now.lines = s.r.lend.Small()[:0]
	}
	if err := s.decode(f); err != nil {
		return err
	}
	h := &s.now
	switch {
	case ignored:
		return nil
	case old == nil:
		wrong := f.HasPriority() && f.Priority.StreamDep == id
		return s.open(h, ends, wrong)
	}
	if !ends || h.wrong || h.large {
		s.reset(id, http2.ErrCodeProtocol)
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	old.trailers = h.lines
	return s.endBody(old)
}

// decode reads a whole head. Also one that is refused is decoded, because all share one table.
func (s *client2) decode(f *http2.HeadersFrame) error {
	if _, err := s.dec.Write(f.HeaderBlockFragment()); err != nil {
		return http2.ConnectionError(http2.ErrCodeCompression)
	}
	for whole, got := f.HeadersEnded(), 0; !whole; {
		next, err := s.fr.ReadFrame() // which lets no other frame come between
		if err != nil {
			return err
		}
		c, ok := next.(*http2.ContinuationFrame)
		if !ok {
			return http2.ConnectionError(http2.ErrCodeProtocol)
		}
		if got += 1 + len(c.HeaderBlockFragment()); got > 2*maxBlock {
			return http2.ConnectionError(http2.ErrCodeEnhanceYourCalm)
		}
		if _, err := s.dec.Write(c.HeaderBlockFragment()); err != nil {
			return http2.ConnectionError(http2.ErrCodeCompression)
		}
		whole = c.HeadersEnded()
	}
	if s.dec.Close() != nil {
		return http2.ConnectionError(http2.ErrCodeCompression)
	}
	return nil
}

// field is called for each decoded field (RFC 9113, 8.2 and 8.3).
func (h *heading) field(f hpack.HeaderField) {
	h.size += len(f.Name) + len(f.Value) + 32
	if h.size > maxBlock {
		h.large, h.lines, h.cookie = true, h.lines[:0], nil
	}
	if h.large || h.wrong {
		return
	}
	if strings.HasPrefix(f.Name, ":") {
		h.wrong = !h.pseudo(f)
		return
	}
	h.begun = true
	if !wire.ValidPair(f.Name, f.Value) {
		h.wrong = true
		return
	}
	kind := wire.KindOf([]byte(f.Name)) // does not allocate
	if h.st == nil {
		if kind == wire.Plain {
			h.lines = wire.AppendField(h.lines, []byte(f.Name), []byte(f.Value))
		}
		return
	}
	h.wrong = !h.take(f, kind)
}

func (h *heading) pseudo(f hpack.HeaderField) bool {
	var to *string
	if h.st != nil && !h.begun {
		switch f.Name {
		case ":method":
			to = &h.method
		case ":path":
			to = &h.path
		case ":scheme":
			to = &h.scheme
		case ":authority":
			to = &h.authority
		case ":protocol":
			to = &h.protocol
		}
	}
	if to == nil || *to != "" || !wire.ValidPseudo(f.Value) {
		return false
	}
	*to = f.Value
	return true
}

// take writes a field of a request for HTTP/1. It reports false for those that HTTP/2 forbids:
// RFC 9113, 8.2.2.
func (h *heading) take(f hpack.HeaderField, kind wire.Kind) bool {
	switch kind {
	case wire.Connection, wire.Encoding, wire.Upgrade:
		return false
	case wire.Hop:
		return f.Name != "keep-alive" && f.Name != "proxy-connection"
	case wire.TE:
		if f.Value != "trailers" {
			return false
		}
	case wire.Owned:
		if h.st.conn.peer.trusted {
			h.st.said.add(f)
		}
		return true
	case wire.Host:
		if h.host != "" {
			return false
		}
		h.host = f.Value
		return true
	case wire.Length:
		n, err := strconv.ParseUint(f.Value, 10, 62)
		if err != nil || h.st.length >= 0 || f.Value[0] == '+' {
			return false
		}
		h.st.length = int64(n)
	case wire.Trailer:
		h.lines = wire.AppendTrailerNames(h.lines, []byte(f.Value))
		return true
	}
	switch f.Name {
	case "cookie": // RFC 9113, 8.2.3
		if len(h.cookie) > 0 {
			h.cookie = append(h.cookie, "; "...)
		}
		h.cookie = append(h.cookie, f.Value...)
		return true
	case "content-type":
		h.st.ex.grpc = isGRPCType(f.Value)
	case "grpc-timeout":
		h.st.timeout = f.Value
	case "accept":
		h.st.accept = f.Value
	case "accept-encoding":
		h.st.encodings = []byte(f.Value)
	}
	h.lines = wire.AppendField(h.lines, []byte(f.Name), []byte(f.Value))
	return true
}

// complete reports whether the pseudo-fields say all that they must.
func (h *heading) complete() bool {
	if h.authority == "" {
		h.authority = h.host
	}
	return !h.wrong && (h.method == "CONNECT") == (h.protocol != "") && !strings.Contains(strings.ToLower(h.protocol), "h2c") && wire.IsToken([]byte(h.method)) && h.scheme != "" && h.path != "" && h.authority != "" && (h.host == "" || h.host == h.authority) &&
		(h.path[0] == '/' && wire.ValidPath([]byte(h.path)) || h.path == "*" && h.method == "OPTIONS")
}

package router

import (
	"cmp"
	"strconv"
	"strings"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"paas/router/wire"
)

// fieldOverhead is what a field adds to the size of a header block besides its text, in bytes (RFC 9113, 6.5.2).
const fieldOverhead = 32

// headerDecoder decodes an HTTP/2 header block and rewrites it as HTTP/1 lines.
type headerDecoder struct {
	st                              *stream // nil for trailers
	method, path, scheme, authority string
	protocol                        string // of an extended CONNECT: RFC 8441
	host                            string // the Host header, which :authority replaces
	begun                           bool   // a regular field was seen, so no pseudo-header may follow
	malformed                       bool   // malformed: a stream error, not a connection error
	large                           bool   // the block exceeds maxBlock
	size                            int
	cookie                          []byte
	lines                           []byte // fields, or trailers
}

// handleHeaders opens a stream, or ends its body with trailers.
func (s *http2Conn) handleHeaders(f *http2.HeadersFrame) error {
	id, ends := f.StreamID, f.StreamEnded()
	s.mu.Lock()
	old := s.streams[id]
	over := old != nil && (old.ended || old.gone)
	ignored := old == nil && id <= s.last && s.endedEarly(id) // trailers of a request that got an early response
	s.mu.Unlock()
	if over || old == nil && !ignored && (id%2 == 0 || id <= s.last) {
		return http2.ConnectionError(http2.ErrCodeStreamClosed)
	}
	s.decoder = headerDecoder{}
	if old == nil && !ignored {
		s.decoder.st = &stream{conn: s, id: id, length: -1}
		s.decoder.lines = s.r.lend.Small()[:0]
	}
	if err := s.decode(f); err != nil {
		return err
	}
	h := &s.decoder
	switch {
	case ignored:
		return nil
	case old == nil:
		wrong := f.HasPriority() && f.Priority.StreamDep == id
		return s.open(h, ends, wrong)
	}
	if !ends || h.malformed || h.large {
		s.reset(id, http2.ErrCodeProtocol)
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	old.trailers = h.lines
	return s.endBody(old)
}

// decode reads a whole header block. Refused blocks are decoded too, because all share one HPACK table.
func (s *http2Conn) decode(f *http2.HeadersFrame) error {
	if _, err := s.dec.Write(f.HeaderBlockFragment()); err != nil {
		return http2.ConnectionError(http2.ErrCodeCompression)
	}
	for whole, got := f.HeadersEnded(), 0; !whole; {
		next, err := s.fr.ReadFrame() // the framer allows no other frame in between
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
func (h *headerDecoder) field(f hpack.HeaderField) {
	h.size += len(f.Name) + len(f.Value) + fieldOverhead
	if f.Name == "trailer" { // each name becomes a line, and for an HTTP/2 replica an entry of a map
		h.size += strings.Count(f.Value, ",") * fieldOverhead
	}
	if h.size > maxBlock {
		h.large, h.lines, h.cookie = true, h.lines[:0], nil
	}
	if h.large || h.malformed {
		return
	}
	if strings.HasPrefix(f.Name, ":") {
		h.malformed = !h.pseudo(f)
		return
	}
	h.begun = true
	if !wire.ValidPair(f.Name, f.Value) {
		h.malformed = true
		return
	}
	kind := wire.KindOf([]byte(f.Name)) // does not allocate
	if h.st == nil {
		if kind == wire.Plain {
			h.lines = wire.AppendField(h.lines, []byte(f.Name), []byte(f.Value))
		}
		return
	}
	h.malformed = !h.addField(f, kind)
}

func (h *headerDecoder) pseudo(f hpack.HeaderField) bool {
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

// addField writes a request header as an HTTP/1 line. It reports false for headers that HTTP/2 forbids (RFC 9113,
// 8.2.2).
func (h *headerDecoder) addField(f hpack.HeaderField, kind wire.Kind) bool {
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
			h.st.proxyFields.add(f)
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
	case "user-agent":
		h.st.ex.agent = cmp.Or(h.st.ex.agent, f.Value)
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

// complete reports whether the pseudo-headers are complete and valid.
func (h *headerDecoder) complete() bool {
	if h.authority == "" {
		h.authority = h.host
	}
	return !h.malformed && (h.method == "CONNECT") == (h.protocol != "") &&
		!strings.Contains(strings.ToLower(h.protocol), "h2c") && wire.IsToken([]byte(h.method)) && h.scheme != "" &&
		h.path != "" && h.authority != "" && (h.host == "" || h.host == h.authority) &&
		(h.path[0] == '/' && wire.ValidPath([]byte(h.path)) || h.path == "*" && h.method == "OPTIONS")
}

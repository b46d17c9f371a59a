package router

import (
	"bytes"
	"sync"
	"sync/atomic"

	"github.com/klauspost/compress/gzip"

	"paas/router/upstream"
	"paas/router/wire"
)

const (
	// packFrom is the least length, in bytes, at which compressing an answer saves a packet.
	packFrom = 1 << 10
	// maxPacking limits how many answers are compressed at once, because each takes about 0.5 MB.
	// Further answers go on as they are.
	maxPacking = 64
	// packPart is the compressed size at which a part is sent.
	packPart = 16 << 10
)

// packers lend what compresses answers.
type packers struct {
	idle sync.Pool
	busy atomic.Int64
}

// packed is an answer that is compressed on its way, because the app does not do it.
type packed struct {
	reply
	from   *packers
	answer wire.Head
	gz     *gzip.Writer
	out    bytes.Buffer
}

// pack returns a, or what compresses it. accepted is what the client accepts; nil for one that takes
// a body only as long as it was announced.
func (p *packers) pack(a reply, accepted, method []byte) reply {
	h := a.Head()
	if !packable(h) || !upstream.HasBody(h.Status, method) {
		return a
	}
	if !wire.Names(h.Get("vary"), "accept-encoding") { // caches must not give the one form to everybody
		h.Fields = append(h.Fields, wire.Field{Name: []byte("Vary"), Value: []byte("Accept-Encoding")})
	}
	if !acceptsGzip(accepted) {
		return a
	}
	if p.busy.Add(1) > maxPacking {
		p.busy.Add(-1)
		return a
	}
	out := &packed{reply: a, from: p, answer: *h}
	out.gz, _ = p.idle.Get().(*gzip.Writer)
	if out.gz == nil {
		out.gz, _ = gzip.NewWriterLevel(nil, gzip.BestSpeed) // fails for levels that do not exist
	}
	out.gz.Reset(&out.out)
	out.answer.Length, out.answer.Fields = -1, packedFields(h.Fields)
	return out
}

// release gives back what compressed a, if anything did.
func release(a reply) {
	if p, ok := a.(*packed); ok {
		p.from.idle.Put(p.gz)
		p.from.busy.Add(-1)
	}
}

// packable reports whether an answer is text that came as it is, and may be changed.
func packable(h *wire.Head) bool {
	if h.Status != 200 || h.Length >= 0 && h.Length < packFrom && !h.Chunked || !textual(h.Get("content-type")) {
		return false
	}
	for _, f := range h.Fields {
		switch {
		case f.Kind != wire.Plain:
		case f.Is("content-encoding"), f.Is("content-range"), f.Is("content-digest"), f.Is("digest"):
			return false
		case f.Is("cache-control") && wire.Names(f.Value, "no-transform"): // RFC 9111, 5.2.2.6
			return false
		}
	}
	return true
}

// textual reports whether a type shrinks. Events do, but have to arrive one by one.
func textual(contentType []byte) bool {
	kind, _, _ := bytes.Cut(contentType, []byte(";"))
	var room [64]byte // no text has a longer type
	kind = lower(room[:0], bytes.TrimSpace(kind))
	switch string(kind) {
	case "text/event-stream":
		return false
	case "application/javascript", "application/json", "application/xml", "application/wasm", "application/x-javascript", "font/ttf", "font/otf":
		return true
	}
	return bytes.HasPrefix(kind, []byte("text/")) || bytes.HasSuffix(kind, []byte("+json")) || bytes.HasSuffix(kind, []byte("+xml"))
}

// lower writes the beginning of p in lower case, as much as out has room for.
func lower(out, p []byte) []byte {
	for _, c := range p[:min(len(p), cap(out))] {
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		out = append(out, c)
	}
	return out
}

// acceptsGzip reads Accept-Encoding (RFC 9110, 12.5.3).
func acceptsGzip(list []byte) bool {
	for len(list) > 0 {
		var one []byte
		one, list, _ = bytes.Cut(list, []byte(","))
		name, weight, _ := bytes.Cut(one, []byte(";"))
		if bytes.EqualFold(bytes.TrimSpace(name), []byte("gzip")) {
			_, q, _ := bytes.Cut(weight, []byte("="))
			return len(bytes.Trim(q, " 0.")) > 0 || len(q) == 0
		}
	}
	return false
}

// packedFields are the fields of the compressed form. Its bytes are others, so that ranges are out
// of the question, and its entity tag says only that the meaning is the same.
func packedFields(all []wire.Field) []wire.Field {
	out := make([]wire.Field, 0, len(all)+1)
	for _, f := range all {
		switch {
		case f.Kind == wire.Length || f.Is("accept-ranges"):
			continue
		case f.Is("etag") && bytes.HasPrefix(f.Value, []byte(`"`)):
			f.Value = append([]byte("W/"), f.Value...)
		}
		out = append(out, f)
	}
	return append(out, wire.Field{Name: []byte("Content-Encoding"), Value: []byte("gzip")})
}

func (p *packed) Head() *wire.Head { return &p.answer }

// Part compresses what is here, and waits only if nothing is: nothing that an app has sent is held back.
func (p *packed) Part(wait bool) (data []byte, done bool, err error) {
	p.out.Reset()
	for written := false; ; {
		data, done, err := p.reply.Part(wait && !written)
		if err != nil {
			return nil, false, err
		}
		if len(data) > 0 {
			_, _ = p.gz.Write(data) // memory takes everything
			written = true
		}
		switch {
		case done:
			_ = p.gz.Close()
		case len(data) > 0 && p.out.Len() < packPart:
			continue
		case written:
			_ = p.gz.Flush()
		}
		return p.out.Bytes(), done, nil
	}
}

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
	// minCompressSize is the smallest length, in bytes, at which compression saves a packet.
	minCompressSize = 1 << 10
	// maxCompressors limits how many responses are compressed concurrently, because each needs about 0.5 MB. Further
	// responses are sent uncompressed.
	maxCompressors = 64
	// compressedPartSize is the amount of compressed output at which a part is sent.
	compressedPartSize = 16 << 10
)

// compressors is a bounded pool of gzip writers.
type compressors struct {
	idle sync.Pool
	busy atomic.Int64
}

// gzipReply compresses a response that the app sent uncompressed.
type gzipReply struct {
	reply
	from *compressors
	head wire.Head
	gz   *gzip.Writer
	out  bytes.Buffer
}

// compress returns a, or a reply that compresses it. accepted is the client's Accept-Encoding; it is nil for a client
// that needs the announced length.
func (p *compressors) compress(a reply, accepted, method []byte) reply {
	h := a.Head()
	if !compressible(h) || !upstream.HasBody(h.Status, method) {
		return a
	}
	if !wire.HasToken(h.Get("vary"), "accept-encoding") { // caches must keep both forms apart
		h.Fields = append(h.Fields, wire.Field{Name: []byte("Vary"), Value: []byte("Accept-Encoding")})
	}
	if !acceptsGzip(accepted) {
		return a
	}
	if p.busy.Add(1) > maxCompressors {
		p.busy.Add(-1)
		return a
	}
	out := &gzipReply{reply: a, from: p, head: *h}
	out.gz, _ = p.idle.Get().(*gzip.Writer)
	if out.gz == nil {
		out.gz, _ = gzip.NewWriterLevel(nil, gzip.BestSpeed) // fails only for an invalid level
	}
	out.gz.Reset(&out.out)
	out.head.Length, out.head.Fields = -1, gzipFields(h.Fields)
	return out
}

// releaseCompressor returns a's gzip writer to the pool, if it has one.
func releaseCompressor(a reply) {
	if p, ok := a.(*gzipReply); ok {
		p.from.idle.Put(p.gz)
		p.from.busy.Add(-1)
	}
}

// compressible reports whether a response is uncompressed text that may be transformed.
func compressible(h *wire.Head) bool {
	if h.Status != 200 || h.Length >= 0 && h.Length < minCompressSize && !h.Chunked || !textual(h.Get("content-type")) {
		return false
	}
	for _, f := range h.Fields {
		switch {
		case f.Kind != wire.Plain:
		case f.Is("content-encoding"), f.Is("content-range"), f.Is("content-digest"), f.Is("digest"):
			return false
		case f.Is("cache-control") && wire.HasToken(f.Value, "no-transform"): // RFC 9111, 5.2.2.6
			return false
		}
	}
	return true
}

// textual reports whether a content type compresses well. Event streams do, but are excluded because each event must
// arrive immediately.
func textual(contentType []byte) bool {
	kind, _, _ := bytes.Cut(contentType, []byte(";"))
	var room [64]byte // no text type is longer
	kind = lower(room[:0], bytes.TrimSpace(kind))
	switch string(kind) {
	case "text/event-stream":
		return false
	case "application/javascript", "application/json", "application/xml", "application/wasm", "application/x-javascript",
		"font/ttf", "font/otf":
		return true
	}
	return bytes.HasPrefix(kind, []byte("text/")) || bytes.HasSuffix(kind, []byte("+json")) || bytes.HasSuffix(kind, []byte("+xml"))
}

// lower appends as much of p in lower case as fits in the capacity of out.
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

// gzipFields returns the headers of the compressed form. Its bytes differ, so it supports no ranges and its entity tag
// is weak.
func gzipFields(all []wire.Field) []wire.Field {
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

func (p *gzipReply) Head() *wire.Head { return &p.head }

// Part compresses the available bytes and waits only if there are none, so it never holds back the app's output.
func (p *gzipReply) Part(wait bool) (data []byte, done bool, err error) {
	p.out.Reset()
	for written := false; ; {
		data, done, err := p.reply.Part(wait && !written)
		if err != nil {
			return nil, false, err
		}
		if len(data) > 0 {
			_, _ = p.gz.Write(data) // writes to memory cannot fail
			written = true
		}
		switch {
		case done:
			_ = p.gz.Close()
		case len(data) > 0 && p.out.Len() < compressedPartSize:
			continue
		case written:
			_ = p.gz.Flush()
		}
		return p.out.Bytes(), done, nil
	}
}

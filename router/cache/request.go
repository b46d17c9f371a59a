package cache

import (
	"bytes"
	"time"

	"paas/router/wire"
)

// Request holds the parts of a GET or HEAD request that matter to the cache. Its slices point into the head.
type Request struct {
	Head bool // the method is HEAD

	// Bypass is set if the request must go to the app and its response must not be stored: it has no-store, a
	// precondition that only the app can evaluate, or a header that overrides the path or method.
	Bypass bool
	// Ranged is set if the request has a Range header.
	Ranged bool
	// Gzip is set if the client accepts gzip.
	Gzip bool

	lines                    []byte // the header lines
	control                  control
	authorized, cookies      bool
	codings                  codings
	noneMatch, modifiedSince []byte
	byteRange, ifRange       []byte // Range and If-Range
}

// ReadRequest parses a complete HTTP/1 request head, in the form that is sent to replicas.
func ReadRequest(head []byte) (r Request) {
	r.Head = bytes.HasPrefix(head, []byte("HEAD "))
	r.control = newControl()
	_, r.lines, _ = bytes.Cut(head, []byte("\n"))
	for rest := r.lines; ; {
		var name, value []byte
		if name, value, rest = cutField(rest); name == nil {
			r.Bypass = r.Bypass || r.control.noStore
			return r
		}
		switch name[0] | 0x20 { // skips most headers quickly
		case 'a', 'c', 'i', 'p', 'r', 'x':
			r.take(name, value)
		}
	}
}

func (r *Request) take(name, value []byte) {
	switch {
	case is(name, "authorization"):
		r.authorized = true
	case is(name, "accept-encoding"):
		r.codings |= codingsOf(value)
		r.Gzip = r.codings&codingGzip != 0
	case is(name, "cache-control"):
		r.control.add(value)
	case is(name, "cookie"):
		r.cookies = true
	case is(name, "pragma"): // RFC 9111, 5.4
		r.control.noCache = r.control.noCache || is(value, "no-cache")
	case is(name, "if-none-match"):
		r.noneMatch = value
	case is(name, "if-modified-since"):
		r.modifiedSince = value
	case is(name, "range"):
		r.byteRange, r.Ranged = value, true
	case is(name, "if-range"):
		r.ifRange = value
	case is(name, "if-match"), is(name, "if-unmodified-since"), // and overrides with which one client could poison the cache:
		wire.Alike(name, "x-original-url"), wire.Alike(name, "x-rewrite-url"), wire.Alike(name, "x-http-method-override"),
		wire.Alike(name, "x-http-method"), wire.Alike(name, "x-method-override"), wire.Alike(name, "x-host"):
		r.Bypass = true
	}
}

// Conditional reports whether the request has If-None-Match or If-Modified-Since.
func (r *Request) Conditional() bool { return r.noneMatch != nil || r.modifiedSince != nil }

// Partial reports whether Respond may return less than the whole body.
func (r *Request) Partial() bool { return r.Head || r.Ranged || r.Conditional() }

// Fresh reports whether the client demands a new response from the app.
func (r *Request) Fresh() bool {
	return r.control.noCache || r.control.maxAge == 0
}

// accepts reports whether the client accepts a response of the given age that stays fresh for left.
func (r *Request) accepts(age, left time.Duration) bool {
	return (r.control.maxAge == unset || age <= r.control.maxAge) && left >= r.control.minFresh
}

// cutField cuts the first header line off lines. name is nil after the last one.
func cutField(lines []byte) (name, value, rest []byte) {
	end := bytes.IndexByte(lines, '\n')
	if end < 1 {
		return nil, nil, nil
	}
	i := bytes.IndexByte(lines[:end], ':')
	if i < 1 {
		return nil, nil, nil
	}
	return lines[:i], bytes.TrimSpace(lines[i+1 : end]), lines[end+1:]
}

// value joins the values of all headers with the given name.
func (r *Request) value(name string) string {
	if name == "accept-encoding" && r.codings&codingOther == 0 {
		return r.codings.String()
	}
	var all []byte
	for rest := r.lines; ; {
		var n, v []byte
		if n, v, rest = cutField(rest); n == nil {
			return string(all)
		}
		if is(n, name) {
			all = append(append(all, v...), '\n')
		}
	}
}

// codings is the set of content codings that a client accepts. Browsers write the same set in many ways.
type codings uint8

const (
	codingGzip codings = 1 << iota
	codingBrotli
	codingZstd
	codingOther
)

func codingsOf(list []byte) (all codings) {
	deflate := false
	for len(list) > 0 {
		var one []byte
		one, list, _ = bytes.Cut(list, []byte(","))
		name, weight, _ := bytes.Cut(one, []byte(";"))
		_, q, weighted := bytes.Cut(weight, []byte("="))
		if weighted && len(bytes.Trim(q, " 0.")) == 0 {
			continue
		}
		switch name = bytes.TrimSpace(name); {
		case is(name, "gzip"):
			all |= codingGzip
		case is(name, "br"):
			all |= codingBrotli
		case is(name, "zstd"):
			all |= codingZstd
		case is(name, "deflate"):
			deflate = true
		case is(name, "identity"), len(name) == 0:
		default:
			all |= codingOther
		}
	}
	if deflate && all&codingGzip == 0 { // apps prefer gzip to deflate
		all |= codingOther
	}
	return all
}

// String returns one hex digit that identifies the set.
func (c codings) String() string { return string("0123456789abcdef"[c&15]) }

// Revalidating rewrites a request head to revalidate e or, if e is nil, to fetch the whole response. It removes the
// client's own conditions and range.
func Revalidating(head []byte, e *Entry) []byte {
	line, lines, _ := bytes.Cut(head, []byte("\n"))
	_, target, _ := bytes.Cut(line, []byte(" "))
	out := append(append(append(make([]byte, 0, len(head)+128), "GET "...), target...), '\n') // for a HEAD, too
	for {
		name, _, rest := cutField(lines)
		if name == nil {
			break
		}
		if !is(name, "if-none-match") && !is(name, "if-modified-since") && !is(name, "range") && !is(name, "if-range") {
			out = append(out, lines[:len(lines)-len(rest)]...)
		}
		lines = rest
	}
	if e != nil && len(e.tag) > 0 {
		out = append(append(append(out, "If-None-Match: "...), e.tag...), "\r\n"...)
	} else if e != nil && len(e.modified) > 0 {
		out = append(append(append(out, "If-Modified-Since: "...), e.modified...), "\r\n"...)
	}
	return append(out, "\r\n"...)
}

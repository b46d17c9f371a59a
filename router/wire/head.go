package wire

import (
	"bytes"
	"errors"
	"strings"
)

// ErrMalformed means that a message violates HTTP/1, or that two parsers might read it differently.
var ErrMalformed = errors.New("malformed or ambiguous HTTP/1 message")

// maxFields bounds the fields of a head: each takes 56 bytes besides its text.
const maxFields = 512

// Head is a parsed request or response head. Its slices are valid as long as the parsed buffer. A Head may be reused.
type Head struct {
	Method, Target []byte // of a request
	Status         int    // of a response
	Line           []byte // of a response: "200 OK"
	Minor          byte   // the version is HTTP/1.Minor
	Fields         []Field
	Host           []byte // of a request; nil if it names none
	Length         int64  // of the body; -1 if unknown
	Chunked        bool
	Closes, Keeps  bool // Connection has close, or keep-alive
	Upgrades       bool // the message requests or accepts an upgrade
	Dated          bool
	named          bool // Connection lists further fields
}

// HeadEnd returns the length of the head at the start of p, or 0 if it is incomplete. seen is the number of bytes that
// an earlier call has searched, so that a client sending single bytes cannot cause quadratic work.
func HeadEnd(p []byte, seen int) int {
	for i := max(0, seen-2); ; {
		n := bytes.IndexByte(p[i:], '\n')
		if n < 0 {
			return 0
		}
		i += n + 1
		switch {
		case i < len(p) && p[i] == '\n': // invalid in requests, which ParseRequest reports
			return i + 1
		case i+1 < len(p) && p[i] == '\r' && p[i+1] == '\n':
			return i + 2
		}
	}
}

// ParseRequest parses a whole request head (RFC 9112, 3).
func (h *Head) ParseRequest(p []byte) error {
	h.clear()
	line, rest, ok := cutLine(p)
	first, last := bytes.IndexByte(line, ' '), bytes.LastIndexByte(line, ' ')
	if !ok || first <= 0 || last <= first+1 {
		return ErrMalformed
	}
	h.Method, h.Target = line[:first], line[first+1:last]
	if !all(h.Method, isToken) || !all(h.Target, isTarget) || !h.version(line[last+1:]) {
		return ErrMalformed
	}
	for {
		if line, rest, ok = cutLine(rest); !ok {
			return ErrMalformed
		}
		if len(line) == 0 {
			break
		}
		// A folded line begins with a blank, and a blank before the colon is no part of a
		// name: neither is a token (RFC 9112, 5.1 and 5.2).
		i := bytes.IndexByte(line, ':')
		if i <= 0 || !all(line[:i], isToken) || !all(line[i+1:], isValue) || !h.add(line[:i], trim(line[i+1:]), true) {
			return ErrMalformed
		}
	}
	return h.checkRequest()
}

// checkRequest makes the checks that need the whole head.
func (h *Head) checkRequest() error {
	switch {
	case h.Host == nil && h.Minor == 1: // RFC 9112, 3.2
		return ErrMalformed
	case h.Chunked && (h.Minor == 0 || h.Length >= 0): // RFC 9112, 6.1
		return ErrMalformed
	}
	h.finish()
	if string(h.Method) == "CONNECT" {
		return nil
	}
	return h.takeTarget()
}

// takeTarget accepts a path, "*" for OPTIONS, or an absolute URL, whose host then replaces the Host header (RFC 9112,
// 3.2). Paths are forwarded unchanged, so invalid percent-encoding is rejected.
func (h *Head) takeTarget() error {
	if h.Target[0] != '/' {
		if string(h.Target) == "*" && string(h.Method) == "OPTIONS" {
			return nil
		}
		scheme, rest, ok := bytes.Cut(h.Target, []byte("://"))
		if !ok || !fold(scheme, "http") && !fold(scheme, "https") {
			return ErrMalformed
		}
		end := bytes.IndexAny(rest, "/?#")
		if end < 0 {
			end = len(rest)
		}
		h.Host, h.Target = rest[:end], rest[end:]
		if len(h.Host) == 0 {
			return ErrMalformed
		}
		if len(h.Target) == 0 || h.Target[0] != '/' {
			h.Target = append([]byte("/"), h.Target...)
		}
	}
	if !ValidPath(h.Target) {
		return ErrMalformed
	}
	return nil
}

// ValidPath reports whether every % before the query encodes a byte.
func ValidPath(target []byte) bool {
	path, _, _ := bytes.Cut(target, []byte("?"))
	for i := bytes.IndexByte(path, '%'); i >= 0; i = bytes.IndexByte(path, '%') {
		if len(path) < i+3 || hexDigit(path[i+1]) < 0 || hexDigit(path[i+2]) < 0 {
			return false
		}
		path = path[i+3:]
	}
	return true
}

func (h *Head) clear() {
	*h = Head{Fields: h.Fields[:0], Length: -1}
}

func (h *Head) version(p []byte) bool {
	h.Minor = 1
	if string(p) == "HTTP/1.0" {
		h.Minor = 0
		return true
	}
	return string(p) == "HTTP/1.1"
}

// add appends a field. It reports false if the field makes the message ambiguous.
func (h *Head) add(name, value []byte, request bool) bool {
	if len(h.Fields) == maxFields {
		return false
	}
	f := Field{Name: name, Value: value, Kind: KindOf(name)}
	switch f.Kind {
	case Host:
		if request && h.Host != nil {
			return false
		}
		h.Host = value
	case Length:
		n, ok := digits(value)
		if !ok || h.Length >= 0 && (request || h.Length != n) {
			return false
		}
		if h.Length == n {
			return true // a repeated equal length is dropped
		}
		h.Length = n
	case Encoding:
		if !request && h.Minor == 0 {
			return true // HTTP/1.0 has no chunks, so the header is ignored
		}
		if h.Chunked || !fold(value, "chunked") { // RFC 9112, 6.1 and 6.3
			return false
		}
		h.Chunked = true
	case Upgrade:
		if request && HasToken(value, "h2c") {
			return true // the client could bypass the router's checks over HTTP/2; RFC 9113, 3.1, drops this upgrade
		}
	case Date:
		h.Dated = true
	}
	h.Fields = append(h.Fields, f)
	return true
}

// finish evaluates the Connection headers.
func (h *Head) finish() {
	upgrades, agreed := false, false
	for _, f := range h.Fields {
		switch f.Kind {
		case Upgrade:
			upgrades = true
		case Connection:
			if fold(f.Value, "keep-alive") {
				h.Keeps = true
				continue
			}
			h.Closes = h.Closes || HasToken(f.Value, "close")
			h.Keeps = h.Keeps || HasToken(f.Value, "keep-alive")
			agreed = agreed || HasToken(f.Value, "upgrade")
			h.named = h.named || !fold(f.Value, "close")
		}
	}
	h.Upgrades = upgrades && agreed
}

// KeepAlive reports whether the connection may carry another message after this one.
func (h *Head) KeepAlive() bool { return !h.Closes && (h.Minor == 1 || h.Keeps) }

// Get returns the value of the first field with a lower-case name, or nil.
func (h *Head) Get(name string) []byte {
	for _, f := range h.Fields {
		if fold(f.Name, name) {
			return f.Value
		}
	}
	return nil
}

// Values returns the values of all fields with a name. It allocates, and is for rare use.
func (h *Head) Values(name string) (all []string) {
	for _, f := range h.Fields {
		if strings.EqualFold(string(f.Name), name) {
			all = append(all, string(f.Value))
		}
	}
	return all
}

// hidden reports whether Connection lists f as hop-by-hop. Content-Length cannot be hidden that way.
func (h *Head) hidden(f Field) bool {
	if !h.named || f.Kind == Length {
		return false
	}
	for _, c := range h.Fields {
		for rest := c.Value; c.Kind == Connection && len(rest) > 0; {
			var t []byte
			t, rest, _ = bytes.Cut(rest, []byte(","))
			if bytes.EqualFold(trim(t), f.Name) {
				return true
			}
		}
	}
	return false
}

// AppendRequest appends the request headers that are forwarded to a replica. The router adds Host, chunked framing and
// the forwarding headers.
func (h *Head) AppendRequest(out []byte) []byte {
	for _, f := range h.Fields {
		switch f.Kind {
		case Plain, Length, Date:
			if !h.hidden(f) {
				out = AppendField(out, f.Name, f.Value)
			}
		case TE:
			if HasToken(f.Value, "trailers") {
				out = append(out, "TE: trailers\r\n"...)
			}
		case Trailer:
			out = AppendTrailerNames(out, f.Value)
		}
	}
	return out
}

// AppendTrailerNames appends Trailer headers for the request trailers that are forwarded.
func AppendTrailerNames(out, list []byte) []byte {
	for len(list) > 0 {
		var name []byte
		name, list, _ = bytes.Cut(list, []byte(","))
		if name = trim(name); IsToken(name) && KindOf(name) == Plain {
			out = AppendField(out, []byte("Trailer"), name)
		}
	}
	return out
}

func digits(p []byte) (n int64, ok bool) {
	if len(p) == 0 || len(p) > 18 {
		return 0, false
	}
	for _, c := range p {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = 10*n + int64(c-'0')
	}
	return n, true
}

// Drop excludes all fields with the lower-case name from forwarding.
func (h *Head) Drop(name string) {
	for i := range h.Fields {
		if h.Fields[i].Is(name) {
			h.Fields[i].Kind = Hop
		}
	}
}

// DropAlike is like Drop for all spellings that Alike accepts.
func (h *Head) DropAlike(name string) {
	for i := range h.Fields {
		if Alike(h.Fields[i].Name, name) {
			h.Fields[i].Kind = Hop
		}
	}
}

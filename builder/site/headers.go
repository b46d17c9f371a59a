package site

import (
	"net/http"
	"slices"
	"strings"
)

// headerBlock is a path of _headers with the lines below it.
type headerBlock struct {
	path  pattern
	lines []headerLine
	fills bool // a line has placeholders
}

// headerLine sets a response header, or removes it if there are no values.
type headerLine struct {
	name   string // in its canonical form
	values []template
}

// reservedHeaders control how a response is sent, so only the server may set them.
var reservedHeaders = []string{"Connection", "Content-Length", "Content-Encoding", "Content-Range", "Transfer-Encoding",
	"Trailer", "Upgrade", "Date", "Location", "Server"}

// parseHeaders returns the blocks in order. Indentation is ignored: a line that begins with a path opens a block.
func parseHeaders(l *ruleLines) []headerBlock {
	var out []headerBlock
	const none, unusable, usable = 0, 1, 2
	block := none
	l.each(func(line string) {
		if isTarget(line) {
			path, reason := parsePattern(line)
			block = usable
			if reason != "" {
				block = unusable
				l.skip(reason)
				return
			}
			out = append(out, headerBlock{path: path})
			return
		}
		switch block {
		case none:
			l.skip("it must follow a path such as /*")
		case usable:
			if reason := out[len(out)-1].add(line); reason != "" {
				l.skip(reason)
			}
		}
	})
	return out
}

// add reads "NAME: VALUE" or "! NAME".
func (b *headerBlock) add(line string) (reason string) {
	name, value, pair := strings.Cut(line, ":")
	removed, remove := strings.CutPrefix(line, "!")
	if remove {
		name, value = removed, ""
	}
	name, value = http.CanonicalHeaderKey(strings.TrimSpace(name)), strings.TrimSpace(value)
	switch {
	case !isToken(name) || !remove && !pair:
		return "expected a path or NAME: VALUE"
	case !remove && value == "":
		return name + " has no value"
	case strings.ContainsFunc(value, func(c rune) bool { return c < ' ' && c != '\t' || c == 0x7f }):
		return "the value of " + name + " contains invalid characters"
	case name == "Basic-Auth":
		return "it does not protect the site; to require a password: paas traffic set --basic-auth USER"
	case slices.Contains(reservedHeaders, name):
		return "the server sets " + name + " itself"
	}
	at := slices.IndexFunc(b.lines, func(l headerLine) bool { return l.name == name })
	if at < 0 {
		at = len(b.lines)
		b.lines = append(b.lines, headerLine{name: name})
	}
	if remove {
		b.lines[at].values = nil
		return ""
	}
	b.lines[at].add(parseTemplate(value, b.path.names()))
	b.fills = b.fills || len(b.lines[at].values[len(b.lines[at].values)-1].names) > 0
	return ""
}

// add appends a value to the header. Values are joined with commas, except cookies, which contain commas.
func (l *headerLine) add(v template) {
	if n := len(l.values) - 1; n >= 0 && l.name != "Set-Cookie" {
		last := &l.values[n]
		end := len(last.texts) - 1
		last.texts[end] += ", " + v.texts[0]
		last.texts, last.names = append(last.texts, v.texts[1:]...), append(last.names, v.names...)
		return
	}
	l.values = append(l.values, v)
}

// isToken reports whether name is a valid header name.
func isToken(name string) bool {
	return name != "" && !strings.ContainsFunc(name, func(c rune) bool {
		return c <= ' ' || c >= 0x7f || strings.ContainsRune("\"(),/:;<=>?@[\\]{}", c)
	})
}

// setHeaders applies every block that matches urlPath, in order.
func (rs *rules) setHeaders(header http.Header, urlPath string) {
	if len(rs.headers) == 0 {
		return
	}
	path := segmentsOf(urlPath)
	for i := range rs.headers {
		b := &rs.headers[i]
		if !b.path.match(path) {
			continue
		}
		var values []capture
		if b.fills {
			values = b.path.capture(path, false)
		}
		for _, l := range b.lines {
			if l.name != "Vary" { // caches have to know that there are compressed forms
				delete(header, l.name)
			}
			for _, v := range l.values {
				header[l.name] = append(header[l.name], v.fill(values, escapePath))
			}
		}
	}
}

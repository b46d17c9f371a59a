package wire

import "bytes"

// Classes of bytes.
const (
	isToken         = 1 << iota // names and methods: RFC 9110, 5.6.2
	isValue                     // values of requests: visible characters, blanks, tabs, and all above ASCII
	isTarget                    // neither a space nor a control character
	isResponseValue             // values of responses: everything except NUL, CR and LF
	isAlnum
)

var classes = func() (t [256]uint8) {
	for c := range 256 {
		switch {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9':
			t[c] = isToken | isValue | isTarget | isResponseValue | isAlnum
		case bytes.IndexByte([]byte("!#$%&'*+-.^_`|~"), byte(c)) >= 0:
			t[c] = isToken | isValue | isTarget | isResponseValue
		case c > ' ' && c != 0x7f:
			t[c] = isValue | isTarget | isResponseValue
		case c == ' ', c == '\t':
			t[c] = isValue | isResponseValue
		case c != 0 && c != '\r' && c != '\n':
			t[c] = isResponseValue
		}
	}
	return t
}()

func all(p []byte, class uint8) bool {
	for _, c := range p {
		if classes[c]&class == 0 {
			return false
		}
	}
	return true
}

// IsToken reports whether p can be the name of a field or a method.
func IsToken(p []byte) bool { return len(p) > 0 && all(p, isToken) }

// IsValue reports whether every client accepts p as a header value.
func IsValue(p []byte) bool { return all(p, isValue) }

// fold reports whether p equals the lower-case name, ignoring case.
func fold(p []byte, name string) bool {
	if len(p) != len(name) {
		return false
	}
	for i, c := range p {
		if 'A' <= c && c <= 'Z' {
			c |= 0x20
		}
		if c != name[i] {
			return false
		}
	}
	return true
}

// hasPrefixAlike is like Alike for a prefix of p.
func hasPrefixAlike(p []byte, name string) bool {
	if len(p) < len(name) {
		return false
	}
	for i := range len(name) {
		c := p[i]
		switch {
		case classes[c]&isAlnum == 0:
			c = '-'
		case 'A' <= c && c <= 'Z':
			c |= 0x20
		}
		if c != name[i] {
			return false
		}
	}
	return true
}

// Alike reports whether CGI, WSGI and Rack would read p as the lower-case name. They treat an underscore and other
// punctuation like a dash.
func Alike(p []byte, name string) bool { return len(p) == len(name) && hasPrefixAlike(p, name) }

// cutLine cuts one CRLF-terminated line off p. It fails on a bare LF.
func cutLine(p []byte) (line, rest []byte, ok bool) {
	i := bytes.IndexByte(p, '\n')
	if i < 1 || p[i-1] != '\r' {
		return nil, nil, false
	}
	return p[:i-1], p[i+1:], true
}

func trim(p []byte) []byte {
	for len(p) > 0 && (p[0] == ' ' || p[0] == '\t') {
		p = p[1:]
	}
	return trimRight(p)
}

func trimRight(p []byte) []byte {
	for len(p) > 0 && (p[len(p)-1] == ' ' || p[len(p)-1] == '\t') {
		p = p[:len(p)-1]
	}
	return p
}

// HasToken reports whether a comma-separated list, as in Connection or Vary, contains the lower-case token.
func HasToken(list []byte, name string) bool {
	for len(list) > 0 {
		var t []byte
		t, list, _ = bytes.Cut(list, []byte(","))
		if fold(trim(t), name) {
			return true
		}
	}
	return false
}

package urlpath

import (
	"errors"
	"fmt"
	"strings"
)

// MaxPrefixLength is the maximum length of a prefix in bytes.
const MaxPrefixLength = 255

// HasPrefix reports whether path is prefix or lies below it: "/api" is a prefix
// of "/api" and "/api/users", but not of "/apix", "/API" or "/api%2Fusers".
// The prefix must have passed [ValidatePrefix].
func HasPrefix(path, prefix string) bool {
	return strings.HasPrefix(path, prefix) && (len(path) == len(prefix) || path[len(prefix)] == '/')
}

// Ambiguous reports whether a server could find a "." or ".." segment in path.
// Servers differ, so this covers those that decode the path once or repeatedly
// before they split it, that treat a backslash as a slash, and that ignore what
// follows a semicolon, a space or a control character in a segment.
func Ambiguous(path string) bool {
	dots := 0 // in the segment so far, or -1 after any other character
	for _, c := range []byte(decodeFully(path)) {
		separator := c == '/' || c == '\\'
		endsName := separator || c == ';' || c == '?' || c == '#' || c <= ' '
		switch {
		case endsName && (dots == 1 || dots == 2):
			return true
		case separator:
			dots = 0
		case c == '.' && dots >= 0:
			dots++
		default:
			dots = -1
		}
	}
	return dots == 1 || dots == 2
}

// Fold returns path as the most tolerant server reads it: decoded, in lower case,
// with single slashes, and without what [Ambiguous] ignores in a segment. Rules
// that deny a prefix compare this form, and must also refuse ambiguous paths.
func Fold(path string) string {
	var out strings.Builder
	out.Grow(len(path))
	for segment := range strings.FieldsFuncSeq(decodeFully(path), func(c rune) bool { return c == '/' || c == '\\' }) {
		if i := strings.IndexFunc(segment, func(c rune) bool { return c == ';' || c == '?' || c == '#' || c <= ' ' }); i >= 0 {
			segment = segment[:i]
		}
		if segment != "" {
			out.WriteByte('/')
			out.WriteString(segment)
		}
	}
	return strings.ToLower(out.String())
}

// decodeFully decodes s until no escape is left. "%2E", "%252E" and "%25%32%45"
// are all a dot.
func decodeFully(s string) string {
	if !strings.Contains(s, "%") {
		return s
	}
	out := make([]byte, 0, len(s))
	for i := range len(s) {
		out = append(out, s[i])
		for n := len(out); n >= 3 && out[n-3] == '%'; n = len(out) {
			high, low := hexValue(out[n-2]), hexValue(out[n-1])
			if high < 0 || low < 0 {
				break
			}
			out = append(out[:n-3], byte(high<<4|low))
		}
	}
	return string(out)
}

// hexValue returns the value of a hexadecimal digit, or -1.
func hexValue(c byte) int {
	if 'A' <= c && c <= 'F' {
		c += 'a' - 'A'
	}
	return strings.IndexByte("0123456789abcdef", c)
}

// ValidatePrefix checks that prefix has a form such as "/api/v1". The error
// states the value and the rule.
func ValidatePrefix(prefix string) error {
	if len(prefix) > MaxPrefixLength {
		return fmt.Errorf("the path that starts with %.30q has %d bytes, but the maximum is %d", prefix, len(prefix), MaxPrefixLength)
	}
	if err := checkSegments(prefix); err != nil {
		return fmt.Errorf("invalid path %q: %w", prefix, err)
	}
	return nil
}

func checkSegments(prefix string) error {
	switch {
	case !strings.HasPrefix(prefix, "/"):
		return errors.New("it must start with a slash, as in /api")
	case prefix == "/":
		return errors.New("it must have at least one segment, as in /api")
	case strings.ContainsAny(prefix, "?#"):
		return errors.New("it must not have a query or a fragment")
	case strings.Contains(prefix, "*"):
		return errors.New("remove the wildcard, because a path already includes everything below it")
	case strings.HasSuffix(prefix, "/"):
		return errors.New("it must not end with a slash")
	}
	for segment := range strings.SplitSeq(prefix[1:], "/") {
		if segment == "" || segment == "." || segment == ".." {
			return errors.New(`a segment must not be empty, "." or ".."`)
		}
		for _, c := range segment {
			if !allowed(c) {
				return fmt.Errorf("it contains %q, but only ASCII letters, digits and - . _ ~ @ are allowed", c)
			}
		}
	}
	return nil
}

// allowed reports whether c may appear in a segment of a prefix. Browsers send
// these characters without encoding them.
func allowed(c rune) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || strings.ContainsRune("-._~@", c)
}

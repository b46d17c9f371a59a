package site

import (
	"strings"
	"unicode/utf8"
)

// inUTF8 is the charset parameter of text content types.
const inUTF8 = "; charset=utf-8"

// textType returns the content type of a file whose encoding is known. The header overrides a page's own declaration,
// so the charset is omitted for legacy code pages and UTF-16.
func textType(kind string, isUTF8 bool) string {
	if isUTF8 {
		return kind
	}
	return strings.TrimSuffix(kind, inUTF8)
}

// utf8Validator is a writer that checks whether its input is valid UTF-8.
type utf8Validator struct {
	rest   []byte // an incomplete character
	broken bool
}

// Write never fails.
func (j *utf8Validator) Write(p []byte) (int, error) {
	n := len(p)
	if j.broken {
		return n, nil
	}
	if len(j.rest) > 0 {
		p = append(j.rest, p...)
	}
	end := len(p)
	for back := 1; back < utf8.UTFMax && back <= len(p); back++ {
		if c := p[len(p)-back]; utf8.RuneStart(c) {
			if !utf8.FullRune(p[len(p)-back:]) {
				end = len(p) - back
			}
			break
		}
	}
	j.broken = !utf8.Valid(p[:end])
	j.rest = append([]byte(nil), p[end:]...)
	return n, nil
}

// ok reports whether all input was valid UTF-8.
func (j *utf8Validator) ok() bool { return !j.broken && len(j.rest) == 0 }

package plain

import (
	"strings"
	"unicode"

	"paas/cluster"
)

// MaxLineBytes is the length at which Line truncates.
const MaxLineBytes = 8 << 10

var escapeRE = cluster.Pattern("\x1b(\\[[0-9;?]*[A-Za-z]|\\][^\x07\x1b]*(\x07|\x1b\\\\)|[()][0-9A-B]|[=>78cDEHMNOZ])")

// Line makes a line safe for any terminal or log. The result is valid UTF-8 without escape sequences or control
// characters. If the line overwrites itself with carriage returns, only its final text is kept.
func Line(s string) string {
	s = strings.TrimRight(s, "\r\n")
	if i := strings.LastIndexByte(s, '\r'); i >= 0 {
		s = s[i+1:]
	}
	if len(s) > MaxLineBytes {
		s = s[:MaxLineBytes] + " …"
	}
	s = escapeRE().ReplaceAllString(s, "")
	return strings.Map(func(r rune) rune {
		if r < ' ' && r != '\t' || r == 0x7f || r >= 0x80 && r < 0xa0 {
			return -1
		}
		return r
	}, strings.ToValidUTF8(s, "\ufffd"))
}

// Quote quotes s for a message, truncated to 60 bytes.
func Quote(s string) string {
	if len(s) > 60 {
		s = strings.ToValidUTF8(s[:57], "") + "…"
	}
	return `"` + strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) { // other characters can control terminals or mislead readers
			return '?'
		}
		return r
	}, s) + `"`
}

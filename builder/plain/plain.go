package plain

import (
	"fmt"
	"strings"
	"time"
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

// Bytes formats a size in binary units.
func Bytes(n int64) string {
	switch {
	case n >= 10<<30:
		return fmt.Sprintf("%d GiB", n>>30)
	case n >= 1<<30:
		return fmt.Sprintf("%.1f GiB", float64(n)/(1<<30))
	case n >= 10<<20:
		return fmt.Sprintf("%d MiB", n>>20)
	case n >= 1<<20:
		return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20))
	}
	return fmt.Sprintf("%d KiB", (n+1023)>>10)
}

// Duration formats a duration without trailing zero units: 20m, not 20m0s.
func Duration(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// ParseBytes is the inverse of Bytes; see cluster.ParseBytes.
func ParseBytes(s string) (int64, bool) { return cluster.ParseBytes(s) }

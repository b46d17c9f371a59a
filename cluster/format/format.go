package format

import (
	"fmt"
	"strings"
	"time"
)

// Count formats n with a noun that has a regular plural: "1 replica", "2 replicas", "3 processes".
func Count(n int, noun string) string {
	switch {
	case n == 1:
		return "1 " + noun
	case strings.HasSuffix(noun, "ss"):
		return fmt.Sprintf("%d %ses", n, noun)
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Duration formats d as users type it: "5m", not "5m0s".
func Duration(d time.Duration) string {
	text := d.String()
	for _, end := range []struct{ long, short string }{{"m0s", "m"}, {"h0m", "h"}} {
		if cut, ok := strings.CutSuffix(text, end.long); ok {
			text = cut + end.short
		}
	}
	return text
}

// ShellQuote quotes s as one word of a POSIX shell.
func ShellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }

// Minute formats t in UTC, without seconds.
func Minute(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 UTC") }

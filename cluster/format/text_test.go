package format

import (
	"strings"
	"testing"
)

func TestExcerptIsOneShortLine(t *testing.T) {
	for in, want := range map[string]string{
		"":                                   "",
		" HTTP 502\r\n\r\n<p>\tno":           "HTTP 502 <p> no",
		"\x1b[31mred\x1b[0m\u202e\x00 alert": "red alert",
		"\xff" + strings.Repeat("ü", 30):     "\uFFFD" + strings.Repeat("ü", 19) + "…",
		strings.Repeat("ü", 20):              strings.Repeat("ü", 20),
	} {
		if got := Excerpt(in, 20); got != want {
			t.Errorf("Excerpt(%q) = %q, want %q", in, got, want)
		}
	}
}

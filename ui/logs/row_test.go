package logs

import (
	"fmt"
	"testing"
)

func TestLinesKeepColorsAndIndentation(t *testing.T) {
	for text, want := range map[string]string{
		"    at handler (server.js:7)":       "[{     at handler (server.js:7)}]",
		"a \x1b[1;31mb\x1b[22m c\x1b[m d":    "[{ a } {f1 bold b} {f1  c} {  d}]",
		"\x1b[38;5;2mok\x1b[39m!":            "[{f2 ok} { !}]",
		"\x1b[38;2;255;0;0mred":              "[{f9 red}]",
		"\x1b[38mx\x1b[999999999999my":       "[{ x} { y}]",
		"\x1b]0;title\a\x1b[2Jtext":          "[{ text}]",
		"\x1b[32m10%\r\x1b[32m100%\x1b[0m\r": "[{f2 100%}]",
	} {
		if got := fmt.Sprint(spansOf(text)); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

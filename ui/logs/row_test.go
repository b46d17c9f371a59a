package logs

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"paas/api/mesh"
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

func TestLiveLinesHaveLevelsAndFoldedJSON(t *testing.T) {
	for text, want := range map[string]string{
		"ERROR no bank": "e [{ ERROR no bank}] []",
		`{"level":"warn","id":12345678901234567890,"msg":"slow"}`: "w [{ slow } {d id=12345678901234567890}] [{level [warn]} {id [12345678901234567890]} {msg [slow]}]",
		`{"stack":"a\nb"}`: " [{ {stack=…}}] [{stack [a b]}]",
		`{"a":1} and more`: ` [{ {"a":1} and more}] []`,
	} {
		r := RowOf(mesh.LogLine{At: time.Now(), Source: "app", Text: text}, "")
		if got := fmt.Sprintf("%s %v %v", r.Class, r.Spans, r.Fields); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func FuzzFoldedJSONStaysOnOneLine(f *testing.F) {
	f.Add(`{"a\nb":{"c":["\n"]},"msg":"\u001b[2J\r\n"}`)
	f.Fuzz(func(t *testing.T, text string) {
		fields := jsonFields(text)
		if got := fmt.Sprint(fields, summaryOf(fields)); strings.ContainsAny(got, "\n\x1b") {
			t.Errorf("got %q", got)
		}
	})
}

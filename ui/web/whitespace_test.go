package web

import (
	"html/template"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestIndentationIsNotSent(t *testing.T) {
	for source, want := range map[string]string{
		"<ul>\n  <li>a</li>\n\n  <li>b</li>\n</ul>":            "<ul><li>a</li><li>b</li></ul>",
		"<p>\n  one\n  two\n  <b>three</b>\n  four\n</p>":      "<p>one two <b>three</b> four</p>",
		"<a href=\"/{{1}}/x\"\n    id=\"a\">\n  Open\n</a>":    `<a href="/1/x" id="a">Open</a>`,
		"<a href=\"/{{1}}/x\">\n  Open\n</a>":                  `<a href="/1/x">Open</a>`,
		"is\n{{if false}}\n  on\n{{else}}\n  off\n{{end}}.":    "is off.",
		"{{range 2}}\n  {{.}}\n  {{with 1}}, {{end}}\n{{end}}": "0, 1, ",
		"<pre>{{.}}</pre>": "<pre>a\n  b</pre>",
	} {
		page := template.Must(template.New("page").Parse(source))
		removeIndentation(page)
		var got strings.Builder
		if err := page.Execute(&got, "a\n  b"); err != nil || got.String() != want {
			t.Errorf("%q: got %q (%v), want %q", source, &got, err, want)
		}
	}
}

func TestTemplateLinesAreShort(t *testing.T) {
	for _, pattern := range []string{"../pages/*.html", "../*/pages/*.html"} {
		files, _ := filepath.Glob(pattern)
		if len(files) == 0 {
			t.Fatalf("no file matches %s", pattern)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for i, line := range strings.Split(string(text), "\n") {
				if n := utf8.RuneCountInString(line); n > 160 {
					t.Errorf("%s:%d has %d columns; wrap at about 120", file, i+1, n)
				}
			}
		}
	}
}

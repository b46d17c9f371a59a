package detect

import (
	"io/fs"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestCopiedPaths(t *testing.T) {
	for text, want := range map[string]string{
		"COPY --chown=1 ./b/ /a ../c*.json /app/":                               "a b c*.json",
		`ADD ["a b", "/app"]`:                                                   "a b",
		"COPY --from=build /out /\nADD https://example.com/a /":                 "",
		"COPY <<END /a\ntext\nEND":                                              "",
		"ARG JAR=target/*.jar APP=x\nCOPY ${JAR} apps/$APP /":                   "apps/shop target/*.jar",
		"COPY $UNKNOWN/a /":                                                     ".",
		"RUN --mount=source=go.mod,target=/m --mount=type=cache,target=/c true": "go.mod",
		"RUN --mount=target=/src true":                                          ".",
	} {
		if got := strings.Join(CopiedPaths([]byte("FROM base\n"+text), map[string]string{"APP": "shop"}), " "); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func FuzzCopiedPaths(f *testing.F) {
	f.Add("ARG A=../b\nCOPY $A /c /")
	f.Fuzz(func(t *testing.T, text string) {
		for _, name := range CopiedPaths([]byte(text), map[string]string{}) {
			if utf8.ValidString(name) && !fs.ValidPath(name) {
				t.Errorf("%q is not in the context", name)
			}
		}
	})
}

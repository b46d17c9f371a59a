package cachekey

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/moby/buildkit/frontend/dockerfile/parser"
)

func testKey(s Scope) string { return []string{"shared", "app", "config"}[s] }

var (
	withKeys    = strings.NewReplacer("<app>", " --mount=type=secret,id=paas/app", "<config>", " --mount=type=secret,id=paas/config")
	withoutKeys = strings.NewReplacer("<app>", "", "<config>", "")
)

// spellings maps Dockerfiles, with the places of their keys, to the scope of the whole build.
var spellings = map[string]Scope{
	"FROM a\nRUN x\nRUN --mount=target=/s --mount=type=tmpfs,target=/t echo --mount=type=secret": Shared,
	"FROM a\nRUN x\nRUN<config> --mount=type=secret,id=A x\nRUN y":                               Shared,
	"\ufeffFROM a\r\n\trun<config>\t--mount=id=A,TYPE=Secret [\"x\"]\r\n":                        Shared,
	"FROM a\nRUN<config>\\\n# note\n\n --mou\\\nnt=type=sec\\\nret,id=A x":                       Shared,
	"# escape=`\nFROM a\nRUN<config> `\n --mount=type=secret,id=A x":                             Shared,
	"FROM a\nRUN<config> --mount='\"type=secret\",env=A' x":                                      Shared,
	"FROM a\nRUN<config> --mount=type=${T:-secret},id=$A x":                                      Shared,
	"FROM a\nRUN<config> --mount=type=cache,type=secret,id=A x":                                  Shared,
	"FROM a\nRUN<config> --mount=type=secret,id=A <<E\nRUN --mount=type=secret,id=A x\nE\n":      Shared,
	"FROM a\nRUN<config> --mount=type=secret,id=paas/another x":                                  Shared,
	"# syntax=docker/dockerfile:1.7\nFROM a\nRUN<app> --mount=type=cache,target=/c x":            Shared,
	"FROM a\nARG OTHER\nRUN x\nARG B TOKEN=none\nRUN<app> y":                                     Shared,
	"ARG TOKEN\nARG B=$TOKEN\nFROM a\nARG B\nRUN<app> y":                                         Shared,
	"# syntax=docker/dockerfile:1.1\nFROM a\nARG TOKEN\nRUN x":                                   App,
	"FROM a AS b\nONBUILD ARG TOKEN\nFROM b\nRUN x":                                              App,
	"FROM a AS b\nONBUILD RUN --mount=type=secret,id=A x\nFROM b":                                Config,
	"FROM a\nR\\\nUN --mount=type=secret,id=A x":                                                 Config,
	"FROM a\nRUN <<unterminated":                                                                 Config,
}

func TestMarkCoversEverySpelling(t *testing.T) {
	for text, wantRest := range spellings {
		source, want := withoutKeys.Replace(text), withKeys.Replace(text)
		if want == source {
			want = ""
		}
		got, rest := Build{Dockerfile: []byte(source), Args: map[string]string{"TOKEN": "x"}}.Mark(testKey)
		if string(got) != want || rest != wantRest {
			t.Errorf("%q: got %q, and scope %d for the rest", text, got, rest)
		}
	}
}

func TestStepsThatCannotBeMarkedScopeTheWholeBuild(t *testing.T) {
	text := []byte("FROM a\nRUN x\n")
	for name, c := range map[string]struct {
		build Build
		want  Scope
	}{
		"plain trigger":  {Build{Dockerfile: text, Triggers: []string{"RUN x"}}, Shared},
		"secret trigger": {Build{Dockerfile: text, Triggers: []string{"RUN --mount=type=secret,id=A x"}}, Config},
		"proxy":          {Build{Dockerfile: text, Args: map[string]string{"https_proxy": "x"}}, App},
		"long line":      {Build{Dockerfile: []byte("FROM a\nRUN --mount=type=cache " + strings.Repeat("x", 65500))}, App},
	} {
		if marked, got := c.build.Mark(testKey); marked != nil || got != c.want {
			t.Errorf("%s: got scope %d and %d bytes", name, got, len(marked))
		}
	}
}

func FuzzMarkOnlyAddsAFlag(f *testing.F) {
	for text := range spellings {
		f.Add([]byte(withoutKeys.Replace(text)))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		marked, _ := Build{Dockerfile: text, Args: map[string]string{"TOKEN": "x"}}.Mark(testKey)
		if marked == nil {
			return
		}
		before, _ := parser.Parse(bytes.NewReader(text))
		after, err := parser.Parse(bytes.NewReader(marked))
		if err != nil || !slices.EqualFunc(before.AST.Children, after.AST.Children, func(a, b *parser.Node) bool {
			if len(b.Flags) > len(a.Flags) {
				b.Flags = b.Flags[1:]
			}
			return a.Dump() == b.Dump() && a.StartLine == b.StartLine && a.EndLine == b.EndLine
		}) {
			t.Errorf("%q became %q: %v", text, marked, err)
		}
	})
}

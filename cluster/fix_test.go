package cluster

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"paas/cluster/format"
)

func TestTheHintFollowsFromTheFixes(t *testing.T) {
	e := Invalid("x", "x").WithFix("an earlier fix", "paas apps")
	for want, got := range map[string]*Error{
		"stop it: paas ps stop -a blog":        e.WithFix("stop it", "paas ps stop -a %s", "blog"),
		"see: paas nodes":                      e.WithDetails("", "paas nodes"),
		"wait; see: paas nodes":                e.WithDetails("wait", "paas nodes"),
		"try: --claim a=b --query 'a > 1' --x": e.WithFlags("try", "claim=a=b", "query=a > 1", "x"),
		"omit --pool":                          e.WithoutFlag("pool"),
		"an earlier fix: paas apps\nor wait":   e.WithFixes(e.AllFixes().Or(Fix{Text: "wait"})...),
		"wait":                                 e.WithFixes(Fixes{}.Or(Fix{Text: "wait"})...),
	} {
		if got.Hint != want || !reflect.DeepEqual(got.AllFixes(), *got.Fixes) {
			t.Errorf("got %q from %#v, want %q", got.Hint, got.AllFixes(), want)
		}
	}
}

func TestAnotherHintReplacesTheFixes(t *testing.T) {
	e := Invalid("x", "x").WithFlags("name one", "database")
	if !e.AllFixes().OfferFlag("database") || e.WithHint("wait").Fixes != nil || *e != *new(*e) {
		t.Errorf("%#v", e)
	}
	e.Hint = "wait"
	if !reflect.DeepEqual(e.AllFixes(), Fixes{{Text: "wait"}}) {
		t.Errorf("%#v", e.AllFixes())
	}
}

func TestACommandLineIsRead(t *testing.T) {
	for command, want := range map[string]string{
		``:                                     `[] "" "" []`,
		`git push paas main`:                   `[] "" "" []`,
		`cat .env | paas config set -a blog`:   `[] "" "" []`,
		`paas ps -a`:                           `["ps"] "" "" []`,
		`paas ps --app=blog`:                   `["ps"] "blog" "" []`,
		`paas -a 'blog' rollback v3`:           `["rollback" "v3"] "blog" "" []`,
		`paas source -p shop`:                  `["source"] "" "shop" []`,
		`paas logs -p web --project shop`:      `["logs"] "" "shop" ["-p" "web"]`,
		`paas deploy --fresh DIR -a blog`:      `["deploy"] "blog" "" ["--fresh" "DIR"]`,
		`paas run -a blog -- ls -a data`:       `["run"] "blog" "" ["--" "ls" "-a" "data"]`,
		`paas config set A='x -a y' '&&' B=\;`: `["config" "set" "A=x -a y" "&&" "B=;"] "" "" []`,
		`paas config set "A=x -a y" -a blog`:   `["config" "set" "A=x -a y"] "blog" "" []`,
		`paas apps&&paas ps -a blog`:           `["apps"] "" "" ["&&" "paas" "ps" "-a" "blog"]`,
		`paas apps # -a blog`:                  `["apps"] "" "" ["#" "-a" "blog"]`,
	} {
		l := Fix{Command: command}.Line()
		if got := fmt.Sprintf("%q %q %q %q", l.Words, l.App, l.Project, l.Rest); got != want {
			t.Errorf("%s:\n got %s\nwant %s", command, got, want)
		}
	}
}

func FuzzAQuotedArgumentStaysOneWord(f *testing.F) {
	for _, value := range []string{"", "a -a b", `it's "x" \`, "a && b\n$1", "\xff"} {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		Fix{Command: "paas " + value}.Line() // it must not panic
		l := NewFix("", "paas help %s -a blog", format.ShellQuote(value)).Line()
		if !strings.HasPrefix(value, "-") && (l.App != "blog" || !slices.Equal(l.Words, []string{"help", value})) {
			t.Errorf("%q is read as %#v", value, l)
		}
	})
}

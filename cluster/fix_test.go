package cluster

import (
	"reflect"
	"testing"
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

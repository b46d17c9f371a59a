package apps

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"paas/api"
	"paas/cli/display"
)

func TestParseScale(t *testing.T) {
	got, err := parseScale([]string{"web=3", "worker+1", "web-1", "a_b=0", "web:4"})
	want := api.Scale{Changes: []api.ScaleChange{{Type: "web", Quantity: 3}, {Type: "worker", Quantity: 1, Relative: true},
		{Type: "web", Quantity: -1, Relative: true}, {Type: "a_b", Quantity: 0}, {Type: "web", Quantity: 4}}}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Fatalf("%v\n%s", err, diff)
	}
	for _, bad := range []string{"", "web", "web=", "web=-1", "=3", "web==3", "web=3x", "web = 3", "web=9999999999",
		"w/eb=1", "web=1:large", "-=3"} {
		if s, err := parseScale([]string{bad}); display.ExitCode(err) != display.ExitUsage {
			t.Errorf("%q was read as %v (%v)", bad, s, err)
		}
	}
}

func FuzzParseScale(f *testing.F) {
	f.Add("web=3")
	f.Add("worker-1")
	f.Fuzz(func(t *testing.T, s string) {
		got, err := parseScale([]string{s})
		if err != nil {
			return
		}
		c := got.Changes[0]
		op := map[bool]string{false: "=", true: "+"}[c.Relative]
		if !strings.HasPrefix(s, string(c.Type)) || !strings.ContainsAny(s, op+"-") || c.Quantity > 999_999_999 {
			t.Fatalf("%q was read as %+v", s, c)
		}
	})
}

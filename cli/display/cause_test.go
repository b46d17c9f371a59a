package display

import (
	"strings"
	"testing"
	"unicode/utf8"

	"paas/cluster"
)

func TestALongErrorKeepsItsCause(t *testing.T) {
	const start, cause = "Error: cannot load", "permission denied"
	for _, repeats := range []int{10, 100} {
		e := &cluster.Excerpt{Lines: []string{start + strings.Repeat(" /módulo", repeats) + ": " + cause}}
		got := (&Output{OutTTY: true}).Cause(e, "it exited")
		if !strings.HasPrefix(got, start) || !strings.HasSuffix(got, cause) || utf8.RuneCountInString(got) > causeHead+causeTail+1 {
			t.Errorf("got %q", got)
		}
		if got := (&Output{}).Cause(e, "it exited"); got != "it exited" {
			t.Errorf("a pipe got %q", got)
		}
	}
}

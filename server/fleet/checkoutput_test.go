package fleet

import (
	"strings"
	"testing"
)

func TestCheckOutputIsRemovedFromReasons(t *testing.T) {
	const output = "its health check exited with code 2: a row"
	for _, reason := range []string{
		"its health check exited with code 1<>",
		"its health check could not run<>, 6 times in a row; will be replaced",
		"was not healthy within 60s: its health check did not finish in time<>",
		"port 8080: net/http: HTTP/1.x transport connection broken<>",
	} {
		want := strings.Replace(reason, "<>", "", 1)
		if public, got := splitCheckOutput(strings.Replace(reason, "<>", ": "+output, 1)); public != want || got != output {
			t.Errorf("%s: got %q and %q", reason, public, got)
		}
		if public, got := splitCheckOutput(want); public != want || got != "" {
			t.Errorf("%s: got %q and %q", want, public, got)
		}
	}
}

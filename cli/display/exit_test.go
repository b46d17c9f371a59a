package display

import (
	"strings"
	"testing"

	"paas/cluster"
)

// TestEveryKindHasAnExitCode goes on until a kind has no name.
func TestEveryKindHasAnExitCode(t *testing.T) {
	want := map[cluster.Kind]int{cluster.KindInternal: 1, cluster.KindInvalid: 2, cluster.KindNotFound: 3,
		cluster.KindConflict: 5, cluster.KindUnauthenticated: 4,
		cluster.KindForbidden: 4, cluster.KindUnavailable: 1, cluster.KindUnplaceable: 7, cluster.KindBuildFailed: 9,
		cluster.KindRolloutFailed: 6}
	for k := cluster.Kind(0); !strings.HasPrefix(k.String(), "unknown("); k++ {
		code, ok := want[k]
		if !ok {
			t.Fatalf("kind %s is new: give it an exit code", k)
		}
		if got := ExitCode(cluster.Errorf(k, "x", "x")); got != code {
			t.Errorf("%s is %d, want %d", k, got, code)
		}
		listed := 0
		for _, e := range kindCodes {
			if e.kind == k {
				listed++
			}
		}
		if listed != 1 {
			t.Errorf("%s is listed %d times", k, listed)
		}
	}
	for err, code := range map[error]int{nil: 0, ExitStatus(42): 42, Interrupted("x", ""): 130, TimedOut(1, "x", ""): 8,
		ExitStatus(ExitChanges): 10} {
		if got := ExitCode(err); got != code {
			t.Errorf("%v is %d, want %d", err, got, code)
		}
	}
}

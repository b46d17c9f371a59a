package quiet

import (
	"runtime/debug"
	"testing"
)

func TestOnlyTheStartPercentIsRestored(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	for current, want := range map[int]int{startPercent: 100, 20: 20} {
		debug.SetGCPercent(current)
		restorePercent(100)
		if got := debug.SetGCPercent(100); got != want {
			t.Errorf("GOGC=%d became %d, want %d", current, got, want)
		}
	}
}

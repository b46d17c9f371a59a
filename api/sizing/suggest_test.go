package sizing

import (
	"slices"
	"testing"

	"paas/cluster"
)

func TestASuggestionFollowsTheUseAndThenFits(t *testing.T) {
	for name, c := range map[string]struct{ limit, reserved, usual, peak, wantLimit, wantReserved int64 }{
		"idle with defaults": {512, 32, 9, 12, 0, 0},
		"oversized":          {1024, 0, 40, 300, 0, 48},
		"undersized":         {512, 32, 200, 250, 0, 240},
		"near its limit":     {256, 0, 200, 240, 384, 240},
		"about right":        {256, 0, 150, 180, 0, 0},
	} {
		p := cluster.Process{MemoryBytes: c.limit << 20, ReservedBytes: c.reserved << 20}
		peaks := append([]int64{c.peak << 20}, slices.Repeat([]int64{c.usual << 20}, 167)...)
		got := suggest("web", p, peaks).Change
		if got.MemoryBytes>>20 != c.wantLimit || got.ReservedBytes>>20 != c.wantReserved {
			t.Errorf("%s: got %v", name, got.Settings().DescribeSizes())
		}
		if again := suggest("web", p.With(got.Settings()), peaks); !again.Fits() {
			t.Errorf("%s: afterwards it suggests %v", name, again.Change.Settings().DescribeSizes())
		}
	}
}

package observe

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"paas/scripts/await"
	"paas/telemetry"
)

func TestFirstBatchDoesNotHideTheDowntime(t *testing.T) {
	const stopped, restarted = 1000, 9000
	var newest atomic.Int64
	newest.Store(stopped)
	c := collectorWith(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/samples":
			newest.Store(restarted)
		case "/newest":
			fmt.Fprint(w, newest.Load())
		}
	})
	c.queueBatch(restarted-1, restarted, nil)
	var writer sync.WaitGroup
	writer.Go(func() { _ = c.runWriter(t.Context()) }) // it always returns nil
	t.Cleanup(writer.Wait)
	await.True(t, "the first batch to be stored", func() bool { return newest.Load() == restarted })
	if got := c.downtimeStart(t.Context()); got != stopped {
		t.Errorf("the backfill starts at %d, want %d", got, stopped)
	}
}

func TestMissedBatchesAreGapsInLogs(t *testing.T) {
	for name, tt := range map[string]struct {
		last, after, at int64
		want            []gap
	}{
		"next batch":   {1000, 1000, 3000, nil},
		"restart":      {0, 1000, 3000, []gap{{0, 3000, true}}},
		"missed batch": {1000, 3000, 5000, []gap{{1000, 5000, true}}},
		"no leader":    {1000, 1000, 60_000, []gap{{1000, 60_000, true}}},
	} {
		c := &collector{stores: new(telemetry.Process), last: tt.last}
		if c.queueBatch(tt.after, tt.at, nil); !slices.Equal(c.gaps, tt.want) {
			t.Errorf("%s: got gaps %v, want %v", name, c.gaps, tt.want)
		}
	}
}

func TestMergedGapCoversBoth(t *testing.T) {
	c := &collector{gaps: slices.Repeat([]gap{{from: 50, to: 60}}, maxGaps)}
	c.addGap(gap{from: 10, to: 55, lines: true})
	if got, _ := c.newestPart(0); got != (gap{10, 60, true}) || len(c.gaps) != maxGaps {
		t.Errorf("the newest of %d gaps is %v", len(c.gaps), got)
	}
}

func TestCopiedMetricsDoNotFillAGapInLogs(t *testing.T) {
	logs, metrics := gap{from: 10, to: 60, lines: true}, gap{from: 10, to: 60}
	c := &collector{gaps: []gap{logs, metrics}}
	c.markFilled(metrics)
	if got, _ := c.newestPart(0); got != logs {
		t.Errorf("next part is %v, want %v", got, logs)
	}
}

package observe

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"paas/internal/testutil/await"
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
	c.oldest, c.waiting = 0, []queuedBatch{{at: restarted}}
	var writer sync.WaitGroup
	writer.Go(func() { _ = c.syncStores(t.Context()) }) // it always returns nil
	t.Cleanup(writer.Wait)
	await.True(t, "the first batch to be stored", func() bool { return newest.Load() == restarted })
	if got, _ := c.readCheckpoint(); got != stopped {
		t.Errorf("the backfill starts at %d, want %d", got, stopped)
	}
}

func TestSyncStopsWhileTheStoresAreDown(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	c := collectorWith(t, func(w http.ResponseWriter, _ *http.Request) {
		stop()
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	err := c.syncStores(ctx)
	if _, saved := c.readCheckpoint(); err != nil || saved {
		t.Errorf("got %v; checkpoint saved: %t", err, saved)
	}
}

func TestMissedBatchesAreGapsInLogs(t *testing.T) {
	for name, tt := range map[string]struct {
		last, after, at int64
		want            []gap
	}{
		"next batch":   {1000, 1000, 3000, nil},
		"restart":      {0, 1000, 3000, []gap{{0, 3000, kindAll}}},
		"missed batch": {1000, 3000, 5000, []gap{{1000, 5000, kindAll}}},
		"no leader":    {1000, 1000, 60_000, []gap{{1000, 60_000, kindAll}}},
	} {
		c := &collector{stores: new(telemetry.Process), last: tt.last}
		c.queueBatch(tt.after, tt.at, nil)
		if !slices.Equal(c.gaps, tt.want) {
			t.Errorf("%s: got gaps %v, want %v", name, c.gaps, tt.want)
		}
	}
}

func TestGapsAreMergedAndTakenNewestFirst(t *testing.T) {
	hour := fillSpan.Milliseconds()
	for name, tt := range map[string]struct{ add, want []gap }{
		"disjoint":     {[]gap{{50, 60, kindAll}, {10, 20, kindMetrics}}, []gap{{50, 60, kindAll}, {10, 20, kindMetrics}}},
		"same range":   {[]gap{{10, 60, kindAll}, {10, 60, kindMetrics}}, []gap{{10, 60, kindAll}}},
		"bridged":      {[]gap{{10, 20, kindMetrics}, {50, 60, kindMetrics}, {15, 50, kindAll}}, []gap{{10, 60, kindAll}}},
		"long":         {[]gap{{10, hour + 20, kindAll}}, []gap{{20, hour + 20, kindAll}, {10, 20, kindAll}}},
		"before floor": {[]gap{{1, 2, kindAll}, {5, 20, kindAll}}, []gap{{10, 20, kindAll}}},
	} {
		c := new(collector)
		for _, g := range tt.add {
			c.addGap(g)
		}
		var got []gap
		for part, ok := c.takePart(10); ok; part, ok = c.takePart(10) {
			got = append(got, part)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}

func TestGapsBeyondTheLimitExtendTheLastOne(t *testing.T) {
	c := new(collector)
	for i := range int64(maxGaps + 1) {
		c.addGap(gap{from: 10 * i, to: 10*i + 1, missing: kindMetrics << (i % 2)})
	}
	if got, want := c.gaps[len(c.gaps)-1], (gap{10 * (maxGaps - 1), 10*maxGaps + 1, kindAll}); got != want {
		t.Errorf("the last gap is %v, want %v", got, want)
	}
}

func TestBackfillContinuesAfterARestart(t *testing.T) {
	var newest atomic.Int64
	c := collectorWith(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, newest.Add(1000)) })
	floor := c.downtimeStart(t.Context())
	restart := func(when string, want int64) {
		t.Helper()
		c.updateCheckpoint(floor)
		c = &collector{Plane: c.Plane, stores: c.stores, dir: c.dir}
		if floor = c.downtimeStart(t.Context()); floor != want {
			t.Errorf("restart %s: the backfill starts at %d, want %d", when, floor, want)
		}
	}
	restart("before the first batch", 1000)
	c.queueBatch(0, 3000, nil)
	restart("before the copy", 1000)
	c.queueBatch(0, 4000, nil)
	c.takePart(0)
	restart("after the copy", 4000)
	later := time.Now().Add(2 * lateLimit).UnixMilli()
	newest.Store(later)
	restart("after a long downgrade", later+1000)
}

func TestCrashOfTheStoresIsAGapInLogs(t *testing.T) {
	c := collectorWith(t, func(http.ResponseWriter, *http.Request) {})
	c.handleWriteError([]byte("lines"), telemetry.ErrDown)
	if err := c.flush(t.Context()); err != nil || len(c.gaps) != 1 || c.gaps[0].missing != kindAll {
		t.Errorf("got gaps %v, %v; want one with lines", c.gaps, err)
	}
}

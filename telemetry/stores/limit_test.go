package stores

import (
	"bytes"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/cluster/metric"
	"paas/telemetry"
)

// setsOf returns n sets with one series each, which differ in the value of label.
func setsOf(n int, name, label string) (all []metric.SampleSet) {
	for i := range n {
		all = append(all, metric.SampleSet{Labels: []string{label, fmt.Sprint(i)}, Names: []string{name}, Values: []float64{1}})
	}
	return all
}

// openWithRoomFor returns stores whose metrics store has room for some series.
func openWithRoomFor(t *testing.T, series int64) *Stores {
	s := openTemp(t)
	s.cfg.MemoryBytes = series * telemetry.SeriesBytes
	return s
}

func writeSets(t *testing.T, s *Stores, at time.Time, sets ...[]metric.SampleSet) {
	t.Helper()
	m := telemetry.Moment{At: at.UnixMilli(), Readings: slices.Concat(sets...)}
	if err := write(t, s, &telemetry.Batch{At: m.At, Moments: []telemetry.Moment{m}}); err != nil {
		t.Fatal(err)
	}
}

// wantCounts checks how many series of each metric have a sample at a time.
func wantCounts(t *testing.T, s *Stores, at time.Time, want map[string]int) {
	t.Helper()
	for name, n := range want {
		got := ask(t, s, "query", url.Values{"time": {fmt.Sprint(at.Unix())}, "query": {"count(last_over_time(" + name + "[1s]))"}})
		if !strings.Contains(got, fmt.Sprintf(`"%d"`, n)) {
			t.Errorf("%s: %s, want %d series", name, got, n)
		}
	}
}

func TestFullStoreDropsTheSeriesOfReplicasFirst(t *testing.T) {
	s, at := openWithRoomFor(t, 100), time.Now().Add(-time.Minute).Truncate(time.Second)
	replicas, apps, nodes := setsOf(200, "of_replica", "instance"), setsOf(20, "of_app", "app"), setsOf(20, "of_node", "node")
	own := setsOf(1, metric.StoreSeriesDropped, "node")
	writeSets(t, s, at, replicas, apps, nodes, own)
	if got, want := s.capacity(), (telemetry.Capacity{Series: 101, Limit: 100, Dropped: 140}); got != want {
		t.Errorf("capacity = %+v, want %+v", got, want)
	}

	at = at.Add(metric.SampleInterval)
	replicas[0].Add("another", 1) // its first series continues
	writeSets(t, s, at, replicas, apps, nodes, own)
	wantCounts(t, s, at, map[string]int{"of_replica": 80, "of_app": 15, "of_node": 5, metric.StoreSeriesDropped: 1})

	at = at.Add(staleAfter)
	writeSets(t, s, at, apps)
	if err := s.sweep(t.Context()); err != nil || s.capacity().Dropped != 5 {
		t.Errorf("after the replicas have ended: %+v, %v; want 5 dropped series", s.capacity(), err)
	}

	at = at.Add(metric.SampleInterval)
	s.cfg.MaxMemoryBytes = 10 * s.cfg.MemoryBytes
	writeSets(t, s, at, replicas, apps)
	wantCounts(t, s, at, map[string]int{"of_replica": 200, "of_app": 20})
	if got := s.capacity(); got.Dropped != 0 {
		t.Errorf("with room: %+v", got)
	}
}

func TestBackfillKeepsTheSeriesLimit(t *testing.T) {
	s, at := openWithRoomFor(t, 100), time.Now().Add(-time.Minute)
	writeSets(t, s, at, setsOf(80, "of_replica", "instance"))
	var copied bytes.Buffer
	if err := s.export(t.Context(), 0, at.UnixMilli(), &copied); err != nil {
		t.Fatal(err)
	}
	small := openWithRoomFor(t, 10)
	if n, err := small.fill(t.Context(), &copied); err != nil || n != 8 {
		t.Errorf("added %d samples, %v; want 8", n, err)
	}
}

func TestMemoryLimitFollowsTheSeries(t *testing.T) {
	s, at := openWithRoomFor(t, 100), time.Now().Add(-time.Minute)
	s.cfg.MaxMemoryBytes = 400 * telemetry.SeriesBytes
	var limit int64
	s.setMemoryLimit = func(n int64) int64 { limit = n; return 0 }
	for _, c := range []struct{ series, want int }{{10, 100}, {200, 250}, {1000, 400}} {
		writeSets(t, s, at, setsOf(c.series, "of_node", "node"))
		if limit != int64(c.want)*telemetry.SeriesBytes {
			t.Errorf("with %d series, the limit is that of %d, want %d", c.series, limit/telemetry.SeriesBytes, c.want)
		}
	}
}

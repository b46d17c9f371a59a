package stores

import (
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"paas/cluster/metric"
	"paas/telemetry"
)

// Each batch reuses the memory of earlier batches, and is written in parts. Queries must return exactly its samples,
// with no leftovers from a larger batch or from another source.
func TestBatchesLeaveNothingBehind(t *testing.T) {
	s := openTemp(t)
	start := time.Now().Add(-time.Minute).Truncate(time.Second)
	ofHosts := func(at time.Time, hosts ...int) telemetry.Batch {
		m := telemetry.Moment{At: at.UnixMilli()}
		for _, n := range hosts {
			r := metric.SampleSet{Labels: []string{"node", fmt.Sprint("n", n)}}
			for i := range 30 {
				r.Add(fmt.Sprint("part_", i), float64(n+i))
			}
			m.Readings = append(m.Readings, r)
		}
		return telemetry.Batch{At: at.UnixMilli(), Moments: []telemetry.Moment{m}}
	}
	many := make([]int, 1000) // more values than are written at once
	for i := range many {
		many[i] = i
	}
	for i, hosts := range [][]int{many, {7}, {500, 3}, many} {
		at := start.Add(time.Duration(i) * metric.SampleInterval)
		b := ofHosts(at, hosts...)
		if err := write(t, s, &b); err != nil {
			t.Fatal(err)
		}
		if err := s.Write(t.Context(), strings.NewReader("\x81no batch")); err == nil {
			t.Error("what is no batch was taken for one")
		}
		sum := 0
		for _, n := range hosts {
			sum += n + 29
		}
		// A window of a second holds this batch alone.
		got := ask(t, s, "query", url.Values{"time": {fmt.Sprint(at.Unix())}, "query": {`sum(last_over_time(part_29[1s]))`}})
		if want := fmt.Sprintf(`"%d"`, sum); !strings.Contains(got, want) {
			t.Errorf("batch %d of %d hosts: %s, want %s", i, len(hosts), got, want)
		}
		got = ask(t, s, "query", url.Values{"time": {fmt.Sprint(at.Unix())}, "query": {`count(last_over_time({__name__=~"part_.*"}[1s]))`}})
		if want := fmt.Sprintf(`"%d"`, 30*len(hosts)); !strings.Contains(got, want) {
			t.Errorf("batch %d of %d hosts: %s values, want %s", i, len(hosts), got, want)
		}
	}
}

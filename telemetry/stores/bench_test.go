package stores

import (
	"fmt"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/cluster/metric"
	"paas/internal/testutil/scale"
	"paas/telemetry"
)

func openFor(b *testing.B) *Stores {
	b.Helper()
	s, err := Open(Config{Dir: b.TempDir(), MemoryBytes: 150 << 20, MetricsBytes: 10 << 30, LogsBytes: 10 << 30, Retention: 30 * 24 * time.Hour,
		AuditRetention: 24 * time.Hour, Logger: quiet()})
	if err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { _ = s.Close() })
	return s
}

// BenchmarkHundredNodes stores the metrics of 100 nodes with 20 replicas each, every five seconds of the cluster's
// time. "%core" is the share of one core that this needs.
func BenchmarkHundredNodes(b *testing.B) {
	s := openFor(b)
	at, began := time.Now().Add(-11*time.Hour), scale.CPUTime()
	for i := 0; b.Loop(); i++ {
		at = at.Add(metric.SampleInterval)
		batch := telemetry.Batch{At: at.UnixMilli(), Moments: []telemetry.Moment{{At: at.UnixMilli()}}}
		for node := range 100 {
			for slot := range 20 {
				r := metric.SampleSet{Labels: []string{"app", fmt.Sprint("app-", slot), "process", "web", "instance",
					fmt.Sprint("web.", node), "release", "v1", "node", fmt.Sprint("n", node), "zone", "a"}}
				for v := range 15 {
					r.Add(fmt.Sprint("paas_instance_value_", v), float64(i*v)+rand.Float64())
				}
				batch.Moments[0].Readings = append(batch.Moments[0].Readings, r)
			}
		}
		if err := write(b, s, &batch); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(100*(scale.CPUTime()-began).Seconds()/(float64(b.N)*metric.SampleInterval.Seconds()), "%core")
}

// million stores a million lines of 50 replicas.
func million(b *testing.B, s *Stores) {
	b.Helper()
	start := time.Now().Add(-time.Hour)
	for part := range 100 {
		var streams []logline.Stream
		for replica := range 50 {
			st := logline.Stream{Labels: []string{"app", fmt.Sprint("app-", replica%10), "process", "web", "instance",
				fmt.Sprint("web.", replica), "source", "app", "release", "v1"}}
			for i := range 200 {
				n := part*200 + i
				text := fmt.Sprintf("GET /articles/%d 200 in %d ms for customer %d", rand.IntN(10_000), rand.IntN(300),
					rand.IntN(1_000_000))
				if n%5_000 == 0 {
					text = "needle in the haystack"
				}
				st.Lines = append(st.Lines, logline.Entry{At: start.Add(time.Duration(n) * 150 * time.Millisecond).UnixNano(),
					Text: text, Fields: []string{"level", "info"}})
			}
			streams = append(streams, st)
		}
		if err := s.logs.add(streams); err != nil {
			b.Fatal(err)
		}
	}
	s.logs.storage.DebugFlush()
}

// BenchmarkMillionLines stores a million lines. "lines/cpu-s" is the rate for one core.
func BenchmarkMillionLines(b *testing.B) {
	s, began := openFor(b), scale.CPUTime()
	for b.Loop() {
		million(b, s)
	}
	b.ReportMetric(1e6*float64(b.N)/(scale.CPUTime()-began).Seconds(), "lines/cpu-s")
}

// BenchmarkSearch looks for something in a million lines.
func BenchmarkSearch(b *testing.B) {
	s := openFor(b)
	million(b, s)
	for name, q := range map[string]logline.Search{
		"word":       {Query: "haystack"},
		"expression": {Grep: `need\w+ in`},
		"newest":     {Apps: []cluster.AppName{"app-3"}, Last: 100},
		"count":      {Query: `"customer 12" | stats by (app) count()`},
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if err := s.search(b.Context(), q, io.Discard); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

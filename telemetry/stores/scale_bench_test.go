package stores

import (
	"bytes"
	"fmt"
	"net/http/httptest"
	"net/url"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/testutil/scale"
	"paas/telemetry"
)

// BenchmarkScaleMetricsStore stores 11 minutes of a cluster's metrics, with the limits of a server that has 4 GiB of
// memory for each 1,000 nodes. It then evaluates the newest step of the built-in alert rules that have a window.
func BenchmarkScaleMetricsStore(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) { benchmarkStore(b, size, int64(size)<<30/1000, 11*time.Minute) })
}

// BenchmarkFullMetricsStore is the same for 1,000 nodes on a server with 2 GiB, and with time for a block to be written.
func BenchmarkFullMetricsStore(b *testing.B) { benchmarkStore(b, 1000, 512<<20, 2*blockTime) }

func benchmarkStore(b *testing.B, size scale.Size, maxBytes int64, span time.Duration) {
	sets := clusterSamples(size)
	debug.FreeOSMemory()
	_, own := memoryUse() // the benchmark's data does not count
	defer debug.SetGCPercent(debug.SetGCPercent(50))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	s := openFor(b)
	s.cfg.MemoryBytes, s.cfg.MaxMemoryBytes = min(400<<20, maxBytes*4/10), maxBytes
	s.setMemoryLimit = func(n int64) int64 { return debug.SetMemoryLimit(n + own) }

	at, spent, peak := time.Now().Add(-2*time.Hour), time.Duration(0), int64(0)
	var data []byte
	for round := range int(span / metric.SampleInterval) {
		at = at.Add(metric.SampleInterval)
		advance(sets, round)
		batch := telemetry.Batch{At: at.UnixMilli(), Moments: []telemetry.Moment{{At: at.UnixMilli(), Readings: sets}}}
		data = batch.AppendPacked(data[:0])
		start := scale.CPUTime()
		if err := s.Write(b.Context(), bytes.NewReader(data)); err != nil {
			b.Fatal(err)
		}
		spent += scale.CPUTime() - start
		_, total := memoryUse()
		peak = max(peak, total)
	}
	b.ReportMetric(evaluateWindowedRules(b, s, at).Seconds(), "alerts-cpu-s")
	_, total := memoryUse()
	runtime.GC()
	live, _ := memoryUse()
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(spent.Seconds()/span.Seconds(), "cores")
	b.ReportMetric(float64(len(data))/1e6, "batch-MB")
	b.ReportMetric(float64(s.capacity().Series), "series")
	b.ReportMetric(float64(s.capacity().Dropped), "dropped")
	b.ReportMetric(float64(live-own)/(1<<20), "live-MiB")
	b.ReportMetric(float64(max(peak, total)-own)/(1<<20), "peak-MiB")
	b.ReportMetric(float64(s.memoryLimit())/(1<<20), "limit-MiB")
}

// memoryUse returns the allocated heap, and all memory that the runtime holds.
func memoryUse() (heap, total int64) {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc), int64(m.Sys - m.HeapReleased)
}

// clusterSamples returns the samples of all nodes, and those of the leader that grow with the cluster.
func clusterSamples(size scale.Size) (all []metric.SampleSet) {
	for i := range int(size) {
		n := scale.Node(i)
		up := metric.SampleSet{Names: []string{metric.NodeUp}, Values: []float64{1}}
		for _, set := range append(scale.Samples(size, i), up) {
			set.Labels = append(set.Labels, "node", n.Name, "zone", n.Zone)
			all = append(all, set)
		}
	}
	for n := range size.Replicas() {
		all = append(all, metric.SampleSet{Labels: scale.ReplicaLabels(n), Values: []float64{0, 0},
			Names: []string{metric.InstanceRestarts, metric.InstanceOutOfMemory}})
	}
	return all
}

// advance lets the counters in sets grow unevenly.
func advance(sets []metric.SampleSet, round int) {
	for _, set := range sets {
		for i, v := range set.Values {
			if v > 1000 && set.Names[i] != metric.InstanceMemoryLimit {
				set.Values[i] += float64(round*round%47 + 1)
			}
		}
	}
}

func evaluateWindowedRules(b *testing.B, s *Stores, at time.Time) time.Duration {
	start, now := scale.CPUTime(), fmt.Sprint(at.Unix())
	for _, r := range cluster.DefaultAlertRules() {
		if strings.Contains(r.Query, "[") {
			form, w := url.Values{"query": {r.Query}, "start": {now}, "end": {now}, "step": {"15"}}, httptest.NewRecorder()
			s.handler().ServeHTTP(w, httptest.NewRequest("GET", "/api/v1/query_range?"+form.Encode(), nil))
			if !strings.Contains(w.Body.String(), `"success"`) {
				b.Errorf("%s: %s", r.Name, w.Body)
			}
		}
	}
	return scale.CPUTime() - start
}

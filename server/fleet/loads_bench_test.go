package fleet

import (
	"runtime"
	"testing"
	"time"

	"paas/cluster"
	"paas/internal/testutil/scale"
)

// BenchmarkScaleUsage measures the readers of Loads after 40 s of reports, and reports its size.
func BenchmarkScaleUsage(b *testing.B) {
	scale.Run(b, func(b *testing.B, size scale.Size) {
		st, l, now := scale.Settled(size), NewLoads(), scale.Now()
		before := liveHeapBytes()
		for range 40 {
			now = now.Add(time.Second)
			for i := range int(size) {
				l.Record(scale.NodeID(i), scale.Usage(size, i), now)
			}
		}
		heap := liveHeapBytes() - before
		b.Run("cluster", func(b *testing.B) {
			scale.Measure(b, func() { l.usage(st, now, true, func(cluster.AppName) bool { return true }) })
			b.ReportMetric(float64(heap)/1e6, "heap-MB")
		})
		b.Run("app", func(b *testing.B) {
			scale.Measure(b, func() { l.appUsage(st, scale.AppName(7), now) })
		})
	})
}

func liveHeapBytes() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

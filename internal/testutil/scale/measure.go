package scale

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"syscall"
	"testing"
	"time"
)

// Run runs a benchmark for 1,000 and for 5,000 nodes.
func Run(b *testing.B, f func(*testing.B, Size)) {
	for _, s := range []Size{1000, 5000} {
		b.Run(fmt.Sprint("nodes=", int(s)), func(b *testing.B) { f(b, s) })
	}
}

// Measure runs the benchmark's loop, and reports and returns the process's CPU time per call of op. Unlike wall time,
// that depends little on other processes.
func Measure(b *testing.B, op func()) time.Duration { return MeasureAfter(b, func() {}, op) }

// MeasureAfter is like Measure, but calls prepare before each op. Its time does not count.
func MeasureAfter(b *testing.B, prepare, op func()) time.Duration {
	runtime.GC()
	var total time.Duration
	for b.Loop() {
		prepare()
		start := CPUTime()
		op()
		total += CPUTime() - start
	}
	each := total / time.Duration(b.N)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(each.Seconds()*1000, "cpu-ms/op")
	return each
}

// Growth reports the CPU time of op with 5,000 nodes as a multiple of that with 1,000, so 5 is linear. It alternates
// between one large cluster and five small ones, so that both sides meet the same load on the machine and neither fits
// the CPU's cache. The garbage collector runs only between measurements.
func Growth(b *testing.B, newCluster func(Size) (prepare, op func())) {
	type subject struct{ prepare, op func() }
	var all []subject
	for _, size := range []Size{5000, 1000, 1000, 1000, 1000, 1000} {
		prepare, op := newCluster(size)
		all = append(all, subject{prepare, op})
	}
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	mean := func(clusters []subject) float64 {
		for _, c := range clusters {
			c.prepare()
		}
		runtime.GC()
		start := CPUTime()
		for _, c := range clusters {
			c.op()
		}
		return (CPUTime() - start).Seconds() / float64(len(clusters))
	}
	var ratios []float64
	for b.Loop() {
		ratios = append(ratios, mean(all[:1])/mean(all[1:]))
	}
	slices.Sort(ratios)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(ratios[len(ratios)/2], "median-growth")
	b.ReportMetric(ratios[len(ratios)/4], "p25-growth")
	b.ReportMetric(ratios[len(ratios)*3/4], "p75-growth")
}

// CPUTime returns the CPU time that this process has used.
func CPUTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for invalid arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

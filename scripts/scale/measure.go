package scale

import (
	"fmt"
	"runtime"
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

// CPUTime returns the CPU time that this process has used.
func CPUTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for invalid arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

package fleet

import (
	"math"
	"time"

	"paas/cluster"
)

// replicaLoad is one report of a replica. A large cluster has millions, so the fields are narrow.
type replicaLoad struct {
	span      time.Duration // of the measurement, which ends at the time of the sample
	cpuMilli  int32
	memoryKiB uint32 // the kernel counts whole pages
}

func (r replicaLoad) memoryBytes() float64 { return 1024 * float64(r.memoryKiB) }

// cpuSum is a time-weighted sum of CPU use. It is in integers, so that removing a sample leaves no rounding error.
type cpuSum struct {
	weighted int64 // milli-CPU times nanoseconds
	measured time.Duration
}

// add adds r, for at most d, with a sign of 1. It removes r with a sign of -1.
func (s *cpuSum) add(r replicaLoad, d, sign time.Duration) {
	weight := sign * min(r.span, d)
	s.weighted += int64(weight) * int64(r.cpuMilli)
	s.measured += weight
}

// replicaSeries holds the reports of one replica.
type replicaSeries struct {
	window[replicaLoad]
	sum   cpuSum // of all samples
	id    cluster.AllocationID
	swept bool // it is no longer in Loads.replicas
}

func (r *replicaSeries) record(now, span time.Duration, u *cluster.ReplicaUsage) {
	old := r.expired(now, stableWindow)
	for i := range old {
		r.sum.add(r.get(i).value, stableWindow, -1)
	}
	r.drop(old)
	load := replicaLoad{
		span:      span,
		cpuMilli:  int32(min(max(u.CPUMilli, 0), math.MaxInt32)),
		memoryKiB: uint32(min(max(u.MemoryBytes>>10, 0), math.MaxUint32)),
	}
	r.push(now, load)
	r.sum.add(load, stableWindow, 1)
}

// meanCPU returns the time-weighted mean milli-CPU over the last d, and false if there is no sample. It skips samples
// that began more than healthyFor ago: startup work is not load, because more replicas would only add to it.
//
// Time without samples counts as 0. If the samples cover more than d, because a node or its connection was slow, their
// weights are scaled down.
func (r *replicaSeries) meanCPU(now, d, healthyFor time.Duration) (float64, bool) {
	first := r.expired(now, d)
	for first < r.n && now-r.get(first).at+r.get(first).value.span > healthyFor {
		first++
	}
	if first == r.n {
		return 0, false
	}
	var sum cpuSum
	if d == stableWindow {
		sum = r.sum
		for i := range first {
			sum.add(r.get(i).value, d, -1)
		}
	} else {
		for i := first; i < r.n; i++ {
			sum.add(r.get(i).value, d, 1)
		}
	}
	return float64(sum.weighted) / float64(max(sum.measured, d)), true
}

// hostLoad is a node's CPU and memory use in percent.
type hostLoad struct {
	span        time.Duration
	cpu, memory float64
}

// hostSeries holds the reports of one node.
type hostSeries struct {
	window[hostLoad]
	sum hostLoad // of all samples
	// counted is the last Loads.pass whose mean includes this node.
	counted uint64
	swept   bool // it is no longer in Loads.hosts
	// replicas are those of the last report. The next one usually has the same, which saves looking them up.
	replicas []*replicaSeries
}

func (h *hostSeries) record(now time.Duration, u *cluster.Usage) {
	h.drop(h.expired(now, stableWindow))
	h.push(now, hostLoad{u.For, u.CPUPercent, u.MemoryPercent})
	h.sum = h.sumFrom(0) // a running sum of floating-point numbers would drift
}

func (h *hostSeries) sumFrom(first int) (sum hostLoad) {
	for i := first; i < h.n; i++ {
		v := &h.get(i).value
		sum = hostLoad{sum.span + v.span, sum.cpu + v.cpu, sum.memory + v.memory}
	}
	return sum
}

// sumOver returns the sum and the number of the samples of the last d.
func (h *hostSeries) sumOver(now, d time.Duration) (hostLoad, int) {
	first := h.expired(now, d)
	if first > h.n/2 {
		return h.sumFrom(first), h.n - first
	}
	sum := h.sum
	for i := range first {
		v := &h.get(i).value
		sum = hostLoad{sum.span - v.span, sum.cpu - v.cpu, sum.memory - v.memory}
	}
	return sum, h.n - first
}

// freshPart returns the fraction of a new report over span that counts as current traffic. After a node or its
// connection stalls, several seconds of reports arrive together. At most two seconds' worth count per second.
func (h *hostSeries) freshPart(now, span time.Duration) float64 {
	before, _ := h.sumOver(now, time.Second)
	return min(1, max(0, (2*time.Second-before.span).Seconds()/span.Seconds()))
}

// traffic is the sum of all routers' requests to an app during one trafficStep. Separate counts per router would need
// gigabytes with hundreds of nodes and apps.
type traffic struct {
	requests float64
	inFlight float64 // in request-seconds
}

// trafficSeries holds the traffic of one app.
type trafficSeries struct {
	window[traffic]
	latencies window[cluster.Latencies] // only of the last usageWindow
}

// record adds the fraction fresh of a report over span.
func (s *trafficSeries) record(now, span time.Duration, t *cluster.Traffic, fresh float64) {
	if !s.active(now, trafficStep) {
		s.drop(s.expired(now, stableWindow))
		s.push(now, traffic{})
		s.latencies.drop(s.latencies.expired(now, usageWindow))
		s.latencies.push(now, cluster.Latencies{})
	}
	sum := &s.newest().value
	sum.requests += fresh * float64(t.Requests)
	sum.inFlight += fresh * float64(t.InFlight) * span.Seconds()
	s.latencies.newest().value.Add(&t.Latencies)
}

// rates returns the request rate and the mean number of requests in flight over the last d. s may be nil.
func (s *trafficSeries) rates(now, d time.Duration) (perSecond, inFlight float64) {
	if s == nil {
		return 0, 0
	}
	seconds := d.Seconds()
	for i := s.expired(now, d); i < s.n; i++ {
		perSecond += s.get(i).value.requests / seconds
		inFlight += s.get(i).value.inFlight / seconds
	}
	return perSecond, inFlight
}

// p95 returns the 95th percentile of the latencies of the last d, which is at most usageWindow. s may be nil.
func (s *trafficSeries) p95(now, d time.Duration) time.Duration {
	if s == nil {
		return 0
	}
	var sum cluster.Latencies
	for i := s.latencies.expired(now, d); i < s.latencies.n; i++ {
		sum.Add(&s.latencies.get(i).value)
	}
	return sum.Quantile(0.95)
}

package router

import (
	"strconv"
	"strings"
	"sync/atomic"

	"paas/cluster"
	"paas/cluster/metric"
)

// counters count since the router was made.
type counters struct {
	requests, retries, timeouts, broken, slowClients, busy, handshakes atomic.Uint64
}

// Metrics is what a router has counted since it was made.
type Metrics struct {
	Requests    uint64 // on both ports, the refused ones included
	Retries     uint64 // sent to another replica
	Ejections   uint64 // replicas left out after a refused connection or for silence
	Timeouts    uint64 // answered 504, or cut because nobody sent anything
	Broken      uint64 // answered 502: no valid answer
	SlowClients uint64 // answered 408, or cut because they took nothing of the answer
	Busy        uint64 // answered 503: the app has too much in flight
	Handshakes  uint64 // TLS handshakes that failed
}

// Metrics reads the counters.
func (r *Router) Metrics() Metrics {
	c := &r.counters
	return Metrics{
		Requests: c.requests.Load(), Retries: c.retries.Load(), Ejections: r.replicas.Ejections(),
		Timeouts: c.timeouts.Load(), Broken: c.broken.Load(), SlowClients: c.slowClients.Load(),
		Busy: c.busy.Load(), Handshakes: c.handshakes.Load(),
	}
}

// Readings returns the counters of apps since they came into the table, and when the certificates of their hosts
// expire. For an app outside reportedApps, it returns only public certificates.
func (r *Router) Readings() []metric.SampleSet {
	var all []metric.SampleSet
	table, hosts := r.table.Load(), map[string]bool{}
	addHosts := func(app cluster.AppName) {
		for _, rt := range table.routesOf(app) {
			hosts[strings.ToLower(string(rt.Host))] = true
		}
	}
	addHosts("") // the cluster's own name
	r.mu.Lock()
	for app, l := range r.reportedLoadsLocked() {
		reading := metric.SampleSet{Labels: []string{"app", string(app)}, Born: l.born}
		l.read(&reading)
		r.readLongLived(l, &reading)
		all = append(all, reading)
		addHosts(app)
	}
	r.mu.Unlock()
	return append(all, r.certs.Samples(hosts)...)
}

// reportedCounters remembers which counts of an app readings have named. Each count begins with a zero there,
// because a rate is taken between two readings: what the first one has is in none.
type reportedCounters struct {
	bytes, durations bool
	classes          [len(answerClasses)]bool
	failures         [len(failureCodes)]bool
}

// begun returns n, but for the first time zero.
func begun(told *bool, n uint64) float64 {
	if !*told {
		*told = true
		return 0
	}
	return float64(n)
}

// read adds the app's counts to r. With many hosts and apps most answers never occur: a count is
// left out until it is needed, but for those of good answers and of the server's errors, whose
// share would be unknown otherwise. The caller holds the router's mu.
func (l *appLoad) read(r *metric.SampleSet) {
	r.Add(metric.RouterActive, float64(l.n.Load()))
	known := l.told.bytes
	r.Add(metric.RouterReceived, begun(&l.told.bytes, l.received.Load()))
	r.Add(metric.RouterSent, begun(&known, l.sent.Load()))
	for i, class := range answerClasses {
		if n := l.classes[i].Load(); n > 0 || class == "2xx" || class == "5xx" {
			r.Add(metric.RouterRequests+`{code_class="`+class+`"}`, begun(&l.told.classes[i], n))
		}
	}
	for i, code := range failureCodes {
		if n := l.failures[i].Load(); n > 0 {
			r.Add(metric.RouterErrors+`{code="`+code+`"}`, begun(&l.told.failures[i], n))
		}
	}
	var latencies cluster.Latencies
	for i := range latencies {
		latencies[i] = l.latencies[i].Load()
	}
	switch {
	case l.told.durations:
		addDurations(r, &latencies)
	case latencies != cluster.Latencies{}:
		l.told.durations = true
		addDurations(r, &cluster.Latencies{})
	}
}

// addDurations adds a histogram in the form of Prometheus: each bucket holds those before it.
// Every other bound is enough for people.
func addDurations(r *metric.SampleSet, l *cluster.Latencies) {
	count, sum, lower := uint64(0), 0.0, 0.0
	for i, n := range l {
		upper := cluster.LatencyBound(i).Seconds()
		count, sum, lower = count+n, sum+float64(n)*(lower+upper)/2, upper
		if i%2 == 0 {
			r.Add(metric.RouterDurations+`_bucket{le="`+strconv.FormatFloat(upper, 'g', 6, 64)+`"}`, float64(count))
		}
	}
	r.Add(metric.RouterDurations+`_bucket{le="+Inf"}`, float64(count))
	r.Add(metric.RouterDurations+"_sum", sum)
	r.Add(metric.RouterDurations+"_count", float64(count))
}

package fleet

import (
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"paas/cluster"
	"paas/scheduler"
)

const (
	// stableWindow is the period whose mean load decides the replica count. burstWindow is the shorter period that
	// detects a steep rise, which needs more replicas immediately.
	stableWindow = 30 * time.Second
	burstWindow  = 3 * time.Second
	// burstFactor is the ratio of burst load to stable load from which the burst load is used.
	burstFactor = 1.5
	// staleTime is how long a node's last report stays valid. It allows for late heartbeats.
	staleTime = 5 * time.Second
	// trafficStep is the width of a traffic bucket. It is shorter than a node's reporting interval.
	trafficStep = 500 * time.Millisecond
)

// Loads holds the nodes' load reports of the last stableWindow. It is kept in memory, so a new leader starts empty.
type Loads struct {
	mu       sync.Mutex
	since    time.Time // time of the first report, or zero
	hosts    map[cluster.NodeID][]sample[hostLoad]
	busy     map[cluster.NodeID]bool // nodes that get no new replicas while others have room
	replicas map[cluster.AllocationID][]sample[cluster.ReplicaUsage]
	traffic  map[cluster.AppName][]sample[traffic]
	waiting  map[cluster.NodeID]waiting
	called   map[cluster.AppName][]sample[struct{}] // only the newest connection through a link
	// held has capacity 1: a router holds requests. Sent by RecordWaiting, received by the autoscaler.
	held chan struct{}
}

// sample is a value that covers the span that ends at at.
type sample[T any] struct {
	at    time.Time
	span  time.Duration
	value T
}

// traffic is the sum of all routers' requests to an app. Separate counts per router would need gigabytes with hundreds
// of nodes and apps.
type traffic struct {
	requests  float64
	inFlight  float64 // in request-seconds
	latencies cluster.Latencies
}

// hostLoad is a node's CPU and memory use in percent.
type hostLoad struct{ cpu, memory float64 }

// NewLoads returns Loads without samples.
func NewLoads() *Loads {
	l := &Loads{held: make(chan struct{}, 1)}
	l.forget()
	return l
}

// forget drops the samples of an earlier leader term.
func (l *Loads) forget() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.since, l.busy = time.Time{}, map[cluster.NodeID]bool{}
	l.hosts = map[cluster.NodeID][]sample[hostLoad]{}
	l.replicas = map[cluster.AllocationID][]sample[cluster.ReplicaUsage]{}
	l.traffic = map[cluster.AppName][]sample[traffic]{}
	l.waiting = map[cluster.NodeID]waiting{}
	l.called = map[cluster.AppName][]sample[struct{}]{}
}

// Record adds a node's usage report.
func (l *Loads) Record(node cluster.NodeID, u *cluster.Usage, now time.Time) {
	if u.For <= 0 {
		return // rates over an empty period are undefined
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.since.IsZero() {
		l.since = now
	}
	fresh := freshPart(l.hosts[node], now, u.For)
	l.hosts[node] = appendSample(l.hosts[node], now, u.For, hostLoad{u.CPUPercent, u.MemoryPercent})
	for _, r := range u.Replicas {
		l.replicas[r.ID] = appendSample(l.replicas[r.ID], now, u.For, r)
	}
	l.recordCalled(u.Called, now)
	for _, t := range u.Traffic {
		all := l.traffic[t.App]
		if len(all) == 0 || now.Sub(all[len(all)-1].at) >= trafficStep {
			all = appendSample(all, now, trafficStep, traffic{})
			l.traffic[t.App] = all
		}
		sum := &all[len(all)-1].value
		sum.requests += fresh * float64(t.Requests)
		sum.inFlight += fresh * float64(t.InFlight) * u.For.Seconds()
		sum.latencies.Add(&t.Latencies)
	}
}

// freshPart returns the fraction of a report over span that counts as current traffic, given the node's earlier
// reports. After a node or its connection stalls, several seconds of reports arrive together. At most two seconds'
// worth count per second.
func freshPart(before []sample[hostLoad], now time.Time, span time.Duration) float64 {
	left := 2 * time.Second
	for _, m := range recent(before, now, time.Second) {
		left -= m.span
	}
	return min(1, max(0, left.Seconds()/span.Seconds()))
}

// appendSample appends a sample and drops the samples older than stableWindow.
func appendSample[T any](all []sample[T], at time.Time, span time.Duration, is T) []sample[T] {
	return append(recent(all, at, stableWindow), sample[T]{at, span, is})
}

// recent returns the samples that are less than d old. all must be sorted by time.
func recent[T any](all []sample[T], now time.Time, d time.Duration) []sample[T] {
	i := slices.IndexFunc(all, func(m sample[T]) bool { return now.Sub(m.at) < d })
	if i < 0 {
		return nil
	}
	return all[i:]
}

// meanOver returns the time-weighted mean of a value over the last d. Time without samples counts as 0. If the samples
// cover more than d, because a node or its connection was slow, their weights are scaled down.
func meanOver[T any](all []sample[T], now time.Time, d time.Duration, value func(sample[T]) float64) float64 {
	sum, measured := 0.0, 0.0
	for _, m := range recent(all, now, d) {
		weight := min(m.span, d).Seconds()
		sum, measured = sum+weight*value(m), measured+weight
	}
	return sum / max(measured, d.Seconds())
}

// Sweep drops the nodes, replicas and apps that have had no sample for stableWindow.
func (l *Loads) Sweep(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	drop(l.hosts, now)
	maps.DeleteFunc(l.busy, func(id cluster.NodeID, _ bool) bool { return l.hosts[id] == nil })
	drop(l.replicas, now)
	drop(l.traffic, now)
	drop(l.called, now)
}

func drop[K comparable, T any](all map[K][]sample[T], now time.Time) {
	for k, list := range all {
		if recent(list, now, stableWindow) == nil {
			delete(all, k)
		}
	}
}

// ProcessLoad returns the load of a process type: the mean over stableWindow, or over burstWindow for values that rise
// steeply. Traffic includes only the routers that have reported.
func (l *Loads) ProcessLoad(
	st *cluster.State, app cluster.AppName, t cluster.ProcessType, p *cluster.Process, now time.Time,
) scheduler.Load {
	l.mu.Lock()
	defer l.mu.Unlock()
	calm, quick := l.meanLoad(stableWindow, st, app, t, p, now), l.meanLoad(burstWindow, st, app, t, p, now)
	out := quick // the serving count, memory and latency always use the short window
	for _, f := range []struct {
		out         *float64
		calm, quick float64
	}{
		{&out.CPU, calm.CPU, quick.CPU}, {&out.Requests, calm.Requests, quick.Requests},
		{&out.InFlight, calm.InFlight, quick.InFlight}, {&out.HostCPU, calm.HostCPU, quick.HostCPU},
	} {
		if f.quick < burstFactor*f.calm {
			*f.out = f.calm
		}
	}
	return out
}

// meanLoad returns the mean load over the last d.
func (l *Loads) meanLoad(
	d time.Duration, st *cluster.State, app cluster.AppName, t cluster.ProcessType, p *cluster.Process, now time.Time,
) scheduler.Load {
	d = min(d, now.Sub(l.since)+time.Second) // a new leader has a shorter history
	out := scheduler.Load{}
	each := float64(1000) // one core
	if p.CPUReserved && p.CPUMilli > 0 {
		each = float64(p.CPUMilli)
	}
	hosts := map[cluster.NodeID]bool{}
	for a := range st.AllocationsOf(app) {
		all := afterStartup(a, recent(l.replicas[a.ID], now, d), now)
		if a.Type != t || len(all) == 0 {
			continue
		}
		out.CPU += meanOver(all, now, d, func(m sample[cluster.ReplicaUsage]) float64 {
			return 100 * float64(m.value.CPUMilli) / each
		})
		if a.Observed.State == cluster.AllocationHealthy && a.Desired == cluster.DesiredRun && now.Sub(all[len(all)-1].at) < staleTime {
			out.Serving++
			hosts[a.Node] = true
			if p.MemoryBytes > 0 {
				out.Memory += 100 * float64(all[len(all)-1].value.MemoryBytes) / float64(p.MemoryBytes)
			}
		}
	}
	if out.Serving == 0 {
		out.CPU, out.Memory = math.NaN(), math.NaN()
	}
	out.HostCPU = l.meanHostCPU(hosts, now, d)
	out.Requests, out.InFlight = math.NaN(), math.NaN()
	if t == cluster.ProcessWeb {
		out.Requests, out.InFlight, out.P95 = l.appTraffic(app, now, d)
	}
	return out
}

// afterStartup returns the samples taken after a passed its first health check. Startup work is not load, because more
// replicas would only add to it.
func afterStartup(a *cluster.Allocation, all []sample[cluster.ReplicaUsage], now time.Time) []sample[cluster.ReplicaUsage] {
	if a.HealthyAt.After(now) {
		return all // the clock was set back since
	}
	i := slices.IndexFunc(all, func(m sample[cluster.ReplicaUsage]) bool { return !m.at.Add(-m.span).Before(a.HealthyAt) })
	if i < 0 || a.Observed.State == cluster.AllocationStarting {
		return nil
	}
	return all[i:]
}

const (
	// A node is busy from busyFrom percent of CPU or memory use, until both are below busyUntil. Busy nodes get no new
	// replicas while others have room.
	busyFrom, busyUntil = 85, 75
)

// busyHosts returns the nodes that are busy on average over stableWindow.
func (l *Loads) busyHosts(now time.Time) map[cluster.NodeID]bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, all := range l.hosts {
		used := mean(recent(all, now, stableWindow), func(h hostLoad) (float64, float64) { return h.cpu, h.memory })
		switch {
		case used == nil || max(used[0], used[1]) < busyUntil:
			delete(l.busy, id)
		case max(used[0], used[1]) >= busyFrom && now.Sub(all[0].at) > stableWindow/2: // longer than an app takes to start
			l.busy[id] = true
		}
	}
	return maps.Clone(l.busy)
}

// meanHostCPU returns the mean CPU use of the given nodes, or NaN without samples.
func (l *Loads) meanHostCPU(hosts map[cluster.NodeID]bool, now time.Time, d time.Duration) float64 {
	sum, n := 0.0, 0
	for id := range hosts {
		for _, m := range recent(l.hosts[id], now, d) {
			sum, n = sum+m.value.cpu, n+1
		}
	}
	return sum / float64(n)
}

// AllRoutersReported reports whether every running router has a recent report. Otherwise, the traffic of all apps is
// unknown.
func (l *Loads) AllRoutersReported(st *cluster.State, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for n := range st.Nodes() {
		if n.Router && n.State == cluster.NodeUp && recent(l.hosts[n.ID], now, staleTime) == nil {
			return false
		}
	}
	return true
}

// appTraffic returns an app's request rate, mean requests in flight and p95 latency over the last d.
func (l *Loads) appTraffic(app cluster.AppName, now time.Time, d time.Duration) (perSecond, inFlight float64, p95 time.Duration) {
	var latencies cluster.Latencies
	for _, m := range recent(l.traffic[app], now, d) {
		perSecond += m.value.requests / d.Seconds()
		inFlight += m.value.inFlight / d.Seconds()
		latencies.Add(&m.value.latencies)
	}
	return perSecond, inFlight, latencies.Quantile(0.95)
}

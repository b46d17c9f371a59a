package fleet

import (
	"maps"
	"math"
	"sync"
	"sync/atomic"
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
	// sweepInterval is the least time between two sweeps of all replicas and apps.
	sweepInterval = 10 * time.Second
)

// Loads holds the nodes' load reports of the last stableWindow. It is kept in memory, so a new leader starts empty.
type Loads struct {
	mu        sync.Mutex
	since     time.Time // time of the first report, or zero
	swept     time.Time
	pass      uint64 // numbers the calls of meanLoad
	hosts     map[cluster.NodeID]*hostSeries
	replicas  map[cluster.AllocationID]*replicaSeries
	traffic   map[cluster.AppName]*trafficSeries
	processes map[processKey]*processReplicas
	state     *cluster.State // to which processes applies
	waiting   map[cluster.NodeID]waiting
	called    map[cluster.AppName]time.Time // the newest connection through a link
	// busy is the result of busyHosts. It is replaced under mu, and never modified.
	busy atomic.Pointer[map[cluster.NodeID]bool]
	// held has capacity 1: a router holds requests. Sent by RecordWaiting, received by the autoscaler.
	held chan struct{}
}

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
	l.since = time.Time{}
	l.busy.Store(&map[cluster.NodeID]bool{})
	l.hosts = map[cluster.NodeID]*hostSeries{}
	l.replicas = map[cluster.AllocationID]*replicaSeries{}
	l.traffic = map[cluster.AppName]*trafficSeries{}
	l.processes, l.state = map[processKey]*processReplicas{}, nil
	l.waiting = map[cluster.NodeID]waiting{}
	l.called = map[cluster.AppName]time.Time{}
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
	at, host := now.Sub(l.since), seriesOf(l.hosts, node)
	fresh := host.freshPart(at, u.For)
	host.record(at, u)
	l.updateBusy(node, host, at)
	l.recordReplicas(host, u, at)
	l.recordCalled(u.Called, now)
	for i := range u.Traffic {
		seriesOf(l.traffic, u.Traffic[i].App).record(at, u.For, &u.Traffic[i], fresh)
	}
}

// seriesOf returns all[key], which it creates if necessary.
func seriesOf[K comparable, S any](all map[K]*S, key K) *S {
	s := all[key]
	if s == nil {
		s = new(S)
		all[key] = s
	}
	return s
}

// Sweep drops the nodes, replicas and apps that have had no sample for stableWindow.
func (l *Loads) Sweep(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	at := now.Sub(l.since)
	for id, h := range l.hosts {
		if h.swept = !h.active(at, stableWindow); h.swept {
			delete(l.hosts, id)
			l.setBusy(id, false)
		}
	}
	if now.Sub(l.swept) < sweepInterval {
		return // readers skip old samples, so the rest only frees memory
	}
	l.swept = now
	maps.DeleteFunc(l.replicas, func(_ cluster.AllocationID, s *replicaSeries) bool {
		s.swept = !s.active(at, stableWindow)
		return s.swept
	})
	maps.DeleteFunc(l.traffic, func(_ cluster.AppName, s *trafficSeries) bool { return !s.active(at, stableWindow) })
	maps.DeleteFunc(l.processes, func(_ processKey, p *processReplicas) bool { return now.Sub(p.used) >= stableWindow })
	if len(l.processes) == 0 {
		l.state = nil
	}
	maps.DeleteFunc(l.called, func(_ cluster.AppName, last time.Time) bool { return now.Sub(last) >= stableWindow })
}

// ProcessLoad returns the load of a process type: the mean over stableWindow, or over burstWindow for values that rise
// steeply. Traffic includes only the routers that have reported.
func (l *Loads) ProcessLoad(
	st *cluster.State, app cluster.AppName, t cluster.ProcessType, p *cluster.Process, now time.Time,
) scheduler.Load {
	l.mu.Lock()
	defer l.mu.Unlock()
	replicas := l.appendMeasured(make([]measuredReplica, 0, 64), st, processKey{app, t}, now)
	at := now.Sub(l.since)
	history := min(at, stableWindow) + time.Second // a new leader has a shorter history
	long, short := min(stableWindow, history), min(burstWindow, history)
	calm := l.meanLoad(replicas, p, at, long)
	out := l.meanLoad(replicas, p, at, short) // the serving count, memory and latency always use the short window
	if t == cluster.ProcessWeb {
		s := l.traffic[app]
		calm.Requests, calm.InFlight = s.rates(at, long)
		out.Requests, out.InFlight = s.rates(at, short)
		out.P95 = s.p95(at, short)
	}
	out.CPU, out.HostCPU = burstOrStable(out.CPU, calm.CPU), burstOrStable(out.HostCPU, calm.HostCPU)
	out.Requests, out.InFlight = burstOrStable(out.Requests, calm.Requests), burstOrStable(out.InFlight, calm.InFlight)
	return out
}

func burstOrStable(burst, stable float64) float64 {
	if burst < burstFactor*stable {
		return stable
	}
	return burst
}

// meanLoad returns the mean load over the last d, without traffic. l.mu must be held.
func (l *Loads) meanLoad(replicas []measuredReplica, p *cluster.Process, now, d time.Duration) scheduler.Load {
	out := scheduler.Load{Requests: math.NaN(), InFlight: math.NaN()}
	each := float64(p.FullLoadMilli())
	l.pass++
	hostCPU, hostSamples := 0.0, 0
	for _, r := range replicas {
		milli, ok := r.series.meanCPU(now, d, r.healthyFor)
		out.CPU += 100 * milli / each
		if !ok || !r.serves || !r.series.active(now, staleTime) {
			continue
		}
		out.Serving++
		if p.MemoryBytes > 0 {
			out.Memory += 100 * r.series.newest().value.memoryBytes() / float64(p.MemoryBytes)
		}
		if r.host != nil && r.host.counted != l.pass {
			r.host.counted = l.pass
			sum, n := r.host.sumOver(now, d)
			hostCPU, hostSamples = hostCPU+sum.cpu, hostSamples+n
		}
	}
	if out.Serving == 0 {
		out.CPU, out.Memory = math.NaN(), math.NaN()
	}
	out.HostCPU = hostCPU / float64(hostSamples) // NaN without samples
	return out
}

const (
	// A node is busy from busyFrom percent of CPU or memory use, until both are below busyUntil. Busy nodes get no new
	// replicas while others have room.
	busyFrom, busyUntil = 85, 75
)

// busyHosts returns, in constant time, the nodes that were busy on average over the stableWindow before their last
// report. The map must not be modified. It is the same map until the set changes.
func (l *Loads) busyHosts() map[cluster.NodeID]bool { return *l.busy.Load() }

// updateBusy is called after each report of a node. l.mu must be held.
func (l *Loads) updateBusy(id cluster.NodeID, h *hostSeries, now time.Duration) {
	switch used := max(h.sum.cpu, h.sum.memory) / float64(h.n); {
	case used < busyUntil:
		l.setBusy(id, false)
	case used >= busyFrom && now-h.get(0).at > stableWindow/2: // longer than an app takes to start
		l.setBusy(id, true)
	}
}

func (l *Loads) setBusy(id cluster.NodeID, busy bool) {
	old := *l.busy.Load()
	if old[id] == busy {
		return
	}
	next := maps.Clone(old)
	next[id] = busy
	if !busy {
		delete(next, id)
	}
	l.busy.Store(&next)
}

// AllRoutersReported reports whether every running router has a recent report. Otherwise, the traffic of all apps is
// unknown.
func (l *Loads) AllRoutersReported(st *cluster.State, now time.Time) bool {
	for n := range st.Nodes() {
		if n.Router && n.State == cluster.NodeUp {
			l.mu.Lock()
			reported := l.reported(n.ID, now)
			l.mu.Unlock()
			if !reported {
				return false
			}
		}
	}
	return true
}

// reported reports whether a node's last report is still valid. l.mu must be held.
func (l *Loads) reported(id cluster.NodeID, now time.Time) bool {
	h := l.hosts[id]
	return h != nil && h.active(now.Sub(l.since), staleTime)
}

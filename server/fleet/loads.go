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
	// calmTime is the time whose mean decides how many replicas there are. quickTime is
	// that of a steep rise, which calls for more of them at once.
	calmTime  = 30 * time.Second
	quickTime = 3 * time.Second
	// steepness sets how many times the calm load the quick one has to be.
	steepness = 1.5
	// staleTime limits how long a host's last report counts: a heartbeat may be late.
	staleTime = 5 * time.Second
	// trafficStep is the time whose traffic is summed up: less than between a host's reports.
	trafficStep = 500 * time.Millisecond
)

// Loads keeps what hosts measured during calmTime. It is the leader's memory: a new one
// begins without.
type Loads struct {
	mu       sync.Mutex
	since    time.Time // when the first host was heard; zero: none was
	hosts    map[cluster.NodeID][]measurement[hostLoad]
	busy     map[cluster.NodeID]bool // those that get no new replicas while others have room
	replicas map[cluster.AllocationID][]measurement[cluster.ReplicaUsage]
	traffic  map[cluster.AppName][]measurement[traffic]
	waiting  map[cluster.NodeID]waiting
	// held has capacity 1: a router holds requests. Sent by recordWaiting, received by the autoscaler.
	held chan struct{}
}

// measurement holds values that were true for some time until at.
type measurement[T any] struct {
	at   time.Time
	span time.Duration
	is   T
}

// traffic sums up what all routers sent to an app: with each router's own, a leader of
// hundreds of hosts and apps would need gigabytes.
type traffic struct {
	requests  float64
	inFlight  float64 // times seconds
	latencies cluster.Latencies
}

// hostLoad says how busy a machine is, in percent.
type hostLoad struct{ cpu, memory float64 }

// NewLoads returns Loads without samples.
func NewLoads() *Loads {
	l := &Loads{held: make(chan struct{}, 1)}
	l.forget()
	return l
}

// forget drops everything: it was said to another leader's term.
func (l *Loads) forget() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.since, l.busy = time.Time{}, map[cluster.NodeID]bool{}
	l.hosts = map[cluster.NodeID][]measurement[hostLoad]{}
	l.replicas = map[cluster.AllocationID][]measurement[cluster.ReplicaUsage]{}
	l.traffic = map[cluster.AppName][]measurement[traffic]{}
	l.waiting = map[cluster.NodeID]waiting{}
}

// Record takes what a host measured.
func (l *Loads) Record(node cluster.NodeID, u *cluster.Usage, now time.Time) {
	if u.For <= 0 {
		return // rates of no time mean nothing
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.since.IsZero() {
		l.since = now
	}
	fresh := freshPart(l.hosts[node], now, u.For)
	l.hosts[node] = noted(l.hosts[node], now, u.For, hostLoad{u.CPUPercent, u.MemoryPercent})
	for _, r := range u.Replicas {
		l.replicas[r.ID] = noted(l.replicas[r.ID], now, u.For, r)
	}
	for _, t := range u.Traffic {
		all := l.traffic[t.App]
		if len(all) == 0 || now.Sub(all[len(all)-1].at) >= trafficStep {
			all = noted(all, now, trafficStep, traffic{})
			l.traffic[t.App] = all
		}
		sum := &all[len(all)-1].is
		sum.requests += fresh * float64(t.Requests)
		sum.inFlight += fresh * float64(t.InFlight) * u.For.Seconds()
		sum.latencies.Add(&t.Latencies)
	}
}

// freshPart returns how much of a measurement over span counts as traffic of this moment,
// after what the same host told before. When a host or its connection stood still, more
// seconds come at once than have passed; twice the usual one is let through.
func freshPart(before []measurement[hostLoad], now time.Time, span time.Duration) float64 {
	left := 2 * time.Second
	for _, m := range recent(before, now, time.Second) {
		left -= m.span
	}
	return min(1, max(0, left.Seconds()/span.Seconds()))
}

// noted returns all with one more, and without those that are too old.
func noted[T any](all []measurement[T], at time.Time, span time.Duration, is T) []measurement[T] {
	return append(recent(all, at, calmTime), measurement[T]{at, span, is})
}

// recent returns those of all, which is sorted by time, that are at most d old.
func recent[T any](all []measurement[T], now time.Time, d time.Duration) []measurement[T] {
	i := slices.IndexFunc(all, func(m measurement[T]) bool { return now.Sub(m.at) < d })
	if i < 0 {
		return nil
	}
	return all[i:]
}

// over returns the mean of a value during the last d, in which it was 0 unless measured.
// Measurements that stand for more than d, because a host or its connection was slow,
// weigh less each.
func over[T any](all []measurement[T], now time.Time, d time.Duration, value func(measurement[T]) float64) float64 {
	sum, measured := 0.0, 0.0
	for _, m := range recent(all, now, d) {
		weight := min(m.span, d).Seconds()
		sum, measured = sum+weight*value(m), measured+weight
	}
	return sum / max(measured, d.Seconds())
}

// Sweep drops what nothing was heard of for calmTime.
func (l *Loads) Sweep(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	drop(l.hosts, now)
	maps.DeleteFunc(l.busy, func(id cluster.NodeID, _ bool) bool { return l.hosts[id] == nil })
	drop(l.replicas, now)
	drop(l.traffic, now)
}

func drop[K comparable, T any](all map[K][]measurement[T], now time.Time) {
	for k, list := range all {
		if recent(list, now, calmTime) == nil {
			delete(all, k)
		}
	}
}

// Of returns what a process type carries: its calm load, or where that rises steeply the
// quick one. Its traffic is that of the routers that were heard.
func (l *Loads) Of(st *cluster.State, app cluster.AppName, t cluster.ProcessType, p *cluster.Process, now time.Time) scheduler.Load {
	l.mu.Lock()
	defer l.mu.Unlock()
	calm, quick := l.during(calmTime, st, app, t, p, now), l.during(quickTime, st, app, t, p, now)
	out := quick // how many serve, and what means nothing over a longer time
	for _, f := range []struct {
		out         *float64
		calm, quick float64
	}{
		{&out.CPU, calm.CPU, quick.CPU}, {&out.Requests, calm.Requests, quick.Requests},
		{&out.InFlight, calm.InFlight, quick.InFlight}, {&out.HostCPU, calm.HostCPU, quick.HostCPU},
	} {
		if f.quick < steepness*f.calm {
			*f.out = f.calm
		}
	}
	return out
}

// during returns the mean load of the last d.
func (l *Loads) during(d time.Duration, st *cluster.State, app cluster.AppName, t cluster.ProcessType, p *cluster.Process, now time.Time) scheduler.Load {
	d = min(d, now.Sub(l.since)+time.Second) // a new leader has heard less
	out := scheduler.Load{}
	each := float64(1000) // one processor
	if p.CPUReserved && p.CPUMilli > 0 {
		each = float64(p.CPUMilli)
	}
	hosts := map[cluster.NodeID]bool{}
	for a := range st.AllocationsOf(app) {
		all := serving(a, recent(l.replicas[a.ID], now, d), now)
		if a.Type != t || len(all) == 0 {
			continue
		}
		out.CPU += over(all, now, d, func(m measurement[cluster.ReplicaUsage]) float64 { return 100 * float64(m.is.CPUMilli) / each })
		if a.Observed.State == cluster.AllocationHealthy && a.Desired == cluster.DesiredRun && now.Sub(all[len(all)-1].at) < staleTime {
			out.Serving++
			hosts[a.Node] = true
			if p.MemoryBytes > 0 {
				out.Memory += 100 * float64(all[len(all)-1].is.MemoryBytes) / float64(p.MemoryBytes)
			}
		}
	}
	if out.Serving == 0 {
		out.CPU, out.Memory = math.NaN(), math.NaN()
	}
	out.HostCPU = l.busyness(hosts, now, d)
	out.Requests, out.InFlight = math.NaN(), math.NaN()
	if t == cluster.ProcessWeb {
		out.Requests, out.InFlight, out.P95 = l.sent(app, now, d)
	}
	return out
}

// serving returns what of all was measured after a passed its first check. What programs do
// to start is no load: more replicas would only add to it.
func serving(a *cluster.Allocation, all []measurement[cluster.ReplicaUsage], now time.Time) []measurement[cluster.ReplicaUsage] {
	if a.HealthyAt.After(now) {
		return all // the clock was set back since
	}
	i := slices.IndexFunc(all, func(m measurement[cluster.ReplicaUsage]) bool { return !m.at.Add(-m.span).Before(a.HealthyAt) })
	if i < 0 || a.Observed.State == cluster.AllocationStarting {
		return nil
	}
	return all[i:]
}

const (
	// busyFrom is the percentage of busy processors, or of memory in use, from which on a
	// host gets no new replicas while others have room; until it is below busyUntil.
	busyFrom, busyUntil = 85, 75
)

// busyHosts are those that have had too much to do for calmTime.
func (l *Loads) busyHosts(now time.Time) map[cluster.NodeID]bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id, all := range l.hosts {
		used := mean(recent(all, now, calmTime), func(h hostLoad) (float64, float64) { return h.cpu, h.memory })
		switch {
		case used == nil || max(used[0], used[1]) < busyUntil:
			delete(l.busy, id)
		case max(used[0], used[1]) >= busyFrom && now.Sub(all[0].at) > calmTime/2: // longer than an app takes to start
			l.busy[id] = true
		}
	}
	return maps.Clone(l.busy)
}

// busyness is the mean of what these hosts' processors did; NaN if none was heard.
func (l *Loads) busyness(hosts map[cluster.NodeID]bool, now time.Time, d time.Duration) float64 {
	sum, n := 0.0, 0
	for id := range hosts {
		for _, m := range recent(l.hosts[id], now, d) {
			sum, n = sum+m.is.cpu, n+1
		}
	}
	return sum / float64(n)
}

// HearsRouters reports whether every router that serves has told what it does. Without that
// nothing is known of the traffic of any app.
func (l *Loads) HearsRouters(st *cluster.State, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for n := range st.Nodes() {
		if n.Router && n.State == cluster.NodeUp && recent(l.hosts[n.ID], now, staleTime) == nil {
			return false
		}
	}
	return true
}

// sent sums up what routers sent to an app.
func (l *Loads) sent(app cluster.AppName, now time.Time, d time.Duration) (perSecond, inFlight float64, p95 time.Duration) {
	var latencies cluster.Latencies
	for _, m := range recent(l.traffic[app], now, d) {
		perSecond += m.is.requests / d.Seconds()
		inFlight += m.is.inFlight / d.Seconds()
		latencies.Add(&m.is.latencies)
	}
	return perSecond, inFlight, latencies.Quantile(0.95)
}

package fleet

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
	"paas/scheduler"
)

func TestRunningSumsEqualThePlainMeans(t *testing.T) {
	nodes := []cluster.NodeID{"h1", "h2", "h3"}
	rapid.Check(t, func(t *rapid.T) {
		now := time.Unix(1000, 0)
		l, plain := NewLoads(), newPlainLoads()
		st := drawReplicas(t, nodes, now)
		process := &cluster.Process{MemoryBytes: 1 << 30, CPUMilli: 250, CPUReserved: rapid.Bool().Draw(t, "reserved")}
		for range rapid.IntRange(1, 12).Draw(t, "phases") {
			if rapid.IntRange(0, 3).Draw(t, "change") == 3 {
				st = drawReplicas(t, nodes, now)
			}
			node := rapid.SampledFrom(nodes).Draw(t, "node")
			u := drawUsage(t, st, node)
			pause := rapid.SampledFrom([]time.Duration{0, 300, 997, 1000, 1000, 4000, 31000}).Draw(t, "pause") * time.Millisecond
			for range rapid.IntRange(1, 40).Draw(t, "reports") {
				l.Record(node, u, now)
				plain.Record(node, u, now)
				now = now.Add(pause)
				l.Sweep(now)
				for _, typ := range []cluster.ProcessType{"web", "worker"} {
					got, want := l.ProcessLoad(st, "blog", typ, process, now), plain.ProcessLoad(st, "blog", typ, process, now)
					if !sameLoad(got, want) {
						t.Fatalf("%s: load = %+v, want %+v", typ, got, want)
					}
				}
			}
		}
	})
}

// drawReplicas returns a state with replicas that become healthy before or during the test.
func drawReplicas(t *rapid.T, nodes []cluster.NodeID, now time.Time) *cluster.State {
	d := (&cluster.State{}).Draft(1)
	for i := range 6 {
		d.PutAllocation(cluster.Allocation{
			ID: cluster.AllocationID(fmt.Sprint("a-", i)), App: "blog", Node: rapid.SampledFrom(nodes).Draw(t, "on"),
			Type:      rapid.SampledFrom([]cluster.ProcessType{"web", "web", "worker"}).Draw(t, "type"),
			Desired:   rapid.SampledFrom([]cluster.DesiredState{cluster.DesiredRun, cluster.DesiredStop}).Draw(t, "desired"),
			HealthyAt: now.Add(time.Duration(rapid.IntRange(-50, 100).Draw(t, "healthy")) * time.Second),
			Observed: cluster.Observation{State: rapid.SampledFrom([]cluster.AllocationState{
				cluster.AllocationHealthy, cluster.AllocationHealthy, cluster.AllocationStarting, cluster.AllocationBackoff,
			}).Draw(t, "state")},
		})
	}
	return d.State()
}

func drawUsage(t *rapid.T, st *cluster.State, node cluster.NodeID) *cluster.Usage {
	u := &cluster.Usage{
		For:        rapid.SampledFrom([]time.Duration{1000, 1003, 200, 10_000, 45_000}).Draw(t, "span") * time.Millisecond,
		CPUPercent: float64(rapid.IntRange(0, 997).Draw(t, "host CPU")) / 9.97,
		Traffic: []cluster.Traffic{{
			App: "blog", Requests: rapid.Uint64Range(0, 500).Draw(t, "requests"), InFlight: rapid.IntRange(0, 9).Draw(t, "active"),
		}},
	}
	u.Traffic[0].Latencies[rapid.IntRange(0, 20).Draw(t, "bucket")] = u.Traffic[0].Requests
	for _, a := range st.AllocationsOn(node) {
		if rapid.IntRange(0, 9).Draw(t, "measured") < 9 {
			u.Replicas = append(u.Replicas, cluster.ReplicaUsage{ID: a.ID,
				CPUMilli: rapid.Int64Range(0, 64_000).Draw(t, "CPU"), MemoryBytes: rapid.Int64Range(0, 1<<24).Draw(t, "pages") << 12})
		}
	}
	return u
}

// sameLoad allows for rounding errors, which also decide between the two windows if their ratio is exactly burstFactor.
func sameLoad(a, b scheduler.Load) bool {
	near := func(x, y float64) bool { return math.IsNaN(x) && math.IsNaN(y) || math.Abs(x-y) <= 1e-9*max(1, y) }
	same := func(x, y float64) bool { return near(x, y) || near(max(x, y), burstFactor*min(x, y)) }
	return a.Serving == b.Serving && a.P95 == b.P95 && same(a.CPU, b.CPU) && near(a.Memory, b.Memory) &&
		same(a.Requests, b.Requests) && same(a.InFlight, b.InFlight) && same(a.HostCPU, b.HostCPU)
}

// plainLoads is the oracle of Loads. It keeps whole reports, and averages them on each call.
type plainLoads struct {
	since    time.Time
	hosts    map[cluster.NodeID][]plainSample[float64]
	replicas map[cluster.AllocationID][]plainSample[cluster.ReplicaUsage]
	traffic  map[cluster.AppName][]plainSample[plainTraffic]
}

type plainSample[T any] struct {
	at    time.Time
	span  time.Duration
	value T
}

type plainTraffic struct {
	requests, inFlight float64
	latencies          cluster.Latencies
}

func newPlainLoads() *plainLoads {
	return &plainLoads{
		hosts:    map[cluster.NodeID][]plainSample[float64]{},
		replicas: map[cluster.AllocationID][]plainSample[cluster.ReplicaUsage]{},
		traffic:  map[cluster.AppName][]plainSample[plainTraffic]{},
	}
}

func (l *plainLoads) Record(node cluster.NodeID, u *cluster.Usage, now time.Time) {
	if u.For <= 0 {
		return // rates over an empty period are undefined
	}
	if l.since.IsZero() {
		l.since = now
	}
	fresh := freshPart(l.hosts[node], now, u.For)
	l.hosts[node] = appendSample(l.hosts[node], now, u.For, u.CPUPercent)
	for _, r := range u.Replicas {
		l.replicas[r.ID] = appendSample(l.replicas[r.ID], now, u.For, r)
	}
	for _, t := range u.Traffic {
		all := l.traffic[t.App]
		if len(all) == 0 || now.Sub(all[len(all)-1].at) >= trafficStep {
			all = appendSample(all, now, trafficStep, plainTraffic{})
			l.traffic[t.App] = all
		}
		sum := &all[len(all)-1].value
		sum.requests += fresh * float64(t.Requests)
		sum.inFlight += fresh * float64(t.InFlight) * u.For.Seconds()
		sum.latencies.Add(&t.Latencies)
	}
}

func freshPart(before []plainSample[float64], now time.Time, span time.Duration) float64 {
	left := 2 * time.Second
	for _, m := range recent(before, now, time.Second) {
		left -= m.span
	}
	return min(1, max(0, left.Seconds()/span.Seconds()))
}

func appendSample[T any](all []plainSample[T], at time.Time, span time.Duration, is T) []plainSample[T] {
	return append(recent(all, at, stableWindow), plainSample[T]{at, span, is})
}

func recent[T any](all []plainSample[T], now time.Time, d time.Duration) []plainSample[T] {
	i := slices.IndexFunc(all, func(m plainSample[T]) bool { return now.Sub(m.at) < d })
	if i < 0 {
		return nil
	}
	return all[i:]
}

func meanOver[T any](all []plainSample[T], now time.Time, d time.Duration, value func(plainSample[T]) float64) float64 {
	sum, measured := 0.0, 0.0
	for _, m := range recent(all, now, d) {
		weight := min(m.span, d).Seconds()
		sum, measured = sum+weight*value(m), measured+weight
	}
	return sum / max(measured, d.Seconds())
}

func (l *plainLoads) ProcessLoad(
	st *cluster.State, app cluster.AppName, t cluster.ProcessType, p *cluster.Process, now time.Time,
) scheduler.Load {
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

func (l *plainLoads) meanLoad(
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
		out.CPU += meanOver(all, now, d, func(m plainSample[cluster.ReplicaUsage]) float64 {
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

func afterStartup(a *cluster.Allocation, all []plainSample[cluster.ReplicaUsage], now time.Time) []plainSample[cluster.ReplicaUsage] {
	if a.HealthyAt.After(now) {
		return all // the clock was set back since
	}
	i := slices.IndexFunc(all, func(m plainSample[cluster.ReplicaUsage]) bool { return !m.at.Add(-m.span).Before(a.HealthyAt) })
	if i < 0 || a.Observed.State == cluster.AllocationStarting {
		return nil
	}
	return all[i:]
}

func (l *plainLoads) meanHostCPU(hosts map[cluster.NodeID]bool, now time.Time, d time.Duration) float64 {
	sum, n := 0.0, 0
	for id := range hosts {
		for _, m := range recent(l.hosts[id], now, d) {
			sum, n = sum+m.value, n+1
		}
	}
	return sum / float64(n)
}

func (l *plainLoads) appTraffic(app cluster.AppName, now time.Time, d time.Duration) (perSecond, inFlight float64, p95 time.Duration) {
	var latencies cluster.Latencies
	for _, m := range recent(l.traffic[app], now, d) {
		perSecond += m.value.requests / d.Seconds()
		inFlight += m.value.inFlight / d.Seconds()
		latencies.Add(&m.value.latencies)
	}
	return perSecond, inFlight, latencies.Quantile(0.95)
}

package fleet

import (
	"math"
	"slices"
	"time"

	"paas/cluster"
)

type processKey struct {
	app cluster.AppName
	typ cluster.ProcessType
}

// processReplicas caches the replicas of a process type with their series. Finding those in the state and in the maps
// of Loads costs more than the means do.
type processReplicas struct {
	used     time.Time
	replicas []trackedReplica
}

type trackedReplica struct {
	measuredReplica
	id        cluster.AllocationID
	node      cluster.NodeID
	healthyAt time.Time
	starting  bool
	active    bool // it has a sample of the last stableWindow
}

// measuredReplica is a replica whose samples count as load.
type measuredReplica struct {
	series     *replicaSeries
	host       *hostSeries   // may be nil
	healthyFor time.Duration // since its first health check passed
	serves     bool
}

// appendMeasured appends the replicas of a process type that have samples and are not starting. l.mu must be held.
func (l *Loads) appendMeasured(all []measuredReplica, st *cluster.State, key processKey, now time.Time) []measuredReplica {
	p, at := l.replicasOf(st, key), now.Sub(l.since)
	p.used = now
	for i := range p.replicas { // in a short loop of its own, the cache misses overlap
		r := &p.replicas[i]
		if r.series == nil || r.series.swept {
			r.series = l.replicas[r.id]
		}
		if r.host == nil || r.host.swept {
			r.host = l.hosts[r.node]
		}
		r.active = r.series != nil && r.series.active(at, stableWindow)
	}
	for i := range p.replicas {
		r := &p.replicas[i]
		switch r.healthyFor = now.Sub(r.healthyAt); {
		case !r.active:
			continue
		case r.healthyFor < 0: // the clock was set back since
			r.healthyFor = math.MaxInt64
		case r.starting:
			continue
		}
		all = append(all, r.measuredReplica)
	}
	return all
}

// recordReplicas adds the replicas of a node's report. l.mu must be held.
func (l *Loads) recordReplicas(host *hostSeries, u *cluster.Usage, now time.Duration) {
	n := len(u.Replicas)
	host.replicas = append(host.replicas, make([]*replicaSeries, max(0, n-len(host.replicas)))...)
	host.replicas = slices.Delete(host.replicas, n, len(host.replicas))
	for i, s := range host.replicas {
		if id := u.Replicas[i].ID; s == nil || s.swept || s.id != id {
			host.replicas[i] = seriesOf(l.replicas, id)
			host.replicas[i].id = id
		}
	}
	for i, s := range host.replicas {
		s.record(now, u.For, &u.Replicas[i])
	}
}

func (l *Loads) replicasOf(st *cluster.State, key processKey) *processReplicas {
	if st != l.state {
		if len(l.processes) > 0 {
			for a := range cluster.Versions(st.Since(l.state).Allocations()) {
				delete(l.processes, processKey{a.App, a.Type})
			}
		}
		l.state = st
	}
	if p := l.processes[key]; p != nil {
		return p
	}
	p := seriesOf(l.processes, key)
	for a := range st.AllocationsOf(key.app) {
		if a.Type == key.typ {
			r := trackedReplica{id: a.ID, node: a.Node, healthyAt: a.HealthyAt}
			r.starting = a.Observed.State == cluster.AllocationStarting
			r.serves = a.Observed.State == cluster.AllocationHealthy && a.Desired == cluster.DesiredRun
			p.replicas = append(p.replicas, r)
		}
	}
	return p
}

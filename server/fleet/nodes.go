package fleet

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
	"paas/wait"
)

// Fleet hears the agents and tells them what they should have. It implements
// mesh.NodeEvents. What routers acknowledge and when a node was last heard is
// memory; only what changes in the cluster goes through the store.
type Fleet struct {
	*control.Plane
	welcome   func() mesh.Welcome
	assign    *Assigner
	crashLogs *CrashLogs
	spaces    *Spaces
	lives     *lives
	loads     *Loads
	canaries  *Canaries
	misfits   *Unplaced
	oneOffs   *OneOffs
	volumes   *VolumeReports
	// measured takes what is kept of a host.
	measured func(cluster.NodeID, []cluster.Reading, time.Time)
	// routed has capacity 1: a router's status changed. Sent by NodeRouter, received by the scheduler.
	routed chan struct{}
	// heard has capacity 1: a node that was not up spoke. Sent by NodeAlive, received by the leases.
	heard chan struct{}

	mu      sync.Mutex
	alive   map[cluster.NodeID]time.Time            // when it was last heard; guarded by mu
	routers map[cluster.NodeID]cluster.RouterStatus // guarded by mu
	fetched map[cluster.AllocationID]time.Time      // when more of its image arrived last; guarded by mu
}

// NodeJoined implements mesh.NodeEvents.
func (f *Fleet) NodeJoined(ctx context.Context, h mesh.Hello) (mesh.Welcome, error) {
	n := h.Node
	if err := f.lives.enter(n.ID, h.Process); err != nil {
		return mesh.Welcome{}, err
	}
	f.volumes.heard(n.ID, nil)
	now := time.Now().UTC()
	by := command.By{Actor: "agent " + n.Name, At: now}
	known, err := f.Store.State().Node(n.ID)
	if err != nil || !sameReport(known, &n) {
		if err != nil {
			n.CreatedAt = now
		}
		if _, err := f.Store.Propose(ctx, command.RegisterNode{By: by, Node: n}); err != nil {
			return mesh.Welcome{}, err
		}
	}
	if err := f.observe(ctx, by, n.ID, h.Observed); err != nil {
		return mesh.Welcome{}, err
	}
	f.NodeAlive(n.ID, mesh.Heartbeat{Space: h.Space})
	return f.welcome(), nil
}

// sameReport compares what an agent reports of its host.
func sameReport(a, b *cluster.Node) bool {
	return a.Name == b.Name && a.Zone == b.Zone && a.Server == b.Server && a.Router == b.Router && a.Apps == b.Apps &&
		a.Address == b.Address && a.Arch == b.Arch && a.Version == b.Version && a.DockerVersion == b.DockerVersion &&
		a.MemoryBytes == b.MemoryBytes && a.CPUMilli == b.CPUMilli && a.FeatureLevel == b.FeatureLevel && maps.Equal(a.Labels, b.Labels)
}

// NodeObserved implements mesh.NodeEvents.
func (f *Fleet) NodeObserved(ctx context.Context, node cluster.NodeID, news mesh.News) error {
	by := command.By{Actor: "agent " + control.NodeName(f.Store.State(), node), At: time.Now().UTC()}
	if err := f.observe(ctx, by, node, news.Observed); err != nil {
		return err
	}
	return f.lose(ctx, by, node, news.Gone)
}

// lose proposes the end of destroyed volumes that nothing is left of.
func (f *Fleet) lose(ctx context.Context, by command.By, node cluster.NodeID, gone []cluster.VolumeID) error {
	awaited := slices.ContainsFunc(f.Store.State().DestroyedOn(node), func(v *cluster.Volume) bool { return slices.Contains(gone, v.ID) })
	if !awaited {
		return nil
	}
	f.volumes.removed(f.Store.State(), node, gone)
	_, err := f.Store.Propose(ctx, command.ForgetVolumes{By: by, Node: node, Volumes: gone})
	return err
}

// observe proposes what is new. Evidence is kept first: whoever sees the
// observation in the state finds it.
func (f *Fleet) observe(ctx context.Context, by command.By, node cluster.NodeID, observed []mesh.Observed) error {
	st := f.Store.State()
	var own []mesh.Observed
	var news []command.AllocationObservation
	for _, o := range observed {
		a, err := st.Allocation(o.ID)
		if err != nil || a.Node != node {
			continue // nobody speaks for another host's replicas
		}
		own = append(own, o)
		if !sameObservation(a.Observed, o.Observation) {
			news = append(news, command.AllocationObservation{ID: o.ID, Observation: o.Observation})
		}
	}
	f.crashLogs.keep(node, own)
	if len(news) == 0 {
		return nil
	}
	_, err := f.Store.Propose(ctx, command.Observe{By: by, Node: node, Observations: news})
	return err
}

// sameObservation compares times as moments, whatever wire they came over.
func sameObservation(a, b cluster.Observation) bool {
	if !a.StartedAt.Equal(b.StartedAt) || !a.HealthySince.Equal(b.HealthySince) {
		return false
	}
	a.StartedAt, a.HealthySince = b.StartedAt, b.HealthySince
	return a == b
}

// NodeRouter implements mesh.NodeEvents.
func (f *Fleet) NodeRouter(_ context.Context, status cluster.RouterStatus) error {
	if n, err := f.Store.State().Node(status.Node); err != nil || !n.Router {
		return nil // it has none: its word would hold up drains
	}
	f.mu.Lock()
	f.routers[status.Node] = status
	f.mu.Unlock()
	f.loads.RecordWaiting(status.Node, status.Waiting, time.Now())
	wait.Notify(f.routed)
	return nil
}

// RouterStatuses returns what each router acknowledged last.
func (f *Fleet) RouterStatuses() map[cluster.NodeID]cluster.RouterStatus {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.routers)
}

// fetches returns when more of replicas' images arrived last, as far as this leader heard.
func (f *Fleet) fetches() map[cluster.AllocationID]time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.fetched)
}

// SilentReplicas is since when replicas have answered nothing of what routers sent them;
// of several routers the one that waits longest counts.
func (f *Fleet) SilentReplicas() map[cluster.AllocationID]time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := map[cluster.AllocationID]time.Time{}
	for _, r := range f.routers {
		for id, since := range r.Silent {
			if first, ok := all[id]; !ok || since.Before(first) {
				all[id] = since
			}
		}
	}
	return all
}

// NodeAlive implements mesh.NodeEvents.
func (f *Fleet) NodeAlive(node cluster.NodeID, says mesh.Heartbeat) {
	f.mu.Lock()
	f.alive[node] = time.Now()
	for _, id := range says.Fetching {
		f.fetched[id] = time.Now().UTC()
	}
	f.mu.Unlock()
	if says.Usage != nil {
		f.loads.Record(node, says.Usage, time.Now())
		f.canaries.heard(node, says.Usage.Canaries)
	}
	if says.Volumes != nil {
		f.volumes.heard(node, says.Volumes)
	}
	if says.Readings != nil {
		f.measured(node, says.Readings, time.Now())
	}
	if says.Space != nil && node != f.Self { // this host's own agent says it without a session
		f.spaces.Record(node, says.Space)
	}
	if n, err := f.Store.State().Node(node); err == nil && n.State != cluster.NodeUp {
		wait.Notify(f.heard)
	}
}

// NodeLeft implements mesh.NodeEvents. A session's end says nothing about the
// node: its lease does.
func (f *Fleet) NodeLeft(cluster.NodeID) {}

// NodeDesired implements mesh.NodeEvents.
func (f *Fleet) NodeDesired(ctx context.Context, node cluster.NodeID, has mesh.Indexes) (mesh.Desired, error) {
	for {
		all, changed, err := f.assign.Desired(f.Store.State(), node)
		if err != nil {
			return mesh.Desired{}, err
		}
		var news mesh.Desired
		if all.Assignments.Index > has.Assignments {
			news.Assignments = all.Assignments
		}
		if all.Routes != nil && all.Routes.Index > has.Routes {
			news.Routes = all.Routes
		}
		if all.Roster.Index > has.Roster {
			news.Roster = all.Roster
		}
		if news != (mesh.Desired{}) {
			return news, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return mesh.Desired{}, context.Cause(ctx)
		}
	}
}

// Reset drops what was heard in an earlier tenure: since then others were told.
func (f *Fleet) Reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.alive)
	clear(f.routers)
	clear(f.fetched)
	f.volumes.forget()
	f.crashLogs.forget()
	f.loads.forget()
	f.canaries.forget()
}

// LastHeartbeat is when a node spoke last; zero if this server has not heard it.
func (f *Fleet) LastHeartbeat(id cluster.NodeID) time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.alive[id].UTC()
}

func (f *Fleet) forgetRouter(id cluster.NodeID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.routers, id)
}

// forgetStrangers drops what was heard of nodes and replicas that were removed.
func (f *Fleet) forgetStrangers(st *cluster.State) {
	f.mu.Lock()
	defer f.mu.Unlock()
	gone := func(id cluster.NodeID) bool {
		_, err := st.Node(id)
		return err != nil
	}
	maps.DeleteFunc(f.alive, func(id cluster.NodeID, _ time.Time) bool { return gone(id) })
	maps.DeleteFunc(f.routers, func(id cluster.NodeID, _ cluster.RouterStatus) bool { return gone(id) })
	maps.DeleteFunc(f.fetched, func(id cluster.AllocationID, _ time.Time) bool {
		_, err := st.Allocation(id)
		return err != nil
	})
}

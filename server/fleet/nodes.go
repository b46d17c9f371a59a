package fleet

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

// Fleet receives the agents' reports and sends them their desired state. It implements mesh.NodeEvents. Router
// acknowledgements and heartbeat times stay in memory; only changes of the cluster go through the store.
type Fleet struct {
	*control.Plane
	welcome   func() mesh.Welcome
	peers     *control.Peering
	dial      mesh.DialFunc
	assign    *Assigner
	crashLogs *CrashLogs
	spaces    *Spaces
	lives     *lives
	loads     *Loads
	canaries  *Canaries
	unplaced  *Unplaced
	oneOffs   *OneOffs
	volumes   *VolumeReports
	// onSamples receives the metrics that a node reports.
	onSamples func(cluster.NodeID, []metric.SampleSet, time.Time)
	// routed has capacity 1. NodeRouter signals it to wake the scheduler when a router's status changes.
	routed chan struct{}
	// heard has capacity 1. NodeAlive signals it to wake watchLeases on a heartbeat of a node that is not up, and
	// so does the end of a probe.
	heard chan struct{}
	// hung has capacity 1. NodeRouter signals it when a status lists a hung replica.
	hung chan struct{}

	mu      sync.Mutex
	alive   map[cluster.NodeID]time.Time            // last heartbeat; guarded by mu
	routers map[cluster.NodeID]cluster.RouterStatus // guarded by mu
	fetched map[cluster.AllocationID]time.Time      // last progress of an image pull; guarded by mu
	servers map[cluster.NodeID]*mesh.ServerReport   // guarded by mu
	// fetchedCopy is the result of pullProgress, or nil if fetched has changed since; guarded by mu.
	fetchedCopy map[cluster.AllocationID]time.Time
	// awaited are the nodes that fell silent together, and have not reported since; guarded by mu.
	awaited map[cluster.NodeID]bool
	// arrivedAt is the time of the latest progress of a mass reconnect: its start, or the first message of a node that is
	// up and awaited or new in this term; guarded by mu.
	arrivedAt time.Time
}

func (f *Fleet) NodeJoined(ctx context.Context, h mesh.Hello) (mesh.Welcome, error) {
	n := h.Node
	f.mu.Lock()
	silent := time.Since(f.alive[n.ID])
	f.mu.Unlock()
	if err := f.lives.enter(n.ID, h.Process, silent); err != nil {
		return mesh.Welcome{}, err
	}
	f.volumes.record(n.ID, nil)
	f.recordServer(h)
	now := time.Now().UTC()
	by := command.By{Actor: "agent " + n.Name, At: now}
	known, err := f.Store.State().Node(n.ID)
	if err == nil && n.Apps && n.DockerVersion == "" {
		n.DockerVersion = known.DockerVersion // the engine has not responded in time
	}
	if err != nil || !cluster.SameReport(known, &n) {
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
	if known != nil && known.Restart != nil && known.Restart.Process != h.Process {
		if err := f.endRestart(ctx, known); err != nil {
			return mesh.Welcome{}, err
		}
	}
	return f.welcome(), nil
}

func (f *Fleet) NodeObserved(ctx context.Context, node cluster.NodeID, news mesh.News) error {
	by := command.By{Actor: "agent " + control.NodeName(f.Store.State(), node), At: time.Now().UTC()}
	if err := f.observe(ctx, by, node, news.Observed); err != nil {
		return err
	}
	if err := f.recordDockerVersion(ctx, by, node, news.DockerVersion); err != nil {
		return err
	}
	return f.forgetVolumes(ctx, by, node, news.Gone)
}

// recordDockerVersion stores the version of a node's engine, unless it is empty or known.
func (f *Fleet) recordDockerVersion(ctx context.Context, by command.By, node cluster.NodeID, version string) error {
	known, _ := f.Store.State().Node(node)
	if known == nil || version == "" || version == known.DockerVersion {
		return nil
	}
	n := *known
	n.DockerVersion = version
	_, err := f.Store.Propose(ctx, command.RegisterNode{By: by, Node: n})
	return err
}

// forgetVolumes removes the records of destroyed volumes whose data the node has deleted.
func (f *Fleet) forgetVolumes(ctx context.Context, by command.By, node cluster.NodeID, gone []cluster.VolumeID) error {
	awaited := slices.ContainsFunc(f.Store.State().DestroyedOn(node), func(v *cluster.Volume) bool {
		return slices.Contains(gone, v.ID)
	})
	if !awaited {
		return nil
	}
	f.volumes.dropDestroyed(f.Store.State(), node, gone)
	_, err := f.Store.Propose(ctx, command.ForgetVolumes{By: by, Node: node, Volumes: gone})
	return err
}

// observe proposes the observations that have changed. It stores crash logs first, so that they are available as soon
// as the observation is in the state.
func (f *Fleet) observe(ctx context.Context, by command.By, node cluster.NodeID, observed []mesh.Observed) error {
	st := f.Store.State()
	var own []mesh.Observed
	var news []command.AllocationObservation
	for _, o := range observed {
		a, err := st.Allocation(o.ID)
		if err != nil || a.Node != node {
			continue // a node may report only its own replicas
		}
		own = append(own, o)
		o.Observation.Reason, _ = splitCheckOutput(o.Observation.Reason)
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

// sameObservation reports whether a and b are equal, comparing times with Time.Equal.
func sameObservation(a, b cluster.Observation) bool {
	if !a.StartedAt.Equal(b.StartedAt) || !a.HealthySince.Equal(b.HealthySince) {
		return false
	}
	a.StartedAt, a.HealthySince = b.StartedAt, b.HealthySince
	return a == b
}

func (f *Fleet) NodeRouter(_ context.Context, status cluster.RouterStatus) error {
	if n, err := f.Store.State().Node(status.Node); err != nil || !n.Router {
		return nil // the status of a node without a router would delay draining
	}
	f.mu.Lock()
	f.routers[status.Node] = status
	f.mu.Unlock()
	f.loads.RecordWaiting(status.Node, status.Waiting, time.Now())
	if len(status.Hung) > 0 {
		wait.Notify(f.hung)
	}
	wait.Notify(f.routed)
	return nil
}

// RouterStatuses returns the last status of each router.
func (f *Fleet) RouterStatuses() map[cluster.NodeID]cluster.RouterStatus {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.routers)
}

// HoldsFloating reports whether the last status of a node's router has the floating address.
func (f *Fleet) HoldsFloating(id cluster.NodeID) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.routers[id].Entry.Holds
}

// pullProgress returns the time of the last reported image pull progress for each replica. The result must not be
// modified.
func (f *Fleet) pullProgress() map[cluster.AllocationID]time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fetchedCopy == nil {
		f.fetchedCopy = maps.Clone(f.fetched)
	}
	return f.fetchedCopy
}

// SilentReplicas returns since when each unresponsive replica has left requests unanswered. If several routers report a
// replica, the earliest time wins.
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

func (f *Fleet) NodeAlive(node cluster.NodeID, says mesh.Heartbeat) {
	n, err := f.Store.State().Node(node)
	isUp := err == nil && n.State == cluster.NodeUp
	f.mu.Lock()
	if _, heard := f.alive[node]; isUp && (!heard || f.awaited[node]) {
		f.waitFrom(time.Now())
	}
	delete(f.awaited, node)
	f.alive[node] = time.Now()
	for _, id := range says.Fetching {
		f.fetched[id], f.fetchedCopy = time.Now().UTC(), nil
	}
	f.mu.Unlock()
	if says.Usage != nil {
		f.loads.Record(node, says.Usage, time.Now())
		f.canaries.record(node, says.Usage.Canaries)
	}
	if says.Volumes != nil {
		f.volumes.record(node, says.Volumes)
	}
	if says.Readings != nil {
		f.onSamples(node, says.Readings, time.Now())
	}
	if says.Space != nil && node != f.Self { // the local agent reports disk space directly
		f.spaces.Record(node, says.Space)
	}
	if n, err := f.Store.State().Node(node); err == nil && n.State != cluster.NodeUp {
		wait.Notify(f.heard)
	}
}

// NodeLeft does nothing: a node's state depends on its lease, not on its session.
func (f *Fleet) NodeLeft(cluster.NodeID) {}

func (f *Fleet) NodeDesired(ctx context.Context, node cluster.NodeID, has mesh.Indexes) (mesh.Desired, error) {
	for {
		all, changed, err := f.assign.DesiredFor(f.Store.State(), node)
		if err != nil {
			return mesh.Desired{}, err
		}
		if news := newerThan(all, has); news != (mesh.Desired{}) {
			return news, nil
		}
		if !wait.For(ctx, changed) {
			return mesh.Desired{}, context.Cause(ctx)
		}
	}
}

// newerThan returns the parts of all that a node does not have yet.
func newerThan(all mesh.Desired, has mesh.Indexes) (news mesh.Desired) {
	if all.Assignments.Index > has.Assignments {
		news.Assignments = all.Assignments
	}
	if all.Routes != nil && all.Routes.Index > has.Routes {
		news.Routes = all.Routes
	}
	if all.Roster.Index > has.Roster {
		news.Roster = all.Roster
	}
	return news
}

// Reset drops the reports of an earlier term, which are stale because nodes have since reported to another leader.
func (f *Fleet) Reset() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.alive)
	clear(f.awaited)
	clear(f.routers)
	clear(f.fetched)
	f.fetchedCopy, f.arrivedAt = nil, time.Time{}
	f.volumes.forget()
	f.crashLogs.forget()
	f.loads.forget()
	f.canaries.forget()
}

// LastHeartbeat returns the time of a node's last heartbeat, or zero if this server has received none.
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

// forgetRemoved drops the reports of nodes and replicas that are no longer in st, and the pull progress that no
// deadline depends on any more.
func (f *Fleet) forgetRemoved(st *cluster.State) {
	f.mu.Lock()
	defer f.mu.Unlock()
	gone := func(id cluster.NodeID) bool {
		_, err := st.Node(id)
		return err != nil
	}
	maps.DeleteFunc(f.alive, func(id cluster.NodeID, _ time.Time) bool { return gone(id) })
	maps.DeleteFunc(f.awaited, func(id cluster.NodeID, _ bool) bool { return gone(id) })
	maps.DeleteFunc(f.routers, func(id cluster.NodeID, _ cluster.RouterStatus) bool { return gone(id) })
	maps.DeleteFunc(f.fetched, func(id cluster.AllocationID, at time.Time) bool {
		a, err := st.Allocation(id)
		over := err != nil || a.HealthyAt.After(at) && st.ActiveDeployment(a.App) == nil && a.Moves == ""
		if over {
			f.fetchedCopy = nil
		}
		return over
	})
}

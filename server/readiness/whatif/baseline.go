package whatif

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"paas/cluster"
	"paas/scheduler"
)

const (
	// maxSettleRounds bounds the passes for a baseline. Each moves at most 2 replicas to a new node.
	maxSettleRounds = 30
	// settledFor is the age of the replicas and new nodes of a baseline, so that the scheduler waits for none.
	settledFor = time.Hour
)

// baseline is the cluster before a loss. It is not safe for concurrent use, because of its planner.
type baseline struct {
	st      *cluster.State
	now     time.Time
	planner *scheduler.Planner
	roles   Roles
	// unplaced has the scheduler's reasons for the process types that lack replicas.
	unplaced map[process][]string
	// slots has the node of each slot, from slot 1 on: "" without a replica, or finished.
	slots map[process][]cluster.NodeID
	// doubles are the further replicas of slots; see lingers.
	doubles map[process][]*cluster.Allocation
	users   map[cluster.AppName][]*cluster.App // the apps with a link to an app
	volumes map[cluster.NodeID][]*cluster.Volume
}

// finished marks a slot whose replica has exited for good.
const finished cluster.NodeID = "finished"

// process identifies a process type.
type process struct {
	app cluster.AppName
	typ cluster.ProcessType
}

func sortedProcesses[V any](m map[process]V) []process {
	return slices.SortedFunc(maps.Keys(m), func(a, b process) int {
		return cmp.Or(cmp.Compare(a.app, b.app), cmp.Compare(a.typ, b.typ))
	})
}

// newBaseline settles in.State. Replicas move for the sake of the spread only to the added nodes.
func newBaseline(in Input, added map[cluster.NodeID]bool) *baseline {
	b := &baseline{st: in.State, now: in.Now, planner: new(scheduler.Planner), roles: RolesOf(in.State, in.Learners)}
	b.steady(slices.Collect(b.st.Apps()))
	for range maxSettleRounds {
		plan := b.planner.Plan(inputAt(b.st, b.now))
		b.unplaced = reasonsOf(plan)
		place := slices.DeleteFunc(plan.Place, func(p cluster.Placement) bool { return p.Moves != "" && !added[p.Node] })
		next := withPlacements(b.st, place, b.now)
		if next == b.st {
			break
		}
		var changed []*cluster.App
		for _, name := range slices.Sorted(maps.Keys(next.Since(b.st).ChangedApps())) {
			if app := next.LookupApp(name); app != nil {
				changed = append(changed, app)
			}
		}
		b.st = next
		b.steady(changed)
	}
	b.index()
	return b
}

func reasonsOf(plan cluster.Plan) map[process][]string {
	all := map[process][]string{}
	for _, u := range plan.Unplaced {
		all[process{u.App, u.Type}] = u.Summary
	}
	return all
}

// steady removes all that is in progress from apps.
func (b *baseline) steady(apps []*cluster.App) {
	d := b.st.Draft(b.st.Index() + 1)
	for _, app := range apps {
		release, err := b.st.Release(app.Name, app.Current)
		if err != nil || app.Destroying {
			d.RemoveApp(app.Name)
			continue
		}
		if active := b.st.ActiveDeployment(app.Name); active != nil {
			plain, current := *app, *release
			plain.Canary, current.Mounts = nil, nil
			d.RemoveDeployment(active)
			d.PutApp(plain)
			d.PutRelease(current)
		}
		b.steadyReplicas(d, app, release)
	}
	b.st = d.State()
}

// steadyReplicas keeps the newest replica of each wanted slot, as a healthy one of the current release.
func (b *baseline) steadyReplicas(d *cluster.Draft, app *cluster.App, current *cluster.Release) {
	type slot struct {
		typ    cluster.ProcessType
		number int
	}
	all := slices.Collect(b.st.AllocationsOf(app.Name))
	taken, since := make(map[slot]bool, len(all)), b.now.Add(-settledFor)
	for _, a := range slices.Backward(all) {
		s := slot{a.Type, a.Slot}
		if a.Run == nil && !a.Finished() && b.st.NodeLost(a.Node) { // it may hold a volume
			continue
		}
		if taken[s] && b.lingers(a, app, all) {
			continue
		}
		if a.Run != nil || a.Desired != cluster.DesiredRun || !a.Live() && !a.Finished() || taken[s] ||
			a.Slot > app.Quantity(a.Type) || !b.standsFor(a, app, current) {
			d.RemoveAllocation(a)
			continue
		}
		taken[s] = true
		if a.Release == app.Current && a.Generation >= app.Generation[a.Type] && a.Observed.Restarts == 0 &&
			a.Observed.State == cluster.AllocationHealthy && !a.HealthyAt.After(since) {
			continue
		}
		kept := *a
		kept.Release, kept.Generation = app.Current, app.Generation[a.Type]
		if source, err := b.st.Allocation(a.Moves); err != nil || !b.lingers(source, app, all) {
			kept.Moves = "" // otherwise it decides which of the two counts for the zone rule
		}
		if !a.Finished() {
			kept.Observed = cluster.Observation{State: cluster.AllocationHealthy, StartedAt: since, HealthySince: since,
				UsedBytes: a.Observed.UsedBytes}
			kept.HealthyAt = since
		}
		d.PutAllocation(kept)
	}
}

// lingers reports whether a replaced replica keeps running, as it does until its type has enough others.
func (b *baseline) lingers(a *cluster.Allocation, app *cluster.App, all []*cluster.Allocation) bool {
	runs := func(x *cluster.Allocation) bool {
		return x.Type == a.Type && x.Run == nil && x.Desired == cluster.DesiredRun && x.Live() && !b.st.NodeLost(x.Node)
	}
	running := 0
	for _, x := range all {
		running += count(runs(x))
	}
	return runs(a) && running <= app.Quantity(a.Type) && b.st.ActiveDeployment(app.Name) == nil
}

// standsFor reports whether a replica of the current release could have the place of a.
func (b *baseline) standsFor(a *cluster.Allocation, app *cluster.App, current *cluster.Release) bool {
	if app.Generation[a.Type] > a.Generation && len(a.Mounts) != len(b.st.MountsOf(a.App, a.Type)) {
		return false // a volume was just attached or detached
	}
	if a.Release == current.Version {
		return true
	}
	wanted, exists := current.Processes[a.Type]
	own, err := b.st.Release(a.App, a.Release)
	if !exists || err != nil {
		return false
	}
	spare := b.st.Settings().Reserves(own.Processes[a.Type]).Sub(b.st.Settings().Reserves(wanted))
	return spare.MemoryBytes >= 0 && spare.CPUMilli >= 0
}

func (b *baseline) index() {
	b.slots, b.users = map[process][]cluster.NodeID{}, map[cluster.AppName][]*cluster.App{}
	for app := range b.st.Apps() {
		for t, p := range b.release(app.Name).Processes {
			if t != cluster.ProcessRelease && p.Job == nil {
				b.slots[process{app.Name, t}] = make([]cluster.NodeID, app.Quantity(t))
			}
		}
		for _, l := range app.Links {
			b.users[l.To] = append(b.users[l.To], app)
		}
	}
	b.doubles = map[process][]*cluster.Allocation{}
	for a := range b.st.Allocations() {
		p := process{a.App, a.Type}
		switch slots := b.slots[p]; {
		case a.Slot < 1 || a.Slot > len(slots):
		case a.Finished():
			slots[a.Slot-1] = finished
		case b.st.NodeLost(a.Node):
		case slots[a.Slot-1] != "":
			b.doubles[p] = append(b.doubles[p], a)
		default:
			slots[a.Slot-1] = a.Node
		}
	}
	b.volumes = map[cluster.NodeID][]*cluster.Volume{}
	for v := range b.st.Volumes() {
		if v.Attached() && !v.Destroyed {
			b.volumes[v.Node] = append(b.volumes[v.Node], v)
		}
	}
}

// release returns the current release, which every app of a baseline has.
func (b *baseline) release(app cluster.AppName) *cluster.Release {
	r, _ := b.st.Release(app, b.st.LookupApp(app).Current)
	return r
}

func (b *baseline) memoryOf(p process) int64 {
	return b.st.ExpectedClaim(b.release(p.app), p.typ).MemoryBytes
}

// runs reports whether a process type with a volume has its replica on a node that is not lost.
func (b *baseline) runs(p process, lost map[cluster.NodeID]bool) bool {
	slots := b.slots[p]
	return len(slots) > 0 && slots[0] != "" && !lost[slots[0]]
}

// lostVolume returns a volume of p on a node that is lost or already down, or nil.
func (b *baseline) lostVolume(p process, lost map[cluster.NodeID]bool) *cluster.Volume {
	for _, v := range b.st.AttachedTo(p.app, p.typ) {
		if lost[v.Node] || v.Node != "" && b.st.NodeLost(v.Node) {
			return v
		}
	}
	return nil
}

// freeMemory returns the unreserved memory of the nodes that accept replicas.
func (b *baseline) freeMemory() (bytes int64) {
	for n := range b.st.Nodes() {
		if n.Schedulable() && !n.Reserved() {
			bytes += max(0, n.MemoryBytes-b.st.ClaimedOn(n.ID).MemoryBytes)
		}
	}
	return bytes
}

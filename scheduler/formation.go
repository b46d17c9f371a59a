package scheduler

import (
	"cmp"
	"slices"
	"time"

	"paas/cluster"
)

// appView is one app as a pass sees it.
type appView struct {
	app *cluster.App
	// rolling is the deployment that is replacing replicas, or nil.
	rolling *cluster.Deployment
	// canaryOnly is set if the view covers only the app's canary.
	canaryOnly bool
	// target is the release that should run; nil means none.
	target   *cluster.Release
	groups   []*group // by type
	replicas []replica
	releases map[cluster.ReleaseVersion]*cluster.Release
}

// group is one process type of an app.
type group struct {
	typ        cluster.ProcessType
	wanted     int  // slots 1..wanted
	surge      int  // replicas beyond wanted during an update
	placed     int  // replicas that this plan places
	removed    bool // the target release does not have the type
	stopFirst  bool // a slot's replica ends before its successor is placed
	generation uint64
	demand     demand
	volumes    []*cluster.Volume
	held       bool // a replica that excludes g from one of volumes has not ended
	// hostsGuests is set if the placement decides the node of a volume that other apps mount too.
	hostsGuests bool
	replicas    []*replica
	slots       []slot // index 0 is slot 1
	spread      *spread
	// balking are the nodes on which replicas do not get a container: see balked.
	balking map[cluster.NodeID]bool
}

// slot is one wanted place in the formation.
type slot struct {
	keeper  *replica // the up-to-date replica that holds the slot
	cover   *replica // another live replica that serves in the meantime
	last    *replica // the highest attempt
	attempt int      // of last
	// finished is an up-to-date replica that has exited for good, so the slot needs no other.
	finished *replica
}

// replica is an allocation with the facts that this pass has derived for it.
type replica struct {
	a       *cluster.Allocation
	node    *cluster.Node // nil when it is gone for good
	host    int           // the index of node in world.hosts; invalid if node is nil
	rollout cluster.Rollout
	failed  bool // its release failed
	fresh   bool // of the target release and generation
	ready   bool
	readyAt time.Time // when time alone makes it ready; zero: it needs news
	leaving bool      // this plan ends it
	balks   bool      // it does not get a container where it is
	stuck   bool      // it balks, and could run elsewhere
	paired  bool      // it is a primary or its standby
}

// view looks at an app. It is not ok when the release that should run is
// missing: then whatever runs is left alone.
func (p *pass) view(app *cluster.App) (*appView, bool) {
	v := &appView{app: app}
	version := app.Current
	if d := p.state.ActiveDeployment(app.Name); d != nil && d.State == cluster.DeploymentRolling && app.Canary == nil {
		v.rolling, version = d, d.Release
	}
	return v, p.populate(v, version)
}

// populate fills in v's replicas, for the target release version. It returns false if that release is missing.
func (p *pass) populate(v *appView, version cluster.ReleaseVersion) bool {
	v.releases = map[cluster.ReleaseVersion]*cluster.Release{}
	if version != 0 {
		r, err := p.state.Release(v.app.Name, version)
		if err != nil {
			return false
		}
		v.target, v.releases[version] = r, r
	}
	// Filtering afterwards lets the CPU load many allocations at once. Those of a large cluster are not in its cache.
	all := slices.AppendSeq(make([]*cluster.Allocation, 0, 64), p.state.AllocationsOf(v.app.Name))
	all = slices.DeleteFunc(all, func(a *cluster.Allocation) bool { return a.Run != nil })
	allocs := v.own(all)
	v.replicas = make([]replica, len(allocs))
	for i, a := range allocs {
		v.replicas[i] = p.look(v, a)
	}
	v.buildGroups(p.world)
	for _, g := range v.groups {
		p.bind(v, g)
		p.findBalking(g)
		g.fillSlots()
	}
	v.countAttempts(all)
	return true
}

// look makes a replica of an allocation.
func (p *pass) look(v *appView, a *cluster.Allocation) replica {
	rel, seen := v.releases[a.Release]
	if !seen {
		rel, _ = p.state.Release(a.App, a.Release)
		v.releases[a.Release] = rel
	}
	r := replica{a: a, paired: v.app.Pair != nil}
	if i, known := p.world.byID[a.Node]; known {
		r.node, r.host = p.world.hosts[i].node, i
	}
	if rel != nil {
		r.rollout, r.failed = rel.Rollout, rel.State == cluster.ReleaseFailed
	}
	r.fresh = v.target != nil && a.Release == v.target.Version && a.Generation >= v.app.Generation[a.Type]
	r.ready, r.readyAt = p.readiness(&r)
	return r
}

// buildGroups sorts the replicas into the types that are wanted or still there.
func (v *appView) buildGroups(w *world) {
	byType := map[cluster.ProcessType]*group{}
	if v.target != nil {
		for t, process := range v.target.Processes {
			if t == cluster.ProcessRelease || process.Job != nil {
				continue
			}
			byType[t] = &group{
				typ: t, wanted: v.app.Quantity(t), surge: v.target.Rollout.SurgeOf(v.app.Quantity(t)),
				generation: v.app.Generation[t], demand: w.demandOf(v.target, t), stopFirst: v.target.Processes[t].StopFirst,
			}
		}
	}
	for i := range v.replicas {
		r := &v.replicas[i]
		g := byType[r.a.Type]
		if g == nil {
			g = &group{typ: r.a.Type, removed: true}
			byType[r.a.Type] = g
		}
		if g.replicas == nil {
			g.replicas = make([]*replica, 0, min(g.wanted, len(v.replicas)))
		}
		g.replicas = append(g.replicas, r)
		if rel := v.releases[r.a.Release]; rel != nil && r.a.Live() && !g.removed { // also in a rollback to a release without it
			g.stopFirst = g.stopFirst || rel.Processes[g.typ].StopFirst
		}
	}
	for _, g := range byType {
		v.groups = append(v.groups, g)
	}
	slices.SortFunc(v.groups, func(a, b *group) int { return cmp.Compare(a.typ, b.typ) })
}

// fillSlots finds the keeper and the cover of each desired slot.
func (g *group) fillSlots() {
	g.slots = make([]slot, g.wanted)
	for _, r := range g.replicas {
		s := g.slot(r)
		if s == nil {
			continue
		}
		if r.a.Attempt > s.attempt {
			s.last, s.attempt = r, r.a.Attempt
		}
		if r.fresh && r.running() && r.a.Finished() {
			s.finished = r
		}
		if r.sound() && (s.keeper == nil || r.betterThan(s.keeper)) {
			s.keeper = r
		}
	}
	g.findCovers()
}

// findCovers is repeated when replicas leave.
func (g *group) findCovers() {
	for i := range g.slots {
		g.slots[i].cover = nil
	}
	for _, r := range g.replicas {
		s := g.slot(r)
		if s == nil || r == s.keeper || !r.present() {
			continue
		}
		if s.cover == nil || r.betterThan(s.cover) {
			s.cover = r
		}
	}
}

// slot returns the wanted slot of r, or nil.
func (g *group) slot(r *replica) *slot {
	if r.a.Slot < 1 || r.a.Slot > len(g.slots) {
		return nil
	}
	return &g.slots[r.a.Slot-1]
}

// satisfied reports whether every desired slot has an up-to-date replica that is ready or has completed. That includes one
// that a node drain will move later.
func (g *group) satisfied() bool {
	missing := len(g.slots)
	if missing == 0 {
		return true
	}
	done := make([]bool, len(g.slots))
	for _, r := range g.replicas {
		if g.slot(r) != nil && r.fresh && (r.ready || r.running() && r.a.Completed()) && !done[r.a.Slot-1] {
			done[r.a.Slot-1] = true
			missing--
		}
	}
	return missing == 0
}

// running reports whether r should run and this plan leaves it so.
func (r *replica) running() bool { return r.a.Desired == cluster.DesiredRun && !r.leaving }

// lost reports whether r's node is down or gone.
func (r *replica) lost() bool { return r.node == nil || r.node.State == cluster.NodeDown }

// dead reports whether r is over for its agent: nothing of it runs, whatever
// should.
func (r *replica) dead() bool { return r.a.Observed.State.Terminal() }

// present reports whether r runs or will, and can be counted on to be there.
func (r *replica) present() bool { return r.running() && !r.lost() && !r.dead() && !r.stuck }

// evicted reports whether r has to leave its node while that still works. One with a
// volume could run nowhere else: it serves until its node ends.
func (r *replica) evicted() bool {
	return !r.bound() && r.node != nil && (r.node.Draining || !r.node.Apps)
}

// sound reports whether r may keep its slot.
func (r *replica) sound() bool { return r.fresh && r.present() && !r.evicted() && !r.ailing() }

// ailing reports whether r is running, but its agent asks for a replacement. A member of a pair does not listen while
// it waits for its role or copies data, and a replacement would only start that over.
func (r *replica) ailing() bool { return r.a.Observed.Ailing && !r.paired }

// healthy reports whether r's check passes.
func (r *replica) healthy() bool { return r.a.Observed.State == cluster.AllocationHealthy }

// up reports whether r is running and can get requests, regardless of its health check.
func (r *replica) up() bool {
	s := r.a.Observed.State
	return r.present() && (s == cluster.AllocationHealthy || s == cluster.AllocationUnhealthy)
}

// mayServe reports whether a router may know r, or will before a plan commits.
func (r *replica) mayServe() bool {
	switch r.a.Observed.State {
	case cluster.AllocationStarting, cluster.AllocationHealthy, cluster.AllocationUnhealthy:
		return true
	}
	return false
}

// betterThan prefers a serving replica, then the one that is closer to serving, then the other's replacement, then the
// older one.
func (r *replica) betterThan(o *replica) bool {
	if r.ready != o.ready {
		return r.ready
	}
	if r.healthy() != o.healthy() {
		return r.healthy()
	}
	if r.balks != o.balks {
		return o.balks
	}
	if r.ready && r.moves(o) != o.moves(r) {
		return r.moves(o)
	}
	return r.a.Attempt < o.a.Attempt
}

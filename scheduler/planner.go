package scheduler

import (
	"maps"
	"slices"
	"time"

	"paas/cluster"
)

// Planner returns the same plans as Compute, at a cost that is proportional to the changes since its previous call. It
// skips each app that needed no change and whose inputs are still the same.
//
// The zero Planner is ready to use. It is not safe for concurrent use.
type Planner struct {
	world        *world
	now, leading time.Time // of the previous call
	// due are the apps that the next pass plans.
	due map[cluster.AppName]bool
	// onAnyNode are the skipped apps that are due when any node changes, and deadlines those that are due at a time.
	onAnyNode map[cluster.AppName]bool
	deadlines map[cluster.AppName]time.Time
	first     time.Time // the earliest of deadlines
}

// inputs describes what the decisions about an app depend on. They always depend on the app's own records, the volumes
// that it mounts, the nodes of its allocations and volumes, the feature level, and the list of zones. Code that reads
// anything else, or compares the time without calling wake, must record that here.
type inputs struct {
	// volatile is set if the app must be planned in every pass: the plan changes it, or a decision used free capacity,
	// routers' reports or the progress of image pulls.
	volatile bool
	anyNode  bool      // they depend on the records of all nodes
	until    time.Time // they hold until this time; zero means forever
}

// Plan is like Compute.
func (s *Planner) Plan(in Input) cluster.Plan {
	s.update(in)
	var apps []*cluster.App
	for _, name := range sortedKeys(s.due) {
		if app := in.State.LookupApp(name); app != nil {
			apps = append(apps, app)
		}
	}
	p := newPass(in, s.world)
	s.remember(p.run(apps))
	p.wake(s.first)
	return p.plan
}

// update brings the world to the state of in, and adds the apps whose inputs have changed to due.
func (s *Planner) update(in Input) {
	if s.world == nil || in.Now.Before(s.now) || !in.LeadingSince.Equal(s.leading) ||
		in.State.Settings().FeatureLevel != s.world.state.Settings().FeatureLevel {
		*s = Planner{world: newWorld(in.State), due: map[cluster.AppName]bool{}, onAnyNode: map[cluster.AppName]bool{},
			deadlines: map[cluster.AppName]time.Time{}}
		s.markAll()
	}
	s.now, s.leading = in.Now, in.LeadingSince
	d, zones := in.State.Since(s.world.state), s.world.zones
	s.world.update(d)
	maps.Copy(s.due, d.ChangedApps())
	if d.NodesChanged() {
		s.markNodes(d)
	}
	if !slices.EqualFunc(zones, s.world.zones, func(a, b *zone) bool { return a.name == b.name }) {
		s.markAll()
	}
	if !s.first.IsZero() && !s.first.After(in.Now) {
		for app, at := range s.deadlines { // the order does not matter
			if !at.After(in.Now) {
				s.due[app] = true
			}
		}
	}
}

func (s *Planner) markAll() {
	for app := range s.world.state.Apps() {
		s.due[app.Name] = true
	}
}

// markNodes adds the apps that depend on the changed nodes to due.
func (s *Planner) markNodes(d cluster.Diff) {
	changed := map[cluster.NodeID]bool{}
	for n := range cluster.Versions(d.Nodes()) {
		changed[n.ID] = true
	}
	for id := range changed {
		for _, a := range d.New.AllocationsOn(id) {
			s.due[a.App] = true
		}
	}
	for v := range d.New.Volumes() {
		if changed[v.Node] {
			s.due[v.App] = true
			for _, guest := range v.Guests {
				s.due[guest] = true
			}
		}
	}
	maps.Copy(s.due, s.onAnyNode)
}

// remember records when the apps of a pass must be planned again. Apps that are due but not in planned are gone.
func (s *Planner) remember(planned map[cluster.AppName]*inputs) {
	due, rescan := map[cluster.AppName]bool{}, false
	for app := range s.due {
		if at, ok := s.deadlines[app]; ok && at.Equal(s.first) {
			rescan = true
		}
		delete(s.deadlines, app)
		delete(s.onAnyNode, app)
		in := planned[app]
		if in == nil {
			continue
		}
		if in.volatile {
			due[app] = true
			continue
		}
		if in.anyNode {
			s.onAnyNode[app] = true
		}
		if !in.until.IsZero() {
			s.deadlines[app], s.first = in.until, firstDeadline(s.first, in.until)
		}
	}
	s.due = due
	if rescan {
		s.first = time.Time{}
		for _, at := range s.deadlines {
			s.first = firstDeadline(s.first, at)
		}
	}
}

// planApp runs a step for one app, and records its inputs in in.
func (p *pass) planApp(in *inputs, step func()) {
	before := p.decisions()
	p.inputs = in
	step()
	in.volatile = in.volatile || p.decisions() != before
	p.inputs = nil
}

// decisions counts the entries of the plan, and the replicas that wait for a placement.
func (p *pass) decisions() int {
	x := &p.plan
	return len(p.needs) + len(x.Place) + len(x.Drain) + len(x.Stop) + len(x.Forget) + len(x.Deployments) +
		len(x.Relapses) + len(x.RemoveApps) + len(x.Finish) + len(x.Fires) + len(x.Unplaced)
}

// markVolatile makes a Planner plan the current app in the next pass, too.
func (p *pass) markVolatile() {
	if p.inputs != nil {
		p.inputs.volatile = true
	}
}

// firstDeadline returns the earlier of two times, of which a may be zero for none.
func firstDeadline(a, b time.Time) time.Time {
	if a.IsZero() {
		return b
	}
	return cluster.Earlier(a, b)
}

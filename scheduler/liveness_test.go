package scheduler

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
)

// TestEveryAppFinishesOrHasATrueReason differs from TestPromisesHoldInChaos in that nothing is repaired: nodes keep their
// sizes, may stay down or drained, and bad releases stay bad.
func TestEveryAppFinishesOrHasATrueReason(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := newChaos(t)
		actions := c.actions()
		delete(actions, "") // the other property compares the plans of each state
		t.Repeat(actions)
		c.stopFaults()
		c.runToRest()
		for app := range c.state.Apps() {
			if problem := c.unfinished(app); problem != "" {
				t.Fatalf("%s: %s\nunplaced: %+v\n%s", app.Name, problem, c.last.Unplaced, c.dump())
			}
		}
	})
}

// stopFaults lets agents and routers work again. In half of the cases, the nodes that are down return.
func (c *chaos) stopFaults() {
	clear(c.broken)
	clear(c.balk)
	clear(c.lagging)
	clear(c.inFlight)
	if rapid.Bool().Draw(c.t, "nodes return") {
		for _, id := range c.nodes {
			c.set(id, up)
		}
	}
}

// runToRest is like settle, but ends although replicas keep crashing, each time with a new short deadline.
func (s *sim) runToRest() {
	idle := 0 // passes since the last change
	for range 3000 {
		p := s.tick(time.Second)
		idle++
		switch {
		case !p.Empty():
			idle = 0
		case idle <= 6: // agents take a pass for each step
		case p.Next.IsZero() || idle == 60:
			return
		case idle%20 == 0:
			s.now = s.now.Add(time.Hour)
		case p.Next.Sub(s.now) > time.Second:
			s.now = p.Next
		}
		if s.onlyRetries(&p) {
			return
		}
	}
	s.t.Fatalf("the scheduler never rests; last plan %+v\n%s", s.last, s.dump())
}

// onlyRetries reports whether a plan has placed a replica for the 12th time whose current release cannot start. The
// scheduler keeps trying that once per minute.
func (s *sim) onlyRetries(p *cluster.Plan) bool {
	return slices.ContainsFunc(p.Place, func(x cluster.Placement) bool {
		return x.Attempt > 12 && s.fate[release{x.App, x.Release}] == hasNoImage
	})
}

// unfinished returns what is wrong with an app at rest, or "".
func (s *sim) unfinished(app *cluster.App) string {
	if s.state.ActiveDeployment(app.Name) != nil {
		return "its deployment does not end"
	}
	for a := range s.state.AllocationsOf(app.Name) {
		// An excess replica keeps serving in place of a wanted one that does not.
		excess := a.Slot > s.wanted(app, a.Type) && s.servingSlots(app, a.Type) == s.wanted(app, a.Type)
		if !s.state.NodeLost(a.Node) && a.Live() && (app.Destroying || a.Desired != cluster.DesiredRun || excess) {
			return fmt.Sprintf("%s of %s does not end", a.ID, a.Instance())
		}
	}
	for _, t := range []cluster.ProcessType{"web", "worker"} {
		for slot := 1; slot <= s.wanted(app, t) && !app.Destroying; slot++ {
			if problem := s.unfinishedSlot(app, t, slot); problem != "" {
				return fmt.Sprintf("%s.%d %s", t, slot, problem)
			}
		}
	}
	return ""
}

// servingSlots counts the wanted slots of a type that have a serving replica.
func (s *sim) servingSlots(app *cluster.App, t cluster.ProcessType) int {
	slots := map[int]bool{}
	for a := range s.state.AllocationsOf(app.Name) {
		if a.Type == t && a.Slot <= s.wanted(app, t) && s.serving(a) {
			slots[a.Slot] = true
		}
	}
	return len(slots)
}

// unfinishedSlot accepts a slot that has an up-to-date replica which works, or a reason that "paas ps" shows: the
// replica's own failure, a node that is down with its volume, or a lack of room.
func (s *sim) unfinishedSlot(app *cluster.App, t cluster.ProcessType, slot int) string {
	bad, covered := s.fate[release{app.Name, app.Current}] != fine, false
	for a := range s.state.AllocationsOf(app.Name) {
		if a.Type != t {
			continue
		}
		lost := s.state.NodeLost(a.Node)
		current := a.Release == app.Current && a.Generation >= app.Generation[t] && a.Desired == cluster.DesiredRun && !lost
		switch {
		case lost && a.Live() && len(a.Mounts) > 0:
			return ""
		case current && bad: // the other slots wait for it, within the surge
			return ""
		case current && a.Slot == slot && a.Observed.State == cluster.AllocationHealthy:
			return ""
		}
		covered = covered || a.Slot == slot && a.Live() && !lost
	}
	explained := slices.ContainsFunc(s.last.Unplaced, func(u cluster.Unplaced) bool {
		return u.App == app.Name && u.Type == t && (u.Slot == slot || covered) && len(u.Reasons) > 0
	})
	if !explained {
		return "is not up to date and healthy, and has no reason"
	}
	if node := s.nodeWithRoom(app, t); node != "" {
		return "is said to fit nowhere, but " + node
	}
	return ""
}

// nodeWithRoom describes a node that could take another replica of a type, or returns "". The memory of the type's
// outdated replicas counts as free, because those are there to be replaced.
func (s *sim) nodeWithRoom(app *cluster.App, t cluster.ProcessType) string {
	free, inZone, needs := map[cluster.NodeID]int64{}, map[string]int{}, s.needs(app.Name, app.Current, t)
	volumes := s.state.AttachedTo(app.Name, t)
	var open []*cluster.Node
	for n := range s.state.Nodes() {
		if n.Schedulable() && !slices.ContainsFunc(volumes, func(v *cluster.Volume) bool { return v.Node != "" && v.Node != n.ID }) {
			open, free[n.ID], inZone[n.Zone] = append(open, n), n.MemoryBytes, 0
		}
	}
	for a := range s.state.Allocations() {
		n, _ := s.state.Node(a.Node)
		own := a.App == app.Name && a.Type == t
		if !a.Live() || own && (a.Release != app.Current || a.Generation < app.Generation[t]) {
			continue
		}
		free[a.Node] -= s.needs(a.App, a.Release, a.Type)
		if _, live := inZone[n.Zone]; live && own && n.State == cluster.NodeUp && !n.Draining {
			inZone[n.Zone]++
		}
	}
	for _, n := range open {
		emptiest := !slices.ContainsFunc(open, func(o *cluster.Node) bool { return inZone[o.Zone] < inZone[n.Zone] })
		if emptiest && free[n.ID] >= needs {
			return fmt.Sprintf("%s has %d MiB for it", n.ID, free[n.ID]/mib)
		}
	}
	return ""
}

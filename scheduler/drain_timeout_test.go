package scheduler

import (
	"slices"
	"testing"
	"time"

	"paas/cluster"
)

func TestADrainWaitsForTheAppsTimeoutUnlessASlotIsEmpty(t *testing.T) {
	for wanted, limit := range map[int]time.Duration{1: 5 * time.Minute, 2: cluster.DefaultDrain} {
		s := newSim(t)
		s.node("h1", "a", func(n *cluster.Node) { n.Router = true })
		app := s.app("blog", formation{"web": 2})
		s.deploy(app, fine, "web")
		s.settle()
		s.setApp(app, func(a *cluster.App) { a.Traffic = &cluster.TrafficRules{Timeout: 5 * time.Minute} })
		s.scale(app, "web", wanted)
		a := s.find(app, "web.2")
		s.change(func(d *cluster.Draft) { s.move(d, a.ID, cluster.DesiredDrain, cluster.DesiredRun) })
		for _, after := range []time.Duration{limit - time.Second, limit} {
			in := s.input()
			in.Now = in.Now.Add(after)
			in.Routers = map[cluster.NodeID]cluster.RouterStatus{a.Node: {Index: in.State.Index(), InFlight: map[cluster.AllocationID]int{a.ID: 1}}}
			if stops := slices.Contains(Compute(in).Stop, a.ID); stops != (after == limit) {
				t.Errorf("with %d wanted, after %s: stops is %t", wanted, after, stops)
			}
		}
	}
}

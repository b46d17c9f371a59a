package scheduler

import (
	"testing"

	"paas/cluster"
)

func TestAFinishedReplicaKeepsItsSlotWhateverHappensToItsNode(t *testing.T) {
	for _, end := range []cluster.Observation{
		{State: cluster.AllocationStopped, Result: cluster.RunSucceeded},
		{State: cluster.AllocationFailed, Result: cluster.RunFailed},
	} {
		s := newSim(t)
		s.node("h1", "a")
		s.node("h2", "b")
		app := s.app("blog", formation{"seed": 1})
		s.deploy(app, fine, "seed")
		s.settle()
		a := s.find(app, "seed.1")
		end.StartedAt = a.Observed.StartedAt
		s.observe(a, end)
		for i, change := range []func(){
			func() {},
			func() { s.set(a.Node, func(n *cluster.Node) { n.Draining = true }) },
			func() { s.set(a.Node, func(n *cluster.Node) { n.State = cluster.NodeDown }) },
			func() { s.change(func(d *cluster.Draft) { d.RemoveNode(a.Node) }) },
		} {
			change()
			if plan := Compute(s.input()); len(plan.Place)+len(plan.Stop) > 0 || !plan.Next.IsZero() {
				t.Errorf("%s, change %d: %+v", end.Result, i, plan)
			}
		}
		s.restart(app, "seed")
		if plan := Compute(s.input()); len(plan.Place) != 1 || len(plan.Stop) != 1 {
			t.Errorf("%s, after a restart: %+v", end.Result, plan)
		}
	}
}

package scheduler

import (
	"testing"
	"time"

	"paas/cluster"
)

func sized(limitMiB, reservedMiB int64) cluster.Release {
	return cluster.Release{Processes: map[cluster.ProcessType]cluster.Process{
		"web": {MemoryBytes: limitMiB << 20, ReservedBytes: reservedMiB << 20, CPUMilli: cluster.DefaultCPUMilli}}}
}

func (s *sim) uses(app cluster.AppName, mib int64) {
	for a := range s.state.AllocationsOf(app) {
		o := a.Observed
		o.UsedBytes = mib << 20
		s.observe(a, o)
	}
}

func TestAReplicaCanBeReplacedOnANodeThatHasShrunk(t *testing.T) {
	for name, c := range map[string]struct {
		mib  int64
		how  fate
		want cluster.ReleaseVersion
	}{"same size": {100, fine, 2}, "smaller": {50, fine, 2}, "larger": {120, fine, 1}, "smaller and broken": {50, crashes, 1}} {
		t.Run(name, func(t *testing.T) {
			s := newSim(t)
			node := s.node("n1", "a", memory(300))
			for _, app := range []cluster.AppName{"blog", "shop", "wiki"} {
				s.deployRelease(s.app(app, formation{"web": 1}), fine, sized(100, 0))
			}
			s.settle()
			s.set(node, memory(150))
			s.shrunk = true
			s.deployRelease("blog", c.how, sized(c.mib, 0))
			s.settle()
			if got := s.state.LookupApp("blog").Current; got != c.want || s.serves("blog") != 1 {
				t.Errorf("%s is live\n%s", got, s.dump())
			}
		})
	}
}

func TestPlacementCountsTheUseAboveAReservation(t *testing.T) {
	s := newSim(t)
	s.node("n1", "a", memory(640))
	for _, app := range []cluster.AppName{"blog", "shop"} {
		s.deployRelease(s.app(app, formation{"web": 1}), fine, sized(512, 32))
	}
	s.settle()
	for _, c := range []struct{ used, blog, shop int }{{16, 18, 18}, {192, 2, 13}, {512, 0, 3}} {
		s.uses("blog", int64(c.used))
		blog, shop := Room(s.state, s.state.LookupApp("blog"))["web"], Room(s.state, s.state.LookupApp("shop"))["web"]
		if blog != c.blog || shop != c.shop {
			t.Errorf("%+v: there is room for %d and %d", c, blog, shop)
		}
	}
	s.uses("shop", 200)
	s.restart("shop", "web")
	s.until("shop has restarted", func() bool { return s.serves("shop") == 1 && s.find("shop", "web.1").Attempt == 2 })
}

func TestAReplicaAboveItsRestartThresholdServesUntilItsSuccessorDoes(t *testing.T) {
	s := newSim(t)
	s.node("n1", "a", memory(500))
	s.deployRelease(s.app("blog", formation{"web": 1}), fine, sized(512, 32))
	s.settle()
	old := s.find("blog", "web.1")
	o := old.Observed
	o.UsedBytes, o.Ailing = 400<<20, true
	s.observe(old, o)
	s.acknowledge()
	s.until("it is replaced", func() bool {
		if s.serves("blog") == 0 {
			t.Fatalf("nothing serves\n%s", s.dump())
		}
		_, gone := s.state.Allocation(old.ID)
		return gone != nil
	})
}

func TestAStoppedAppStartsAgainAfterOthersHaveGrown(t *testing.T) {
	s := newSim(t)
	s.node("n1", "a", memory(640))
	s.deployRelease(s.app("blog", formation{"web": 1}), fine, sized(512, 32))
	s.deployRelease(s.app("shop", formation{"web": 1}), fine, sized(256, 0))
	s.settle()
	s.scale("shop", "web", 0)
	s.settle()
	s.uses("blog", 512)
	s.scale("shop", "web", 2)
	s.elapse(time.Minute, time.Second)
	if s.serves("shop") != 1 {
		t.Errorf("want only the first replica\n%s", s.dump())
	}
}

func TestAHealthyReplicaIsNotStoppedForASuccessorThatCannotStart(t *testing.T) {
	s := full(t, 1)
	old := s.find("blog", "web.1")
	s.set(old.Node, func(n *cluster.Node) { n.Cordoned = true })
	o := old.Observed
	o.Ailing = true
	s.observe(old, o)
	s.elapse(time.Minute, time.Second)
	if s.serves("blog") != 1 {
		t.Errorf("nothing serves\n%s", s.dump())
	}
}

func TestASuccessorThatFitsInItsPredecessorsPlaceIsNotCalledUnplaced(t *testing.T) {
	s := newSim(t)
	s.node("n1", "a", memory(150))
	r := sized(100, 0)
	web := r.Processes["web"]
	web.StopFirst = true
	r.Processes["web"] = web
	s.deployRelease(s.app("blog", formation{"web": 1}), fine, r)
	s.settle()
	id := s.deployRelease("blog", fine, r)
	s.until("it is replaced", func() bool {
		if len(s.last.Unplaced) > 0 {
			t.Fatalf("%+v\n%s", s.last.Unplaced, s.dump())
		}
		return s.deployment(id).State == cluster.DeploymentSucceeded
	})
}

func TestTwoSuccessorsDoNotShareTheRoomOfOnePredecessor(t *testing.T) {
	s := newSim(t)
	node := s.node("n1", "a", memory(200))
	s.deployRelease(s.app("blog", formation{"web": 2}), fine, sized(100, 0))
	s.settle()
	end := func(instance string, state cluster.AllocationState) {
		id := s.find("blog", instance).ID
		s.change(func(d *cluster.Draft) { s.move(d, id, cluster.DesiredStop, cluster.DesiredRun) })
		stopping, _ := s.state.Allocation(id)
		s.observe(stopping, cluster.Observation{State: state})
	}
	end("web.1", cluster.AllocationFailed)
	s.scale("blog", "web", 3)
	s.change(func(d *cluster.Draft) { // it gets the room of web.1
		s.commitPlacement(d, cluster.Placement{App: "blog", Type: "web", Slot: 3, Attempt: 1, Release: 1, Node: node})
	})
	end("web.2", cluster.AllocationStopped)
	if plan := s.decide(); len(plan.Place) != 1 {
		t.Errorf("want one placement, got %+v", plan.Place)
	}
}

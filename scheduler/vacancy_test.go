package scheduler

import (
	"testing"
	"time"

	"paas/cluster"
)

// duringAnUpdate is a node with room for some replicas, on which the app "other" is being updated next to blog. Its old
// replica has been told to stop, and still holds its place.
func duringAnUpdate(t *testing.T, places int64) *sim {
	t.Helper()
	s := full(t, 1)
	s.set("n1", memory(places*100))
	s.app("other", formation{"web": 1})
	s.deploy("other", fine, "web")
	s.settle()
	old := s.find("other", "web.1").ID
	s.deploy("other", fine, "web")
	s.until("the old replica stops", func() bool {
		a, err := s.state.Allocation(old)
		return err == nil && a.Desired == cluster.DesiredStop
	})
	return s
}

func TestAnUpdateWaitsForTheRoomOfAStoppingReplica(t *testing.T) {
	for name, update := range map[string]func(*sim){
		"deploy":  func(s *sim) { s.deploy("blog", fine, "web") },
		"restart": func(s *sim) { s.restart("blog", "web") },
	} {
		t.Run(name, func(t *testing.T) {
			s := duringAnUpdate(t, 3)
			update(s)
			if p := s.decide(); len(p.Drain)+len(p.Stop)+len(p.Unplaced) > 0 {
				t.Fatalf("the plan does not wait: %+v", p)
			}
			for range 100 {
				s.tick(time.Second)
				if s.serves("blog") == 0 {
					t.Fatalf("blog is down\n%s", s.dump())
				}
			}
			if a := s.find("blog", "web.1"); a.Attempt != 2 || a.Observed.State != cluster.AllocationHealthy {
				t.Errorf("the update has not finished\n%s", s.dump())
			}
		})
	}
}

func TestAnUpdateStopsWaitingForRoom(t *testing.T) {
	for name, c := range map[string]struct{ deadline, want time.Duration }{
		"the other replica is overdue":    {time.Hour, VacancyPatience},
		"half of the deadline has passed": {20 * time.Second, 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			s := duringAnUpdate(t, 3)
			id := s.deployRelease("blog", fine, cluster.Release{Rollout: cluster.Rollout{Deadline: c.deadline},
				Processes: map[cluster.ProcessType]cluster.Process{"web": process(100)}})
			p := s.decide()
			if waits := p.Next.Sub(s.now); len(p.Drain) > 0 || waits != c.want {
				t.Fatalf("the plan waits for %s, want %s: %+v", waits, c.want, p)
			}
			s.now = p.Next // the agent has done nothing
			if p := s.decide(); len(p.Drain) != 1 {
				t.Fatalf("no room is made: %+v", p)
			}
			s.settle()
			if s.deployment(id).State != cluster.DeploymentSucceeded {
				t.Errorf("the rollout has not succeeded\n%s", s.dump())
			}
		})
	}
}

func TestAnUpdateDoesNotWaitForRoomThatASuccessorGets(t *testing.T) {
	s := duringAnUpdate(t, 2)
	s.deploy("blog", fine, "web")
	if p := s.decide(); len(p.Drain) != 1 {
		t.Errorf("no room is made: %+v", p)
	}
}

func TestTheWaitForRoomDoesNotCountTowardsTheDeadline(t *testing.T) {
	for name, endWait := range map[string]func(*sim){
		"the room is free":        func(s *sim) { s.now = s.now.Add(29 * time.Second); s.agents(); s.agents() },
		"the old one stops first": func(s *sim) { s.now = s.last.Next },
	} {
		t.Run(name, func(t *testing.T) {
			s := duringAnUpdate(t, 3)
			id := s.deployRelease("blog", fine, cluster.Release{Rollout: cluster.Rollout{Deadline: time.Minute},
				Processes: map[cluster.ProcessType]cluster.Process{"web": process(100)}})
			s.decide()
			endWait(s)
			if p := s.decide(); len(p.Place)+len(p.Drain) != 1 {
				t.Fatalf("the wait has not ended: %+v", p)
			}
			s.now = s.now.Add(59 * time.Second)
			s.decide()
			s.settle()
			if s.deployment(id).State != cluster.DeploymentSucceeded {
				t.Errorf("the rollout has ended with %+v", s.deployment(id).Failure)
			}
		})
	}
}

func TestTheWaitForRoomFollowsTheLeadersClock(t *testing.T) {
	for name, c := range map[string]struct {
		jump   time.Duration
		drains int
	}{"after a time without a leader": {time.Hour, 0}, "after the clock was set back": {-time.Hour, 1}} {
		t.Run(name, func(t *testing.T) {
			s := duringAnUpdate(t, 3)
			s.now = s.now.Add(c.jump)
			s.lead()
			s.restart("blog", "web")
			if p := s.decide(); len(p.Drain) != c.drains {
				t.Errorf("want %d drains: %+v", c.drains, p)
			}
		})
	}
}

package scheduler

import (
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

func withOptions(c cluster.Container, check cluster.Check) cluster.Release {
	p := process(100)
	p.Container, p.Check = &c, check
	return cluster.Release{Processes: map[cluster.ProcessType]cluster.Process{"main": p}}
}

func TestOnlyTheFirstDeploymentToleratesCrashes(t *testing.T) {
	for _, c := range []struct {
		first    bool
		restarts int
		state    cluster.AllocationState
		fails    bool
	}{
		{true, 3, cluster.AllocationBackoff, false}, {true, 3, cluster.AllocationStarting, false},
		{true, 4, cluster.AllocationBackoff, true}, {true, 1, cluster.AllocationFailed, true}, {false, 1, cluster.AllocationBackoff, true},
	} {
		s := newSim(t)
		s.node("h1", "a", func(n *cluster.Node) { n.FeatureLevel = cluster.LevelProjects })
		app := s.app("db", formation{"main": 1})
		if !c.first {
			s.deploy(app, fine, "main")
			s.settle()
		}
		s.deployRelease(app, fine, withOptions(cluster.Container{FirstRestarts: 3}, cluster.Check{}))
		s.decide()
		for a := range s.state.AllocationsOf(app) {
			if a.Observed.StartedAt.IsZero() {
				s.observe(a, cluster.Observation{State: c.state, Restarts: c.restarts, ContainerID: "c", StartedAt: s.now})
			}
		}
		p := Compute(s.input())
		if failed := len(p.Deployments) > 0 && p.Deployments[0].State == cluster.DeploymentFailed; failed != c.fails {
			t.Errorf("%+v: %+v", c, p.Deployments)
		}
	}
}

func TestARolloutWaitsForTheBootLimitOfAService(t *testing.T) {
	r := withOptions(cluster.Container{}, cluster.Check{Kind: cluster.CheckImage, Boot: 5 * time.Minute})
	if got := rolloutPatience(&r); got < 6*time.Minute {
		t.Errorf("it waits %s", got)
	}
	r.Rollout.Deadline = time.Minute
	if rolloutPatience(&r) != time.Minute {
		t.Errorf("with a deadline it waits %s", rolloutPatience(&r))
	}
}

func TestOlderNodesGetNoOptionsOrFiles(t *testing.T) {
	files := cluster.Release{Processes: map[cluster.ProcessType]cluster.Process{"main": process(100)}, Files: make([]cluster.ReleaseFile, 1)}
	for _, r := range []cluster.Release{withOptions(cluster.Container{}, cluster.Check{}), files} {
		s := newSim(t)
		s.node("old", "a", func(n *cluster.Node) { n.FeatureLevel = cluster.LevelProjects - 1 })
		s.deployRelease(s.app("db", formation{"main": 1}), fine, r)
		p := Compute(s.input())
		if len(p.Place) > 0 || len(p.Deployments) != 1 || !strings.Contains(p.Deployments[0].Failure.Message, "must be upgraded") {
			t.Errorf("plan %+v", p)
		}
	}
}

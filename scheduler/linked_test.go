package scheduler

import (
	"slices"
	"testing"
	"time"

	"paas/cluster"
)

func TestCrashesDoNotCountDuringTheFirstStartOfALinkedApp(t *testing.T) {
	const starting, backoff = cluster.AllocationStarting, cluster.AllocationBackoff
	ended := func(state cluster.DeploymentState, ago time.Duration) func(*sim) {
		return func(s *sim) {
			s.change(func(d *cluster.Draft) {
				d.PutDeployment(cluster.Deployment{ID: "d-0", App: "db", State: state, FinishedAt: s.now.Add(-ago)})
			})
		}
	}
	rolling := func(typ cluster.ProcessType, restarts int) func(*sim) {
		return func(s *sim) {
			s.scale("db", typ, 1)
			s.deploy("db", fine, typ)
			s.decide()
			for a := range s.state.AllocationsOf("db") {
				s.observe(a, cluster.Observation{State: starting, Restarts: restarts})
			}
		}
	}
	for name, c := range map[string]struct {
		linked func(*sim)
		state  cluster.AllocationState
		fails  bool
	}{
		"it is not being deployed": {func(*sim) {}, backoff, true},
		"it is being pulled": {func(s *sim) {
			s.change(func(d *cluster.Draft) { d.PutBuild(cluster.Build{ID: "b-1", App: "db", State: cluster.BuildRunning}) })
		}, backoff, false},
		"it is starting":           {rolling("main", 0), backoff, false},
		"it crashes too":           {rolling("main", 1), backoff, true},
		"it is a website":          {rolling("web", 0), backoff, true},
		"it has failed":            {ended(cluster.DeploymentFailed, 0), backoff, true},
		"it has just become ready": {ended(cluster.DeploymentSucceeded, 10*time.Second), backoff, false},
		"a later start runs":       {ended(cluster.DeploymentSucceeded, 90*time.Second), starting, false},
		"a later start crashes":    {ended(cluster.DeploymentSucceeded, 90*time.Second), backoff, true},
		"it was ready before":      {ended(cluster.DeploymentSucceeded, time.Hour), starting, true},
		"the deadline has passed":  {func(s *sim) { rolling("main", 0)(s); s.now = s.now.Add(time.Hour) }, backoff, true},
	} {
		s := newSim(t)
		s.node("h1", "a", func(n *cluster.Node) { n.FeatureLevel = cluster.LevelProjects })
		app, db := s.app("worker", formation{"main": 1}), s.app("db", formation{})
		s.setApp(app, func(a *cluster.App) { a.Links = []cluster.Link{{To: db}} })
		id := s.deployRelease(app, fine, withOptions(cluster.Container{FirstRestarts: 3}, cluster.Check{Boot: 5 * time.Minute}))
		s.decide()
		for a := range s.state.AllocationsOf(app) {
			s.observe(a, cluster.Observation{State: starting, ContainerID: "c", StartedAt: s.now})
		}
		s.now = s.now.Add(3 * time.Minute)
		c.linked(s)
		for a := range s.state.AllocationsOf(app) {
			s.observe(a, cluster.Observation{State: c.state, Restarts: 7, ContainerID: "c", StartedAt: s.now})
		}
		updates := Compute(s.input()).Deployments
		if slices.ContainsFunc(updates, func(u cluster.DeploymentUpdate) bool { return u.ID == id && u.Failure != nil }) != c.fails {
			t.Errorf("%s: %+v", name, updates)
		}
	}
}

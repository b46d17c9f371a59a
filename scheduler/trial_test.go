package scheduler

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
)

// soon is the time for which a release that diesSoon is healthy.
const soon = 3 * time.Second

// crashed returns an agent's observation of a crashed replica.
func crashed(o cluster.Observation) cluster.Observation {
	o.State, o.Restarts, o.ExitCode, o.Reason = cluster.AllocationBackoff, o.Restarts+1, 3, "exited with code 3 after 3s"
	o.HealthySince, o.Address = time.Time{}, ""
	return o
}

// commitRelapse rolls a release back as the store does, and checks the plan: a release is rolled back once, while it
// serves, to an earlier release that did not fail.
func (s *sim) commitRelapse(d *cluster.Draft, u cluster.DeploymentUpdate) {
	s.t.Helper()
	x := *s.deployment(u.ID)
	app, err := d.State().App(x.App)
	if err != nil {
		s.t.Fatal(err)
	}
	was, err := d.State().Release(x.App, x.Release)
	if err != nil {
		s.t.Fatal(err)
	}
	back, err := d.State().Release(x.App, x.From)
	if err != nil {
		s.t.Fatal(err)
	}
	id := release{x.App, x.Release}
	if slices.Contains(s.relapsed, id) || slices.Contains(s.relapsed, release{x.App, x.From}) ||
		back.State != cluster.ReleaseSucceeded || app.Current != x.Release || x.From >= x.Release {
		s.t.Fatalf("%s goes back from %s to %s, which has %s; taken back before: %v\n%s", x.App, x.Release, x.From,
			back.State, s.relapsed, s.dump())
	}
	s.relapsed = append(s.relapsed, id)
	x.State, x.Failure, x.FinishedAt = u.State, u.Failure, s.now
	a, r := *app, *was
	a.Current, r.State = x.From, cluster.ReleaseFailed
	d.PutDeployment(x)
	d.PutApp(a)
	d.PutRelease(r)
}

// end crashes the replica of an instance.
func (s *sim) end(instance string) {
	a := s.find("blog", instance)
	s.observe(a, crashed(a.Observed))
}

func TestCrashingReleaseIsRolledBack(t *testing.T) {
	web, both := []cluster.ProcessType{"web"}, []cluster.ProcessType{"web", "worker"}
	for _, c := range []struct {
		name   string
		types  []cluster.ProcessType
		scale  formation
		happen func(s *sim)
		back   bool
	}{
		{"its only replica ends", web, formation{"web": 1}, func(s *sim) { s.end("web.1") }, true},
		{"the same under a new leader", web, formation{"web": 1}, func(s *sim) { s.end("web.1"); s.lead() }, true},
		{"one of three ends", web, formation{"web": 3}, func(s *sim) { s.end("web.2") }, false},
		{"one of three ends twice", web, formation{"web": 3}, func(s *sim) { s.end("web.2"); s.end("web.2") }, true},
		{"all of three end", web, formation{"web": 3}, func(s *sim) { s.end("web.1"); s.end("web.2"); s.end("web.3") }, true},
		{"a worker ends twice", both, formation{"web": 1, "worker": 1}, func(s *sim) { s.end("worker.1"); s.end("worker.1") }, false},
		{"the worker of an app without web ends", []cluster.ProcessType{"worker"}, formation{"worker": 1},
			func(s *sim) { s.end("worker.1") }, true},
		{"its check fails", web, formation{"web": 1}, func(s *sim) {
			a := s.find("blog", "web.1")
			o := a.Observed
			o.State = cluster.AllocationUnhealthy
			s.observe(a, o)
		}, false},
		{"its host is down", web, formation{"web": 1}, func(s *sim) { s.end("web.1"); s.set("n1", down) }, false},
		{"it ends at last", web, formation{"web": 1}, func(s *sim) { s.now = s.now.Add(cluster.TrialTime); s.end("web.1") }, false},
		{"the release before did badly", web, formation{"web": 1}, func(s *sim) {
			s.change(func(d *cluster.Draft) {
				for x := range s.state.Deployments("blog") {
					changed := *x
					changed.Returns = false
					d.PutDeployment(changed)
				}
			})
			s.end("web.1")
		}, false},
		{"the release before is gone", web, formation{"web": 1}, func(s *sim) {
			s.change(func(d *cluster.Draft) { d.RemoveRelease("blog", 1) })
			s.end("web.1")
		}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := settled(t, c.scale, c.types...)
			id := s.deploy("blog", fine, c.types...)
			s.until("v2 is live", func() bool { return s.deployment(id).State.Ended() })
			s.settle()
			c.happen(s)
			p := Compute(s.input())
			if got := len(p.Relapses) == 1; got != c.back {
				t.Fatalf("taken back: %t, want %t\n%s", got, c.back, s.dump())
			}
			if c.back && (p.Relapses[0].ID != id || p.Relapses[0].Failure.Code != cluster.CodeRelapsed ||
				p.Relapses[0].Failure.ExitCode != 3) {
				t.Errorf("taken back for %+v", p.Relapses[0])
			}
		})
	}
}

func TestPreviousReleaseServesImmediately(t *testing.T) {
	s := settled(t, formation{"web": 1}, "web")
	s.now = s.now.Add(time.Hour)
	id := s.deploy("blog", diesSoon, "web")
	s.until("v2 is live", func() bool { return s.deployment(id).State == cluster.DeploymentSucceeded })
	s.until("v2 ends", func() bool { return len(s.relapsed) == 1 })
	ended := s.now
	s.until("v1 serves", func() bool {
		return slices.Equal(s.run("blog"), []string{"web.1 v1"}) && s.find("blog", "web.1").Observed.State == cluster.AllocationHealthy
	})
	if took := s.now.Sub(ended); took > time.Second {
		t.Errorf("v1 serves %v after v2 ended", took)
	}
	s.settle()
	wantRuns(t, s, "web.1 v1")
}

// If several releases in a row crash soon, all are rolled back, even if that takes longer than one trial.
func TestInterruptedTrialRestarts(t *testing.T) {
	for _, count := range []int{2, int(cluster.TrialTime/soon) + 3} {
		s := settled(t, formation{"web": 1}, "web")
		s.now = s.now.Add(time.Hour)
		var want []release
		for range count {
			id := s.deploy("blog", diesSoon, "web")
			s.until("it is live", func() bool { return s.deployment(id).State.Ended() })
			want = slices.Insert(want, 0, release{"blog", s.deployment(id).Release})
		}
		s.elapse(2*time.Minute, 200*time.Millisecond)
		wantRuns(t, s, "web.1 v1")
		if !slices.Equal(s.relapsed, want) {
			t.Errorf("rolled back: %v, want %v", s.relapsed, want)
		}
	}
}

// TestReleasesAreRolledBackOnce: whatever crashes and however often the leader changes, the app
// ends on a release that stays up, if it ever had one. commitRelapse checks each step.
func TestReleasesAreRolledBackOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t)
		s.node("n1", "a")
		s.app("blog", formation{"web": rapid.IntRange(1, 3).Draw(t, "web")})
		s.deploy("blog", fine, "web")
		s.settle()
		t.Repeat(map[string]func(*rapid.T){
			"deploy": func(t *rapid.T) {
				if s.state.ActiveDeployment("blog") == nil {
					s.deploy("blog", rapid.SampledFrom([]fate{fine, crashes, diesSoon, diesSoon}).Draw(t, "fate"), "web")
				}
			},
			"seconds": func(t *rapid.T) {
				for range rapid.IntRange(1, 80).Draw(t, "steps") {
					s.tick(100 * time.Millisecond)
				}
			},
			"lead": func(*rapid.T) { s.lead() },
		})
		s.elapse(2*time.Minute, 200*time.Millisecond)
		app, err := s.state.App("blog")
		if err != nil {
			t.Fatal(err)
		}
		if s.fate[release{"blog", app.Current}] != fine {
			t.Fatalf("%s serves, and dies all the time; taken back: %v\n%s", app.Current, s.relapsed, s.dump())
		}
	})
}

package scheduler

import (
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"paas/cluster"
)

// commitCanary applies u to an app's canary as the store does. It reports whether u was only about the canary.
func (s *sim) commitCanary(d *cluster.Draft, u cluster.DeploymentUpdate) bool {
	s.t.Helper()
	x := *s.deployment(u.ID)
	app, err := d.State().App(x.App)
	if err != nil {
		s.t.Fatal(err)
	}
	if app.Canary == nil || app.Canary.Release != x.Release {
		if u.Canary != cluster.CanaryNone {
			s.t.Fatalf("the canary of %s moves on to %d, and there is none\n%s", x.Release, u.Canary, s.dump())
		}
		return false
	}
	a := *app
	if u.Canary == cluster.CanaryServes {
		c := *app.Canary
		if !c.Since.IsZero() {
			s.t.Fatalf("the canary of %s begins twice", x.Release)
		}
		c.Since = s.now
		a.Canary = &c
	} else if u.Canary == cluster.CanaryEnds || u.State.Ended() {
		a.Canary = nil
	}
	d.PutApp(a)
	if u.State.Ended() {
		for r := range d.State().AllocationsOf(x.App) {
			if r.Release == x.Release && r.Routed() {
				s.move(d, r.ID, cluster.DesiredDrain, cluster.DesiredRun)
			}
		}
	}
	if u.Canary != cluster.CanaryNone {
		x.ProgressAt, x.Canary = s.now, u.Verdict
		d.PutDeployment(x)
	}
	return u.Canary != cluster.CanaryNone
}

// canary begins the deployment of a release as a canary of some percent.
func (s *sim) canary(how fate, percent int, types ...cluster.ProcessType) cluster.DeploymentID {
	id := s.deploy("blog", how, types...)
	s.setApp("blog", func(a *cluster.App) {
		a.Canary = &cluster.Canary{Release: a.Latest, Percent: percent}
	})
	return id
}

// count sets the routers' statistics for blog's canary.
func (s *sim) count(fresh, old cluster.ResponseStats) {
	app, err := s.state.App("blog")
	if err != nil {
		s.t.Fatal(err)
	}
	s.counted = map[cluster.AppName]cluster.Comparison{"blog": {App: "blog", Release: app.Latest, New: fresh, Old: old}}
}

// onCanary reports whether blog's canary gets requests.
func (s *sim) onCanary() bool {
	app, _ := s.state.App("blog")
	return app.Canary != nil && !app.Canary.Since.IsZero()
}

func TestCanaryRunsAlongsideFullFormation(t *testing.T) {
	s := settled(t, formation{"web": 3, "worker": 1}, "web", "worker")
	s.canary(fine, 50, "web", "worker")
	s.until("the canary serves", s.onCanary)
	wantRuns(t, s, "web.1 v1", "web.1 v2", "web.2 v1", "web.2 v2", "web.3 v1", "worker.1 v1")
	rt := s.state.Routes().Routes
	if len(rt) != 1 || rt[0].Canary == nil || rt[0].Canary.Percent != 50 || len(rt[0].Canary.Allocations) != 2 ||
		len(rt[0].Upstreams) != 5 {
		t.Errorf("routers are told %+v", rt)
	}
	s.scale("blog", "web", 5) // the new release gets its part of it
	s.until("it is scaled", func() bool { return len(s.run("blog")) == 5+3+1 })
	wantRuns(t, s, "web.1 v1", "web.1 v2", "web.2 v1", "web.2 v2", "web.3 v1", "web.3 v2", "web.4 v1", "web.5 v1", "worker.1 v1")
}

func TestCanaryOutcomes(t *testing.T) {
	good, bad := responses(400, 1, time.Millisecond), responses(400, 40, time.Millisecond)
	most := responses(3600, 4, time.Millisecond)
	for _, c := range []struct {
		name    string
		how     fate
		happen  func(s *sim)
		serves  string // in the end
		verdict string // or the failure's message
		within  time.Duration
	}{
		{"it does as well", fine, func(s *sim) { s.count(good, most) }, "v2",
			"0.25% of 400 requests failed, compared with 0.11% for v1", 6 * time.Minute},
		{"no request comes", fine, func(*sim) {}, "v2", "no requests to evaluate", 6 * time.Minute},
		{"it does worse", fine, func(s *sim) { s.count(bad, most) }, "v1", "10% of 400 requests failed, compared with 0.11% for v1", 2 * time.Second},
		{"it does worse under a new leader", fine, func(s *sim) { s.lead(); s.count(bad, most) }, "v1", "10% of 400", 2 * time.Second},
		{"a leader comes at its end, who has heard nothing yet", fine, func(s *sim) {
			s.now = s.now.Add(cluster.DefaultCanaryTime)
			s.lead()
			s.tick(time.Second)
			s.count(bad, most)
		}, "v1", "10% of 400", 3 * time.Second},
		{"it crashes", diesSoon, func(*sim) {}, "v1", "exited with code 3", 5 * time.Second},
		{"it never starts", crashes, nil, "v1", "exited with code 1", 5 * time.Second},
		{"the app is scaled to zero", fine, func(s *sim) { s.scale("blog", "web", 0) }, "v2", "web is scaled to 0", 5 * time.Second},
		{"its host dies", fine, func(s *sim) { s.count(good, most); s.set(s.find("blog", "web.1").Node, down) }, "v2",
			"0.25%", 7 * time.Minute},
		{"the app restarts", fine, func(s *sim) { s.count(good, most); s.restart("blog", "web") }, "v2", "0.25%", 7 * time.Minute},
		{"it is promoted by hand", fine, func(s *sim) {
			s.change(func(d *cluster.Draft) {
				s.commitDeployment(d, cluster.DeploymentUpdate{ID: s.state.ActiveDeployment("blog").ID, Canary: cluster.CanaryEnds,
					Verdict: "promoted by ada"})
			})
		}, "v2", "promoted by ada", 5 * time.Second},
		{"it is cancelled", fine, func(s *sim) {
			s.change(func(d *cluster.Draft) {
				s.commitDeployment(d, cluster.DeploymentUpdate{ID: s.state.ActiveDeployment("blog").ID,
					State: cluster.DeploymentCancelled, Failure: &cluster.Failure{Message: "cancelled by ada"}})
			})
		}, "v1", "cancelled by ada", time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := settled(t, formation{"web": 2}, "web")
			s.node("n2", "a")
			s.now = s.now.Add(time.Hour)
			id := s.canary(c.how, 10, "web")
			if c.happen != nil {
				s.until("the canary serves", s.onCanary)
				c.happen(s)
			}
			began := s.now
			for range 5000 {
				if s.deployment(id).State.Ended() {
					break
				}
				s.tick(100 * time.Millisecond)
			}
			x := s.deployment(id)
			if took := s.now.Sub(began); !x.State.Ended() || took > c.within {
				t.Fatalf("it is %s after %v, want an end within %v\n%s", x.State, took, c.within, s.dump())
			}
			said := x.Canary
			if x.Failure != nil {
				said = x.Failure.Message
			}
			if !strings.Contains(said, c.verdict) {
				t.Errorf("it says %q, want %q", said, c.verdict)
			}
			s.counted = nil
			s.settle()
			if app, _ := s.state.App("blog"); app.Current.String() != c.serves || app.Canary != nil {
				t.Errorf("%s serves, want %s; canary %+v", app.Current, c.serves, app.Canary)
			}
			for _, r := range s.run("blog") {
				if !strings.HasSuffix(r, c.serves) {
					t.Errorf("%s is left", r)
				}
			}
		})
	}
}

// TestACanaryWithoutRoomFails: the formation that serves is not made smaller for it.
func TestACanaryWithoutRoomFails(t *testing.T) {
	s := newSim(t)
	s.node("n1", "a", memory(250))
	s.app("blog", formation{"web": 2})
	s.deploy("blog", fine, "web")
	s.settle()
	id := s.canary(fine, 10, "web")
	s.until("it is given up", func() bool {
		wantRuns(t, s, "web.1 v1", "web.2 v1")
		s.now = s.now.Add(time.Second)
		return s.deployment(id).State.Ended()
	})
	if x := s.deployment(id); x.Failure == nil || x.Failure.Code != codeUnplaceable {
		t.Errorf("it failed for %+v", x.Failure)
	}
}

// TestCanariesEnd: whatever happens meanwhile, each comes to an end, and all that runs then is of
// one release. The simulator checks every plan.
func TestCanariesEnd(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newSim(t)
		s.node("n1", "a")
		s.node("n2", "b")
		s.app("blog", formation{"web": rapid.IntRange(1, 3).Draw(t, "web")})
		s.deploy("blog", fine, "web")
		s.settle()
		t.Repeat(map[string]func(*rapid.T){
			"deploy": func(t *rapid.T) {
				if s.state.ActiveDeployment("blog") == nil {
					s.canary(rapid.SampledFrom([]fate{fine, fine, crashes, diesSoon}).Draw(t, "fate"),
						rapid.IntRange(1, 99).Draw(t, "percent"), "web")
				}
			},
			"seconds": func(t *rapid.T) {
				for range rapid.IntRange(1, 80).Draw(t, "steps") {
					s.tick(100 * time.Millisecond)
				}
			},
			"count": func(t *rapid.T) {
				s.count(responses(400, uint64(rapid.SampledFrom([]int{1, 40}).Draw(t, "failed")), time.Millisecond),
					responses(3600, 4, time.Millisecond))
			},
			"scale":   func(t *rapid.T) { s.scale("blog", "web", rapid.IntRange(0, 3).Draw(t, "to")) },
			"restart": func(*rapid.T) { s.restart("blog", "web") },
			"lead":    func(*rapid.T) { s.lead() },
		})
		s.elapse(10*time.Minute, 500*time.Millisecond)
		app, _ := s.state.App("blog")
		if app.Canary != nil || s.state.ActiveDeployment("blog") != nil {
			t.Fatalf("it goes on\n%s", s.dump())
		}
		if i := slices.IndexFunc(s.run("blog"), func(r string) bool { return !strings.HasSuffix(r, " "+app.Current.String()) }); i >= 0 {
			t.Fatalf("%s is left\n%s", s.run("blog")[i], s.dump())
		}
	})
}

// Two quick restarts leave two outdated replicas in the canary's only slot. One of them makes room for the next, even if
// the app has just been scaled up and lacks replicas.
func TestCanaryThatIsRestartedTwiceKeepsOneReplica(t *testing.T) {
	s := newSim(t)
	s.node("n1", "a")
	s.app("blog", formation{"web": 1})
	s.deploy("blog", fine, "web")
	s.settle()
	s.canary(fine, 3, "web")
	s.elapse(400*time.Millisecond, 100*time.Millisecond)
	s.restart("blog", "web")
	s.elapse(400*time.Millisecond, 100*time.Millisecond)
	s.scale("blog", "web", 8)
	s.restart("blog", "web")
	for range 50 {
		s.tick(100 * time.Millisecond)
		if !slices.ContainsFunc(slices.Collect(s.state.AllocationsOf("blog")), func(a *cluster.Allocation) bool {
			return a.Release == 2 && s.asked(a)
		}) {
			t.Fatalf("no replica of the canary can get requests\n%s", s.dump())
		}
	}
}

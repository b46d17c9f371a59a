package command

import (
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

// relapse takes a deployment back.
func relapse(n int, id cluster.DeploymentID) ApplyPlan {
	return ApplyPlan{By: by(n), Plan: cluster.Plan{Relapses: []cluster.DeploymentUpdate{
		{ID: id, State: cluster.DeploymentFailed, Failure: &cluster.Failure{Code: cluster.CodeRelapsed,
			Message: "web.1 on h1 exited with code 3"}}}}}
}

// changed is an app whose second release, a change of its config, went live at 100 s.
func changed(t *testing.T) (*replica, cluster.DeploymentID) {
	r := withApp(t)
	r.must(ChangeConfig{By: by(1), App: "blog", Set: set("A", "good")})
	r.deploy(1, cluster.DeploymentSucceeded)
	out := r.must(ChangeConfig{By: by(99), App: "blog", Set: set("A", "bad")})
	r.end(100, out.Deployment, cluster.DeploymentSucceeded)
	return r, out.Deployment
}

func TestARelapseBringsBackTheReleaseBefore(t *testing.T) {
	r, id := changed(t)
	before := r.state.Index()
	r.must(relapse(103, id))
	a := r.app("blog")
	if a.Current != 1 || string(a.Config["A"].Box) != "good" {
		t.Errorf("%s serves with A=%s, want v1 with A=good", a.Current, a.Config["A"].Box)
	}
	if rel, err := r.state.Release("blog", 2); err != nil || rel.State != cluster.ReleaseFailed {
		t.Errorf("v2 is %+v, %v", rel, err)
	}
	if x, err := r.state.Deployment(id); err != nil || x.State != cluster.DeploymentFailed || x.Failure == nil ||
		!x.FinishedAt.Equal(by(103).At) {
		t.Errorf("its deployment is %+v, %v", x, err)
	}
	if got := r.actions(before); !slices.Equal(got, []string{"deployment.failed"}) {
		t.Errorf("events %v", got)
	}
	if e := r.lastEvent(); e.Text != "v2 crashed after going live: web.1 on h1 exited with code 3; rolled back to v1" {
		t.Errorf("event says %q", e.Text)
	}
	r.same(relapse(104, id))
	if e := r.refuse(Rollback{By: by(105), App: "blog"}, cluster.KindConflict, "no_rollback"); e == nil {
		t.Error("a rollback without a version leads to a release that did not stay up")
	}
	r.refuse(Rollback{By: by(105), App: "blog", To: 2}, cluster.KindConflict, "release_failed")
	if out := r.must(Rollback{By: by(106), App: "blog", To: 2, Again: true}); out.Release != 3 {
		t.Errorf("tried again as %s", out.Release)
	}
}

func TestOnlyAReleaseOnTrialIsRolledBack(t *testing.T) {
	r, id := changed(t)
	r.same(relapse(130, id)) // its trial is over
	r.same(relapse(103, "d-1"))
	r.same(relapse(103, "d-99"))
	r.must(DestroyApp{By: by(102), Name: "blog"})
	r.same(relapse(103, id))
}

// A server of an older feature level restarts a trial when the newest deployment ends. Its log must replay with that result.
func TestATrialRestartsWithTheLastRollback(t *testing.T) {
	for level, want := range map[int]cluster.ReleaseVersion{cluster.LevelOrigins - 1: 2, cluster.LevelOrigins: 1} {
		r, bootstrap := newReplica(t), bootstrapCommand()
		bootstrap.Settings.FeatureLevel = level
		r.must(bootstrap, CreateApp{By: by(1), Name: "blog"})
		r.deploy(1, cluster.DeploymentSucceeded)
		var ids []cluster.DeploymentID
		for _, at := range []int{100, 105, 110} {
			id := r.must(release(at - 1)).Deployment
			r.end(at, id, cluster.DeploymentSucceeded)
			ids = append(ids, id)
		}
		r.must(relapse(115, ids[2]), relapse(140, ids[1]))
		if want == 2 {
			r.same(relapse(160, ids[0]))
		} else {
			r.must(relapse(160, ids[0]))
		}
		if got := r.app("blog").Current; got != want {
			t.Errorf("at level %d, %s serves, want %s", level, got, want)
		}
	}
}

// The serving release changes while the next release runs its release command. That release keeps its config, and can
// itself be rolled back.
func TestRelapseDuringNextReleaseCommand(t *testing.T) {
	r, id := changed(t)
	next := release(101)
	next.Processes["release"] = cluster.Process{}
	next.DefaultConfig = set("B", "new")
	out := r.must(next)
	r.must(relapse(103, id))
	x := r.state.ActiveDeployment("blog")
	if x == nil || x.ID != out.Deployment || x.From != 1 || !x.Returns {
		t.Fatalf("the deployment under way is %+v", x)
	}
	r.end(110, x.ID, cluster.DeploymentSucceeded)
	if a := r.app("blog"); a.Current != 3 || string(a.Config["B"].Box) != "new" {
		t.Errorf("%s serves with %v", a.Current, a.Config)
	}
	r.must(relapse(113, x.ID))
	if a := r.app("blog"); a.Current != 1 || string(a.Config["A"].Box) != "good" || len(a.Config) != 1 {
		t.Errorf("%s serves with %v", a.Current, a.Config)
	}
}

func TestOnlyAHealthyReleaseServesAgain(t *testing.T) {
	healthy := func(restarts int) cluster.Observation {
		return cluster.Observation{State: cluster.AllocationHealthy, Restarts: restarts, Address: "10.0.0.1:80", StartedAt: by(3).At}
	}
	backoff := cluster.Observation{State: cluster.AllocationBackoff, Restarts: 5, StartedAt: by(3).At}
	for _, c := range []struct {
		name string
		now  []cluster.Observation // of its web replicas, at 3 s
		at   int                   // when the next deployment begins
		want bool
	}{
		{"no replica", nil, 5, true},
		{"starting", []cluster.Observation{{State: cluster.AllocationStarting}}, 5, true},
		{"healthy", []cluster.Observation{healthy(0)}, 5, true},
		{"crashed, healthy for a moment", []cluster.Observation{healthy(5)}, 5, false},
		{"crashed long ago", []cluster.Observation{healthy(5)}, 33, true},
		{"down after a crash", []cluster.Observation{backoff}, 5, false},
		{"its check fails", []cluster.Observation{{State: cluster.AllocationUnhealthy}}, 5, false},
		{"one of two is down", []cluster.Observation{backoff, healthy(0)}, 5, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := serving(t)
			for i, o := range c.now {
				r.must(place(2, web(i+1, 1)))
				var last cluster.AllocationID
				for a := range r.state.AllocationsOf("blog") {
					last = a.ID
				}
				r.must(Observe{By: by(3), Node: nodeA, Observations: []AllocationObservation{{ID: last, Observation: o}}})
			}
			r.must(release(c.at))
			if x := r.state.ActiveDeployment("blog"); x.Returns != c.want {
				t.Errorf("returns: %t, want %t", x.Returns, c.want)
			}
		})
	}
	t.Run("older servers", func(t *testing.T) {
		r := newReplica(t)
		old := bootstrapCommand()
		old.Settings.FeatureLevel = cluster.LevelTrials - 1
		r.must(old, CreateApp{By: by(1), Name: "blog"})
		r.deploy(2, cluster.DeploymentSucceeded)
		r.must(release(3))
		if strings.Contains(string(r.bytes()), "returns") {
			t.Error("the state has a field that they do not know")
		}
	})
}

package command

import (
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

// tenth is a release that begins as a canary with a tenth of the requests.
func tenth(n int) CreateRelease {
	c := release(n)
	c.Canary = &cluster.Canary{Percent: 10}
	return c
}

// stepped moves a deployment's canary on.
func stepped(n int, id cluster.DeploymentID, to cluster.CanaryStep, verdict string) ApplyPlan {
	return ApplyPlan{By: by(n), Plan: cluster.Plan{Deployments: []cluster.DeploymentUpdate{{ID: id, Canary: to, Verdict: verdict}}}}
}

func TestACanaryBeginsServesAndEnds(t *testing.T) {
	r := withApp(t)
	r.deploy(1, cluster.DeploymentSucceeded)
	out := r.must(tenth(2))
	if c := r.app("blog").Canary; c == nil || c.Release != 2 || c.Percent != 10 || !c.Since.IsZero() {
		t.Fatalf("the canary is %+v", c)
	}
	before := r.state.Index()
	r.must(stepped(3, out.Deployment, cluster.CanaryServes, ""))
	r.same(stepped(4, out.Deployment, cluster.CanaryServes, ""))
	if c := r.app("blog").Canary; !c.Since.Equal(by(3).At) {
		t.Errorf("it serves since %s", c.Since)
	}
	r.must(stepped(5, out.Deployment, cluster.CanaryEnds, "promoted by ada"))
	r.same(stepped(6, out.Deployment, cluster.CanaryEnds, "promoted by ada"))
	x := r.state.ActiveDeployment("blog")
	if r.app("blog").Canary != nil || x == nil || x.State != cluster.DeploymentRolling || x.Canary != "promoted by ada" {
		t.Errorf("after its end: canary %+v, deployment %+v", r.app("blog").Canary, x)
	}
	if got := r.actions(before); !slices.Equal(got, []string{"canary.started", "canary.promoted"}) {
		t.Errorf("events %v", got)
	}
	if e := r.lastEvent(); e.Text != "v2 replaces v1: promoted by ada" {
		t.Errorf("event says %q", e.Text)
	}
}

// After a canary fails, no route includes its replica.
func TestFailedCanaryLeavesTheRoutesImmediately(t *testing.T) {
	r := withApp(t)
	r.withNode(nodeA)
	r.deploy(1, cluster.DeploymentSucceeded)
	out := r.must(tenth(2))
	r.must(ApplyPlan{By: by(3), Plan: cluster.Plan{Place: []cluster.Placement{
		{App: "blog", Type: "web", Slot: 1, Attempt: 1, Release: 1, Node: nodeA}, {App: "blog", Type: "web", Slot: 1,
			Attempt: 2, Release: 2, Node: nodeA}}}})
	for a := range r.state.AllocationsOf("blog") {
		r.must(Observe{By: by(4), Node: nodeA, Observations: []AllocationObservation{{ID: a.ID,
			Observation: cluster.Observation{State: cluster.AllocationHealthy, Address: "10.0.0.1:8080"}}}})
	}
	r.must(stepped(5, out.Deployment, cluster.CanaryServes, ""))
	if rt := r.state.Routes().Routes[0]; len(rt.Upstreams) != 2 || rt.Canary == nil || rt.Canary.Percent != 10 ||
		len(rt.Canary.Allocations) != 1 {
		t.Fatalf("while it lasts routers are told %+v", rt)
	}
	r.end(6, out.Deployment, cluster.DeploymentFailed)
	if rt := r.state.Routes().Routes[0]; len(rt.Upstreams) != 1 || rt.Canary != nil {
		t.Errorf("after its end routers are told %+v", rt)
	}
}

func TestWhereNoCanaryIsPossible(t *testing.T) {
	for _, c := range []struct {
		name   string
		before func(r *replica)
		change func(c *CreateRelease)
		why    string
	}{
		{"the first release", func(*replica) {}, nil, "the app has no current release"},
		{"no web process", nil, func(c *CreateRelease) { c.Processes = processes("worker") }, "requires a web process"},
		{"scaled to zero", func(r *replica) {
			r.deploy(1, cluster.DeploymentSucceeded)
			r.must(Scale{By: by(2), App: "blog", Quantities: map[cluster.ProcessType]int{"web": 0}})
		}, nil, "no web replica is running"},
		{"0 %", nil, func(c *CreateRelease) { c.Canary.Percent = 0 }, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := withApp(t)
			if c.before == nil {
				r.deploy(1, cluster.DeploymentSucceeded)
			} else {
				c.before(r)
			}
			next := tenth(3)
			if c.change != nil {
				c.change(&next)
			}
			out := r.must(next)
			x, err := r.state.Deployment(out.Deployment)
			if err != nil || r.app("blog").Canary != nil || !strings.Contains(x.Canary, c.why) || c.why == "" && x.Canary != "" {
				t.Errorf("canary %+v, deployment %+v, %v", r.app("blog").Canary, x, err)
			}
		})
	}
}

// Neither a rollback nor a config change starts as a canary: the user wants it everywhere.
func TestARollbackIsNoCanary(t *testing.T) {
	r := withApp(t)
	r.deploy(1, cluster.DeploymentSucceeded)
	out := r.must(tenth(2))
	r.must(stepped(3, out.Deployment, cluster.CanaryEnds, "promoted by ada"))
	r.end(4, out.Deployment, cluster.DeploymentSucceeded)
	for _, c := range []Command{Rollback{By: by(5), App: "blog"}, ChangeConfig{By: by(7), App: "blog", Set: set("A", "new")}} {
		out := r.must(c)
		if a := r.app("blog"); a.Canary != nil {
			t.Errorf("%T begins as a canary: %+v", c, a.Canary)
		}
		r.end(6, out.Deployment, cluster.DeploymentSucceeded)
	}
}

func TestACanaryHasAShare(t *testing.T) {
	r := withApp(t)
	for _, c := range []cluster.Canary{{Percent: 100}, {Percent: -1}, {Percent: 10, Time: -1}, {Percent: 10, Release: 7}} {
		next := release(1)
		next.Canary = &c
		r.refuse(next, cluster.KindInvalid, "canary")
	}
}

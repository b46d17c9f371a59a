package command

import (
	"strings"
	"testing"
	"time"

	"paas/cluster"
)

func TestAutoscale(t *testing.T) {
	r := withApp(t)
	r.deploy(1, cluster.DeploymentSucceeded)
	set := func(of cluster.ProcessType, least, most int) SetAutoscale {
		return SetAutoscale{By: by(9), App: "blog", Of: of, Policy: &cluster.Autoscale{Min: least, Max: most, CPUPercent: 70}}
	}
	quantity := func(want int) {
		t.Helper()
		app, err := r.state.App("blog")
		if err != nil || app.Quantity("web") != want {
			t.Errorf("web has %d replicas, want %d: %v", app.Quantity("web"), want, err)
		}
	}
	for name, bad := range map[string]SetAutoscale{
		"more at least than at most": set("web", 3, 2), "none at least": set("web", 0, 2), "too many": set("web", 1, cluster.MaxReplicas+1),
		"no target":      {By: by(9), App: "blog", Of: "web", Policy: &cluster.Autoscale{Min: 1, Max: 2}},
		"an odd target":  {By: by(9), App: "blog", Of: "web", Policy: &cluster.Autoscale{Min: 1, Max: 2, CPUPercent: 101}},
		"a process once": set("release", 1, 2),
	} {
		if out, err := bad.apply(r.state.Draft(9)); cluster.KindOf(err) != cluster.KindInvalid {
			t.Errorf("%s: %+v, %v, want it refused", name, out, err)
		}
	}
	r.refuse(set("wokrer", 1, 2), cluster.KindNotFound, "process_type")

	r.must(Rescale{By: by(9), App: "blog", Of: "web", Quantity: 5, Why: "late"})
	quantity(1) // nothing said that load decides
	r.must(set("web", 2, 4))
	quantity(2)
	r.must(Rescale{By: by(9), App: "blog", Of: "web", Quantity: 9, Why: "CPU 90 %, target 70 %"})
	quantity(4)
	if e := r.lastEvent(); e.Action != "autoscale.changed" || e.Text != "web 2 → 4: CPU 90 %, target 70 %" {
		t.Errorf("event is %+v", e)
	}
	e := r.refuse(Scale{By: by(9), App: "blog", Quantities: map[cluster.ProcessType]int{"web": 3}}, cluster.KindConflict, "autoscaled")
	if !strings.Contains(e.Hint, "--min 3") || !strings.Contains(e.Hint, "autoscale off web") {
		t.Errorf("hint %q does not name both ways", e.Hint)
	}
	e = r.refuse(Scale{By: by(9), App: "blog", Quantities: map[cluster.ProcessType]int{"web": 8}}, cluster.KindConflict, "autoscaled")
	if !strings.Contains(e.Hint, "--min 8 --max 8") {
		t.Errorf("hint %q would be refused: the most are 4", e.Hint)
	}
	r.must(SetAutoscale{By: by(9), App: "blog", Of: "web"})
	quantity(4)
	r.must(Scale{By: by(9), App: "blog", Quantities: map[cluster.ProcessType]int{"web": 3}})
	quantity(3)
}

// TestAutoscaleNeverSharesAVolume: one replica now may be several in a second.
func TestAutoscaleNeverSharesAVolume(t *testing.T) {
	r := withVolume(t)
	scaled := SetAutoscale{By: by(9), App: "blog", Of: "web", Policy: &cluster.Autoscale{Min: 1, Max: 4, CPUPercent: 70}}
	r.must(scaled)
	if e := r.refuse(attach(9), cluster.KindConflict, "volume_attach"); !strings.Contains(e.Hint, "paas autoscale off web -a blog") {
		t.Errorf("hint %q does not name the way", e.Hint)
	}
	r.must(SetAutoscale{By: by(9), App: "blog", Of: "web"})
	r.must(attach(9))
	r.refuse(scaled, cluster.KindConflict, "volume_single")
}

// TestReleaseBringsItsPolicies: they count when it serves, not before.
func TestReleaseBringsItsPolicies(t *testing.T) {
	r := withApp(t)
	r.deploy(1, cluster.DeploymentSucceeded)
	with := func(least int) CreateRelease {
		c := release(5)
		p := c.Processes["web"]
		p.Autoscale = &cluster.Autoscale{Min: least, Max: 9, CPUPercent: 70}
		c.Processes = map[cluster.ProcessType]cluster.Process{"web": p}
		return c
	}
	r.refuse(with(0), cluster.KindInvalid, "autoscale")
	out := r.must(with(3))
	if app, _ := r.state.App("blog"); len(app.Autoscale) > 0 || app.Quantity("web") != 1 {
		t.Errorf("before the release serves: %+v", app)
	}
	r.end(9, out.Deployment, cluster.DeploymentSucceeded)
	if app, _ := r.state.App("blog"); app.Autoscale["web"].Min != 3 || app.Quantity("web") != 3 {
		t.Errorf("after that: %+v", app)
	}
}

// TestReleaseWakesTheApp: without a replica nothing would show whether the release starts.
func TestReleaseWakesTheApp(t *testing.T) {
	r := withApp(t)
	r.deploy(1, cluster.DeploymentSucceeded)
	r.must(SetAutoscale{By: by(9), App: "blog", Of: "web", Policy: &cluster.Autoscale{Max: 4, CPUPercent: 70, Idle: time.Minute}})
	r.must(Rescale{By: by(9), App: "blog", Of: "web", Quantity: 0, Why: "no request came"})
	if app, _ := r.state.App("blog"); !app.Asleep() {
		t.Errorf("the app is not asleep: %+v", app)
	}
	e := r.refuse(Scale{By: by(9), App: "blog", Quantities: map[cluster.ProcessType]int{"web": 0}}, cluster.KindConflict, "autoscaled")
	if !strings.Contains(e.Hint, "--min 0") {
		t.Errorf("hint %q does not say how an app sleeps", e.Hint)
	}
	r.must(release(5))
	if app, _ := r.state.App("blog"); app.Quantity("web") != 1 {
		t.Errorf("%d replicas show whether the release starts, want 1", app.Quantity("web"))
	}
}

package health

import (
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

func TestUnwritableDatabaseShowsTheReason(t *testing.T) {
	got := Of(&api.AppInfo{App: cluster.App{Current: 1}, Wanted: 1, WriteError: "its disk is full"})
	if got.Condition != Broken || got.Note != "writes failing" || !strings.Contains(got.Sentence, "disk is full") {
		t.Errorf("the verdict is %+v", got)
	}
}

func TestAQueuedBuildIsNotCalledBuilding(t *testing.T) {
	got := Of(&api.AppInfo{Build: &cluster.Build{State: cluster.BuildRunning, Queued: true}})
	if got.Condition != Changing || got.Note != "build queued" || !strings.Contains(got.Sentence, "in the queue") {
		t.Errorf("the summary is %+v", got)
	}
}

func TestJudgeNamesTheWorstFirst(t *testing.T) {
	app := func(change func(*api.AppInfo)) *api.AppInfo {
		a := &api.AppInfo{App: cluster.App{Name: "blog", Current: 7, Latest: 7}, Healthy: 3, Wanted: 3}
		if change != nil {
			change(a)
		}
		return a
	}
	failed := &cluster.Deployment{Release: 8, State: cluster.DeploymentFailed,
		Failure: &cluster.Failure{Message: "exited with code 1"}}
	relapsed := &cluster.Deployment{Release: 8, State: cluster.DeploymentFailed,
		Failure: &cluster.Failure{Code: cluster.CodeRelapsed}}
	for name, c := range map[string]struct {
		app        *api.AppInfo
		errorShare float64
		want       Condition
		note       string
	}{
		"well":                {app(nil), 0, Healthy, ""},
		"no replica":          {app(func(a *api.AppInfo) { a.Healthy = 0 }), 0, Broken, "not responding"},
		"replicas that start": {app(func(a *api.AppInfo) { a.Healthy, a.Starting = 0, 3 }), 0, Changing, "starting"},
		"failed requests while all replicas start": {app(func(a *api.AppInfo) { a.Healthy, a.Starting = 0, 3 }),
			1, Changing, "starting"},
		"one that starts, two that ail": {app(func(a *api.AppInfo) { a.Healthy, a.Starting = 0, 1 }), 0,
			Broken, "not responding"},
		"some replicas":                  {app(func(a *api.AppInfo) { a.Healthy = 2 }), 0, Degraded, "2 of 3"},
		"lost requests":                  {app(nil), 0.02, Broken, "requests failing"},
		"few lost requests":              {app(nil), 0.009, Healthy, ""},
		"rolling out":                    {app(func(a *api.AppInfo) { a.Deployment = &cluster.Deployment{Release: 8} }), 0, Changing, "v8 rolling out"},
		"a canary that starts":           {app(func(a *api.AppInfo) { a.Canary = &cluster.Canary{Release: 8, Percent: 10} }), 0, Changing, "v8 is starting as a canary"},
		"a canary":                       {app(func(a *api.AppInfo) { a.Canary = &cluster.Canary{Release: 8, Percent: 10, Since: time.Now()} }), 0, Changing, "v8 gets 10% of requests"},
		"lost requests while it rolls":   {app(func(a *api.AppInfo) { a.Deployment = &cluster.Deployment{Release: 8} }), 0.5, Broken, "requests failing"},
		"a release that did not start":   {app(func(a *api.AppInfo) { a.Last = failed }), 0, Degraded, "v8 failed to start"},
		"a release that did not stay up": {app(func(a *api.AppInfo) { a.Last = relapsed }), 0, Degraded, "v8 crashed after going live"},
		"an older failure":               {app(func(a *api.AppInfo) { a.Last, a.Current = failed, 9 }), 0, Healthy, ""},
		"no release":                     {app(func(a *api.AppInfo) { a.Current, a.Healthy, a.Wanted = 0, 0, 0 }), 0, Off, "no release yet"},
		"maintenance":                    {app(func(a *api.AppInfo) { a.Maintenance = &cluster.Maintenance{} }), 0, Degraded, "maintenance"},
		"stopped":                        {app(func(a *api.AppInfo) { a.Healthy, a.Wanted, a.Stopped = 0, 0, []cluster.ProcessType{"web"} }), 0, Off, "stopped"},
		"scaled to none":                 {app(func(a *api.AppInfo) { a.Healthy, a.Wanted = 0, 0 }), 0, Off, "scaled to 0"},
		"being destroyed with failures": {app(func(a *api.AppInfo) { a.Destroying, a.Healthy = true, 0 }), 0,
			Changing, "destroyed"},
	} {
		c.app.ErrorShare = c.errorShare
		if got := Of(c.app); got.Condition != c.want || !strings.Contains(got.Note, c.note) {
			t.Errorf("%s: %s, %q; want %s, %q", name, got.Condition, got.Note, c.want, c.note)
		}
	}
}

// A replica that exited is red until it serves again.
func TestExitedReplicasAreRed(t *testing.T) {
	for want, o := range map[Condition]cluster.Observation{
		Healthy: {State: cluster.AllocationHealthy, ExitCode: 137}, Changing: {State: cluster.AllocationStarting},
		Broken: {State: cluster.AllocationStarting, ExitCode: 137},
	} {
		if got := OfReplica(&api.AllocationInfo{Allocation: cluster.Allocation{Desired: cluster.DesiredRun, Observed: o}}); got != want {
			t.Errorf("%+v is %s, want %s", o, got, want)
		}
	}
}

func TestReplicaOnADownNodeIsUnknown(t *testing.T) {
	a := &api.AllocationInfo{NodeDown: true, Allocation: cluster.Allocation{Desired: cluster.DesiredRun,
		Observed: cluster.Observation{State: cluster.AllocationHealthy}}}
	if condition, state := OfReplica(a), ReplicaState(a); condition != Broken || state != "unknown" {
		t.Errorf("got %s, %s; want %s, unknown", condition, state, Broken)
	}
}

func TestAFailedRehearsalIsNotCalledAFailedBuild(t *testing.T) {
	got := Of(&api.AppInfo{Build: &cluster.Build{State: cluster.BuildFailed, Cause: cluster.CauseRehearsal, Failure: "a table was locked"}})
	if got.Note != "rehearsal failed" || got.Sentence != "Rehearsal failed: a table was locked." {
		t.Errorf("the summary is %+v", got)
	}
}

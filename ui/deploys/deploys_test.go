package deploys

import (
	"testing"
	"time"

	"paas/cluster"
	"paas/ui/health"
)

func TestDeploysJoinBuildsAndRollouts(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 0, 0, 0, time.UTC)
	builds := []cluster.Build{
		{ID: "b-5", State: cluster.BuildRunning, CreatedAt: at.Add(9 * time.Hour)},
		{ID: "b-3", State: cluster.BuildFailed, CreatedAt: at.Add(2 * time.Hour), FinishedAt: at.Add(2*time.Hour + time.Minute)},
		{ID: "b-1", State: cluster.BuildSucceeded, CreatedAt: at, FinishedAt: at.Add(time.Minute)},
	}
	releases := []cluster.Release{{Version: 1, Build: "b-1"}, {Version: 2, Build: "b-1"},
		{Version: 3, Build: "b-1", RollbackOf: 1}}
	rollouts := []cluster.Deployment{
		{ID: "d-6", Release: 3, State: cluster.DeploymentSucceeded, CreatedAt: at.Add(5 * time.Hour)},
		{ID: "d-4", Release: 2, State: cluster.DeploymentFailed, CreatedAt: at.Add(90 * time.Second)}, // a change of the configuration, soon after,
		{ID: "d-2", Release: 1, State: cluster.DeploymentSucceeded, CreatedAt: at.Add(time.Minute)},
	}
	all := deploysOf(builds, rollouts, releases)
	want := []struct {
		id    string
		build bool
		state health.Condition
	}{{"b-5", true, health.Changing}, {"d-6", false, health.Healthy}, {"b-3", true, health.Broken}, {"d-4", false, health.Broken}, {"d-2", true, health.Healthy}}
	if len(all) != len(want) {
		t.Fatalf("%d deploys, want %d", len(all), len(want))
	}
	for i, w := range want {
		state, _ := all[i].state()
		if all[i].ID != w.id || (all[i].Build != nil) != w.build || state != w.state {
			t.Errorf("deploy %d is %s, %s, with a build: %t; want %v", i, all[i].ID, state, all[i].Build != nil, w)
		}
	}
}

func TestABuildThatWaitsIsShownAsQueued(t *testing.T) {
	d := deploy{Build: &cluster.Build{State: cluster.BuildRunning, Queued: true}}
	if condition, word := d.state(); condition != health.Changing || word != "queued" {
		t.Errorf("got %v, %q", condition, word)
	}
}

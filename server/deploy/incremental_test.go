package deploy

import (
	"fmt"
	"maps"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

// The images to keep and the logs to copy are maintained from differences. They must equal those of a scan.
func TestNamedImagesAndEndedLogsEqualAScan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		st, named, pending := &cluster.State{}, namedImages{}, map[string]endedLog{}
		for range rapid.IntRange(1, 20).Draw(t, "states") {
			d := st.Draft(st.Index() + 1)
			for range rapid.IntRange(1, 3).Draw(t, "writes") {
				writeHistory(t, d)
			}
			before := named.set()
			updatePending(pending, d.State().Since(st))
			st = d.State()
			images, logs := scanHistory(st)
			if changed := named.update(st); !maps.Equal(named.set(), images) || changed == maps.Equal(before, images) {
				t.Fatalf("images are %v, changed %t; want %v after %v", named.set(), changed, images, before)
			}
			if !maps.Equal(pending, logs) {
				t.Fatalf("logs are %v, want %v", pending, logs)
			}
		}
	})
}

func writeHistory(t *rapid.T, d *cluster.Draft) {
	names := []cluster.AppName{"a", "b", "c"}
	name, n := rapid.SampledFrom(names).Draw(t, "app"), rapid.IntRange(1, 3).Draw(t, "n")
	app := d.State().LookupApp(name)
	if app == nil {
		d.PutApp(cluster.App{Name: name})
		return
	}
	switch rapid.IntRange(0, 5).Draw(t, "what") {
	case 0:
		image := cluster.Image{Repository: "apps/x", Digest: fmt.Sprint(rapid.IntRange(1, 2).Draw(t, "image"))}
		d.PutRelease(cluster.Release{App: name, Version: cluster.ReleaseVersion(n), Image: image})
	case 1:
		d.RemoveRelease(name, cluster.ReleaseVersion(n))
	case 2:
		state := []cluster.BuildState{cluster.BuildRunning, cluster.BuildSucceeded}[n%2]
		d.PutBuild(cluster.Build{ID: cluster.BuildID(fmt.Sprint("b-", d.NextSequence())), App: name, State: state})
	case 3:
		x := cluster.Deployment{ID: cluster.DeploymentID(fmt.Sprint("d-", d.NextSequence())), App: name}
		x.State = []cluster.DeploymentState{cluster.DeploymentReleasing, cluster.DeploymentRolling}[n%2]
		x.CommandAt = x.CommandAt.AddDate(n-1, 0, 0)
		d.PutDeployment(x)
	case 4:
		d.RemoveApp(name)
	case 5:
		if d.State().LookupApp(names[n-1]) == nil {
			d.RenameApp(*app, names[n-1], app.CreatedAt)
		}
	}
}

func scanHistory(st *cluster.State) (images map[cluster.Image]bool, logs map[string]endedLog) {
	images, logs = map[cluster.Image]bool{}, map[string]endedLog{}
	for app := range st.Apps() {
		for r := range st.Releases(app.Name) {
			images[r.Image] = true
		}
		for b := range st.Builds(app.Name) {
			if b.State.Ended() {
				logs[logOfBuild(b).name] = logOfBuild(b)
			}
		}
		for x := range st.Deployments(app.Name) {
			if !x.CommandAt.IsZero() && x.State != cluster.DeploymentReleasing {
				logs[releaseLogName(x.ID)] = endedLog{name: releaseLogName(x.ID)}
			}
		}
	}
	return images, logs
}

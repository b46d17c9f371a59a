package releaseplan

import (
	"fmt"
	"strings"
	"testing"

	"paas/cluster"
)

// previewState has the app blog on a node with 1 GiB. change edits the app and its release before they are stored.
func previewState(v cluster.ReleaseVersion, change func(*cluster.Draft, *cluster.App, *cluster.Release, *cluster.Process)) *cluster.State {
	d := new(cluster.State).Draft(1)
	d.PutNode(cluster.Node{ID: "n", Apps: true, Arch: "amd64", FeatureLevel: cluster.FeatureLevel,
		State: cluster.NodeUp, MemoryBytes: 1 << 30, CPUMilli: 1000})
	app := cluster.App{Name: "blog", Current: v, Latest: v, Config: map[string]cluster.Secret{"A": {Box: []byte("1")}, "B": {}}}
	r, web := cluster.Release{App: "blog", Version: v, Commit: "aaaaaaaaaa"}, cluster.Process{MemoryBytes: 64 << 20}
	change(d, &app, &r, &web)
	r.Processes = map[cluster.ProcessType]cluster.Process{"web": web}
	d.PutApp(app)
	d.PutRelease(r)
	return d.State()
}

func TestAPreviewListsChangesAndTheReasonForDowntime(t *testing.T) {
	type edit = func(d *cluster.Draft, app *cluster.App, r *cluster.Release, web *cluster.Process)
	before := previewState(1, func(*cluster.Draft, *cluster.App, *cluster.Release, *cluster.Process) {})
	mount := func(d *cluster.Draft, _ *cluster.App, _ *cluster.Release, _ *cluster.Process) {
		d.PutVolume(cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Process: "web", Path: "/data"})
	}
	if got := Describe(previewState(1, mount), previewState(2, mount), "blog").Downtime; !strings.Contains(got, "volume data") {
		t.Errorf("with a volume, the reason for downtime is %q", got)
	}
	for _, c := range []struct {
		changes, effect string
		edit            edit
	}{
		{"[{change image commit aaaaaaa → commit bbbbbbb} {change env A} {remove env B} {add env C} {add files /etc/a}]",
			"This creates v2 and replaces 1 replica without downtime.",
			func(_ *cluster.Draft, app *cluster.App, r *cluster.Release, _ *cluster.Process) {
				r.Commit, r.Image.Digest, r.Files = "bbbbbbbbbb", "2", []cluster.ReleaseFile{{Path: "/etc/a"}}
				app.Config = map[string]cluster.Secret{"A": {Box: []byte("2")}, "C": {}}
			}},
		{"[{change command web} {change health check web} {change stop first web: false → true}]", "web is set to stop before",
			func(_ *cluster.Draft, _ *cluster.App, _ *cluster.Release, web *cluster.Process) {
				web.Command, web.Check.Kind, web.StopFirst = []string{"hunter2"}, cluster.CheckHTTP, true
			}},
		{"[{change reservation web: 64 MiB → 32 MiB}]", "without downtime",
			func(_ *cluster.Draft, _ *cluster.App, _ *cluster.Release, web *cluster.Process) {
				web.ReservedBytes, web.Dynamic = 32<<20, true
			}},
		{"[{add volume data at /data, empty}]", "without downtime", mount},
		{"[{change memory web: 64 MiB → 2048 MiB} {change reservation web: 64 MiB → 2048 MiB}]", "no node has room",
			func(_ *cluster.Draft, _ *cluster.App, _ *cluster.Release, web *cluster.Process) {
				web.MemoryBytes = 2 << 30
			}},
	} {
		if p := Describe(before, previewState(2, c.edit), "blog"); fmt.Sprint(p.Changes) != c.changes || !strings.Contains(p.Effect(), c.effect) {
			t.Errorf("got %v and %q, want %s and %q", p.Changes, p.Effect(), c.changes, c.effect)
		}
	}
	if got := Describe(before, before, "blog").Effect(); got != "Nothing changes." {
		t.Errorf("without a change: %s", got)
	}
}

func TestFilesInAVolumeAreListedWithWarnings(t *testing.T) {
	web := cluster.Process{Container: &cluster.Container{SeededMounts: []string{"/data"}}}
	was := &cluster.Release{Files: []cluster.ReleaseFile{{Path: "/data/a"}, {Path: "/data/b"}},
		Declaration: &cluster.Declaration{Processes: map[cluster.ProcessType]cluster.Process{"web": web}}}
	all := Compare(was, &cluster.Release{Files: []cluster.ReleaseFile{{Path: "/data/a", Mode: 0o755}}}, nil)
	got := fmt.Sprint(all, SeedWarnings(was, []Mount{{Volume: "data", Path: "/data"}}, all))
	for _, want := range []string{"[{change files /data/a} {remove files /data/b}]", "/data/a, are updated unless", "/data/b, stay in"} {
		if !strings.Contains(got, want) {
			t.Errorf("%s lacks %q", got, want)
		}
	}
}

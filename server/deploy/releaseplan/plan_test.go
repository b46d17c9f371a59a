package releaseplan

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"paas/builder"
	"paas/cluster"
)

// wantWarnings demands one warning for each part, in order.
func wantWarnings(t *testing.T, got []string, parts ...string) {
	t.Helper()
	if !slices.EqualFunc(got, parts, strings.Contains) {
		t.Errorf("got warnings %q, want %q", got, parts)
	}
}

func TestManualSettingsYieldToTheSource(t *testing.T) {
	check := &cluster.Check{Kind: cluster.CheckHTTP, Path: "/up"}
	made := &builder.Result{
		Processes: map[cluster.ProcessType]cluster.Process{"web": {Port: 80, MemoryBytes: 512 << 20}, "worker": {}},
		Declared:  map[cluster.ProcessType]cluster.ManualSettings{"web": {MemoryBytes: 512 << 20}},
	}
	wantWarnings(t, applyManualSettings(made, nil, map[cluster.ProcessType]cluster.ManualSettings{
		"web": {MemoryBytes: 1 << 30, CPUMilli: 500, Check: check}, "worker": {MemoryBytes: 1 << 30}, "gone": {CPUMilli: 1},
	}), "settings of gone are dropped", "memory of web")
	web := made.Processes["web"]
	if web.MemoryBytes != 512<<20 || web.CPUMilli != 500 || !web.CPUReserved || !web.Check.Equal(*check) || web.Manual.MemoryBytes != 0 {
		t.Errorf("web: %+v", web)
	}
	if worker := made.Processes["worker"]; worker.MemoryBytes != 1<<30 || worker.Manual == nil {
		t.Errorf("worker: %+v", worker)
	}
}

// mixedCluster has two arm64 nodes, an amd64 node, and a riscv64 server without apps.
func mixedCluster() *cluster.Draft {
	d := (&cluster.State{}).Draft(1)
	d.PutSettings(cluster.Settings{FeatureLevel: cluster.FeatureLevel})
	for id, arch := range map[cluster.NodeID]string{"a": "arm64", "b": "arm64", "c": "amd64", "d": "riscv64"} {
		d.PutNode(cluster.Node{ID: id, Arch: arch, Apps: id != "d"})
	}
	return d
}

func TestImagesAreChosenForTheNodesThatRunThem(t *testing.T) {
	d := mixedCluster()
	app, db := &cluster.App{Name: "blog"}, &cluster.App{Name: "db", Service: &cluster.Service{}}
	want := func(app *cluster.App, archs ...string) {
		t.Helper()
		if got := Architectures(d.State(), app); !slices.Equal(got, archs) {
			t.Errorf("%s: got %q, want %q", app.Name, got, archs)
		}
	}
	want(app, "arm64", "amd64")
	want(db, "arm64")
	d.PutVolume(cluster.Volume{ID: "vol-1", App: "db", Node: "c", Process: "postgres"})
	want(db, "amd64")

	made := &builder.Result{Image: cluster.Image{Arch: "riscv64"}, Variants: []cluster.Image{{Arch: "amd64"}, {Arch: "arm64"}}}
	selectImages(made, Architectures(d.State(), app))
	if made.Image.Arch != "arm64" || !slices.Equal(made.Variants, []cluster.Image{{Arch: "amd64"}}) {
		t.Errorf("selected %+v and %+v", made.Image, made.Variants)
	}
	wantWarnings(t, architectureWarnings(d.State(), made).Lines())
	intel, arm := cluster.Image{Digest: "1", Arch: "amd64"}, cluster.Image{Digest: "2", Arch: "arm64"}
	made = &builder.Result{Image: intel}
	keepVariants(made, &cluster.Release{Image: arm, Variants: []cluster.Image{intel}})
	if !slices.Equal(made.Variants, []cluster.Image{arm}) {
		t.Errorf("after a failed pull for arm64: %+v", made.Variants)
	}
	wantWarnings(t, architectureWarnings(d.State(), &builder.Result{Method: "node", Image: cluster.Image{Arch: "amd64"}}).Lines(),
		"cannot run on 2 arm64 nodes, because no arm64 node has built it")
}

func TestDataThatWouldBeLostIsNamed(t *testing.T) {
	d := mixedCluster()
	d.PutVolume(cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Process: "web", Path: "/data"})
	made := &builder.Result{Volumes: []string{"/data", "/data/deep", "/run"}}
	wantWarnings(t, volumeWarnings(d.State(), "blog", made, Overrides{}).Lines(), "VOLUME /data/deep")
	made = &builder.Result{Processes: map[cluster.ProcessType]cluster.Process{cluster.ProcessRelease: {}}}
	wantWarnings(t, volumeWarnings(d.State(), "blog", made, Overrides{}).Lines(), "the release command runs without volume data")
	wantWarnings(t, volumeWarnings(d.State(), "shop", made, Overrides{}).Lines())
	d.PutVolume(cluster.Volume{ID: "vol-2", App: "shop", Name: "files", Process: "web", Path: cluster.KeptDir})
	wantWarnings(t, volumeWarnings(d.State(), "shop", made, Overrides{}).Lines())
}

func TestARequestedCanaryOverridesTheManifest(t *testing.T) {
	written := &cluster.Canary{Percent: 10, Time: 60e9}
	for _, c := range []struct {
		asked   string
		written *cluster.Canary
		want    *cluster.Canary
	}{
		{"", nil, nil}, {"", written, written}, {"0", written, nil}, {"25%", written,
			&cluster.Canary{Percent: 25, Time: 60e9}}, {"25", nil, &cluster.Canary{Percent: 25}},
	} {
		got, err := CanaryRequest(c.asked, c.written)
		if err != nil || (got == nil) != (c.want == nil) || got != nil && *got != *c.want {
			t.Errorf("%q with %+v: %+v, %v; want %+v", c.asked, c.written, got, err, c.want)
		}
	}
	if _, err := CanaryRequest("all", nil); cluster.KindOf(err) != cluster.KindInvalid {
		t.Errorf("all: %v", err)
	}
}

func TestCacheOptInWaitsForOlderServers(t *testing.T) {
	asked := map[cluster.ProcessType]cluster.Process{cluster.ProcessWeb: {Traffic: &cluster.TrafficRules{Cached: true, Sticky: true}}}
	for level, stored := range map[int]bool{cluster.LevelRecovery - 1: false, cluster.LevelRecovery: true} {
		p, all := &Plan{}, maps.Clone(asked)
		st := (&cluster.Snapshot{Settings: cluster.Settings{FeatureLevel: level}}).State()
		p.dropUnsupported(st, all)
		got, warned := all[cluster.ProcessWeb].Traffic, len(p.Warnings) > 0
		if got.Cached != stored || !got.Sticky || warned == stored {
			t.Errorf("level %d: %+v, warned %v", level, got, warned)
		}
	}
}

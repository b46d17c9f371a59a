package releaseplan

import (
	"cmp"
	"strings"
	"testing"

	"paas/builder"
	"paas/cluster"
)

func TestOnlyANewAppWithoutASizeReservesLittle(t *testing.T) {
	type sizes = cluster.ManualSettings
	plain := cluster.Process{MemoryBytes: cluster.DefaultMemoryBytes}
	reserving := cluster.Process{MemoryBytes: cluster.DefaultMemoryBytes, ReservedBytes: 64 << 20, Dynamic: true}
	for name, c := range map[string]struct {
		app              cluster.App
		nodeMiB          int64
		built            cluster.Process
		declared, manual sizes
		want             string
	}{
		"new":        {built: plain, want: "memory 512M, reservation 32M"},
		"again":      {app: cluster.App{Latest: 3, Elastic: true}, built: plain, want: "memory 512M, reservation 32M"},
		"small host": {nodeMiB: 360, built: plain, want: "memory 256M, reservation 32M"},
		"existing":   {app: cluster.App{Latest: 3}, built: plain, want: "memory 256M"},
		"explicit":   {built: plain, declared: plain.Size(), want: "memory 256M"},
		"resized":    {built: plain, manual: sizes{MemoryBytes: 128 << 20}, want: "memory 128M, reservation 128M"},
		"suggested":  {built: plain, declared: plain.Size(), manual: sizes{ReservedBytes: 48 << 20}, want: "memory 256M, reservation 48M"},
		"reservation": {built: reserving, declared: sizes{ReservedBytes: 64 << 20}, manual: sizes{MemoryBytes: 1 << 30},
			want: "memory 1024M, reservation 64M"},
		"site": {built: cluster.Process{MemoryBytes: 64 << 20, ReservedBytes: 16 << 20}, want: "memory 64M, reservation 16M"},
	} {
		d := new(cluster.State).Draft(1)
		d.PutSettings(cluster.Settings{FeatureLevel: cluster.LevelSizes})
		d.PutNode(cluster.Node{ID: "n1", Apps: true, MemoryBytes: cmp.Or(c.nodeMiB, 1792) << 20})
		c.app.Manual = map[cluster.ProcessType]sizes{"web": c.manual}
		made := new(Plan).adapt(d.State(), &c.app, builder.Result{Processes: map[cluster.ProcessType]cluster.Process{"web": c.built},
			Declared: map[cluster.ProcessType]sizes{"web": c.declared}}, Overrides{})
		got, static := strings.Join(made.Processes["web"].Size().DescribeSizes(), ", "), (&cluster.Release{Processes: made.Processes}).Static()
		if got != c.want || static != (name == "site") {
			t.Errorf("%s: got %s, and static is %t", name, got, static)
		}
	}
}

func TestARollbackNamesTheSizesThatItKeeps(t *testing.T) {
	p := cluster.Process{MemoryBytes: 256 << 20}
	got := KeptSizes(map[cluster.ProcessType]cluster.Process{"web": p, "worker": p},
		map[cluster.ProcessType]cluster.Process{"web": p.With(cluster.ManualSettings{MemoryBytes: 1 << 30}), "worker": p})
	if len(got) != 1 || got[0] != "web keeps the size that was set by command: memory 1024M" {
		t.Errorf("got %q", got)
	}
}

package offsite

import (
	"fmt"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestABucketTurnsOnTheBackupsThatNobodyTurnedOff(t *testing.T) {
	p := controltest.New(t)
	controltest.CreateApp(t, p, "blog")
	st := p.Store.State()
	change := func(edit func(*cluster.Draft)) {
		d := st.Draft(st.Index() + 1)
		edit(d)
		st = d.State()
	}
	keep := func(name cluster.VolumeName, c command.KeepArchive) {
		var err error
		c.By, c.ID, c.App, c.Volume = control.Platform(), cluster.ArchiveID(identity.NewID()), "blog", name
		if st, _, err = command.Apply(st, st.Index()+1, c); err != nil {
			t.Fatal(err)
		}
	}
	type copies map[cluster.VolumeName]api.SingleCopy
	want := func(when string, want copies) {
		t.Helper()
		for _, v := range unscheduled(st) {
			keep(v.Name, command.KeepArchive{Scheduled: true, Default: true})
		}
		for v := range st.Volumes() {
			if got := SingleCopy(st, v); got != want[v.Name] {
				t.Errorf("%s, volume %s has %q, want %q", when, v.Name, got, want[v.Name])
			}
		}
	}
	change(func(d *cluster.Draft) {
		d.PutSettings(cluster.Settings{ID: st.Settings().ID, FeatureLevel: cluster.FeatureLevel})
		for n := range st.Nodes() {
			d.RemoveNode(n.ID)
		}
		d.PutNode(cluster.Node{ID: "a", Server: true})
		for i, name := range []cluster.VolumeName{"new", "manual", "off", "on", "recovering"} {
			d.PutVolume(cluster.Volume{ID: cluster.VolumeID(fmt.Sprint("vol-", i+1)), App: "blog", Name: name,
				Node: "a", Process: "web", Written: true})
		}
		d.PutVolume(cluster.Volume{ID: "vol-9", App: "blog", Name: "detached", Node: "a", Written: true})
		d.PutArchive(cluster.Archive{ID: "x", App: "blog", Volume: "recovering", CreatedAt: time.Now(), EndedAt: time.Now(),
			Inherited: &cluster.Inheritance{Volume: "vol-5"}})
	})
	keep("manual", command.KeepArchive{Default: true})
	keep("off", command.KeepArchive{Default: true})
	keep("off", command.KeepArchive{})
	keep("on", command.KeepArchive{Scheduled: true})
	single := copies{"new": api.NoBackups, "manual": api.NoBackups, "recovering": api.NoBackups, "off": api.BackupsOff, "on": api.LocalBackups}
	want("on one server", single)

	change(func(d *cluster.Draft) { d.PutNode(cluster.Node{ID: "b", Server: true}) })
	delete(single, "on")
	want("with a second server", single)

	change(func(d *cluster.Draft) { d.PutBackupSettings(&cluster.BackupSettings{Bucket: &cluster.Bucket{}}) })
	keep("off", command.KeepArchive{Scheduled: true, Default: true}) // as if it had raced with the user
	want("with a bucket", copies{"off": api.BackupsOff, "recovering": api.NoBackups})
	if len(unscheduled(st)) > 0 || st.ArchiveOf("blog", "detached") != nil {
		t.Errorf("left to schedule: %v; archive of the detached volume: %v", unscheduled(st), st.ArchiveOf("blog", "detached"))
	}
}

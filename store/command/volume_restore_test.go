package command

import (
	"testing"

	"paas/cluster"
)

// withPairRestore begins to restore a database with a standby in place, and returns a function that finds its volumes.
func withPairRestore(t *testing.T) (*replica, func(cluster.VolumeName) *cluster.Volume) {
	r := withPair(t)
	r.forceLevel(cluster.FeatureLevel)
	volume := func(name cluster.VolumeName) *cluster.Volume {
		t.Helper()
		v, err := r.state.Volume("db", name)
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
	r.moveThrough(cluster.PairJoining, cluster.PairInSync)
	begin := BeginCopy{By: by(6), App: "db", Name: "old", Node: secondHost,
		Copy: cluster.VolumeCopy{ID: "c", Kind: cluster.CopyRestore, From: postgres.Volume(), InPlaceOf: volume(postgres.Volume()).ID}}
	r.refuse(begin, cluster.KindConflict, "standby")
	begin.Node = firstHost
	r.must(KeepArchive{By: by(5), ID: "0123456789abcdef", App: "db", Volume: postgres.Volume(), Scheduled: true},
		begin, AttemptCopy{By: by(7), ID: "c"})
	if db := r.app("db"); len(db.Stopped) != 2 || db.Pair.Phase != cluster.PairAlone {
		t.Fatalf("the standby could take over: stopped %v, %+v", db.Stopped, db.Pair)
	}
	begin.Name, begin.Copy.ID = "other", "d"
	r.refuse(begin, cluster.KindConflict, "volume_used")
	return r, volume
}

func TestARestoreInPlaceReplacesBothVolumesOfAPair(t *testing.T) {
	r, volume := withPairRestore(t)
	primary, standby, target := volume(postgres.Volume()), volume(postgres.StandbyVolume()), volume("old")
	r.must(FinishCopy{By: by(8), ID: "c", Volume: target.ID})
	if volume("old").ID != primary.ID || volume("old-b").ID != standby.ID || volume("old").Attached() || volume("old-b").Attached() {
		t.Errorf("the old data is %+v and %+v", volume("old"), volume("old-b"))
	}
	if v := volume(postgres.Volume()); v.ID != target.ID || v.Process != postgres.Process() {
		t.Errorf("the primary has %+v", v)
	}
	if v := volume(postgres.StandbyVolume()); v.Written || v.Node != secondHost || v.Process != postgres.Standby() {
		t.Errorf("the standby has %+v", v)
	}
	if db := r.app("db"); len(db.Stopped) > 0 || db.Pair.IsSeeded() {
		t.Errorf("stopped %v, %+v", db.Stopped, db.Pair)
	}
	if x := r.state.ArchiveOf("db", postgres.Volume()); !x.Scheduled || r.state.ArchiveBefore(x) == nil {
		t.Errorf("the archive is %+v", x)
	}
}

func TestAFailedRestoreInPlaceStartsTheOldData(t *testing.T) {
	r, volume := withPairRestore(t)
	primary, standby := volume(postgres.Volume()), volume(postgres.StandbyVolume())
	r.must(EndCopy{By: by(8), ID: "c", Why: "the disk is full"})
	if volume(postgres.Volume()) != primary || volume(postgres.StandbyVolume()) != standby || len(r.app("db").Stopped) > 0 ||
		r.state.ArchiveOf("db", postgres.Volume()).ID != "0123456789abcdef" {
		t.Errorf("the database has changed: %+v", r.app("db"))
	}
}

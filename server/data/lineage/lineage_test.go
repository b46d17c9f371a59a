package lineage

import (
	"slices"
	"testing"
	"time"

	"paas/cluster"
	"paas/server/data/archive"
)

func at(hour int) time.Time { return time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC) }

func stateOf(restoredAt time.Time, archives ...cluster.Archive) *cluster.State {
	d := new(cluster.State).Draft(1)
	d.PutBackupSettings(&cluster.BackupSettings{RestoredAt: restoredAt})
	for _, x := range archives {
		x.App, x.Volume = "blog", "data"
		d.PutArchive(x)
	}
	return d.State()
}

func TestAnArchiveContinuesOnlyTheSameData(t *testing.T) {
	inherited := cluster.Archive{ID: "i", CreatedAt: at(0), EndedAt: at(1), Inherited: &cluster.Inheritance{Volume: "vol-1"}}
	for name, c := range map[string]struct {
		earlier []cluster.Archive
		want    cluster.ArchiveID
	}{
		"a restore in place":      {[]cluster.Archive{inherited, {ID: "a", CreatedAt: at(2), EndedAt: at(3), Replaced: true}}, "a"},
		"a clock correction":      {[]cluster.Archive{{ID: "a", CreatedAt: at(9), EndedAt: at(3), Successor: "x"}}, "a"},
		"a recovery":              {[]cluster.Archive{inherited}, "i"},
		"a volume that is reused": {[]cluster.Archive{inherited, {ID: "a", CreatedAt: at(1), EndedAt: at(2)}}, ""},
	} {
		all := Describe(stateOf(at(1), append(c.earlier, cluster.Archive{ID: "x", CreatedAt: at(3)})...))
		if got := all[len(all)-1]; got.ID != "x" || got.Predecessor != c.want || !got.Cluster.Equal(at(1)) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestFollowReachesTheEndOfItsOwnClustersChain(t *testing.T) {
	origin := &cluster.BackupPoint{Archive: "a"}
	described := []archive.Description{
		{ID: "c", Predecessor: "b", CreatedAt: at(0), Origin: origin}, // after its clock was set back
		{ID: "b", Predecessor: "a", CreatedAt: at(2), App: "renamed"},
		{ID: "copy", Predecessor: "b", CreatedAt: at(5), Cluster: at(4)},
		{ID: "other", Predecessor: "unknown", CreatedAt: at(6)},
	}
	st, elsewhere := Follow(stateOf(time.Time{}, cluster.Archive{ID: "a", CreatedAt: at(1), Scheduled: true}), described)
	last := st.ArchiveOf("blog", "data")
	if last.ID != "c" || !last.Scheduled || last.Origin != origin || !last.CreatedAt.After(at(2)) || len(slices.Collect(st.Archives())) != 3 {
		t.Errorf("the chain ends at %+v", last)
	}
	if len(elsewhere) != 1 || elsewhere[0].ID != "copy" || elsewhere[0].App != "blog" {
		t.Errorf("elsewhere: %+v", elsewhere)
	}
}

func TestFollowContinuesARecoveryThatHadNotEnded(t *testing.T) {
	pending := cluster.Archive{ID: "a", CreatedAt: at(1), EndedAt: at(2), Inherited: &cluster.Inheritance{Volume: "vol-1", Scheduled: true}}
	st, _ := Follow(stateOf(at(2), pending), []archive.Description{{ID: "b", Predecessor: "a", CreatedAt: at(3), Cluster: at(2)}})
	if last := st.ArchiveOf("blog", "data"); last == nil || last.ID != "b" || !last.Scheduled || last.Inherited != nil {
		t.Errorf("the chain ends at %+v", last)
	}
}

func TestFollowVolumesNeverKeepsAReplacedVolume(t *testing.T) {
	source := archive.SourceVolume{ID: "vol-9", CreatedAt: at(2), Node: "other"}
	restored := archive.Description{ID: "b", Predecessor: "a", CreatedAt: at(2), Origin: &cluster.BackupPoint{Archive: "a"}, Index: 9}
	named := restored
	named.Source = source
	for name, c := range map[string]struct {
		last archive.Description
		pair *cluster.Pair
		want cluster.VolumeID // "" for one that is refilled
	}{
		"a later move":             {archive.Description{ID: "a", Source: source, Index: 9}, nil, "vol-9"},
		"an outdated description":  {archive.Description{ID: "a", Source: source, Index: 4}, nil, "vol-1"},
		"a failover":               {archive.Description{ID: "a", Index: 9}, &cluster.Pair{}, "vol-1"},
		"a restore":                {named, nil, "vol-9"},
		"an unknown replacement":   {restored, nil, ""},
		"a restore with a standby": {named, &cluster.Pair{}, ""},
	} {
		d, service := stateOf(time.Time{}, cluster.Archive{ID: "a", CreatedAt: at(1)}).Draft(5), &cluster.Service{Kind: "postgres"}
		d.PutApp(cluster.App{Name: "blog", Service: service, Pair: c.pair})
		d.PutVolume(cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Process: "web", Path: "/data", Written: true})
		d.PutVolume(cluster.Volume{ID: "vol-2", App: "blog", Name: service.StandbyVolume(), Written: true})
		backup, described := d.State(), []archive.Description{c.last}
		st, _ := Follow(backup, described)
		st, refilled := FollowVolumes(backup, st, described, at(3))
		v, _ := st.Volume("blog", "data")
		if c.want == "" && (len(refilled) != 1 || v.ID == "vol-1" || v.ID == "vol-9") || c.want != "" && v.ID != c.want || !v.Attached() {
			t.Errorf("%s: the volume is %+v, and %d are refilled", name, v, len(refilled))
		}
		if disowned := st.VolumeByID("blog", "vol-2") == nil; disowned != (c.pair != nil && c.want == "") {
			t.Errorf("%s: the standby's volume is disowned: %t", name, disowned)
		}
	}
}

package backups

import (
	"testing"
	"time"

	"paas/cluster"
)

func TestAnArchiveThatIsOlderThanItsAppIsInheritedByItsOwner(t *testing.T) {
	at, v := time.Unix(1e9, 0), cluster.Volume{ID: "vol-1", App: "blog", Owner: "app-1", Name: "data", Written: true}
	for owner, want := range map[cluster.AppID]int{"app-1": 1, "app-0": 0} {
		d := (&cluster.Snapshot{}).State().Draft(1)
		d.PutApp(cluster.App{ID: "app-1", Name: "blog", CreatedAt: at.Add(time.Hour)})
		d.PutVolume(v)
		d.PutArchive(cluster.Archive{ID: "first", App: "blog", Owner: owner, Volume: "data", CreatedAt: at,
			Inherited: &cluster.Inheritance{Volume: v.ID}})
		if got := InheritedBy(d.State(), &v); len(got) != want {
			t.Errorf("the volume inherits %d archives of %s, want %d", len(got), owner, want)
		}
	}
}

func TestAnInheritedArchiveStaysUntilItsSuccessorIsVerified(t *testing.T) {
	at := time.Unix(1e9, 0)
	d := (&cluster.Snapshot{}).State().Draft(1)
	d.PutApp(cluster.App{Name: "blog"})
	d.PutVolume(cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Written: true})
	d.PutArchive(cluster.Archive{ID: "destroyed", App: "blog", Volume: "data", EndedAt: at})
	d.PutArchive(cluster.Archive{ID: "first", App: "blog", Volume: "data", CreatedAt: at, Scheduled: true})
	st := WithInheritedArchives(WithInheritedArchives(d.State(), at, 0), at, 0) // the first restore did not end
	late := at.Add(2 * cluster.BackupsKept)
	if inheritanceOver(st, st.Archive("first"), late) {
		t.Fatalf("after two restores: %+v", st.Archive("first").Inherited)
	}
	d = st.Draft(2)
	own := cluster.Archive{ID: "second", App: "blog", Volume: "data", CreatedAt: at.Add(time.Hour)}
	d.PutArchive(own)
	if st = d.State(); inheritanceOver(st, st.Archive("first"), late) {
		t.Error("the only backup is given up")
	}
	own.VerifiedAt = late
	d.PutArchive(own)
	if !inheritanceOver(d.State(), st.Archive("first"), late) {
		t.Error("the inherited archive stays after the new one was verified")
	}
}

func TestARecoveredCacheNeedsNoOffer(t *testing.T) {
	d, service := (&cluster.Snapshot{}).State().Draft(1), &cluster.Service{Kind: "valkey", Version: "8", Cache: true}
	d.PutApp(cluster.App{Name: "cache", Service: service})
	d.PutVolume(cluster.Volume{ID: "vol-1", App: "cache", Name: service.Volume(), Location: cluster.VolumeLocation{Disk: "/mnt/big"}})
	if v, err := WithInheritedArchives(d.State(), time.Unix(1e9, 0), 0).Volume("cache", service.Volume()); err != nil || v.Location.Path() != "" {
		t.Errorf("got %+v, %v", v, err)
	}
}

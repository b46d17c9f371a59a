package volumes

import (
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/scheduler"
	"paas/server/data/backups"
	"paas/server/fleet"
)

func TestAVolumeIsPendingUntilItHasAnArchiveOfItsOwn(t *testing.T) {
	at := time.Unix(1e9, 0)
	d := (&cluster.Snapshot{}).State().Draft(1)
	d.PutApp(cluster.App{Name: "blog"})
	d.PutVolume(cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Written: true})
	d.PutArchive(cluster.Archive{ID: "destroyed", App: "blog", Volume: "data", EndedAt: at})
	d.PutArchive(cluster.Archive{ID: "first", App: "blog", Volume: "data", CreatedAt: at, Scheduled: true})
	if len(pendingVolumes(d.State())) != 0 {
		t.Fatal("a volume is pending without a restore")
	}
	st := backups.WithInheritedArchives(backups.WithInheritedArchives(d.State(), at, 0), at, 0) // the first restore did not end
	late := at.Add(2 * cluster.BackupsKept)
	if len(pendingVolumes(st)) != 1 || !st.Archive("first").Inherited.Scheduled {
		t.Fatalf("after two restores: %+v", st.Archive("first").Inherited)
	}
	d = st.Draft(2)
	own := cluster.Archive{ID: "second", App: "blog", Volume: "data", CreatedAt: at.Add(time.Hour)}
	d.PutArchive(own)
	if st = d.State(); len(pendingVolumes(st)) != 0 {
		t.Error("the volume is still pending")
	}
	again := backups.WithInheritedArchives(st, late, 0)
	if all := backups.InheritedBy(again, pendingVolumes(again)[0]); len(all) != 2 || all[0].ID != "second" || all[1].ID != "first" {
		t.Errorf("a third restore would use %+v", all)
	}
}

func TestOnlyDataThatNoConnectedHostHasIsRefilled(t *testing.T) {
	service := &cluster.Service{Kind: "postgres", Version: "17"}
	primary := cluster.Volume{ID: "vol-1", App: "db", Name: service.Volume(), Node: "a", Written: true}
	d := (&cluster.Snapshot{}).State().Draft(1)
	d.PutApp(cluster.App{Name: "db", Service: service, Pair: &cluster.Pair{}})
	d.PutVolume(primary)
	d.PutVolume(cluster.Volume{ID: "vol-2", App: "db", Name: service.StandbyVolume(), Node: "b", Written: true})
	for _, id := range []cluster.NodeID{"a", "b", "c"} {
		d.PutNode(cluster.Node{ID: id, Apps: true, FeatureLevel: cluster.FeatureLevel})
	}
	d.PutNode(cluster.Node{ID: "o", Apps: true, FeatureLevel: cluster.LevelRecovery - 1})
	has := func(id cluster.VolumeID, content cluster.VolumeContent) []cluster.HeldVolume {
		return []cluster.HeldVolume{{ID: id, Content: content}}
	}
	for name, c := range map[string]struct {
		connected string
		held      scheduler.Holdings
		want      dataState
	}{
		"no node is connected":          {"", nil, dataUnknown},
		"the new host has not reported": {"c", nil, dataUnknown},
		"the new host is empty":         {"co", scheduler.Holdings{"c": nil}, dataLost},
		"the new host has it":           {"c", scheduler.Holdings{"c": has("vol-1", cluster.ContentData)}, dataUnknown},
		"its host has it":               {"ac", scheduler.Holdings{"a": has("vol-1", cluster.ContentData)}, dataIntact},
		"its host has lost it":          {"a", scheduler.Holdings{"a": has("vol-1", cluster.ContentLost)}, dataLost},
		"the standby survives":          {"b", scheduler.Holdings{"b": has("vol-2", cluster.ContentData)}, dataIntact},
	} {
		connected := func(id cluster.NodeID) bool { return strings.Contains(c.connected, string(id)) }
		if got := dataStateOf(d.State(), &primary, c.held, connected); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

func TestAVolumeIsRestoringUntilItIsReplaced(t *testing.T) {
	d := (&cluster.Snapshot{}).State().Draft(1)
	lost := cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Written: true}
	d.PutApp(cluster.App{Name: "blog"})
	d.PutVolume(lost)
	d.PutArchive(cluster.Archive{ID: "first", App: "blog", Volume: "data"})
	s, st := &volumeService{reports: &fleet.VolumeReports{}}, backups.WithInheritedArchives(d.State(), time.Unix(1e9, 0), 0)
	refilled := lost
	refilled.ID = "vol-2"
	before, during, after := s.info(d.State(), &lost), s.info(st, &lost), s.info(st, &refilled)
	if before.Restoring || !during.Restoring || after.Restoring {
		t.Errorf("restoring before: %t, during: %t, after: %t", before.Restoring, during.Restoring, after.Restoring)
	}
}

func TestARecoveryWaitsForADiskThatItCannotSee(t *testing.T) {
	disk, directory := cluster.VolumeLocation{Disk: "/mnt/big"}, cluster.VolumeLocation{Directory: "/mnt/big/photos"}
	record := []cluster.HeldVolume{{ID: "vol-1", Content: cluster.ContentLost}}
	usable, unmounted := []cluster.OfferStatus{{Path: "/mnt/big"}}, []cluster.OfferStatus{{Path: "/mnt/big", Problem: "not mounted"}}
	for name, c := range map[string]struct {
		at     cluster.VolumeLocation
		held   []cluster.HeldVolume
		offers []cluster.OfferStatus
		want   bool
	}{
		"not offered again":   {disk, record, nil, true},
		"not mounted":         {disk, nil, unmounted, true},
		"a missing directory": {directory, record, usable, true},
		"a new disk":          {disk, record, usable, false},
		"a new host":          {disk, nil, nil, false},
		"the default disk":    {cluster.VolumeLocation{}, record, unmounted, false},
	} {
		if got := awaitsOffer(cluster.VolumeRef{Mount: cluster.Mount{Volume: "vol-1", Location: c.at}}, c.held, c.offers); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

package server

import (
	"testing"
	"time"

	"paas/cluster"
)

func TestAVolumeIsRestoringUntilItIsReplaced(t *testing.T) {
	d := (&cluster.Snapshot{}).State().Draft(1)
	lost := cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Written: true}
	d.PutApp(cluster.App{Name: "blog"})
	d.PutVolume(lost)
	d.PutArchive(cluster.Archive{ID: "first", App: "blog", Volume: "data"})
	s, st := &volumeService{&control{}}, withInheritedArchives(d.State(), time.Unix(1e9, 0), 0)
	refilled := lost
	refilled.ID = "vol-2"
	before, during, after := s.info(d.State(), &lost), s.info(st, &lost), s.info(st, &refilled)
	if before.Restoring || !during.Restoring || after.Restoring {
		t.Errorf("restoring before: %t, during: %t, after: %t", before.Restoring, during.Restoring, after.Restoring)
	}
}

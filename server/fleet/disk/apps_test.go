package disk

import (
	"slices"
	"testing"

	"paas/api"
	"paas/builder"
	"paas/cluster"
)

func TestDataCountsForTheAppThatOwnsIt(t *testing.T) {
	d := new(cluster.State).Draft(1)
	d.PutApp(cluster.App{Name: "blog"})
	for version := range cluster.ReleaseVersion(2) {
		d.PutRelease(cluster.Release{App: "blog", Version: version + 1, Image: cluster.Image{Repository: "apps/blog"}})
	}
	d.PutAllocation(cluster.Allocation{ID: "a-1", App: "blog", Type: "web", Slot: 1, Node: "n1", Observed: cluster.Observation{ContainerID: "c1"}})
	d.PutVolume(cluster.Volume{ID: "vol-1", App: "destroyed", Name: "data"})
	d.PutArchive(cluster.Archive{ID: "x", App: "destroyed"})
	s := sizes{archives: map[cluster.ArchiveID]int64{"x": 40}, logs: map[cluster.AppName]int64{"blog": 2, "": 9},
		engine: builder.EngineUsage{Containers: map[string]int64{"c1": 1, "foreign": 9}, Volumes: map[cluster.VolumeID]int64{"vol-1": 50},
			Repositories: map[string]int64{"apps/blog": 3}}}
	want := []api.AppDiskUse{{App: "destroyed", VolumeBytes: 50, BackupBytes: 40}, {App: "blog", ContainerBytes: 1, LogBytes: 2, ImageBytes: 3}}
	if got := s.byApp(d.State(), "n1"); !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
	if got := s.largestReplicas(d.State(), "n1"); !slices.Equal(got, []api.ReplicaDiskUse{{App: "blog", Instance: "web.1", Bytes: 1}}) {
		t.Errorf("got %+v", got)
	}
}

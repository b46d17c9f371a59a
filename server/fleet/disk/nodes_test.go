package disk

import (
	"slices"
	"testing"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
)

func TestOfferedVolumesAreAddedToTheirApps(t *testing.T) {
	big := cluster.VolumeLocation{Disk: "/mnt/big"}
	usage := &api.DiskUsage{Apps: []api.AppDiskUse{{App: "blog", VolumeBytes: 5}}}
	addVolumes(usage, []*cluster.Volume{
		{ID: "vol-1", App: "blog", Name: "a", Location: big},
		{ID: "vol-2", App: "shop", Name: "b", Location: big},
		{ID: "vol-3", App: "new", Name: "c", Location: big},
	}, map[cluster.VolumeID]mesh.OfferedSize{"vol-1": {Bytes: 10}, "vol-2": {Bytes: 70, Problem: "it is slow"}})
	if want := []api.AppDiskUse{{App: "shop", VolumeBytes: 70}, {App: "blog", VolumeBytes: 15}}; !slices.Equal(usage.Apps, want) {
		t.Errorf("the apps are %+v", usage.Apps)
	}
	if want := []api.DiskUse{{Kind: "volumes in /mnt/big", Bytes: 80, Cleanup: volumeCleanup}}; !slices.Equal(usage.Uses, want) {
		t.Errorf("the uses are %+v", usage.Uses)
	}
	if usage.Problem != "volume b of shop may be larger, because it is slow" {
		t.Errorf("the problem is %q", usage.Problem)
	}
}

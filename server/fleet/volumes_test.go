package fleet

import (
	"testing"
	"time"

	"paas/api/mesh"
	"paas/cluster"
)

func TestAVolumeFoundOnADiskCountsElsewhereOnlyAfterARecovery(t *testing.T) {
	v := cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Node: "a", CreatedAt: time.Unix(1e9, 0),
		Location: cluster.VolumeLocation{Disk: "/mnt/nas"}}
	for _, c := range []struct {
		finder   cluster.NodeID
		own      cluster.NodeState
		restored int64
		want     int
	}{{"a", cluster.NodeUp, 0, 1}, {"b", cluster.NodeUp, 2e9, 0}, {"b", cluster.NodeDown, 0, 0}, {"b", cluster.NodeDown, 2e9, 1}} {
		d, reports := (&cluster.Snapshot{}).State().Draft(1), &VolumeReports{}
		d.PutNode(cluster.Node{ID: "a", State: c.own})
		d.PutVolume(v)
		d.PutBackupSettings(&cluster.BackupSettings{RestoredAt: time.Unix(c.restored, 0)})
		reports.record(c.finder, &mesh.VolumeReport{Held: []cluster.HeldVolume{
			{ID: v.ID, Born: v.Born(), Location: v.Location}, {ID: "vol-2", Location: v.Location}}})
		if got := reports.Holdings(d.State())[c.finder]; len(got) != c.want {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestAVolumeIsNotMissingWhileAContainerHasIt(t *testing.T) {
	v := cluster.Volume{ID: "vol-1", App: "blog", Name: "data", Node: "a", Written: true}
	for _, c := range []struct {
		state     cluster.AllocationState
		container string
		missing   bool
	}{{cluster.AllocationStarting, "", true}, {cluster.AllocationStarting, "c1", false}, {cluster.AllocationHealthy, "c1", false}} {
		d, reports := (&cluster.Snapshot{}).State().Draft(1), &VolumeReports{}
		d.PutNode(cluster.Node{ID: "a"})
		d.PutVolume(v)
		a := cluster.Allocation{ID: "a-1", App: "blog", Type: cluster.ProcessWeb, Node: "a", Mounts: []cluster.Mount{{Volume: v.ID}}}
		a.Observed.State, a.Observed.ContainerID = c.state, c.container
		d.PutAllocation(a)
		reports.record("a", &mesh.VolumeReport{})
		if got := reports.Missing(d.State(), &v); got != c.missing {
			t.Errorf("%+v: missing is %t", c, got)
		}
	}
}

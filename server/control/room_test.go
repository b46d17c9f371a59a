package control

import (
	"testing"

	"paas/api/rest"
	"paas/cluster"
)

func TestRoomFixesNameOnlyOversizedAppsThatTheCallerSees(t *testing.T) {
	d := new(cluster.State).Draft(1)
	for app, mib := range map[cluster.AppName]int64{"idle": 16, "busy": 200, "hidden": 8} {
		d.PutApp(cluster.App{Name: app, Current: 1})
		d.PutRelease(cluster.Release{App: app, Version: 1, Processes: map[cluster.ProcessType]cluster.Process{"web": {MemoryBytes: 256 << 20}}})
		d.PutAllocation(cluster.Allocation{ID: cluster.AllocationID(app), App: app, Type: "web", Release: 1,
			Observed: cluster.Observation{State: cluster.AllocationHealthy, UsedBytes: mib << 20}})
	}
	ann := rest.Actor{Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"idle", "busy"}}
	got := RoomFixes(rest.WithActor(t.Context(), ann), d.State()).String()
	if got != "shrink idle, which reserves 256 MiB and uses 16 MiB: paas ps resize web --suggested -a idle" {
		t.Errorf("got %q", got)
	}
}

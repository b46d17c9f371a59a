package control

import (
	"context"
	"testing"

	"paas/api/rest"
	"paas/cluster"
	"paas/scheduler"
)

const (
	shrinkIdle = "shrink idle, which reserves 256 MiB and uses 16 MiB: paas ps resize web --suggested -a idle"
	lessCPU    = "reserve less CPU for busy, whose replicas reserve 1500m: paas ps resize web --cpu CORES -a busy"
)

// crowded returns a state with 3 apps, and the context of a user who sees 2 of them.
func crowded(t *testing.T) (context.Context, *cluster.State) {
	d := new(cluster.State).Draft(1)
	for app, has := range map[cluster.AppName]struct{ mib, milli int64 }{"idle": {16, 0}, "busy": {200, 1500}, "hidden": {8, 2000}} {
		d.PutApp(cluster.App{Name: app, Current: 1})
		d.PutRelease(cluster.Release{App: app, Version: 1,
			Processes: map[cluster.ProcessType]cluster.Process{"web": {MemoryBytes: 256 << 20, CPUMilli: has.milli}}})
		d.PutAllocation(cluster.Allocation{ID: cluster.AllocationID(app), App: app, Type: "web", Release: 1,
			Observed: cluster.Observation{State: cluster.AllocationHealthy, UsedBytes: has.mib << 20}})
	}
	return rest.WithActor(t.Context(), rest.Actor{Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"idle", "busy"}}), d.State()
}

func TestRoomFixesNameOnlyOversizedAppsThatTheCallerSees(t *testing.T) {
	ctx, st := crowded(t)
	for lack, want := range map[scheduler.Lack]string{{Memory: true}: shrinkIdle, {CPU: true}: lessCPU, {}: "",
		{Memory: true, Oversized: true}: ""} {
		if got := RoomFixes(ctx, st, lack).String(); got != want {
			t.Errorf("for %+v, got %q, want %q", lack, got, want)
		}
	}
}

package deploy

import (
	"testing"

	"paas/cluster"
)

func TestAReplicaCedesOnlyIfItLeavesItsSlotEmpty(t *testing.T) {
	ended := cluster.Allocation{ID: "a-2", App: "blog", Type: "web", Slot: 1, Attempt: 2, Release: 1, Desired: cluster.DesiredDrain,
		Observed: cluster.Observation{State: cluster.AllocationHealthy}}
	for name, c := range map[string]struct {
		slot, attempt int
		want          bool
	}{
		"the other replica has another slot": {2, 1, true},
		"its successor has started":          {1, 3, false},
		"its move is abandoned":              {1, 1, false},
	} {
		other := ended
		other.ID, other.Slot, other.Attempt, other.Desired = "a-1", c.slot, c.attempt, cluster.DesiredRun
		d := new(cluster.State).Draft(1)
		d.PutApp(cluster.App{Name: "blog"})
		d.PutRelease(cluster.Release{App: "blog", Version: 2, Processes: map[cluster.ProcessType]cluster.Process{"web": {}}})
		d.PutAllocation(ended)
		d.PutAllocation(other)
		if got := cedes(d.State(), &cluster.Deployment{App: "blog", Release: 2}, &ended); got != c.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

package apps

import (
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
)

func TestReplicaOnADownNodeIsUnknown(t *testing.T) {
	now := time.Now()
	replica := cluster.Allocation{Type: "web", Slot: 1, Release: 1, Desired: cluster.DesiredRun,
		Observed: cluster.Observation{State: cluster.AllocationHealthy, StartedAt: now.Add(-time.Hour)}}
	list := &api.ProcessList{
		Allocations: []api.AllocationInfo{{Allocation: replica, Instance: "web.1", NodeName: "h2", Zone: "b", NodeDown: true}},
		Unplaced:    []cluster.Unplaced{{Type: "web", Slot: 1}},
	}
	want := []string{"web.1", "v1", "h2", "b", "unknown", "-", "0", "its node is down"}
	if got := replicaRows(&display.Output{}, list, now)[0]; !slices.Equal(got, want) {
		t.Errorf("row = %q, want %q", got, want)
	}
	if got := unplaced(list)[0]; !strings.HasPrefix(got, "web.1 cannot be placed") {
		t.Errorf("warning = %q", got)
	}
}

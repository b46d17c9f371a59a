package scale

import (
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestThePageShowsTheRoomThatTheServerReports(t *testing.T) {
	list := &api.ProcessList{Room: map[cluster.ProcessType]int{"web": 3, "worker": 0}}
	for typ, want := range map[cluster.ProcessType]string{"web": "The cluster has capacity for 3 more.",
		"worker": "The cluster has no capacity for more replicas.", "store": ""} {
		if got := scaledOf(typ, list, nil).Room; got != want {
			t.Errorf("%s: got %q, want %q", typ, got, want)
		}
	}
}

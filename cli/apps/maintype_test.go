package apps

import (
	"testing"

	"paas/api"
	"paas/cluster"
)

// TestPsNamesATypeThatThereIs: an app of workers has no web to scale.
func TestPsNamesATypeThatThereIs(t *testing.T) {
	for want, types := range map[cluster.ProcessType][]cluster.ProcessType{
		"worker": {"release", "worker"}, "web": {"api", "web", "worker"}, "clock": {"worker", "clock"},
	} {
		list := &api.ProcessList{Processes: map[cluster.ProcessType]api.ProcessInfo{}}
		for _, x := range types {
			list.Processes[x] = api.ProcessInfo{}
		}
		if got := mainType(list); got != want {
			t.Errorf("%v: %s, want %s", types, got, want)
		}
	}
}

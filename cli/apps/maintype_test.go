package apps

import (
	"testing"

	"paas/api"
	"paas/cluster"
)

// An app that has only workers has no web process to scale.
func TestPsSuggestsAnExistingProcessType(t *testing.T) {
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

package runs

import (
	"testing"

	"paas/cluster"
	"paas/server/control/controltest"
)

func TestExecPrefersAReplicaWhoseNodeIsUp(t *testing.T) {
	for down, want := range map[cluster.NodeID]string{"h1": "web.2", "h2": "web.1"} {
		d := controltest.LoadedState(t).Draft(2)
		d.PutNode(cluster.Node{ID: down, State: cluster.NodeDown})
		if got := runningInstance(d.State(), "blog", "web").Instance(); got != want {
			t.Errorf("with %s down: got %s, want %s", down, got, want)
		}
	}
}

package observe

import (
	"slices"
	"testing"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/control/appcache"
	"paas/server/control/controltest"
)

// The replicas-missing alert depends on this metric.
func TestHealthyReplicasFollowTheirNode(t *testing.T) {
	st, cache := controltest.LoadedState(t), appcache.New(appSamples)
	for _, step := range []struct {
		state cluster.NodeState
		want  float64
	}{{cluster.NodeUp, 2}, {cluster.NodeDown, 1}, {cluster.NodeUp, 2}} {
		d := st.Draft(st.Index() + 1)
		d.PutNode(cluster.Node{ID: "h2", State: step.state})
		st = d.State()
		var got float64
		for _, set := range slices.Concat(slices.Collect(cache.Values(st))...) {
			if i := slices.Index(set.Names, metric.AppInstances+`{state="healthy"}`); i >= 0 {
				got += set.Values[i]
			}
		}
		if got != step.want {
			t.Errorf("with the node %s: %v healthy replicas, want %v", step.state, got, step.want)
		}
	}
}

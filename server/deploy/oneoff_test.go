package deploy

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/testutil/scale"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestReachWaitsLongerInALargeCluster(t *testing.T) {
	const nodes, connects = 100, reachTime + 2*time.Second
	for state, want := range map[cluster.NodeState]time.Duration{cluster.NodeUp: connects, cluster.NodeDown: reachTime} {
		synctest.Test(t, func(t *testing.T) {
			p := controltest.New(t)
			for i := range nodes {
				controltest.Propose(t, p, command.RegisterNode{By: control.Platform(), Node: scale.Node(i)})
			}
			controltest.Propose(t, p, command.SetNodeState{By: control.Platform(), ID: scale.NodeID(0), State: state})
			began := time.Now()
			r := releaser{Deployer: &Deployer{Plane: p}, node: func(cluster.NodeID) (mesh.NodeCalls, error) {
				if time.Since(began) < connects {
					return nil, errors.New("not connected")
				}
				return nil, nil
			}}
			_, err := r.reach(t.Context(), scale.NodeID(0))
			if got := time.Since(began); got != want || (err == nil) != (state == cluster.NodeUp) {
				t.Errorf("node is %s: got %v after %v, want a wait of %v", state, err, got, want)
			}
		})
	}
}

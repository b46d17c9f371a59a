package scale

import (
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestRoomCountsWhereReplicasMayRun(t *testing.T) {
	node := func(change func(*api.NodeInfo)) api.NodeInfo {
		n := api.NodeInfo{Node: cluster.Node{Name: "a", Apps: true, State: cluster.NodeUp, MemoryBytes: 1000}, ReservedBytes: 400}
		if change != nil {
			change(&n)
		}
		return n
	}
	p := &cluster.Process{MemoryBytes: 250}
	for want, nodes := range map[int][]api.NodeInfo{
		0: {node(func(n *api.NodeInfo) { n.State = cluster.NodeDown }),
			node(func(n *api.NodeInfo) { n.Cordoned = true }), node(func(n *api.NodeInfo) { n.ReservedBytes = 900 })},
		2: {node(nil)},
		4: {node(nil), node(nil)},
	} {
		if got := roomFor(p, nodes); got != want {
			t.Errorf("room for %d, want %d", got, want)
		}
	}
}

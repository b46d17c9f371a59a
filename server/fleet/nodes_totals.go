package fleet

import (
	"sync"

	"paas/api"
	"paas/cluster"
)

// nodeTotal sums up the live allocations of a node.
type nodeTotal struct {
	allocations           int
	memoryBytes, cpuMilli int64
}

func (t nodeTotal) copyTo(n *api.NodeInfo) {
	n.Allocations, n.ReservedBytes, n.ReservedMilli = t.allocations, t.memoryBytes, t.cpuMilli
}

// nodeTotals keeps the totals of all nodes, and updates them for the apps that have changed. The zero value is ready
// for use, also concurrently.
type nodeTotals struct {
	mu     sync.Mutex
	state  *cluster.State               // guarded by mu
	totals map[cluster.NodeID]nodeTotal // of state; guarded by mu
}

// read calls use with the totals of st, which use must neither keep nor modify.
func (t *nodeTotals) read(st *cluster.State, use func(map[cluster.NodeID]nodeTotal)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.state == nil || t.state.Settings().FeatureLevel != st.Settings().FeatureLevel { // it changes Reserves
		t.totals = map[cluster.NodeID]nodeTotal{}
		for a := range st.Allocations() {
			t.add(st, a, 1)
		}
	} else {
		for _, app := range cluster.ChangesBetween(t.state, st).Apps {
			for a := range t.state.AllocationsOf(app) {
				t.add(t.state, a, -1)
			}
			for a := range st.AllocationsOf(app) {
				t.add(st, a, 1)
			}
		}
	}
	t.state = st
	use(t.totals)
}

// add adds an allocation to its node's total, or subtracts it if sign is -1.
func (t *nodeTotals) add(st *cluster.State, a *cluster.Allocation, sign int64) {
	if !a.Live() {
		return
	}
	var one api.NodeInfo
	reserve(&one, st, a)
	sum := t.totals[a.Node]
	sum = nodeTotal{sum.allocations + int(sign), sum.memoryBytes + sign*one.ReservedBytes, sum.cpuMilli + sign*one.ReservedMilli}
	t.totals[a.Node] = sum
	if sum.allocations == 0 {
		delete(t.totals, a.Node)
	}
}

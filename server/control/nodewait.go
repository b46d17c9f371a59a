package control

import (
	"paas/cluster"
)

// NodeWait tells a client that its request is waiting for a node that is down. It is for work that cannot move to
// another node, and that resumes if the node returns.
type NodeWait struct {
	report *Report
	lost   map[cluster.NodeID]bool
}

// NewNodeWait returns a NodeWait that warns through r.
func NewNodeWait(r *Report) *NodeWait {
	return &NodeWait{report: r, lost: map[cluster.NodeID]bool{}}
}

// Check warns if node is down, once per outage. The fix says how to proceed without the node.
func (w *NodeWait) Check(st *cluster.State, node cluster.NodeID, fix cluster.Fix) {
	lost := node != "" && st.NodeLost(node)
	if lost && !w.lost[node] {
		w.report.WarnWithFix(fix.After("waiting for node %s, which is down", NodeName(st, node)))
	}
	w.lost[node] = lost
}

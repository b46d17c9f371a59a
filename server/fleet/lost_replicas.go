package fleet

import (
	"maps"
	"slices"

	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
)

// StopUnconfirmed reports whether a is expected to end on a node that is down: it was told to stop, or is a run.
// Commands must not wait for that, because the node may never return.
func StopUnconfirmed(st *cluster.State, a *cluster.Allocation) bool {
	return (a.Desired == cluster.DesiredStop || a.Run != nil) && a.Live() && st.NodeLost(a.Node)
}

// WarnUnconfirmedStops warns once per node about the replicas for which StopUnconfirmed holds, and reports whether
// there are any. A node that is only partitioned still runs them.
func WarnUnconfirmedStops(st *cluster.State, r *control.Report, replicas []*cluster.Allocation) bool {
	counts := map[string]int{}
	for _, a := range replicas {
		if StopUnconfirmed(st, a) {
			counts[control.NodeName(st, a.Node)]++
		}
	}
	for _, node := range slices.Sorted(maps.Keys(counts)) {
		r.WarnWithFix(cluster.NewFix("if it is lost", "paas nodes remove %s", node).
			After("node %s is down and may still run %s", node, format.Count(counts[node], "container")))
	}
	return len(counts) > 0
}

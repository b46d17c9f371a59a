package fleet

import (
	"fmt"
	"maps"
	"slices"

	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
)

// StopUnconfirmed reports whether a was told to stop on a node that is down. Commands must not wait for such a replica,
// because the node may never return.
func StopUnconfirmed(st *cluster.State, a *cluster.Allocation) bool {
	return a.Desired == cluster.DesiredStop && a.Live() && st.NodeLost(a.Node)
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
		r.Warn(fmt.Sprintf("node %s is down and may still run %s until it reconnects", node,
			format.Count(counts[node], "old replica")))
	}
	return len(counts) > 0
}

package fleet

import (
	"time"

	"paas/api/mesh"
	"paas/cluster"
)

const (
	// reconnectPerNode and maxReconnectPause set the longest expected pause between two nodes that reconnect.
	reconnectPerNode  = 10 * time.Millisecond
	maxReconnectPause = mesh.MaxRedialDelay + mesh.NodeLease
	// maxReconnectWait limits how far the reconnects of other nodes extend a lease.
	maxReconnectWait = 5 * time.Minute
	// massDisconnect is the number of overdue nodes from which they get extra time. Fewer can reconnect within a lease.
	massDisconnect = 50
	// overdue is the silence after which a node has probably lost its session.
	overdue = 2 * mesh.HeartbeatInterval
)

// reconnectDeadline returns the time before which no node is declared down, because many nodes are reconnecting. That
// happens after an election, a stall of the leader, or the loss of a follower that relayed their sessions. Thousands of
// sessions take longer to open than a lease lasts, and overload the leader meanwhile.
//
// The wait after the latest arrival grows with the cluster, so that it does not delay a failover in a small one.
func (f *Fleet) reconnectDeadline(st *cluster.State, begun termStart, now time.Time) time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.awaitOverdue(st, now)
	last := f.arrivedAt
	last = cluster.Later(last, begun.at)
	return last.Add(min(time.Duration(st.NodeCount())*reconnectPerNode, maxReconnectPause))
}

// awaitOverdue starts a wait for reconnects if many nodes are newly overdue. Each node counts once until it reports
// again, so a lost zone causes only one wait. The caller holds mu.
func (f *Fleet) awaitOverdue(st *cluster.State, now time.Time) {
	var silent []cluster.NodeID
	for id, heard := range f.alive {
		if now.Sub(heard) < overdue || f.awaited[id] {
			continue
		}
		if n, err := st.Node(id); err == nil && n.State == cluster.NodeUp && n.Restart == nil {
			silent = append(silent, id)
		}
	}
	if len(silent) < massDisconnect {
		return
	}
	f.Log.Warn("many nodes are silent; waiting for them to reconnect", "nodes", len(silent))
	for _, id := range silent {
		f.awaited[id] = true
		f.waitFrom(f.alive[id].Add(mesh.NodeLease)) // the same, however many checks it takes to find all of them
	}
}

// waitFrom moves the start of the wait for the next reconnect forward to t. The caller holds mu.
func (f *Fleet) waitFrom(t time.Time) {
	f.arrivedAt = cluster.Later(f.arrivedAt, t)
}

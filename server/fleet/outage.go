package fleet

import (
	"context"
	"time"

	"paas/cluster"
	"paas/internal/wait"
)

// awaitOutage returns the state to plan for, given the previous one. The leases of nodes that fail together expire up to
// a heartbeat apart, and a plan in between would move replicas to nodes that are dead too. So after a node has gone down,
// it waits until no other one is overdue, for at most that same time.
func (f *Fleet) awaitOutage(ctx context.Context, planned *cluster.State) *cluster.State {
	st := f.Store.State()
	if !losesNode(planned, st) {
		return st
	}
	for began := time.Now(); f.hasOverdueNode(st) && time.Since(began) < overdue; st = f.Store.State() {
		if wait.Sleep(ctx, 5*scheduleInterval) != nil {
			break
		}
	}
	return st
}

func losesNode(before, after *cluster.State) bool {
	for old, now := range after.Since(before).Nodes() {
		if old != nil && now != nil && old.State == cluster.NodeUp && now.State == cluster.NodeDown {
			return true
		}
	}
	return false
}

// hasOverdueNode reports whether a node is up in st, but has missed its heartbeats without announcing a restart.
func (f *Fleet) hasOverdueNode(st *cluster.State) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	for n := range st.Nodes() {
		if n.State == cluster.NodeUp && n.Restart == nil && now.Sub(f.alive[n.ID]) >= overdue {
			return true
		}
	}
	return false
}

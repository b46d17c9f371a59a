package fleet

import (
	"context"
	"slices"
	"time"

	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

const (
	// restartDrain limits how long requests from other routers delay a restart. WebSockets use all of it.
	restartDrain = 10 * time.Second
	drainPoll    = 20 * time.Millisecond
)

// PlanRestart records that a node's process will restart, which keeps the node up and makes other routers avoid it. It
// returns when they have no requests to the node any more, or after restartDrain.
func (f *Fleet) PlanRestart(ctx context.Context, node cluster.NodeID, process string) error {
	by := command.By{Actor: "agent " + control.NodeName(f.Store.State(), node), At: time.Now().UTC()}
	if _, err := f.Store.Propose(ctx, command.PlanRestart{By: by, ID: node, Process: process}); err != nil {
		return err
	}
	st := f.Store.State()
	index, replicas := f.assign.Routes(st).Index, st.AllocationsOn(node)
	ctx, cancel := context.WithTimeout(ctx, restartDrain)
	defer cancel()
	for len(replicas) > 0 && !f.drained(node, index, replicas) && wait.Sleep(ctx, drainPoll) == nil {
	}
	return nil
}

// drained reports whether all other routers use the table at index, and have no request to the replicas on node.
func (f *Fleet) drained(node cluster.NodeID, index uint64, replicas []*cluster.Allocation) bool {
	statuses := f.RouterStatuses()
	for n := range f.Store.State().Nodes() {
		if !n.Router || n.ID == node || n.State != cluster.NodeUp || n.Restart != nil {
			continue
		}
		status := statuses[n.ID]
		busy := func(a *cluster.Allocation) bool { return status.InFlight[a.ID] > 0 }
		if status.Index < index || slices.ContainsFunc(replicas, busy) {
			return false
		}
	}
	return true
}

// endRestart removes the planned restart of n.
func (f *Fleet) endRestart(ctx context.Context, n *cluster.Node) error {
	_, err := f.Store.Propose(ctx, command.EndRestart{By: control.Platform(), ID: n.ID, Process: n.Restart.Process})
	return err
}

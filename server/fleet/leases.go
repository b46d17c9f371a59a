package fleet

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

const (
	// leaseCheck is how long before a lease expires the loop wakes up once more. If the following timer fires on time,
	// this process was not paused at the expiry.
	leaseCheck = 250 * time.Millisecond
	// lateTimer is the tolerated timer delay. A longer delay means that this process was paused, and that the nodes'
	// heartbeats may still be unread.
	lateTimer = 100 * time.Millisecond
	// maxLeaseExtension limits how far repeated short pauses of this process can extend a lease.
	maxLeaseExtension = mesh.NodeLease
	// maxStateProposals limits the changes of node states that are in flight.
	maxStateProposals = 64
)

// watchLeases marks nodes as up or down. It runs on the leader.
func (f *Fleet) watchLeases(ctx context.Context) error {
	pauses := wait.NewPauseDetector(overdue)
	var detector sync.WaitGroup
	defer detector.Wait()
	detector.Go(func() { pauses.Run(ctx.Done()) })
	f.expireLeases(ctx, pauses.LastResume)
	return nil
}

// expireLeases checks leases until ctx ends. They restart with each term, because this server received no heartbeats
// before. They also restart after a pause that is long enough for agents to close their sessions: a single server
// keeps its term through it. lastResume returns the end of the latest such pause.
func (f *Fleet) expireLeases(ctx context.Context, lastResume func() time.Time) {
	begun := f.newTermStart(time.Now())
	hosts := &probes{fleet: f, byNode: map[cluster.NodeID]*probe{}}
	defer hosts.work.Wait()
	var backoff wait.Backoff
	for {
		now := time.Now() // first, so that it includes no pause that lastResume omits
		if resumed := lastResume(); resumed.After(begun.at) {
			begun = termStart{at: resumed}
		}
		next, err := f.checkLeases(ctx, begun, hosts, now)
		if err != nil {
			next = time.Now().Add(backoff.Next())
			if ctx.Err() == nil {
				f.Log.Warn("failed to record the state of a node", "err", err)
			}
		} else {
			backoff.Reset()
		}
		wait, slept := max(time.Until(next), 10*time.Millisecond), time.Now()
		t := time.NewTimer(wait)
		select {
		case <-t.C:
		case <-f.heard:
		case <-ctx.Done():
			t.Stop()
			return
		}
		t.Stop()
		if now := time.Now(); now.Sub(slept) > wait+lateTimer {
			begun.awake = now
		}
	}
}

// leaseDuration returns how long a node may be silent. The lease grows while the servers are slow, because agents then
// need longer to find the leader and their hosts are probably slow too.
func leaseDuration(timeout, calm time.Duration) time.Duration {
	return mesh.NodeLease + 2*max(0, timeout-calm)
}

// leaseEnd returns the expiry of a lease whose last heartbeat was at heard. After a pause of this process, each node
// gets one more heartbeat interval.
func leaseEnd(heard, awake time.Time, lease time.Duration) time.Time {
	ends := heard.Add(lease)
	if chance := awake.Add(mesh.HeartbeatInterval); chance.After(ends) {
		return cluster.Earlier(chance, ends.Add(maxLeaseExtension))
	}
	return ends
}

// checkLeases records each change of a node's state, and returns the time of the next check.
func (f *Fleet) checkLeases(ctx context.Context, begun termStart, hosts *probes, now time.Time) (next time.Time, err error) {
	next = now.Add(time.Hour)
	st := f.Store.State()
	f.forgetRemoved(st)
	lease := leaseDuration(f.Store.Timeouts()) + mesh.Slack(st.NodeCount())
	reconnected := f.reconnectDeadline(st, begun, now)
	var proposals errgroup.Group // concurrent proposals share disk writes, which matters when a zone is lost
	proposals.SetLimit(maxStateProposals)
	defer func() { err = errors.Join(err, proposals.Wait()) }()
	for n := range st.Nodes() {
		heard, lease := f.lastHeard(n, begun), lease
		if f.peers != nil && n.State == cluster.NodeUp && n.ID != f.Self && n.Address != "" && st.NodeCount() <= maxProbedNodes {
			if due := heard.Add(probeAfter); now.Before(due) {
				next = cluster.Earlier(next, due)
			}
			if hosts.gone(ctx, n, heard, now) {
				lease -= mesh.NodeLease - probeAfter - probeTime
			}
		}
		ends := leaseEnd(heard, begun.awake, lease)
		if n.State == cluster.NodeUp && ends.Before(reconnected) {
			ends = cluster.Earlier(reconnected, ends.Add(maxReconnectWait))
		}
		if arrives := n.StateAt.Add(mesh.NodeLease); n.State == cluster.NodeUnknown && ends.Before(arrives) && now.Before(arrives) {
			next = cluster.Earlier(next, arrives) // the node has just joined and is still connecting
			continue
		}
		if n.Restart != nil && !now.Before(n.Restart.Until) {
			if err := f.endRestart(ctx, n); err != nil {
				return next, err
			}
		}
		if until := st.RestartsUntil(n.ID); n.State == cluster.NodeUp && now.Before(until) {
			next = cluster.Earlier(next, now.Add(mesh.HeartbeatInterval)) // the restart may end early
			continue
		}
		state := cluster.NodeDown
		// A lease that a probe has ended does not bring the node back.
		if now.Before(ends) && (n.State != cluster.NodeDown || !hosts.ended(n.ID, heard)) {
			state, next = cluster.NodeUp, cluster.Earlier(next, ends)
			if check := ends.Add(-leaseCheck); now.Before(check) {
				next = cluster.Earlier(next, check)
			}
		}
		if n.State != state {
			proposals.Go(func() error { return f.setNodeState(ctx, n, state, lease) })
		}
	}
	return next, nil
}

func (f *Fleet) setNodeState(ctx context.Context, n *cluster.Node, state cluster.NodeState, lease time.Duration) error {
	if _, err := f.Store.Propose(ctx, command.SetNodeState{By: control.Platform(), ID: n.ID, State: state}); err != nil {
		return err
	}
	if state == cluster.NodeDown {
		f.forgetRouter(n.ID)
		f.Log.Warn("node is down", "node", n.Name, "silent", lease.String())
	} else {
		f.Log.Info("node is up", "node", n.Name)
	}
	return nil
}

// headStart limits how long before this term the previous leader's lease may have begun. It is about the length of an
// election, within which a running server connects to the new leader.
const headStart = time.Second

// termStart holds the start time of a leader term and the last contact with the previous leader.
type termStart struct {
	at time.Time // or the end of the latest long pause
	// predecessor is the previous leader, or "" if unknown. heard is the time of its last message.
	predecessor cluster.NodeID
	heard       time.Time
	// awake is when this process last resumed from a pause, or zero.
	awake time.Time
}

// newTermStart returns the start of a term at now. The previous leader is the only node whose silence this server could
// observe earlier.
func (f *Fleet) newTermStart(now time.Time) termStart {
	id, heard := f.Store.Predecessor()
	if earliest := now.Add(-headStart); heard.Before(earliest) {
		heard = earliest
	}
	return termStart{at: now, predecessor: id, heard: cluster.Earlier(heard, now)}
}

// assumedHeartbeat returns the heartbeat time that is assumed for a node that was up when the term began.
func (s termStart) assumedHeartbeat(id cluster.NodeID) time.Time {
	if id == s.predecessor {
		return s.heard
	}
	return s.at
}

// lastHeard returns the time of n's last heartbeat. For a node that is up, it is no earlier than the assumed heartbeat.
func (f *Fleet) lastHeard(n *cluster.Node, begun termStart) time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	heard := f.alive[n.ID]
	if doubt := begun.assumedHeartbeat(n.ID); n.State == cluster.NodeUp && heard.Before(doubt) {
		return doubt
	}
	return heard
}

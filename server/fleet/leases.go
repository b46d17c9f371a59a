package fleet

import (
	"context"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
	"paas/wait"
)

const (
	// leaseCheck is how long before a lease ends this server looks whether it is awake:
	// it was if it comes to the end in time.
	leaseCheck = 250 * time.Millisecond
	// lateTimer is how late a timer may be. One that is later tells that this process was
	// paused, and nothing about the nodes: what they said lies there unread.
	lateTimer = 100 * time.Millisecond
	// mostExcused bounds how much longer than its lease a node may be silent because this
	// server was paused, over and over.
	mostExcused = mesh.NodeLease
)

// leases judges which nodes are up, while this server leads. Leases are armed
// anew when it begins to: silence before that was nobody's to hear.
func (f *Fleet) leases(ctx context.Context) error {
	begun := f.inherit(time.Now())
	failures := 0
	for {
		next, err := f.judge(ctx, begun, time.Now())
		if err != nil {
			failures++
			next = time.Now().Add(wait.Backoff(failures))
			if ctx.Err() == nil {
				f.Log.Warn("state of a node was not recorded", "err", err)
			}
		} else {
			failures = 0
		}
		wait, slept := max(time.Until(next), 10*time.Millisecond), time.Now()
		t := time.NewTimer(wait)
		select {
		case <-t.C:
			if now := time.Now(); now.Sub(slept) > wait+lateTimer {
				begun.awake = now
			}
		case <-f.heard:
		case <-ctx.Done():
			t.Stop()
			return nil
		}
		t.Stop()
	}
}

// leaseOf is how long nodes may be silent: longer while the servers themselves are slow,
// for agents need time to find the next leader, and their hosts are hardly better.
func leaseOf(timeout, calm time.Duration) time.Duration {
	return mesh.NodeLease + 2*max(0, timeout-calm)
}

// leaseEnd is when the lease of a node ends that was heard last at heard. After a pause of
// this process each node has a heartbeat's time to be heard.
func leaseEnd(heard, awake time.Time, lease time.Duration) time.Time {
	ends := heard.Add(lease)
	if chance := awake.Add(mesh.HeartbeatInterval); chance.After(ends) {
		return control.Earlier(chance, ends.Add(mostExcused))
	}
	return ends
}

// judge records each node whose state changed and says when to look again.
func (f *Fleet) judge(ctx context.Context, begun tenureStart, now time.Time) (next time.Time, err error) {
	next = now.Add(time.Hour)
	st := f.Store.State()
	f.forgetStrangers(st)
	lease := leaseOf(f.Store.Timeouts())
	for n := range st.Nodes() {
		ends := leaseEnd(f.lastHeard(n, begun), begun.awake, lease)
		if arrives := n.StateAt.Add(mesh.NodeLease); n.State == cluster.NodeUnknown && ends.Before(arrives) && now.Before(arrives) {
			next = control.Earlier(next, arrives) // it has just joined, and is on its way
			continue
		}
		state := cluster.NodeDown
		if now.Before(ends) {
			state, next = cluster.NodeUp, control.Earlier(next, ends)
			if check := ends.Add(-leaseCheck); now.Before(check) {
				next = control.Earlier(next, check)
			}
		}
		if n.State == state {
			continue
		}
		if _, err := f.Store.Propose(ctx, command.SetNodeState{By: control.Platform(), ID: n.ID, State: state}); err != nil {
			return next, err
		}
		if state == cluster.NodeDown {
			f.forgetRouter(n.ID)
			f.Log.Warn("node is down", "node", n.Name, "silent", lease.String())
		} else {
			f.Log.Info("node is up", "node", n.Name)
		}
	}
	return next, nil
}

// headStart is by how much the lease of a server that led may have begun before the
// tenure of the next one: no more than an election takes. If it still runs it opens a
// session with the new leader in that time, wherever its lead went.
const headStart = time.Second

// tenureStart is when a server began to lead, and what it knows from before.
type tenureStart struct {
	at time.Time
	// predecessor led before, and was heard last at heard; "" if nobody is known to have.
	predecessor cluster.NodeID
	heard       time.Time
	// awake is when this process was found to have been paused last; zero: never.
	awake time.Time
}

// inherit makes the start of a tenure. Nobody else's silence was heard before it; the
// leader's was.
func (f *Fleet) inherit(now time.Time) tenureStart {
	id, heard := f.Store.Predecessor()
	if earliest := now.Add(-headStart); heard.Before(earliest) {
		heard = earliest
	}
	return tenureStart{at: now, predecessor: id, heard: control.Earlier(heard, now)}
}

// doubt is until when a node that was up has the benefit of the doubt.
func (s tenureStart) doubt(id cluster.NodeID) time.Time {
	if id == s.predecessor {
		return s.heard
	}
	return s.at
}

// lastHeard is when n spoke last. A node that was up when this server began to
// lead has until then the benefit of the doubt.
func (f *Fleet) lastHeard(n *cluster.Node, begun tenureStart) time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	heard := f.alive[n.ID]
	if doubt := begun.doubt(n.ID); n.State == cluster.NodeUp && heard.Before(doubt) {
		return doubt
	}
	return heard
}

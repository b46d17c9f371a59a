package failover

import (
	"time"

	"paas/cluster"
)

// Timeouts with the shortest lease. View.scale stretches them for slow hosts.
const (
	// silenceTime without a response makes a member count as lost.
	silenceTime = 3 * time.Second
	// downTime lets a database restart in place.
	downTime = 10 * time.Second
	// staleTime bounds the time for which a primary still reports a standby that it has lost.
	staleTime = 10 * time.Second
	// diskTime is the time for which test writes must fail before the standby takes over.
	diskTime = 15 * time.Second
	// agentTime lets paas restart on the host of a primary that still replicates.
	agentTime = 30 * time.Second
	// joinTime bounds the phase in which the primary needs a lease although the standby cannot take over.
	joinTime = 30 * time.Second
	// stuckTime without progress makes a standby copy all data again, and a busy primary count as down.
	stuckTime = time.Minute
)

const (
	// StopTime is the time that a database gets to flush its memory to disk.
	StopTime = 2 * time.Minute
	// fenceMargin lets the supervisor act on an expired lease.
	fenceMargin = 500 * time.Millisecond
)

// View holds everything that the decisions about a pair depend on.
type View struct {
	Pair             *cluster.Pair
	Primary, Standby Member
	// OldPrimary and OldStandby are set if a member's container is to be replaced.
	OldPrimary, OldStandby bool
	// Draining is set if the primary's node is being drained, and the standby's is not.
	Draining bool
	// PrimaryRestarts and StandbyRestarts are set during a planned restart of paas on a member's node. The member is
	// then expected to be silent, and to keep replicating.
	PrimaryRestarts, StandbyRestarts bool
	// Yields is set if the primary gives up its lease when its standby replicates in mode Yield.
	Yields bool
	// Cache is set if losing data is acceptable.
	Cache bool
	// RaftFactor is the factor by which the leader has stretched Raft's timeouts.
	RaftFactor int
	// Began is the time at which this leader first saw the pair's Version.
	Began, Now time.Time
}

// Step moves a pair to another phase. The zero value leaves it as it is.
type Step struct {
	Phase cluster.PairPhase
	// Why is the text of an event; "" makes none.
	Why string
	// After is a version that a member has seen, and that the next one has to exceed.
	After int64
	// Failover reports an unplanned promotion.
	Failover *cluster.Failover
}

// Next returns the pair's next step.
func (v View) Next() Step {
	switch v.Pair.Phase {
	case cluster.PairAlone:
		return v.alone()
	case cluster.PairJoining:
		return v.joining()
	case cluster.PairInSync:
		return v.inSync()
	case cluster.PairSwitching:
		return v.switching()
	case cluster.PairFencing:
		return v.fencing()
	case cluster.PairUnconfirmed:
		return v.unconfirmed()
	case cluster.PairPromoting:
		if v.Is(v.Primary, Primary) {
			return Step{Phase: cluster.PairAlone, Why: "the standby has taken over"}
		}
	case cluster.PairEnding:
		if v.Is(v.Primary, Primary) {
			return Step{Phase: cluster.PairEnded, Why: "the standby was removed; its volume is kept"}
		}
	}
	return Step{}
}

// Is reports whether a member has recently responded to the current order with a state.
func (v View) Is(m Member, s State) bool {
	return m.Version == v.Pair.Version && m.Status.State == s && !v.past(v.scale(silenceTime), m.LastResponse)
}

// Mismatched reports whether the members hold different databases. Nothing is copied then.
func (v View) Mismatched() bool {
	p, s := v.Primary.Status.System, v.Standby.Status.System
	return p != s && p != "" && s != ""
}

func (v View) scale(d time.Duration) time.Duration { return Scale(v.Pair, d) }

// past reports whether d has passed since all moments.
func (v View) past(d time.Duration, moments ...time.Time) bool {
	for _, m := range moments {
		if v.Now.Sub(m) < d {
			return false
		}
	}
	return true
}

// replicating reports whether both members run in their roles.
func (v View) replicating() bool {
	return v.Is(v.Primary, Primary) && v.Is(v.Standby, Standby) && !v.OldStandby && !v.Mismatched()
}

func (v View) alone() Step {
	p := v.Primary
	switch {
	case !v.replicating():
	case p.Status.Followed:
		// On slow hosts the standby has to keep up for a while, or each attempt would stall commits.
		if v.past(v.Pair.LeaseTime()-cluster.PairLease, p.Unfollowed) && !v.joinWouldStall() {
			return Step{Phase: cluster.PairJoining}
		}
	case v.past(v.scale(stuckTime), v.Began, v.Standby.Moved, p.Followed):
		return Step{Phase: cluster.PairAlone, Why: "the standby cannot catch up, so it is copying all data again"}
	}
	return Step{}
}

// joinWouldStall reports whether synchronous commits would wait for a standby that receives nothing. The primary's
// report is not enough: PostgreSQL lists a partitioned standby as streaming until wal_sender_timeout.
func (v View) joinWouldStall() bool {
	return v.Pair.Sync && v.Standby.Position < v.Primary.Entry && !v.past(v.scale(staleTime), v.Began)
}

func (v View) joining() Step {
	if v.replicating() && v.Primary.Status.Followed && v.Standby.Position >= v.Primary.Entry {
		return Step{Phase: cluster.PairInSync, Why: "the standby is in sync and can take over"}
	}
	if v.standbyLost() || v.past(v.scale(joinTime), v.Began) {
		return Step{Phase: cluster.PairAlone}
	}
	return Step{}
}

// standbyLost needs a response that the primary gave well after the standby's last one. If both fall silent
// together, the record stays, and the first one to return can serve.
func (v View) standbyLost() bool {
	p, behind := v.Primary, v.scale(silenceTime)
	if v.Pair.Sync { // commits wait meanwhile
		behind = silenceTime
	}
	silent := !v.StandbyRestarts && p.LastResponse.Sub(v.Standby.LastResponse) >= v.scale(silenceTime)
	return (v.Is(p, Primary) || v.Is(p, Busy) || v.Is(p, Stalled)) && (silent || p.LastResponse.Sub(p.Followed) >= behind)
}

// primarySilent reports whether the standby has responded d after the primary last did. A leader that is cut off
// or paused hears neither.
func (v View) primarySilent(d time.Duration) bool {
	return v.Standby.LastResponse.Sub(v.Primary.Alive) >= d
}

// replicationIdle reports whether the standby has received nothing for a whole lease. Until then the primary may be
// committing, and detaching the standby would lose those commits.
func (v View) replicationIdle() bool {
	return v.Standby.LastResponse.Sub(v.Standby.Moved) >= v.Pair.FenceTime()
}

// diskFails reports whether the primary's disk has been in a state for d, and the standby's disk works.
func (v View) diskFails(state Disk, d time.Duration) bool {
	return v.Primary.Disk == state && v.past(d, v.Primary.DiskSince) && v.Standby.Disk == DiskOK
}

func (v View) inSync() Step {
	p := v.Primary
	ready := v.Is(p, Primary) && p.Status.Followed
	switch {
	case v.OldStandby && v.Is(p, Primary):
		return Step{Phase: cluster.PairAlone, Why: "the standby is being replaced; the primary continues without it"}
	case v.standbyLost():
		return Step{Phase: cluster.PairAlone, Why: "the standby is lost or lagging; the primary continues without it"}
	case !v.Is(v.Standby, Standby):
		return Step{}
	case v.OldPrimary && ready:
		return Step{Phase: cluster.PairSwitching, Why: "failing over so that the primary can be replaced"}
	case v.Draining && ready:
		return Step{Phase: cluster.PairSwitching, Why: "failing over because the primary's node is being drained"}
	case v.Pair.Paused:
		return Step{}
	}
	return v.primaryFault()
}

// primaryFault starts a failover if the primary needs one.
func (v View) primaryFault() Step {
	p, still := v.Primary, v.replicationIdle()
	step := func(phase cluster.PairPhase, fault string) Step {
		return Step{Phase: phase, Why: fault + "; failing over to the standby"}
	}
	switch {
	case v.Is(p, Empty):
		return step(cluster.PairFencing, "the primary's data is missing")
	case still && v.primarySilent(v.scale(silenceTime)):
		return step(cluster.PairFencing, "the primary is not responding")
	case v.PrimaryRestarts && !still: // its host is alive
		return Step{}
	case v.primarySilent(v.scale(agentTime)) && v.Yields:
		return step(cluster.PairSwitching, "paas is not responding on the primary's node")
	case v.primarySilent(v.scale(agentTime)) && (v.Pair.Sync || v.Cache):
		return step(cluster.PairFencing, "paas is not responding on the primary's node")
	case v.diskFails(DiskFull, v.scale(diskTime)):
		return step(cluster.PairSwitching, "the primary's disk is full or failing")
	case still && v.diskFails(DiskHung, v.scale(diskTime)):
		return step(cluster.PairFencing, "the primary's disk is hung")
	case v.diskFails(DiskHung, v.scale(stuckTime)):
		return step(cluster.PairSwitching, "the primary's disk is hung")
	case still && (v.Is(p, Down) && v.past(v.scale(downTime), p.Up) || v.Standby.LastResponse.Sub(p.Up) >= v.scale(stuckTime)):
		return step(cluster.PairFencing, "the primary is down")
	}
	return Step{}
}

// switching promotes the standby when it has the last byte of the stopped primary.
func (v View) switching() Step {
	p, s := v.Primary, v.Standby
	stopped, badDisk := v.Is(p, Stopped), p.Disk == DiskFull || p.Disk == DiskHung
	unclean := Step{Phase: cluster.PairFencing, Why: "the primary did not stop cleanly; failing over to the standby"}
	switch ready := v.Is(s, Standby); {
	case ready && stopped && p.Position >= 0 && s.Position >= p.Position:
		if badDisk {
			return v.promote(cluster.Failover{Lossless: true, Counted: true})
		}
		return Step{Phase: cluster.PairPromoting}
	case ready && (v.Is(p, Empty) || stopped && p.Position < 0 && badDisk):
		return unclean
	case stopped && v.past(v.scale(downTime), v.Began, s.Moved):
		return restart
	case ready && v.replicationIdle() && (v.primarySilent(v.scale(silenceTime)) || badDisk && v.past(v.scale(downTime), v.Began)):
		return unclean
	case !v.past(StopTime+v.Pair.FenceTime(), v.Began):
		return Step{}
	case ready && (v.replicationIdle() || v.Pair.Sync):
		return unclean
	}
	return restart
}

var restart = Step{Phase: cluster.PairAlone, Why: "the standby did not take over; restarting the primary"}

// fencing promotes the standby only when the primary has stopped, or both of its leases have expired.
func (v View) fencing() Step {
	p, s := v.Primary, v.Standby
	stopped := v.Is(p, Stopped)
	switch {
	case v.Is(s, Standby) && (stopped || v.Is(p, Empty) || v.past(v.Pair.FenceTime()+fenceMargin, p.Granted, s.Moved)):
		return v.promote(v.loss())
	case stopped && v.past(v.scale(downTime), v.Began, s.Moved):
		return restart
	}
	return Step{}
}

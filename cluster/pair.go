package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"paas/cluster/format"
)

// Pair is the record of a service with a standby. It alone determines whether the standby may take over.
// services/DESIGN.md explains the phases and the lease.
type Pair struct {
	Phase PairPhase `json:"phase"`
	Since time.Time `json:"since"`
	// Sync makes each commit wait for the standby while the standby is in sync.
	Sync bool `json:"sync,omitempty"`
	// Version increases with each change. A database ignores orders older than the last order that it received.
	Version int64 `json:"version"`
	// Copy increases when the standby has to copy all data again.
	Copy int64 `json:"copy,omitempty"`

	// The remaining fields are set from LevelRecovery on.

	// Seeded is set once the standby has had a copy of the data. From then on a primary without data is refused.
	Seeded bool `json:"seeded,omitempty"`
	// Forced is set if the standby takes over although it was not in sync.
	Forced bool `json:"forced,omitempty"`
	// Paused turns automatic failover off.
	Paused bool `json:"paused,omitempty"`
	// Lease is the length of the primary's lease. Fence is the longest lease that may still be in force: it
	// exceeds Lease until the primary has confirmed a shorter one. Zero means PairLease.
	Lease time.Duration `json:"lease,omitempty"`
	Fence time.Duration `json:"fence,omitempty"`
	// Failover is the last unplanned failover, or nil.
	Failover *Failover `json:"failover,omitempty"`
}

// Failover records an unplanned failover and the data that it lost.
type Failover struct {
	At time.Time `json:"at"`
	// Version is the pair's version at which the standby was promoted; 0 after a later promotion.
	Version int64 `json:"version"`
	// Lossless is set if the standby had every acknowledged commit.
	Lossless bool `json:"lossless,omitempty"`
	// LastCommit is the time of the newest commit that the standby had; zero if unknown.
	LastCommit time.Time `json:"last_commit,omitzero"`
	// LostBytes is a lower bound of the log that only the former primary has.
	LostBytes int64 `json:"lost_bytes,omitempty"`
	// Counted is set once the former primary has returned and counted the commits that only it has, LostCommits.
	Counted     bool  `json:"counted,omitempty"`
	LostCommits int64 `json:"lost_commits,omitempty"`
}

// String describes the loss.
func (f *Failover) String() string {
	switch {
	case f.Counted && f.LostCommits == 0:
		return "no commit was lost"
	case f.Counted && f.Lossless:
		return fmt.Sprintf("commits that were still waiting for the standby and were discarded: %d", f.LostCommits)
	case f.Counted:
		return fmt.Sprintf("commits lost: %d", f.LostCommits)
	case f.Lossless:
		return "the standby had every confirmed commit"
	}
	text := "the last commits may be lost"
	if !f.LastCommit.IsZero() {
		text = "commits after " + f.LastCommit.UTC().Format(time.DateTime) + " UTC may be lost"
	}
	if f.LostBytes > 0 {
		text += fmt.Sprintf(" (at least %d bytes of log)", f.LostBytes)
	}
	return text
}

// LeaseTime returns the length of the primary's lease.
func (p *Pair) LeaseTime() time.Duration { return cmp.Or(p.Lease, PairLease) }

// FenceTime returns the longest lease that may be in force.
func (p *Pair) FenceTime() time.Duration { return max(p.Fence, p.LeaseTime()) }

// Renewed returns p with a higher Version. Versions follow the clock, so they also increase from one standby to the
// next.
func (p Pair) Renewed(at time.Time) *Pair {
	p.Version = max(p.Version+1, at.UnixMilli())
	return &p
}

// Moved returns p in the given phase, with a Version above after. A move from PairAlone to PairAlone orders a new copy.
func (p Pair) Moved(phase PairPhase, at time.Time, after int64) *Pair {
	p.Version = max(p.Version, after)
	next := p.Renewed(at)
	next.Phase, next.Since = phase, at
	switch {
	case phase == PairAlone && p.Phase == PairAlone:
		next.Copy = next.Version
	case phase == PairPromoting:
		next.Copy = 0
	}
	return next
}

// Recorded returns next, the successor of p, with Seeded and Forced derived from the transition.
func (p *Pair) Recorded(next Pair) *Pair {
	next.Seeded = p.IsSeeded() || next.IsSeeded()
	next.Forced = next.Phase == PairFencing && (p.Phase == PairAlone || p.Phase == PairJoining)
	return &next
}

// IsSeeded reports whether the standby has had a copy of the data. Records from before LevelRecovery lack Seeded.
func (p *Pair) IsSeeded() bool {
	return p.Seeded || p.Phase == PairJoining || p.Phase == PairInSync || p.Phase.ChangesPrimary()
}

// PairPhase is the replication state of a primary and its standby.
type PairPhase string

// The phases of a pair.
const (
	PairAlone     PairPhase = "alone"     // the standby is missing or behind, and cannot take over
	PairJoining   PairPhase = "joining"   // the primary begins to need a lease
	PairInSync    PairPhase = "in-step"   // the standby can take over
	PairSwitching PairPhase = "switching" // the primary stops, and sends the rest to the standby
	PairFencing   PairPhase = "fencing"   // the primary's lease is expiring
	PairPromoting PairPhase = "promoting" // the roles are swapped, and the new primary opens
	PairEnding    PairPhase = "ending"    // the primary stops depending on the standby
	PairEnded     PairPhase = "ended"     // the record is removed
	// PairUnconfirmed follows a restore of the cluster's state. The roles may have changed since its backup.
	PairUnconfirmed PairPhase = "unconfirmed"
)

// PairLease is the shortest lease. A lease is the time that a primary may run without confirmation while its standby
// can take over.
const PairLease = 4 * time.Second

// pairTransitions lists the phases that may follow each phase. Only an operator moves a pair from alone or joining to
// fencing, or swaps the roles back when the new primary is lost before it opens.
var pairTransitions = map[PairPhase][]PairPhase{
	PairAlone:     {PairAlone, PairJoining, PairFencing, PairEnding},
	PairJoining:   {PairAlone, PairInSync, PairFencing, PairEnding},
	PairInSync:    {PairAlone, PairSwitching, PairFencing, PairEnding},
	PairSwitching: {PairAlone, PairFencing, PairPromoting},
	PairFencing:   {PairAlone, PairPromoting},
	PairPromoting: {PairAlone, PairPromoting},
	PairEnding:    {PairEnded, PairAlone},

	PairUnconfirmed: {PairAlone, PairPromoting, PairEnding},
}

// CanTransitionTo reports whether next may follow p.
func (p PairPhase) CanTransitionTo(next PairPhase) bool {
	return slices.Contains(pairTransitions[p], next)
}

// ChangesPrimary reports whether a failover is in progress.
func (p PairPhase) ChangesPrimary() bool {
	return p == PairSwitching || p == PairFencing || p == PairPromoting
}

// Status describes the standby.
func (p *Pair) Status() format.Value {
	switch {
	case p.Phase == PairInSync && p.Sync:
		return format.Reworded("in sync, synchronous", "in step, synchronous")
	case p.Phase == PairInSync:
		return format.Reworded("in sync, asynchronous", "in step, asynchronous")
	case p.Phase == PairUnconfirmed:
		return format.Reworded("unknown until both databases respond after the restore",
			"unknown since the cluster's restore, until both databases answer")
	case p.Phase == PairEnding:
		return format.Same("is removed as soon as the primary confirms it")
	case p.Phase.ChangesPrimary():
		return format.Same("is taking over")
	}
	return format.Reworded("out of sync, so it cannot take over", "not in step, so it cannot take over")
}

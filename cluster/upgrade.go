package cluster

import (
	"slices"
	"time"

	"paas/cluster/radix"
)

// Time limits of restarts.
const (
	// RestartTime is how long a node that has announced a restart may be silent.
	RestartTime = 90 * time.Second
	// BinaryTrialTime is how long a new binary may take to become healthy before the node returns to the previous one.
	BinaryTrialTime = 2 * time.Minute
	// NodeUpgradeTime covers stopping a node, its trial, and starting the previous binary again.
	NodeUpgradeTime = BinaryTrialTime + RestartTime
)

// PlannedRestart records that paas on a node is stopping in order to start again. Its replicas keep running.
type PlannedRestart struct {
	// Process identifies the process that stops. The restart is over when another one connects.
	Process string    `json:"-" cbor:"process"`
	Until   time.Time `json:"until"`
}

// RollingPhase is the phase of a RollingUpgrade.
type RollingPhase string

// The phases of a rolling upgrade. The last three are final.
const (
	// RollingPreparing is the phase in which the servers back up the state, and each node verifies the new binary.
	RollingPreparing  RollingPhase = "preparing"
	RollingRestarting RollingPhase = "restarting"
	RollingDone       RollingPhase = "done"
	RollingFailed     RollingPhase = "failed"
	RollingCancelled  RollingPhase = "cancelled"
)

// RollingUpgrade replaces the paas binary on all nodes. A node is upgraded when it reports Version and is not in
// Current.
type RollingUpgrade struct {
	ID      string       `json:"id"`
	Version string       `json:"version"`
	Phase   RollingPhase `json:"phase" enum:"preparing,restarting,done,failed,cancelled"`
	// Sums and Signature are the release's SHA256SUMS and its signature, which each node verifies.
	Sums      string `json:"-" cbor:"sums"`
	Signature string `json:"-" cbor:"signature"`
	// Current lists the nodes that are restarting. They must have reported a result by Deadline.
	Current  []NodeID  `json:"current,omitempty"`
	Deadline time.Time `json:"deadline,omitzero"`
	// Cancelling ends the upgrade after the current nodes.
	Cancelling bool      `json:"cancelling,omitempty"`
	Failure    string    `json:"failure,omitempty"`
	StartedAt  time.Time `json:"started_at"`
	StartedBy  string    `json:"started_by"`
	EndedAt    time.Time `json:"ended_at,omitzero"`
}

// Active reports whether u is in progress. u may be nil.
func (u *RollingUpgrade) Active() bool {
	return u != nil && (u.Phase == RollingPreparing || u.Phase == RollingRestarting)
}

// RollingUpgrade returns the latest upgrade, or nil if there was none.
func (s *State) RollingUpgrade() *RollingUpgrade { return s.upgrade }

// PutRollingUpgrade replaces the latest upgrade; nil removes it.
func (d *Draft) PutRollingUpgrade(u *RollingUpgrade) { d.s.upgrade = u }

// RestartsUntil returns the time until which a node may be silent because of a planned restart or an upgrade. It
// returns zero if there is neither.
func (s *State) RestartsUntil(id NodeID) (until time.Time) {
	if n, ok := radix.Get(s.nodes, id); ok && n.Restart != nil {
		until = n.Restart.Until
	}
	if u := s.upgrade; u != nil && slices.Contains(u.Current, id) && u.Deadline.After(until) {
		return u.Deadline
	}
	return until
}

// MayRevertServer reports whether a server may still return from a new binary to its previous one. The feature level
// must not rise then, because the previous binary could not read the log.
func (s *State) MayRevertServer(now time.Time) bool {
	u := s.upgrade
	if u == nil || u.Phase != RollingFailed {
		return u.Active()
	}
	for n := range s.Servers() {
		if n.State != NodeUp {
			return true
		}
	}
	return now.Before(u.EndedAt.Add(RestartTime)) // a silent server is not marked as down at once
}

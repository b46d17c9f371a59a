package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Service marks an app as a database whose image, process and volume come from a recipe of
// package services. It has no public address: only linked apps reach it.
type Service struct {
	Kind    string `json:"kind"`    // "postgres"
	Version string `json:"version"` // the major one: "17"
	Port    int    `json:"port"`
	// Cache makes a full server evict the least recently used keys.
	Cache bool `json:"cache,omitempty"`
	// Swapped is set if the second of the two process types is the primary. Each failover toggles it.
	Swapped bool `json:"swapped,omitempty"`
	// Extensions are installed on top of the official image, sorted. None is ever removed, because data may need it.
	Extensions []string `json:"extensions,omitempty"`
}

// LevelDatabaseOptions is the feature level that introduced Service.Extensions and Link.Databases.
const LevelDatabaseOptions = 4

var extensionRE = Pattern(`^[a-z][a-z0-9_]{0,39}$`)

// WithExtensions returns s with further extensions. A malformed name is an error of KindInvalid.
func (s Service) WithExtensions(names ...string) (Service, error) {
	for _, name := range names {
		if !extensionRE().MatchString(name) {
			return s, Invalid("service", "extension name %s is not valid", Quote(name))
		}
	}
	s.Extensions = slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Extensions, names))))
	return s, nil
}

// Login holds the credentials with which apps connect to a service.
type Login struct {
	User     string `json:"user"`
	Password Secret `json:"password"`
}

// String returns kind and version: "postgres 17".
func (s Service) String() string { return s.Kind + " " + s.Version }

// Process returns the process type of the primary, which takes writes.
func (s Service) Process() ProcessType {
	if s.Swapped {
		return ProcessType(s.Kind + "-b")
	}
	return ProcessType(s.Kind)
}

// Standby returns the other process type, which runs only while the service has a standby.
func (s Service) Standby() ProcessType {
	s.Swapped = !s.Swapped
	return s.Process()
}

// StandbyVolume returns the name of the standby's volume. A failover swaps the names of both volumes.
func (s Service) StandbyVolume() VolumeName { return s.Volume() + "-standby" }

// Volume returns the name of the volume with the primary's data, which no other kind or version could read.
func (s Service) Volume() VolumeName {
	return VolumeName(s.Kind + "-" + strings.ReplaceAll(s.Version, ".", "-"))
}

// NoService returns an error if the app is a service. refusal is the error's message, such as "nothing was deployed".
func (a *App) NoService(refusal string) error {
	if a.Service == nil {
		return nil
	}
	return Conflict("service", "%s", refusal).Because("%s is a %s database, which paas manages", a.Name, a.Service.Kind).
		WithHint("see the available settings: paas databases --help")
}

// IsService returns an error unless the app is a service.
func (a *App) IsService() error {
	if a.Service != nil {
		return nil
	}
	return Conflict("service", "%s is an app, not a database", a.Name).WithHint("list the databases: paas databases")
}

// HoldsConnections reports whether new connections to the service must wait because its primary is changing.
func (a *App) HoldsConnections() bool {
	return a.Pair != nil && a.Pair.Phase.ChangesPrimary() || a.Upgrade != nil && a.Upgrade.Phase == UpgradeSwitching
}

// Member returns the allocation of a service's process type that should run; nil if there is none.
func (s *State) Member(app AppName, t ProcessType) *Allocation {
	for a := range s.AllocationsOf(app) {
		if a.Type == t && a.Desired == DesiredRun && a.Live() {
			return a
		}
	}
	return nil
}

// Outdated reports whether a deployment or a restart waits to replace a.
func (s *State) Outdated(app *App, a *Allocation) bool {
	wanted := app.Current
	if d := s.ActiveDeployment(app.Name); d != nil && d.State == DeploymentRolling {
		wanted = d.Release
	}
	return a.Release != wanted || a.Generation < app.Generation[a.Type]
}

// Upgrade joins two services of different major versions; each of them has an Upgrade. One serves the apps'
// connections, and the other replicates from it.
type Upgrade struct {
	Other  AppName      `json:"other"`
	Serves bool         `json:"serves,omitempty"`
	Phase  UpgradePhase `json:"phase"`
	Since  time.Time    `json:"since"`
}

// UpgradePhase is the progress of an upgrade.
type UpgradePhase string

// The phases of an upgrade.
const (
	UpgradeCopying   UpgradePhase = "copying"
	UpgradeFollowing UpgradePhase = "following"
	UpgradeSwitching UpgradePhase = "switching" // new connections wait
	UpgradeEnding    UpgradePhase = "ending"    // replication is being taken down
	UpgradeEnded     UpgradePhase = "ended"     // the record is removed
)

// UpgradeRollbackWindow is the time after a switch during which the other service keeps replicating, so that the switch
// can be undone.
const UpgradeRollbackWindow = 24 * time.Hour

// NoUpgrade returns an error if the service is part of an upgrade. refusal is the error's message.
func (a *App) NoUpgrade(refusal string) error {
	if a.Upgrade == nil {
		return nil
	}
	return Conflict("service", "%s", refusal).Because("an upgrade between %s and %s is in progress", a.Name, a.Upgrade.Other).
		WithHint("finish it first: paas databases upgrade " + string(a.Name) + " --finish")
}

// The links that paas gives to services.
const (
	primaryLink = iota
	upgradeLink
)

// PrimaryLink returns the link from a service's standby to its primary.
func PrimaryLink(service AppName) Link {
	return Link{To: service, Host: "primary.internal", Number: primaryLink}
}

// UpgradeLink returns the link to the other service of an upgrade.
func UpgradeLink(other AppName) Link {
	return Link{To: other, Host: "other.internal", Number: upgradeLink}
}

// AllLinks returns the links of an app, or the replication links of a service.
func (a *App) AllLinks() []Link {
	if a.Service == nil {
		return a.Links
	}
	var links []Link
	if a.Pair != nil {
		links = append(links, PrimaryLink(a.Name))
	}
	if a.Upgrade != nil {
		links = append(links, UpgradeLink(a.Upgrade.Other))
	}
	return links
}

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

// String describes the standby's status.
func (p *Pair) String() string {
	switch {
	case p.Phase == PairInSync && p.Sync:
		return "in step, synchronous"
	case p.Phase == PairInSync:
		return "in step, asynchronous"
	case p.Phase == PairUnconfirmed:
		return "unknown since the cluster's restore, until both databases answer"
	case p.Phase == PairEnding:
		return "is removed as soon as the primary confirms it"
	case p.Phase.ChangesPrimary():
		return "is taking over"
	}
	return "not in step, so it cannot take over"
}

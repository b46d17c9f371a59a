package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Waits explains why an app's replicas of release v are not serving yet. It returns one line per reason, prefixed with
// the affected replicas. all lists the app's replicas, and unplaced the replicas that fit on no node. lost
// reports whether a node is down.
func Waits(all []*Allocation, v ReleaseVersion, unplaced []Unplaced, lost func(NodeID) bool) []string {
	var reasons []string
	names := map[string][]string{}
	add := func(instance, reason string) {
		if reason == "" || slices.Contains(names[reason], instance) {
			return
		}
		if names[reason] == nil {
			reasons = append(reasons, reason)
		}
		names[reason] = append(names[reason], instance)
	}
	for _, a := range all {
		wanted := a.Run == nil && a.Release == v && a.Desired == DesiredRun && !a.Completed()
		holdsVolume := a.Desired != DesiredRun && a.Live() && len(a.Mounts) > 0
		switch {
		case wanted && lost(a.Node):
			add(a.Instance(), "its node is down")
		case wanted:
			add(a.Instance(), a.waitReason())
		case holdsVolume && lost(a.Node):
			add(a.Instance(), fmt.Sprintf("the %s replica holds volume %s on a node that is down", a.Release, a.Mounts[0].Name))
		case holdsVolume:
			add(a.Instance(), fmt.Sprintf("the %s replica is still stopping and holds volume %s", a.Release, a.Mounts[0].Name))
		}
	}
	for _, u := range unplaced {
		add(fmt.Sprintf("%s.%d", u.Type, u.Slot), "cannot be placed yet: "+strings.Join(u.Reasons, "; "))
	}
	lines := make([]string, 0, len(reasons))
	for _, reason := range reasons {
		slices.SortFunc(names[reason], CompareNames)
		lines = append(lines, strings.Join(names[reason], ", ")+": "+reason)
	}
	slices.SortFunc(lines, CompareNames)
	return lines
}

// waitReason returns the reason why a is not serving, or "" if it is.
func (a *Allocation) waitReason() string {
	what := map[AllocationState]string{
		AllocationPending:   "waiting for its node",
		AllocationPulling:   "pulling its image",
		AllocationStarting:  "waiting for its health check to pass",
		AllocationUnhealthy: "failing its health check",
		AllocationBackoff:   "exited, restarting",
		AllocationFailed:    "failed permanently",
	}[a.Observed.State]
	reason := a.Observed.Reason
	if what == "" || reason == "" {
		return what
	}
	if a.Observed.State == AllocationStarting {
		return reason
	}
	return what + ": " + reason
}

// Ahead describes a change to an app that blocks the next change.
type Ahead struct {
	What   string // "the deployment of v8 to finish (Deploy 1a2b3c4 by ada, started 2m0s ago)"
	Cancel string // the command that cancels it
}

// Ahead describes x as a blocking change. rel is its release, or nil if unknown.
func (x *Deployment) Ahead(rel *Release, now time.Time) Ahead {
	about := ""
	if rel != nil {
		about = fmt.Sprintf("%s by %s, ", rel.Description, rel.CreatedBy)
	}
	return Ahead{What: fmt.Sprintf("the deployment of %s to finish (%sstarted %s ago)", x.Release, about, elapsed(x.CreatedAt, now)),
		Cancel: fmt.Sprintf("paas deployments cancel %s -a %s", x.ID, x.App)}
}

// Ahead describes b as a blocking change.
func (b *Build) Ahead(now time.Time) Ahead {
	return Ahead{What: fmt.Sprintf("build %s to finish (by %s, started %s ago)", b.ID, b.CreatedBy, elapsed(b.CreatedAt, now)),
		Cancel: fmt.Sprintf("paas builds cancel %s -a %s", b.ID, b.App)}
}

// elapsed returns the elapsed time, rounded to seconds. It is never negative, although the clocks of two hosts may
// differ.
func elapsed(began, now time.Time) time.Duration { return max(0, now.Sub(began)).Round(time.Second) }

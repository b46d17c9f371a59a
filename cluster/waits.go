package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Waits explains why an app's replicas of release v are not serving yet. It returns one line per reason, prefixed with
// the affected replicas. all lists the app's replicas, and unplaced the replicas that fit on no node.
func Waits(all []*Allocation, v ReleaseVersion, unplaced []Unplaced) []string {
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
		if a.Release == v && a.Desired == DesiredRun {
			add(a.Instance(), a.waitReason())
		} else if a.Desired != DesiredRun && a.Live() && len(a.Mounts) > 0 {
			add(a.Instance(), fmt.Sprintf("the one of %s is ending, and holds volume %s until then", a.Release, a.Mounts[0].Name))
		}
	}
	for _, u := range unplaced {
		add(fmt.Sprintf("%s.%d", u.Type, u.Slot), "fits nowhere yet: "+strings.Join(u.Reasons, "; "))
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
		AllocationPending:   "its node has yet to begin",
		AllocationPulling:   "waits for its image",
		AllocationStarting:  "has yet to pass its check",
		AllocationUnhealthy: "fails its check",
		AllocationBackoff:   "ended, and is started again",
		AllocationFailed:    "was given up",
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
	What   string // "the deployment of v8 to end (Deploy 1a2b3c4 by ada, began 2m0s ago)"
	Cancel string // the command that cancels it
}

// Ahead describes x as a blocking change. rel is its release, or nil if unknown.
func (x *Deployment) Ahead(rel *Release, now time.Time) Ahead {
	about := ""
	if rel != nil {
		about = fmt.Sprintf("%s by %s, ", rel.Description, rel.CreatedBy)
	}
	return Ahead{What: fmt.Sprintf("the deployment of %s to end (%sbegan %s ago)", x.Release, about, elapsed(x.CreatedAt, now)),
		Cancel: fmt.Sprintf("paas deployments cancel %s -a %s", x.ID, x.App)}
}

// Ahead describes b as a blocking change.
func (b *Build) Ahead(now time.Time) Ahead {
	return Ahead{What: fmt.Sprintf("build %s to end (by %s, began %s ago)", b.ID, b.CreatedBy, elapsed(b.CreatedAt, now)),
		Cancel: fmt.Sprintf("paas builds cancel %s -a %s", b.ID, b.App)}
}

// elapsed returns the elapsed time, rounded to seconds. It is never negative, although the clocks of two hosts may
// differ.
func elapsed(began, now time.Time) time.Duration { return max(0, now.Sub(began)).Round(time.Second) }

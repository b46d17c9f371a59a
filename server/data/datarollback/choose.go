package datarollback

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
)

func refused() *cluster.Error { return cluster.Conflict("data_rollback", "nothing was rolled back") }

// change is a deployment that may have changed data. It includes failed ones, whose release command may have migrated.
type change struct {
	*cluster.Deployment
	// repeats is set if the data has its migrations already, as after a change of variables or a plain rollback.
	repeats bool
}

// at returns the time of the change by the leader's clock.
func (c change) at() time.Time { return cmp.Or(c.DataAt, c.CommandAt, c.CreatedAt) }

// history lists the changes of an app, the oldest first. It has none of the releases before first.
type history struct {
	app     cluster.AppName
	first   cluster.ReleaseVersion
	changes []change
	// unmarked has the deployments of new code without a point, which may have migrated data when it started.
	unmarked []*cluster.Deployment
}

func historyOf(st *cluster.State, app cluster.AppName) history {
	h := history{app: app}
	var swapped cluster.ReleaseVersion // the data may lack the migrations of earlier releases
	for x := range st.Deployments(app) {
		r, _ := st.Release(app, x.Release)
		from, _ := st.Release(app, x.From)
		h.first = cmp.Or(h.first, x.Release)
		if x.CommandAt.IsZero() && x.DataAt.IsZero() && !x.SwapsData {
			if r == nil || from == nil || r.RollbackOf == 0 && r.Image.Digest != from.Image.Digest {
				h.unmarked = append(h.unmarked, x)
			}
			continue
		}
		known := r != nil && (r.RollbackOf != 0 && r.RollbackOf >= swapped || from != nil && from.Image.Digest == r.Image.Digest &&
			slices.Equal(from.Processes[cluster.ProcessRelease].Command, r.Processes[cluster.ProcessRelease].Command))
		h.changes = append(h.changes, change{x, known && !x.SwapsData && x.DataAt.IsZero()})
		if x.SwapsData {
			swapped = x.Release
		}
	}
	return h
}

// choose returns the release to return to, and the change before which the data is taken. Both arguments may be 0.
func (h history) choose(to, before cluster.ReleaseVersion) (cluster.ReleaseVersion, change, error) {
	e := refused().WithFixes(cluster.Details("", "paas releases -a %s", h.app),
		cluster.NewFix("or roll back only the code", "paas rollback -a %s", h.app))
	if to == 0 && before == 0 {
		latest, found := h.latest()
		if !found {
			return 0, change{}, e.Because("no release command, migration service or image update of %s has recorded a restore point", h.app)
		}
		to = latest.From
		if latest.SwapsData {
			return 0, change{}, e.Because("%s has already rolled back the data, and an undo needs a version", latest.Release).
				WithFix("to undo it", "%s", api.DataRollback{To: to, Before: latest.Release}.Command(h.app))
		}
		if n := len(h.unmarked); !latest.DataAt.IsZero() && n > 0 && h.unmarked[n-1].Release > latest.Release {
			return 0, change{}, e.Because("the latest new code, %s, has no restore point", h.unmarked[n-1].Release).
				WithFixes(cluster.NewFix("roll back only the code", "paas rollback -a %s", h.app),
					cluster.NewFix(fmt.Sprintf("or return to the older data from before %s", latest.Release),
						"%s", api.DataRollback{To: to, Before: latest.Release}.Command(h.app)))
		}
		before = h.lastWorking(to)
	}
	for _, c := range h.changes {
		switch {
		case before != 0 && c.Release != before, c.Release <= to, c.From == 0:
		case before == 0 && h.first > to+1:
			return 0, change{}, e.Because("the deployments that followed %s are no longer recorded", to)
		default:
			return cmp.Or(to, c.From), c, nil
		}
	}
	if before != 0 {
		return 0, change{}, e.Because("%s has no restore point, or does not follow the release to return to", before)
	}
	return 0, change{}, e.Because("no restore point was recorded since %s", to)
}

// latest returns the change that a user most likely wants to undo: the last one with new code, or else the last one.
func (h history) latest() (last change, found bool) {
	for _, c := range h.changes {
		if c.From != 0 && (!found || !c.repeats || last.repeats) {
			last, found = c, true
		}
	}
	return last, found
}

// lastWorking returns the last release with a restore point at which the release to still worked, or 0. The failed updates
// before it, which may be weeks older, have done no harm.
func (h history) lastWorking(to cluster.ReleaseVersion) (last cluster.ReleaseVersion) {
	for _, c := range h.changes {
		if c.From == to && c.Returns && !c.DataAt.IsZero() {
			last = c.Release
		}
	}
	return last
}

func (h history) hasNewCodeSince(at time.Time) bool {
	return slices.ContainsFunc(h.changes, func(c change) bool { return !c.repeats && c.CreatedAt.After(at) }) ||
		slices.ContainsFunc(h.unmarked, func(x *cluster.Deployment) bool { return x.CreatedAt.After(at) })
}

// migratedAt returns the time from which the data had the migrations of a release, or zero if that is unknown.
func (h history) migratedAt(v cluster.ReleaseVersion) (at time.Time) {
	for _, c := range h.changes {
		if c.Release <= v && !c.repeats && c.State == cluster.DeploymentSucceeded {
			at = c.FinishedAt
		}
	}
	return at
}

// alternative returns the next change with new code if c may well have changed nothing, or else 0.
func (h history) alternative(c change) cluster.ReleaseVersion {
	for _, later := range h.changes {
		if (c.repeats || c.State != cluster.DeploymentSucceeded) && later.Release > c.Release && !later.repeats {
			if later.SwapsData {
				break // later data does not continue that of c
			}
			return later.Release
		}
	}
	return 0
}

// between returns the releases after to whose changes are in the data from before c.
func (h history) between(to cluster.ReleaseVersion, c change) (versions []string) {
	for _, earlier := range h.changes {
		if to < earlier.Release && earlier.Release < c.Release && !earlier.repeats {
			versions = append(versions, earlier.Release.String())
		}
	}
	for _, x := range h.unmarked {
		if to < x.Release && x.Release < c.Release && !c.DataAt.IsZero() {
			versions = append(versions, x.Release.String())
		}
	}
	return versions
}

// candidate has the facts that decide whether a linked database is rolled back.
type candidate struct {
	name                       cluster.AppName
	cache, log, used, recorded bool
	// idle is set if it was linked at the time of the change, whose release did not use it.
	idle bool
}

// reasonToStay returns why db is not rolled back, or "". in has the user's choice, if any.
func reasonToStay(db candidate, all []candidate, c change, in api.DataRollback) string {
	exact := func(other candidate) bool { return other.log && other.used }
	switch {
	case db.cache:
		return "it is a cache; flush it if its entries depend on the data"
	case slices.Contains(in.Databases, db.name):
		return ""
	case len(in.Databases)+len(in.Volumes) > 0:
		return "it was not named"
	case c.SwapsData && db.recorded:
		return ""
	case c.SwapsData:
		return fmt.Sprintf("%s did not roll it back", c.Release)
	case !db.used:
		return "no variable of the app refers to it"
	case db.idle:
		return fmt.Sprintf("%s did not use it yet", c.Release)
	case !db.log && slices.ContainsFunc(all, exact): // usually a queue, whose jobs would run again
		return "it has no point-in-time recovery"
	}
	return ""
}

package releaseplan

import (
	"reflect"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

// Migration returns the process with which a release changes its databases: the release command, or else the command of
// a Compose service that runs once.
func Migration(processes map[cluster.ProcessType]cluster.Process, d *cluster.Declaration) (p cluster.Process, found bool) {
	if p, found = processes[cluster.ProcessRelease]; !found && d != nil && d.Once {
		p, found = processes[d.Type()]
		p.Job = nil
	}
	return p, found
}

// ServingType returns the process type that a rehearsal starts: web, or that of a private Compose service with a port. It
// returns "" for a worker.
func ServingType(r *cluster.Release) cluster.ProcessType {
	if _, serves := r.Processes[cluster.ProcessWeb]; serves {
		return cluster.ProcessWeb
	}
	if p := r.Processes[cluster.ProcessMain]; r.Declaration != nil && p.Port > 0 && p.Job == nil {
		return cluster.ProcessMain
	}
	return ""
}

// CanRehearse reports whether a release has something that a rehearsal runs.
func CanRehearse(r *cluster.Release) bool {
	_, migrates := Migration(r.Processes, r.Declaration)
	return migrates || ServingType(r) != ""
}

// NeedsRehearsal reports whether the release of c must pass a rehearsal first. A migration that has already run with the
// same code needs none, and a temporary app or a new clone has no data to protect.
func NeedsRehearsal(st *cluster.State, c command.CreateRelease) bool {
	next, migrates := Migration(c.Processes, c.Declaration)
	app := st.LookupApp(c.App)
	if !c.Rollout.Rehearse || !migrates || app == nil || st.Temporary(app) {
		return false
	}
	if p := st.ProjectOf(app); p != nil && p.Cloning != "" && app.Current == 0 {
		return false
	}
	current := currentRelease(st, app)
	was, migrated := Migration(current.Processes, current.Declaration)
	return !migrated || current.Image.Digest != c.Image.Digest || !slices.Equal(was.Command, next.Command) ||
		!reflect.DeepEqual(was.Container, next.Container) ||
		!slices.EqualFunc(current.Files, c.Files, func(a, b cluster.ReleaseFile) bool { return reflect.DeepEqual(a, b) })
}

// DescribeGate returns what a plan says about the rehearsal of c. The error is a refusal that is already certain.
func DescribeGate(st *cluster.State, c command.CreateRelease) (changes []api.PlanChange, warnings []string, err error) {
	if _, migrates := Migration(c.Processes, c.Declaration); c.Rollout.Rehearse && !migrates {
		return nil, []string{"the setting rehearse has no effect, because there is no release command"}, nil
	}
	if !NeedsRehearsal(st, c) {
		return nil, nil, nil
	}
	return []api.PlanChange{{Op: api.OpAdd, Subject: "gate", Text: "a rehearsal must pass first"}}, nil, CheckRehearsal(st, st.LookupApp(c.App))
}

// CheckRehearsal returns the refusals of a rehearsal that do not depend on its release.
func CheckRehearsal(st *cluster.State, app *cluster.App) error {
	for _, l := range app.Links {
		if to := st.LookupApp(l.To); to != nil && to.Service != nil && !to.Service.Cache {
			return st.CheckIsolation()
		}
	}
	return NothingToCopy(app.Name)
}

// NothingToCopy returns the refusal of a rehearsal in an app without a database.
func NothingToCopy(app cluster.AppName) error {
	return cluster.Conflict("rehearse", "the release cannot be rehearsed").Because("%s uses no managed database that has backups", app).
		WithFix("deploy without a rehearsal, or link a database", "paas links add %s DATABASE", app)
}

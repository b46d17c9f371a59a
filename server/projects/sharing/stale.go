package sharing

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
	"paas/server/control"
)

// warnOfStaleCopies reports whether a project's Git source has left earlier values in its services, and warns of each.
func warnOfStaleCopies(r *control.Report, st *cluster.State, name cluster.ProjectName) bool {
	p, _ := st.Project(name)
	stale := staleWarnings(st, p)
	for _, key := range slices.Sorted(maps.Keys(stale)) {
		r.WarnWithFix(stale[key])
	}
	return len(stale) > 0
}

// staleWarnings returns a warning for each variable of which the file of p's Git source has left an earlier value in a
// service. The last deployed commit is not applied in place of one that is held or has failed, because that one may have
// been applied in part, and its migrations may have run.
func staleWarnings(st *cluster.State, p cluster.Project) map[string]cluster.Fix {
	all := map[string]cluster.Fix{}
	if p.Source == nil {
		return all
	}
	stale := st.StaleCopies(p)
	if last := p.Source.Last; last == nil && p.Source.Paused || last != nil && last.State != cluster.CommitDeployed {
		addPossibleCopies(stale, st, p)
	}
	for key, apps := range stale {
		var names []string
		for _, app := range apps {
			names = append(names, string(app))
		}
		warning := obstacle(p)
		warning.Text = fmt.Sprintf("the old value of %s stays in %s, wherever the Compose file uses it, because %s",
			key, strings.Join(names, ", "), warning.Text)
		all[key] = warning
	}
	return all
}

// addPossibleCopies adds the services for which the source has no record, because a user or an older version has applied
// their file. They may have the old value of a variable that the file uses, or that has just changed.
func addPossibleCopies(stale map[string][]cluster.AppName, st *cluster.State, p cluster.Project) {
	for _, app := range st.MembersInOrder(p.Name) {
		if _, recorded := p.Source.Services[app.Project.Service]; recorded || app.Service != nil || app.Current == 0 || app.Project.Adopted {
			continue
		}
		for key, value := range p.Config {
			if value.Shared == p.Revision || slices.Contains(p.Source.Uses, key) {
				stale[key] = append(stale[key], app.Name)
			}
		}
	}
}

// obstacle returns why the source of p has not applied its file, and what a user can do.
func obstacle(p cluster.Project) cluster.Fix {
	last, details := p.Source.Last, cluster.Details("", "paas source -p %s", p.Name)
	switch {
	case p.Source.Paused:
		return cluster.NewFix("the Git source is paused; to apply the file", "paas source resume -p %s", p.Name)
	case last == nil:
		return details.After("the Git source has not applied a commit since it was set")
	case last.State == cluster.CommitHeld:
		return cluster.NewFix("push another commit, or review this one", "paas projects approve %s", p.Name).
			After("commit %.7s waits for approval", last.Commit)
	case last.State == cluster.CommitFailed:
		details.Text = "push a fix"
		return details.After("commit %.7s has failed", last.Commit)
	case last.State == cluster.CommitSkipped:
		details.Text = "push another commit"
	}
	return details.After("commit %.7s is %s", last.Commit, last.State)
}

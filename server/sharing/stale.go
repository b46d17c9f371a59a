package sharing

import (
	"cmp"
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
		r.Warn(stale[key])
	}
	return len(stale) > 0
}

// staleWarnings returns a warning for each variable of which the file of p's Git source has left an earlier value in a
// service. The last deployed commit is not applied in place of one that is held or has failed, because that one may have
// been applied in part, and its migrations may have run.
func staleWarnings(st *cluster.State, p cluster.Project) map[string]string {
	all := map[string]string{}
	if p.Source == nil || p.Source.Last == nil {
		return all
	}
	stale := st.StaleCopies(p)
	if p.Source.Services == nil && p.Source.Last.State != cluster.CommitDeployed { // an older version has applied the file
		stale = possibleCopies(st, p)
	}
	for key, apps := range stale {
		var names []string
		for _, app := range apps {
			names = append(names, string(app))
		}
		all[key] = fmt.Sprintf("the old value of %s stays in %s, wherever the Compose file uses it, because %s",
			key, strings.Join(names, ", "), obstacle(p))
	}
	return all
}

// possibleCopies is State.StaleCopies without a record of what was applied. It pairs the variables of p's last change with
// the services that the file has released.
func possibleCopies(st *cluster.State, p cluster.Project) map[string][]cluster.AppName {
	all := map[string][]cluster.AppName{}
	for _, app := range st.MembersInOrder(p.Name) {
		for key, value := range p.Config {
			if value.Shared == p.Revision && app.Service == nil && app.Current != 0 && !app.Project.Adopted {
				all[key] = append(all[key], app.Name)
			}
		}
	}
	return all
}

// obstacle returns why the source of p has not applied its file, and what a user can do.
func obstacle(p cluster.Project) string {
	last := p.Source.Last
	switch {
	case p.Source.Paused:
		return fmt.Sprintf("the Git source is paused; to apply the file: paas source resume -p %s", p.Name)
	case last.State == cluster.CommitHeld:
		return fmt.Sprintf("commit %.7s waits for approval; push another commit, or review this one: paas projects approve %s", last.Commit, p.Name)
	case last.State == cluster.CommitFailed:
		return fmt.Sprintf("commit %.7s has failed; push a fix for the error in: paas source -p %s", last.Commit, p.Name)
	}
	advice := map[cluster.CommitState]string{cluster.CommitSkipped: "push another commit, and see"}[last.State]
	return fmt.Sprintf("commit %.7s is %s; %s: paas source -p %s", last.Commit, last.State, cmp.Or(advice, "see"), p.Name)
}

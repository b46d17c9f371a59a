package sources

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/cluster"
	"paas/ui/health"
	"paas/ui/web"
)

// commitsShown limits the recent commits of a project.
const commitsShown = 10

// commitRow is a recent commit of a project. The source records only the last one, so the others are known from their
// releases, and from the events of those that were not deployed.
type commitRow struct {
	// Commit is a short hash.
	Commit   string
	Info     *cluster.CommitInfo
	State    cluster.CommitState
	Reason   string
	At       time.Time
	Releases []cluster.Release
	// FailedBuilds has the last build of each app, if that has failed.
	FailedBuilds []cluster.Build
}

// Condition returns the condition of the commit's state.
func (c commitRow) Condition() health.Condition { return health.OfCommit(c.State) }

func loadCommits(ctx context.Context, v *web.Visit, p *api.ProjectInfo, last *cluster.SourceCommit) ([]commitRow, error) {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(8)
	var events []cluster.Event
	g.Go(func() error {
		page, err := v.API.ListEvents(ctx, api.EventQuery{Action: []string{"source"}, Search: cluster.Unit{Project: p.Name}.String()})
		events = page.Items
		return err
	})
	releases, builds := make([][]cluster.Release, len(p.Apps)), make([][]cluster.Build, len(p.Apps))
	for i, a := range p.Apps {
		if a.Service == nil && !a.Project.Adopted {
			g.Go(func() (err error) {
				if releases[i], err = v.API.Releases(ctx, a.Name, 3*commitsShown); err == nil {
					builds[i], err = v.API.Builds(ctx, a.Name)
				}
				return web.IgnoreNotFound(err) // it was destroyed just now
			})
		}
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	rows := commitsOf(p.Name, last, slices.Concat(releases...), events)
	for i := range rows {
		rows[i].FailedBuilds = failedBuilds(rows[i].Commit, builds)
	}
	return rows, nil
}

// failedBuilds returns each app's last build of a commit, if that has failed. byApp has the newest builds first.
func failedBuilds(commit string, byApp [][]cluster.Build) (failed []cluster.Build) {
	for _, builds := range byApp {
		i := slices.IndexFunc(builds, func(b cluster.Build) bool { return strings.HasPrefix(b.Commit, commit) })
		if i >= 0 && builds[i].State == cluster.BuildFailed {
			failed = append(failed, builds[i])
		}
	}
	return failed
}

// commitsOf returns the recent commits, the newest first. last may be nil.
func commitsOf(project cluster.ProjectName, last *cluster.SourceCommit, releases []cluster.Release, events []cluster.Event) (rows []commitRow) {
	record := func(commit string, state cluster.CommitState, reason string, at time.Time) *commitRow {
		commit = commit[:min(7, len(commit))]
		i := slices.IndexFunc(rows, func(r commitRow) bool { return r.Commit == commit })
		if i < 0 {
			i, rows = len(rows), append(rows, commitRow{Commit: commit})
		}
		r := &rows[i]
		if !at.Before(r.At) {
			r.State, r.Reason, r.At = state, reason, at
		}
		return r
	}
	slices.SortStableFunc(releases, func(a, b cluster.Release) int { return a.CreatedAt.Compare(b.CreatedAt) })
	for _, release := range releases {
		later := func(r commitRow) bool { // such as one with new variables
			return strings.HasPrefix(release.Commit, r.Commit) &&
				slices.ContainsFunc(r.Releases, func(first cluster.Release) bool { return first.App == release.App })
		}
		if release.Commit == "" || slices.ContainsFunc(rows, later) {
			continue
		}
		state := cluster.CommitDeployed
		if release.State == cluster.ReleaseFailed {
			state = cluster.CommitFailed
		}
		r := record(release.Commit, state, "", release.CreatedAt)
		r.Info, r.Releases = cmp.Or(r.Info, release.CommitInfo), append(r.Releases, release)
	}
	for _, e := range events {
		if args := e.Arguments(); args.Project == project {
			record(e.Target, cluster.CommitState(strings.TrimPrefix(e.Action, "source.")), args.Reason, e.At)
		}
	}
	slices.SortStableFunc(rows, func(a, b commitRow) int { return b.At.Compare(a.At) })
	if last != nil {
		newest := *record(last.Commit, last.State, last.Reason, last.At)
		newest.State, newest.Reason, newest.Info = last.State, last.Reason, cmp.Or(last.Info, newest.Info)
		rows = slices.Insert(slices.DeleteFunc(rows, func(r commitRow) bool { return r.Commit == newest.Commit }), 0, newest)
	}
	return rows[:min(len(rows), commitsShown)]
}

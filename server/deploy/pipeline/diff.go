package pipeline

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/releaseplan"
)

// historyTimeout keeps a slow Git server from delaying a rollback.
const historyTimeout = 5 * time.Second

// History reads one kind of Git repository.
type History interface {
	// CompareCommits takes two full hashes. It returns nil if u has no repository of this kind.
	CompareCommits(ctx context.Context, u cluster.Unit, from, to string) (*api.CommitDiff, error)
}

func (s *service) DiffReleases(ctx context.Context, name cluster.AppName, from, to cluster.ReleaseVersion) (*api.ReleaseDiff, error) {
	st, app, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	was, now, err := releasesToCompare(st, app, from, to)
	if err != nil {
		return nil, err
	}
	return &api.ReleaseDiff{App: app.Name, From: was.Version, To: now.Version, Commits: s.diffCommits(ctx, st, was, now),
		Changes: s.withoutEqualValues(releaseplan.CompareReleases(st, was, now), app, was.Config, now.Config)}, nil
}

// releasesToCompare fills in the defaults of DiffReleases.
func releasesToCompare(st *cluster.State, app *cluster.App, from, to cluster.ReleaseVersion) (was, now *cluster.Release, err error) {
	nothing := cluster.Conflict("release", "app %s has no releases to compare", app.Name).
		WithFix("list releases", "paas releases -a %s", app.Name)
	to = cmp.Or(to, app.Current)
	if to == 0 {
		return nil, nil, nothing.Because("none of its releases went live")
	}
	now, err = st.Release(app.Name, to)
	if err != nil {
		return nil, nil, err
	}
	if from != 0 {
		was, err = st.Release(app.Name, from)
		return was, now, err
	}
	for r := range st.Releases(app.Name) {
		if r.Version < to && r.State == cluster.ReleaseSucceeded {
			was = r
		}
	}
	if was == nil {
		return nil, nil, nothing.Because("it has no successful release before %s", to)
	}
	return was, now, nil
}

// withoutEqualValues removes the changes of variables whose values are equal. Sealing a value twice gives different bytes.
func (s *service) withoutEqualValues(all []api.PlanChange, app *cluster.App, was, now map[string]cluster.Secret) []api.PlanChange {
	return slices.DeleteFunc(all, func(c api.PlanChange) bool {
		if c.Subject != "env" {
			return false
		}
		purpose := control.ConfigPurpose(app.Key(), c.Text)
		old, unset := s.Sealer.Open(was[c.Text], purpose)
		next, removed := s.Sealer.Open(now[c.Text], purpose)
		return unset == nil && removed == nil && bytes.Equal(old, next)
	})
}

// diffCommits returns nil if two releases have the same code. It never fails, but tells why it lacks the history.
func (s *service) diffCommits(ctx context.Context, st *cluster.State, was, now *cluster.Release) *api.CommitDiff {
	if was.Commit == now.Commit && (was.Commit != "" || was.Image.Digest == now.Image.Digest) {
		return nil
	}
	if was.Commit == "" && now.Commit == "" && was.Prebuilt != "" && now.Prebuilt != "" {
		return nil // the change of the image says it all
	}
	reason := cmp.Or(whyNoCommit(was), whyNoCommit(now))
	if reason == "" {
		d := s.readHistory(ctx, st, was, now)
		if d.Incomplete == "" {
			return d
		}
		reason = d.Incomplete
	}
	old, next := releasedCommits(st, was), releasedCommits(st, now)
	return &api.CommitDiff{Added: onlyIn(next, old), Removed: onlyIn(old, next), Incomplete: reason}
}

func whyNoCommit(r *cluster.Release) string {
	switch {
	case deploy.HashRE().MatchString(r.Commit):
		return ""
	case r.Prebuilt != "":
		return r.Version.String() + " was deployed from an image"
	}
	return r.Version.String() + " was built from files that are not a commit"
}

// readHistory returns the first complete comparison, or else one with the first reason why there is none.
func (s *service) readHistory(ctx context.Context, st *cluster.State, was, now *cluster.Release) *api.CommitDiff {
	timeout := cmp.Or(s.config.HistoryTimeout, historyTimeout)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	units, hidden := repositoriesOf(rest.ActorFrom(ctx), st, was, now)
	reason := ""
	for _, history := range s.config.Histories {
		for _, u := range units {
			d, err := history.CompareCommits(ctx, u, was.Commit, now.Commit)
			switch {
			case err != nil && ctx.Err() != nil:
				return &api.CommitDiff{Incomplete: fmt.Sprintf("the repository did not respond within %s", timeout)}
			case err != nil:
				s.Log.Warn("commits were not compared", "app", now.App, "err", err)
				reason = "the repository cannot be read at the moment"
			case d == nil:
			case d.Incomplete == "":
				return d
			default:
				reason = cmp.Or(reason, d.Incomplete)
			}
		}
	}
	if hidden {
		reason = cmp.Or(reason, "you have no role in the app or project that has the repository")
	}
	return &api.CommitDiff{Incomplete: cmp.Or(reason, "the code was not deployed with git push or from a connected repository")}
}

// repositoriesOf returns the apps and projects whose repositories may have the commits of two releases: the app, its
// parent, the apps that the releases were promoted from, and their projects. hidden is set if the actor may not read some.
func repositoriesOf(actor rest.Actor, st *cluster.State, was, now *cluster.Release) (units []cluster.Unit, hidden bool) {
	add := func(u cluster.Unit, role cluster.Role) {
		hidden = hidden || role < cluster.RoleViewer
		if role >= cluster.RoleViewer && !slices.Contains(units, u) {
			units = append(units, u)
		}
	}
	names := []cluster.AppName{now.App, now.PromotedFrom, was.PromotedFrom}
	for i := 0; i < len(names); i++ {
		app := st.LookupApp(st.CurrentName(names[i]))
		if app == nil {
			continue
		}
		add(cluster.Unit{App: app.Name}, actor.EffectiveRights().In(app.Name))
		for p := st.ProjectOf(app); p != nil; p = parentOf(st, p) {
			add(cluster.Unit{Project: p.Name}, actor.RoleIn(*p))
		}
		for _, name := range originsOf(st, app, was.Commit, now.Commit) {
			if !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return units, hidden
}

func parentOf(st *cluster.State, p *cluster.Project) *cluster.Project {
	parent, err := st.FindProject(p.Parent)
	if p.Parent == "" || err != nil {
		return nil
	}
	return &parent
}

// originsOf returns the apps from which an app may have got one of the commits.
func originsOf(st *cluster.State, app *cluster.App, commits ...string) (names []cluster.AppName) {
	if app.Child != nil {
		names = append(names, app.Child.Parent)
	}
	for r := range st.Releases(app.Name) {
		if r.PromotedFrom != "" && slices.Contains(commits, r.Commit) {
			names = append(names, r.PromotedFrom)
		}
	}
	return names
}

// releasedCommits returns the commits of r and of the releases that led to it, newest first. A rollback leads back to its
// target.
func releasedCommits(st *cluster.State, r *cluster.Release) (all []api.Commit) {
	next := r.Version
	wanted := true // r and the target of a retry count even if they have failed
	for _, r := range slices.Backward(slices.Collect(st.Releases(r.App))) {
		counts := r.Version == next && wanted || r.Version <= next && r.State == cluster.ReleaseSucceeded
		if !counts {
			continue
		}
		next, wanted = cmp.Or(r.RollbackOf, r.Version-1), r.RollbackOf != 0
		if r.Commit != "" && !hasCommit(all, r.Commit) {
			info := cmp.Or(r.CommitInfo, &cluster.CommitInfo{})
			all = append(all, api.Commit{Hash: r.Commit, Subject: info.Subject, Author: info.Author})
		}
	}
	return all
}

func hasCommit(all []api.Commit, hash string) bool {
	return slices.ContainsFunc(all, func(c api.Commit) bool { return c.Hash == hash })
}

func onlyIn(all, others []api.Commit) (list api.CommitList) {
	for _, c := range all {
		switch {
		case hasCommit(others, c.Hash):
		case len(list.Commits) < api.MaxListedCommits:
			list.Commits = append(list.Commits, c)
		default:
			list.More++
		}
	}
	return list
}

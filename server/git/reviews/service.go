package reviews

import (
	"context"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/store/command"
)

// list returns the reviews of an app or a project with their URLs.
func (m *Manager) list(st *cluster.State, p *parent) []api.ReviewInfo {
	all := describe(st, p, time.Now())
	for i, r := range all {
		if r.App != "" {
			all[i].URL = m.AppURL(st, r.App)
		}
	}
	return all
}

// find returns an app or a project. In a project, the caller needs role; routes check that of an app.
func (m *Manager) find(ctx context.Context, u cluster.Unit, role cluster.Role) (st *cluster.State, _ *parent, err error) {
	if u.App != "" {
		st, _, err = m.FindApp(ctx, u.App)
	} else {
		st, _, err = m.FindProject(ctx, u.Project, role)
	}
	if err != nil {
		return nil, nil, err
	}
	return st, parentOf(st, u), nil
}

func (m *Manager) reviews(ctx context.Context, u cluster.Unit) (*api.ReviewList, error) {
	st, p, err := m.find(ctx, u, cluster.RoleViewer)
	if err != nil {
		return nil, err
	}
	out := &api.ReviewList{Reviews: m.list(st, p)}
	if p.Reviews != nil {
		all := warnings(st, p)
		out.Settings, out.Warnings, out.Fixes = &p.Reviews.ReviewSettings, all.Lines(), all.Commands()
	}
	if w := m.watcher(u); w != nil {
		if problem := w.problem.Load(); problem != nil {
			out.Warnings = append(out.Warnings, "the repository cannot be read, so the list may be outdated: "+*problem)
		}
		for _, r := range out.Reviews {
			if why, waits := w.retrying.Load(r.ID); waits {
				out.Warnings = append(out.Warnings, fmt.Sprintf("the deployment of %s will be retried: %s", r.ID.Describe(), why))
			}
		}
	}
	return out, nil
}

func warnings(st *cluster.State, p *parent) (all cluster.Fixes) {
	if p.Source == nil {
		all = append(all, cluster.NewFix("for pull requests", "paas source set URL -a %s", p.Name()).
			After("%s follows no repository, so only its pushed branches can have review apps", p.Name()))
	}
	if st.ReviewsNeedCertificates() {
		all = append(all, cluster.Details("", "paas help tls").
			After("without a wildcard certificate, the cluster creates at most %d review apps per week", cluster.ReviewNamesPerWeek))
	}
	if len(p.Reviews.Open) >= cluster.MaxReviews {
		all = append(all, cluster.Fix{Text: fmt.Sprintf("only the oldest %d pull requests are considered", cluster.MaxReviews)})
	}
	return all
}

func (m *Manager) set(ctx context.Context, u cluster.Unit, in cluster.ReviewSettings) (*api.ReviewList, error) {
	if _, _, err := m.find(ctx, u, cluster.RoleDeveloper); err != nil {
		return nil, err
	}
	if _, err := m.Store.Propose(ctx, command.SetReviews{By: m.By(ctx), App: u.App, Project: u.Project, Settings: &in}); err != nil {
		return nil, err
	}
	m.refresh(ctx, u)
	return m.reviews(ctx, u)
}

// refresh reads a repository for a request. If that fails, the watcher tries again and reports why.
func (m *Manager) refresh(ctx context.Context, u cluster.Unit) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if m.record(ctx, u) != nil {
		m.Check(u)
	}
}

func (m *Manager) remove(ctx context.Context, u cluster.Unit) error {
	_, err := m.Store.Propose(ctx, command.SetReviews{By: m.By(ctx), App: u.App, Project: u.Project})
	return err
}

func (m *Manager) deployAgain(ctx context.Context, u cluster.Unit, in api.ReviewRef) (*api.ReviewInfo, error) {
	_, p, err := m.find(ctx, u, cluster.RoleDeveloper)
	if err != nil {
		return nil, err
	}
	if err := in.ID.Validate(); err != nil {
		return nil, err
	}
	branch, isBranch := in.ID.Branch()
	if isBranch && p.Reviews != nil {
		if err := m.checkBranch(ctx, p, branch); err != nil {
			return nil, err
		}
	}
	return m.change(ctx, command.ChangeReview{App: u.App, Project: u.Project, ID: in.ID, Action: command.ReviewDeploy})
}

func (m *Manager) checkBranch(ctx context.Context, p *parent, branch string) error {
	repo, err := m.repository(p)
	if err != nil {
		return err
	}
	refs, err := repo.Refs(ctx)
	if err != nil || refs[branchRef(branch)] != "" {
		return err
	}
	e := cluster.NotFound("branch", "the repository of %s has no branch %s", p.Name(), branch)
	if p.Source != nil {
		return e.WithHint("push it to " + p.Source.URL + " first")
	}
	return e.WithHint("push it first: git push paas " + format.BranchWord(branch))
}

func (m *Manager) approve(ctx context.Context, u cluster.Unit, in api.ReviewApproval) (*api.ReviewInfo, error) {
	if len(in.Commit) < 7 || cluster.ValidateCommit(in.Commit) != nil {
		return nil, cluster.Invalid("commit", "the commit is not a hash").WithFix("list the commits", "paas reviews %s", u.Flag())
	}
	// Older servers cannot tell an unverified author from a fork, whose approval replaces the review app and its data.
	st := m.Store.State()
	if app := st.ReviewApp(u.App, in.ID); app != nil && app.Child.Trusted && !st.Supports(cluster.LevelReviewAuthors) {
		return nil, cluster.Conflict("upgrade", "the commit was not approved").
			Because("until all servers are upgraded, that would replace %s and its databases", app.Name).
			WithDetails("finish the upgrade, or destroy the review app first", "paas reviews %s", u.Flag())
	}
	return m.change(ctx, command.ChangeReview{App: u.App, Project: u.Project, ID: in.ID, Action: command.ReviewApprove, Commit: in.Commit})
}

// change applies a user's change to the repository's newest reviews, and returns the changed one.
func (m *Manager) change(ctx context.Context, c command.ChangeReview) (*api.ReviewInfo, error) {
	u := cluster.Unit{App: c.App, Project: c.Project}
	if _, _, err := m.find(ctx, u, cluster.RoleDeveloper); err != nil {
		return nil, err
	}
	_, branch := c.ID.Branch()
	if !branch {
		m.refresh(ctx, u)
	}
	c.By = m.By(ctx)
	if _, err := m.Store.Propose(ctx, c); err != nil {
		return nil, err
	}
	if branch {
		m.refresh(ctx, u)
	}
	list, err := m.reviews(ctx, u)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(list.Reviews, func(r api.ReviewInfo) bool { return r.ID == c.ID }); i >= 0 {
		return &list.Reviews[i], nil
	}
	return nil, cluster.NotFound("review", "the review of %s has ended", c.ID.Describe())
}

func (m *Manager) destroy(ctx context.Context, u cluster.Unit, in api.ReviewRef) error {
	_, err := m.Store.Propose(ctx, command.ChangeReview{By: m.By(ctx), App: u.App, Project: u.Project, ID: in.ID, Action: command.ReviewDestroy})
	return err
}

package reviews

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

// list returns the reviews of an app with their URLs.
func (m *Manager) list(st *cluster.State, app *cluster.App) []api.ReviewInfo {
	all := describe(st, app, time.Now())
	for i, r := range all {
		if r.App != "" {
			all[i].URL = m.AppURL(st, r.App)
		}
	}
	return all
}

func (m *Manager) Reviews(ctx context.Context, name cluster.AppName) (*api.ReviewList, error) {
	st, app, err := m.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	out := &api.ReviewList{Reviews: m.list(st, app)}
	if app.Reviews != nil {
		out.Settings, out.Warnings = &app.Reviews.ReviewSettings, warnings(st, app)
	}
	if w := m.watcher(name); w != nil {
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

func warnings(st *cluster.State, app *cluster.App) (all []string) {
	if app.Source == nil {
		all = append(all, fmt.Sprintf("%s follows no repository, so only its pushed branches can have review apps; "+
			"for pull requests: paas source set URL -a %[1]s", app.Name))
	}
	if st.ReviewsNeedCertificates() {
		all = append(all, fmt.Sprintf("without a wildcard certificate, the cluster creates at most %d review apps per week; "+
			"see: paas help tls", cluster.ReviewNamesPerWeek))
	}
	if len(app.Reviews.Open) >= cluster.MaxReviews {
		all = append(all, fmt.Sprintf("only the oldest %d pull requests are considered", cluster.MaxReviews))
	}
	return all
}

func (m *Manager) SetReviews(ctx context.Context, name cluster.AppName, in cluster.ReviewSettings) (*api.ReviewList, error) {
	if _, _, err := m.FindApp(ctx, name); err != nil {
		return nil, err
	}
	if _, err := m.Store.Propose(ctx, command.SetReviews{By: m.By(ctx), App: name, Settings: &in}); err != nil {
		return nil, err
	}
	m.refresh(ctx, name)
	return m.Reviews(ctx, name)
}

// refresh reads an app's repository for a request. If that fails, the watcher tries again and reports why.
func (m *Manager) refresh(ctx context.Context, name cluster.AppName) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if m.record(ctx, name) != nil {
		m.Check(name)
	}
}

func (m *Manager) RemoveReviews(ctx context.Context, name cluster.AppName) error {
	_, err := m.Store.Propose(ctx, command.SetReviews{By: m.By(ctx), App: name})
	return err
}

func (m *Manager) DeployReview(ctx context.Context, name cluster.AppName, in api.ReviewRef) (*api.ReviewInfo, error) {
	_, app, err := m.FindApp(ctx, name)
	if err = cmp.Or(err, in.ID.Validate()); err != nil {
		return nil, err
	}
	branch, isBranch := in.ID.Branch()
	if isBranch && app.Reviews != nil {
		if err := m.checkBranch(ctx, app, branch); err != nil {
			return nil, err
		}
	}
	return m.change(ctx, command.ChangeReview{App: name, ID: in.ID, Action: command.ReviewDeploy})
}

func (m *Manager) checkBranch(ctx context.Context, app *cluster.App, branch string) error {
	repo, err := m.repository(ctx, app)
	if err != nil {
		return err
	}
	refs, err := repo.Refs(ctx)
	if err != nil || refs[branchRef(branch)] != "" {
		return err
	}
	e := cluster.NotFound("branch", "the repository of %s has no branch %s", app.Name, branch)
	if app.Source != nil {
		return e.WithHint("push it to " + app.Source.URL + " first")
	}
	return e.WithHint("push it first: git push paas " + branch)
}

func (m *Manager) ApproveReview(ctx context.Context, name cluster.AppName, in api.ReviewApproval) (*api.ReviewInfo, error) {
	if len(in.Commit) < 7 || cluster.ValidateCommit(in.Commit) != nil {
		return nil, cluster.Invalid("commit", "the commit is not a hash").WithHint("list the commits: paas reviews -a " + string(name))
	}
	// Older servers cannot tell an unverified author from a fork, whose approval replaces the review app and its data.
	st := m.Store.State()
	if app := st.ReviewApp(name, in.ID); app != nil && app.Child.Trusted && st.Settings().FeatureLevel < cluster.LevelReviewAuthors {
		return nil, cluster.Conflict("upgrade", "the commit was not approved").
			Because("until all servers are upgraded, that would replace %s and its databases", app.Name).
			WithHint("finish the upgrade, or destroy the review app first; see: paas reviews -a " + string(name))
	}
	return m.change(ctx, command.ChangeReview{App: name, ID: in.ID, Action: command.ReviewApprove, Commit: in.Commit})
}

// change applies a user's change to the repository's newest reviews, and returns the changed one.
func (m *Manager) change(ctx context.Context, c command.ChangeReview) (*api.ReviewInfo, error) {
	_, branch := c.ID.Branch()
	if !branch {
		m.refresh(ctx, c.App)
	}
	c.By = m.By(ctx)
	if _, err := m.Store.Propose(ctx, c); err != nil {
		return nil, err
	}
	if branch {
		m.refresh(ctx, c.App)
	}
	list, err := m.Reviews(ctx, c.App)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(list.Reviews, func(r api.ReviewInfo) bool { return r.ID == c.ID }); i >= 0 {
		return &list.Reviews[i], nil
	}
	return nil, cluster.NotFound("review", "the review of %s has ended", c.ID.Describe())
}

func (m *Manager) DestroyReview(ctx context.Context, name cluster.AppName, in api.ReviewRef) error {
	_, err := m.Store.Propose(ctx, command.ChangeReview{By: m.By(ctx), App: name, ID: in.ID, Action: command.ReviewDestroy})
	return err
}

package reviews

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy/pipeline"
	"paas/server/deploy/releaseplan"
	"paas/server/git/forge"
)

// retryPause is the time after which a deployment without a result is repeated.
const retryPause = 30 * time.Second

// deploy deploys the newest commit of a review. It returns an error instead of a result if the commit is not to blame,
// as when the forge is unreachable or the leader changes.
func (m *Manager) deploy(ctx context.Context, p *parent, r api.ReviewInfo) (cluster.ReviewResult, error) {
	result := cluster.ReviewResult{Commit: r.Head.Commit, Retries: r.Retries}
	repo, err := m.repository(p)
	if err == nil {
		err = repo.Fetch(ctx, r.Head.Ref, r.Head.Commit)
	}
	if err == nil && p.app != nil {
		result.Skipped, err = skip(ctx, repo, r)
	}
	result.At = time.Now().UTC()
	if cluster.KindOf(err) == cluster.KindBuildFailed {
		result.Failure, err = control.ErrorLine(err), nil
	}
	if err != nil || result.Skipped || result.Failure != "" {
		return result, err
	}
	if p.app == nil {
		err = m.config.Apply(ctx, p.Project, r.Review, request(repo, "", r.Review).Source)
	} else {
		result.Build, err = m.deployApp(ctx, p.App, repo, r.Review)
	}
	result.At = time.Now().UTC()
	if err == nil {
		return result, nil
	}
	if ctx.Err() != nil || cluster.KindOf(err) == cluster.KindUnavailable {
		return result, err
	}
	result.Failure = control.ErrorLine(err)
	return result, nil
}

func (m *Manager) deployApp(ctx context.Context, parent cluster.AppName, repo Commits, r cluster.Review) (cluster.BuildID, error) {
	app, err := m.config.Prepare(ctx, parent, r)
	if err != nil {
		return "", err
	}
	res, err := m.config.Deploy(control.AsDeveloperOf(ctx, app), control.NewReport(nil), request(repo, app.Name, r))
	return cmp.Or(res, &api.DeployResult{}).Build, err
}

// skip reports whether a pull request needs no app because it changes no watched file. One that a user has asked for
// is never skipped.
func skip(ctx context.Context, repo Repository, r api.ReviewInfo) (bool, error) {
	number, notPull := strconv.Atoi(string(r.ID))
	if notPull != nil || r.App != "" || r.Retries != r.Result.Retries {
		return false, nil
	}
	h := r.Head
	touches, err := repo.Touches(ctx, forge.PullRequest{Number: number, Branch: h.Branch, Commit: h.Commit, BaseBranch: h.Base, Ref: h.Ref})
	return !touches && err == nil, err
}

func request(repo Commits, app cluster.AppName, r cluster.Review) pipeline.Request {
	unpack := repo.UnpackUntrusted
	if r.Inherits() {
		unpack = repo.Unpack
	}
	tree := func(ctx context.Context, dir string) error { return unpack(ctx, r.Head.Commit, dir) }
	return pipeline.Request{App: app, Source: pipeline.Source{Commit: r.Head.Commit, Tree: tree},
		Overrides: releaseplan.Overrides{Description: fmt.Sprintf("Deploy %.7s of %.100s", r.Head.Commit, r.ID.Describe())}}
}

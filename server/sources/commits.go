package sources

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
	"paas/server/forge"
	"paas/server/pipeline"
	"paas/store/command"
	"paas/wait"
)

// maxAttempts limits the deploys of a commit that end without a result, in case the commit itself is the cause.
const maxAttempts = 5

// retryDelay is the wait after the first attempt that failed temporarily. It doubles with each further one.
const retryDelay = 30 * time.Second

// handle takes a commit that has no result yet as far as it can go now.
func (f *follower) handle(ctx context.Context, remote *Remote, ref, commit string) error {
	app := f.app()
	if app == nil {
		return nil
	}
	c := cluster.SourceCommit{Commit: commit}
	if last := app.Source.Last; last != nil && last.Commit == commit {
		c = *last
	}
	serving := ""
	if release, err := f.Store.State().Release(app.Name, app.Current); err == nil {
		serving = release.Commit
	}
	if serving == commit {
		c.Release = app.Current
		return f.record(ctx, c, cluster.CommitDeployed, "")
	}
	if c.Attempts >= maxAttempts {
		return f.record(ctx, c, cluster.CommitFailed, fmt.Sprintf("its deploy was interrupted %d times", c.Attempts))
	}
	if c.State == cluster.CommitDeploying && c.Reason != "" && time.Since(c.At) < wait.Delay(retryDelay, time.Hour, c.Attempts) {
		return nil // the next poll tries again; the attempt's own status triggers a webhook at once
	}
	base := serving
	changed, err := remote.changes(ctx, base, ref, commit)
	if last := app.Source.Last; err == nil && changed && last != nil && last.Commit != serving && last.Commit != commit &&
		(last.State == cluster.CommitDeployed || last.State == cluster.CommitSkipped) {
		base = last.Commit // a commit to another app's files must not undo a rollback
		changed, err = remote.changes(ctx, base, ref, commit)
	}
	if err != nil {
		return f.fail(ctx, attempted(c, app), err)
	}
	if !changed {
		return f.record(ctx, c, cluster.CommitSkipped, remote.unchangedReason(ctx, base, commit))
	}
	if marked, err := f.skipMarked(ctx, app, remote, c); marked || err != nil {
		return err
	}
	state, reason, err := remote.awaited(ctx, commit, app.Source.After)
	if err != nil {
		return errors.Join(err, f.record(ctx, c, cluster.CommitWaiting, "the results of the CI checks are unknown"))
	}
	if state != "" {
		return f.record(ctx, c, state, reason)
	}
	return f.deploy(ctx, app, remote, attempted(c, app))
}

func attempted(c cluster.SourceCommit, app *cluster.App) cluster.SourceCommit {
	c.Attempts++
	c.Before = app.Latest
	return c
}

// awaited returns the state of a commit that must wait for CI checks, or "" if all have passed.
func (r *Remote) awaited(ctx context.Context, commit string, names []string) (_ cluster.CommitState, reason string, _ error) {
	if len(names) == 0 {
		return "", "", nil
	}
	client, err := r.api(ctx)
	if err != nil {
		return "", "", apiError(err)
	}
	states, err := client.Checks(ctx, commit, names)
	if err != nil {
		return "", "", apiError(err)
	}
	var open []string
	for _, name := range names {
		switch states[name] {
		case forge.Failure:
			return cluster.CommitBlocked, "CI check " + name + " failed or was skipped", nil
		case forge.Pending:
			open = append(open, name)
		case "":
			open = append(open, name+" (not started)")
		}
	}
	if len(open) > 0 {
		return cluster.CommitWaiting, "waiting for " + strings.Join(open, ", "), nil
	}
	return "", "", nil
}

func (f *follower) deploy(ctx context.Context, app *cluster.App, remote *Remote, c cluster.SourceCommit) error {
	if err := f.record(ctx, c, cluster.CommitDeploying, ""); err != nil {
		return err
	}
	if err := remote.fetchAll(ctx, "", c.Commit); err != nil {
		return f.fail(ctx, c, err)
	}
	f.tracker.update(func(a *api.SourceActivity) { a.Error = nil }) // it would raise an alert during a long build
	ctx = control.AsDeveloperOf(ctx, app)
	res, err := f.config.Deployer.Deploy(ctx, control.NewReport(nil), pipeline.Request{App: app.Name, Source: pipeline.Source{
		Commit: c.Commit, CommitInfo: remote.Describe(ctx, c.Commit), Stored: true,
		Tree: func(ctx context.Context, dir string) error { return remote.Unpack(ctx, c.Commit, dir) }}})
	if res != nil {
		c.Build, c.Release = res.Build, res.Release
	}
	if err != nil {
		return f.fail(ctx, c, err)
	}
	return f.record(ctx, c, cluster.CommitDeployed, "")
}

// fail records the failure of an attempt. It returns err if the commit is not at fault and will be tried again.
func (f *follower) fail(ctx context.Context, c cluster.SourceCommit, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	kind := cluster.KindOf(err)
	transient := kind == cluster.KindUnavailable || kind == cluster.KindInternal ||
		hasCode(err, codeUnreachable) || hasCode(err, codeAccess) || hasCode(err, codeRef)
	if transient && c.Attempts < maxAttempts {
		return errors.Join(err, f.record(ctx, c, cluster.CommitDeploying, "will retry: "+control.ErrorLine(err)))
	}
	return f.record(ctx, c, cluster.CommitFailed, control.ErrorLine(err))
}

// resume records the result of a deploy that had created its release when it was interrupted. Its deployment has
// continued, and a user may have rolled it back since.
func (f *follower) resume(ctx context.Context) error {
	st, app := f.Store.State(), f.app()
	if app == nil || app.Source.Last == nil || app.Source.Last.State != cluster.CommitDeploying {
		return nil
	}
	c := *app.Source.Last
	for x := range st.Deployments(app.Name) {
		release, err := st.Release(app.Name, x.Release)
		if err != nil || release.Version <= c.Before || release.Commit != c.Commit {
			continue
		}
		c.Build, c.Release = release.Build, release.Version
		if err := f.config.Deployer.Watch(ctx, control.NewReport(nil), app.Name, x.ID); ctx.Err() != nil {
			return context.Cause(ctx)
		} else if err != nil {
			return f.record(ctx, c, cluster.CommitFailed, control.ErrorLine(err))
		}
		return f.record(ctx, c, cluster.CommitDeployed, "")
	}
	return nil
}

// record stores the state of a commit, and queues its commit status. It writes nothing if nothing has changed.
func (f *follower) record(ctx context.Context, c cluster.SourceCommit, state cluster.CommitState, reason string) error {
	app := f.app()
	if app == nil {
		return nil
	}
	last := app.Source.Last
	c.State, c.Reason = state, format.Excerpt(reason, 500)
	if last != nil && last.Commit == c.Commit && last.State == state && last.Reason == c.Reason && last.Attempts == c.Attempts {
		return nil
	}
	c.At, c.Posted = time.Now().UTC(), false
	if _, err := f.Store.Propose(ctx, command.RecordSource{By: control.Platform(), App: app.Name, ID: f.id, Last: &c}); err != nil {
		return err
	}
	if last != nil && last.Commit != c.Commit && (last.State == cluster.CommitWaiting || last.State == cluster.CommitDeploying) {
		f.posts.add(cluster.SourceCommit{Commit: last.Commit, State: cluster.CommitSkipped, Reason: "superseded by " + c.Commit[:7]})
	}
	f.posts.add(c)
	if state.Ended() {
		f.Log.Info("commit of a source handled", "app", string(app.Name), "commit", c.Commit, "state", string(state))
	}
	return nil
}

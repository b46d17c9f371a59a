package sources

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/cluster/format"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/deploy/pipeline"
	"paas/server/git/forge"
	"paas/store/command"
)

// maxAttempts limits the deploys of a commit that end without a result, in case the commit itself is the cause.
const maxAttempts = 5

// retryDelay is the wait after the first attempt that failed temporarily. It doubles with each further one.
const retryDelay = 30 * time.Second

// handle takes a commit that has no result yet as far as it can go now.
func (f *follower) handle(ctx context.Context, remote *Remote, ref, commit string) error {
	o := f.owner()
	if o == nil {
		return nil
	}
	c := cluster.SourceCommit{Commit: commit}
	if last := o.Source.Last; last != nil && last.Commit == commit {
		c = *last
	}
	if o.app != nil && f.servingCommit(o.app) == commit {
		c.Release = o.app.Current
		return f.record(ctx, c, cluster.CommitDeployed, "")
	}
	if c.State == cluster.CommitHeld {
		return nil
	}
	if c.Attempts >= maxAttempts {
		return f.record(ctx, c, cluster.CommitFailed, fmt.Sprintf("its deploy was interrupted %d times", c.Attempts))
	}
	if c.State == cluster.CommitDeploying && c.Reason != "" && time.Since(c.At) < wait.Delay(retryDelay, time.Hour, c.Attempts) {
		return nil // the next poll tries again; the attempt's own status triggers a webhook at once
	}
	if o.app == nil {
		return f.handleForProject(ctx, o, remote, ref, c)
	}
	return f.handleForApp(ctx, o, remote, ref, c)
}

// servingCommit returns the commit of an app's current release, or "".
func (m *Manager) servingCommit(app *cluster.App) string {
	if release, err := m.Store.State().Release(app.Name, app.Current); err == nil {
		return release.Commit
	}
	return ""
}

func (f *follower) handleForApp(ctx context.Context, o *owner, remote *Remote, ref string, c cluster.SourceCommit) error {
	app, commit, serving := o.app, c.Commit, f.servingCommit(o.app)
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
	if !changed && base == serving { // the commit may revert one that failed
		if err := f.ResolveFailures(ctx, app.Name); err != nil {
			return err
		}
	}
	if !changed {
		return f.record(ctx, c, cluster.CommitSkipped, remote.unchangedReason(ctx, base, commit))
	}
	if ready, err := f.ready(ctx, o, remote, c); !ready {
		return err
	}
	return f.deploy(ctx, app, remote, attempted(c, app))
}

// ready reports whether a commit has no skip marker, and has passed its CI checks. Otherwise it records why not.
func (f *follower) ready(ctx context.Context, o *owner, remote *Remote, c cluster.SourceCommit) (bool, error) {
	if marked, err := f.skipMarked(ctx, o, remote, c); marked || err != nil {
		return false, err
	}
	state, reason, err := remote.awaited(ctx, c.Commit, o.Source.After)
	if err != nil {
		return false, errors.Join(err, f.record(ctx, c, cluster.CommitWaiting, "the results of the CI checks are unknown"))
	}
	if state != "" {
		return false, f.record(ctx, c, state, reason)
	}
	return true, nil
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
	if missing := effect.Missing(err); missing != nil && f.Store.State().Supports(cluster.LevelOrigins) {
		return f.record(ctx, c, cluster.CommitHeld, "a user must deploy it, because "+missing.String())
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
	if retries(c, err) {
		return errors.Join(err, f.record(ctx, c, cluster.CommitDeploying, "will retry: "+control.ErrorLine(err)))
	}
	return f.record(ctx, c, cluster.CommitFailed, control.ErrorLine(err))
}

// retries reports whether a commit is tried again after err, because it is not at fault.
func retries(c cluster.SourceCommit, err error) bool {
	kind := cluster.KindOf(err)
	return c.Attempts < maxAttempts && (kind == cluster.KindUnavailable || kind == cluster.KindInternal ||
		hasCode(err, codeUnreachable) || hasCode(err, codeAccess) || hasCode(err, codeRef))
}

// resume records the result of a deploy that had created its release when it was interrupted. Its deployment has
// continued, and a user may have rolled it back since.
func (f *follower) resume(ctx context.Context) error {
	st, o := f.Store.State(), f.owner()
	if o == nil || o.app == nil || o.Source.Last == nil || o.Source.Last.State != cluster.CommitDeploying {
		return nil
	}
	app, c := o.app, *o.Source.Last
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
	c.State, c.Reason = state, reason
	return f.recordApplied(ctx, c, nil)
}

// recordApplied is record with what the plan of a project's commit has found, which may be nil.
func (f *follower) recordApplied(ctx context.Context, c cluster.SourceCommit, applied *command.AppliedCommit) error {
	o := f.owner()
	if o == nil {
		return nil
	}
	last, state := o.Source.Last, c.State
	c.Reason = format.Excerpt(c.Reason, 500)
	if applied == nil && last != nil && last.Commit == c.Commit && last.State == state && last.Reason == c.Reason && last.Attempts == c.Attempts {
		return nil
	}
	c.At, c.Posted = time.Now().UTC(), false
	change := command.RecordSource{By: control.Platform(), App: o.App, Project: o.Project, ID: f.id, Last: &c, Applied: applied}
	if _, err := f.Store.Propose(ctx, change); err != nil {
		return err
	}
	if last != nil && last.Commit != c.Commit && !last.State.Ended() && last.State != cluster.CommitBlocked {
		f.posts.add(cluster.SourceCommit{Commit: last.Commit, State: cluster.CommitSkipped, Reason: "superseded by " + c.Commit[:7]})
	}
	f.posts.add(c)
	if state.Ended() {
		f.Log.Info("commit of a source handled", o.logKey(), "commit", c.Commit, "state", string(state))
	}
	return nil
}

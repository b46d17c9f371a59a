package sources

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/control/outgoing"
	"paas/server/git/forge"
)

const (
	pollInterval = time.Minute
	// hookedInterval replaces pollInterval while webhook deliveries arrive.
	hookedInterval = 10 * time.Minute
	// checkGap merges a burst of deliveries into few checks.
	checkGap = 200 * time.Millisecond
)

// follower deploys the commits of one source.
type follower struct {
	*Manager
	id      string
	tracker *tracker
	posts   *statusQueue
	// updatedAt is the time of the settings that the last pass used.
	updatedAt time.Time
}

// follow runs until ctx is done. The timer has its own goroutine, because a pass lasts as long as its deploy.
func (m *Manager) follow(ctx context.Context, id string) {
	ctx = control.AsPlatform(ctx)
	f := &follower{Manager: m, id: id, tracker: m.trackerOf(id), posts: newStatusQueue()}
	if o := f.owner(); o != nil && o.Source.Last != nil && !o.Source.Last.Posted {
		f.posts.add(*o.Source.Last)
	}
	due := make(chan struct{}, 1)
	var all sync.WaitGroup
	defer all.Wait()
	all.Go(func() { f.postStatuses(ctx) })
	all.Go(func() { f.schedule(ctx, due) })
	for {
		select {
		case <-due:
			f.pass(ctx)
			_ = wait.Sleep(ctx, checkGap) // the select sees the end
		case <-ctx.Done():
			return
		}
	}
}

// owner returns the app or project that has the source, or nil.
func (f *follower) owner() *owner { return ownersBySource(f.Store.State())[f.id] }

// schedule signals due at the start, at each wake-up, and when it is time to poll.
func (f *follower) schedule(ctx context.Context, due chan<- struct{}) {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	var last time.Time
	for woken := true; ; {
		if o := f.owner(); o != nil && (woken || !f.settled(o) || time.Since(last) >= hookedInterval) {
			last = time.Now()
			wait.Notify(due)
			f.config.Checked(o.Unit)
		}
		select {
		case <-f.tracker.wake:
			woken = true
		case <-tick.C:
			woken = false
		case <-ctx.Done():
			return
		}
	}
}

// settled reports whether the source can rely on webhook deliveries, because they arrive and nothing is left to retry.
func (f *follower) settled(o *owner) bool {
	activity, hooked := f.tracker.snapshot()
	last := o.Source.Last
	return hooked && activity.Error == nil && last != nil && last.State.Ended()
}

// pass checks the branch and handles its commit. A failure is shown by "paas source", and retried at the next poll.
func (f *follower) pass(ctx context.Context) {
	before, _ := f.tracker.snapshot()
	err := f.advance(ctx)
	if ctx.Err() != nil {
		return
	}
	f.tracker.update(func(a *api.SourceActivity) { a.Error = userError(err) })
	o := f.owner()
	if err == nil || o == nil || before.Error != nil && before.Error.Code == userError(err).Code {
		return
	}
	f.Log.Warn("failed to check a source; will retry", o.logKey(), "err", err)
	if hasCode(err, codeAccess) || hasCode(err, codeRef) { // an expired token or a deleted branch needs a user
		f.Audit(ctx, "source.error", o.App, cluster.VolumeName(o.Project), "%s", format.Excerpt(control.ErrorLine(err), 190))
	}
}

func (f *follower) advance(ctx context.Context) error {
	if err := f.resume(ctx); err != nil {
		return err
	}
	o := f.owner()
	if o == nil {
		return nil
	}
	if !f.updatedAt.Equal(o.Source.UpdatedAt) { // a status may be waiting for a new token
		f.updatedAt = o.Source.UpdatedAt
		wait.Notify(f.posts.added)
	}
	remote, err := f.open(o)
	if err != nil {
		return err
	}
	branch, commit, err := f.check(ctx, o, remote)
	if err != nil {
		return err
	}
	if now := f.owner(); now == nil || needsPass(o, now) { // another pass is due
		return nil
	}
	if last := o.Source.Last; o.Source.Paused || last != nil && last.Commit == commit && last.State.Ended() {
		return nil
	}
	return f.handle(ctx, remote, "refs/heads/"+branch, commit)
}

// check returns the branch and its commit, and notes them as the source's activity.
func (m *Manager) check(ctx context.Context, o *owner, remote *Remote) (branch, commit string, err error) {
	select {
	case m.checks <- struct{}{}:
		defer func() { <-m.checks }()
	case <-ctx.Done():
		return "", "", context.Cause(ctx)
	}
	began := time.Now().UTC()
	refs, err := remote.Refs(ctx)
	if err == nil {
		branch, commit, err = findBranch(refs, o.Branch)
	}
	t := m.trackerOf(o.Source.ID)
	t.update(func(a *api.SourceActivity) {
		if err == nil && a.Head != commit && a.HookAt.Before(a.CheckedAt) {
			t.hooked = false // no delivery has announced this commit
		}
		a.CheckedAt = began
		if err == nil {
			a.Branch, a.Head = branch, commit
		}
	})
	return branch, commit, err
}

// userError returns err in the form for users, or nil.
func userError(err error) *cluster.Error {
	if e, ok := errors.AsType[*cluster.Error](err); ok || err == nil {
		return e
	}
	return cluster.Errorf(cluster.KindInternal, "internal", "internal error").Because("see the server log for details")
}

// apiError describes a failed request to a forge's API.
func apiError(err error) error {
	if _, ok := errors.AsType[*cluster.Error](err); ok || err == nil {
		return err
	}
	if e, ok := errors.AsType[*forge.Error](err); ok && e.RateLimited {
		return cluster.Conflict(codeUnreachable, "the forge's rate limit was reached").
			Because("it accepts no requests until %s", e.RetryAt.UTC().Format("15:04:05 MST")).
			WithHint("wait until then; a source with a token of its own has a higher limit").Wrap(err)
	}
	if forge.HasStatus(err, http.StatusUnauthorized) {
		return cluster.Conflict(codeAccess, "the forge rejected the token").Because("it has expired or was revoked").
			WithFix("create a new token, and set it", "paas source set URL --token -").Wrap(err)
	}
	if errors.Is(err, forge.ErrChecksDenied) {
		return cluster.Conflict(codeUnreachable, "the results of the CI checks are not readable").Because("%s", outgoing.Excerpt(err.Error())).
			WithHint("give a fine-grained token read access to Actions, or use the GitHub App or a classic token").Wrap(err)
	}
	return cluster.Conflict(codeUnreachable, "a request to the forge failed").Because("%s", outgoing.Excerpt(err.Error())).
		WithHint("check the token's permissions, and that the servers can reach the forge").Wrap(err)
}

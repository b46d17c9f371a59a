package reviews

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/git/forge"
	"paas/store/command"
)

const (
	// passInterval is the time between passes without news, which retry failures and expire apps.
	passInterval = time.Minute
	// readInterval is the longest time between two reads of a repository. The source's loop usually asks earlier.
	readInterval = 10 * time.Minute
	// forgeTime limits one read of a repository, and the statuses of one pass.
	forgeTime = time.Minute
)

// watcher manages the reviews of one app or project.
type watcher struct {
	*Manager
	unit     cluster.Unit
	born     int64
	stop     context.CancelFunc
	check    chan struct{}          // read the repository
	changed  chan struct{}          // the state has news
	seen     [3]uint64              // of the last notice; guarded by Manager.mu
	problem  atomic.Pointer[string] // why the last read failed; nil if it succeeded
	retrying sync.Map               // by cluster.ReviewID: why its deployment waits to be repeated

	// These belong to run.
	deploying map[cluster.ReviewID]*deployment
	posted    map[cluster.ReviewID]postedStatus
	workers   sync.WaitGroup
}

// deployment is a running deployment of a review.
type deployment struct {
	cancel context.CancelFunc
	done   atomic.Bool
}

type postedStatus struct {
	commit string
	status forge.Status
}

func newWatcher(m *Manager, p *parent) *watcher {
	return &watcher{Manager: m, unit: p.Unit, born: p.app.Born(), check: make(chan struct{}, 1), changed: make(chan struct{}, 1),
		deploying: map[cluster.ReviewID]*deployment{}, posted: map[cluster.ReviewID]postedStatus{}}
}

// notice wakes the watcher if the app, its children or its own repository have changed.
// It always wakes that of a project.
func (w *watcher) notice(st *cluster.State, p *parent) {
	app := p.app
	if app == nil {
		wait.Notify(w.changed)
		return
	}
	now := [3]uint64{app.Index}
	for _, child := range st.Children(app.Name) {
		now[1] += child.Index
	}
	if repo := st.Repository(app.Name); repo != nil && app.Source == nil {
		now[2] = repo.Index
	}
	if now[2] != w.seen[2] {
		wait.Notify(w.check)
	} else if now != w.seen {
		wait.Notify(w.changed)
	}
	w.seen = now
}

func (w *watcher) run(ctx context.Context) {
	defer w.workers.Wait()
	var nextRead time.Time
	for {
		if !time.Now().Before(nextRead) {
			nextRead = time.Now().Add(readInterval)
			if !w.read(ctx) {
				nextRead = time.Now().Add(passInterval)
			}
		}
		if err := w.pass(ctx); err != nil && ctx.Err() == nil {
			w.Log.Warn("review apps not updated", "of", w.unit.String(), "err", err)
		}
		select {
		case <-w.check:
			nextRead = time.Time{}
		case <-w.changed:
		case <-time.After(passInterval):
		case <-ctx.Done():
			return
		}
	}
}

// read records the repository's pull requests and branches, and reports whether it could.
func (w *watcher) read(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, forgeTime)
	defer cancel()
	err := w.record(ctx, w.unit)
	if err == nil {
		w.problem.Store(nil)
	} else if w.problem.Swap(new(control.ErrorLine(err))) == nil && !errors.Is(ctx.Err(), context.Canceled) {
		w.Log.Warn("pull requests not read", "of", w.unit.String(), "err", err)
	}
	return err == nil
}

// record reads a repository and stores the differences. After any error it stores nothing.
func (m *Manager) record(ctx context.Context, u cluster.Unit) error {
	p := parentOf(m.Store.State(), u) // before the refs, which must be newer than the reviews
	if p.Reviews == nil {
		return nil
	}
	repo, err := m.repository(p)
	if err != nil {
		return err
	}
	pulls, err := repo.PullRequests(ctx)
	unlisted := errors.Is(err, errors.ErrUnsupported)
	if err != nil && !unlisted {
		return err
	}
	refs, err := repo.Refs(ctx)
	if err != nil {
		return err
	}
	change := command.RecordReviews{By: control.Platform(), App: u.App, Project: u.Project}
	change.Heads, change.Closed = observe(p.Reviews.Open, refs, pulls)
	m.verifyAuthors(ctx, p, repo, pulls, change.Heads)
	st := m.Store.State()
	change.Closed = slices.DeleteFunc(change.Closed, func(id cluster.ReviewID) bool {
		_, branch := id.Branch()
		return unlisted && !branch && exists(p.copies(st)[id]) // it may still be open, so its app is left to expire
	})
	if next, _, err := command.Apply(st, st.Index()+1, change); err != nil || next == st {
		return err // a poll without news writes no log entry
	}
	_, err = m.Store.Propose(ctx, change)
	return err
}

// pass starts and cancels deployments, destroys expired apps, and posts statuses.
func (w *watcher) pass(ctx context.Context) error {
	maps.DeleteFunc(w.deploying, func(_ cluster.ReviewID, d *deployment) bool { return d.done.Load() })
	st := w.Store.State() // has the results of the deployments that are done
	p := parentOf(st, w.unit)
	if p.Reviews == nil {
		return nil // the watcher is about to be stopped
	}
	reviews, wanted := w.list(st, p), map[cluster.ReviewID]bool{}
	var errs []error
	for _, r := range reviews {
		wanted[r.ID] = r.Outdated()
		if r.State == api.ReviewDeploying && w.deploying[r.ID] == nil {
			w.start(ctx, p, r)
		} else if expired(r, time.Now()) {
			_, err := w.Store.Propose(ctx,
				command.ChangeReview{By: control.Platform(), App: w.unit.App, Project: w.unit.Project, ID: r.ID, Action: command.ReviewDestroy})
			errs = append(errs, err)
		}
	}
	for id, d := range w.deploying {
		if !wanted[id] {
			d.cancel()
		}
	}
	maps.DeleteFunc(w.posted, func(id cluster.ReviewID, _ postedStatus) bool { _, open := wanted[id]; return !open })
	return errors.Join(append(errs, w.postStatuses(ctx, p, reviews, w.posted))...)
}

// start deploys a review in the background, and records the result.
func (w *watcher) start(ctx context.Context, p *parent, r api.ReviewInfo) {
	ctx, cancel := context.WithCancel(ctx)
	d := &deployment{cancel: cancel}
	w.deploying[r.ID] = d
	w.workers.Go(func() {
		defer cancel()
		result, err := w.deploy(ctx, p, r)
		if err == nil {
			_, err = w.Store.Propose(ctx, command.RecordReviews{By: control.Platform(), App: w.unit.App, Project: w.unit.Project,
				Results: map[cluster.ReviewID]cluster.ReviewResult{r.ID: result}})
		}
		if err == nil {
			w.postSuperseded(ctx, r, result)
		} else if ctx.Err() == nil {
			w.Log.Warn("review app not deployed", "of", w.unit.String(), "review", string(r.ID), "err", err)
			w.Check(w.unit) // the commit may have been replaced
			w.retrying.Store(r.ID, control.ErrorLine(err))
			_ = wait.Sleep(ctx, retryPause)
			w.retrying.Delete(r.ID)
		}
		d.done.Store(true)
		wait.Notify(w.changed)
	})
}

// postStatuses posts the commit statuses that differ from those in posted, and updates it. A new leader posts each
// once more.
func (w *watcher) postStatuses(
	ctx context.Context, p *parent, reviews []api.ReviewInfo, posted map[cluster.ReviewID]postedStatus,
) error {
	ctx, cancel := context.WithTimeout(ctx, forgeTime)
	defer cancel()
	var errs []error
	for _, r := range reviews {
		status, ok := statusOf(p.Unit, r, w.DashboardURL())
		next := postedStatus{r.Head.Commit, status}
		if !ok || posted[r.ID] == next {
			continue
		}
		repo, err := w.repository(p)
		if err == nil {
			err = repo.PostStatus(ctx, r.Head.Commit, status)
		}
		if err == nil || forge.Refused(err) { // GitLab refuses statuses for the commits of forks
			posted[r.ID] = next
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// postSuperseded posts the result of a commit that is no longer the newest of its review, so that it does not stay
// pending. It is not retried, because nothing waits for it.
func (w *watcher) postSuperseded(ctx context.Context, r api.ReviewInfo, result cluster.ReviewResult) {
	st := w.Store.State()
	p := parentOf(st, w.unit)
	if now := p.Reviews.Find(r.ID); now == nil || now.Head.Commit == result.Commit {
		return
	}
	if made := p.copies(st)[r.ID]; made.App != "" {
		r.App, r.Project, r.URL = made.App, made.Project, w.AppURL(st, made.App)
	}
	r.Result = result
	r.State, r.Reason = resultState(r)
	if err := w.postStatuses(ctx, p, []api.ReviewInfo{r}, map[cluster.ReviewID]postedStatus{}); err != nil {
		w.Log.Warn("commit status not posted", "of", w.unit.String(), "err", err)
	}
}

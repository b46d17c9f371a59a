package sources

import (
	"context"
	"slices"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/git/forge"
	"paas/store/command"
)

// maxQueuedStatuses limits the statuses that wait for an unreachable forge. The oldest are dropped.
const maxQueuedStatuses = 50

// statusQueue holds the newest unposted state of each commit, so that a slow forge never delays a deploy.
type statusQueue struct {
	added chan struct{}

	mu      sync.Mutex
	commits []cluster.SourceCommit
}

func newStatusQueue() *statusQueue { return &statusQueue{added: make(chan struct{}, 1)} }

func (q *statusQueue) add(c cluster.SourceCommit) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.commits = append(slices.DeleteFunc(q.commits, func(old cluster.SourceCommit) bool { return old.Commit == c.Commit }), c)
	q.commits = q.commits[max(0, len(q.commits)-maxQueuedStatuses):]
	wait.Notify(q.added)
}

func (q *statusQueue) all() []cluster.SourceCommit {
	q.mu.Lock()
	defer q.mu.Unlock()
	return slices.Clone(q.commits)
}

// remove drops c, unless a newer state has replaced it.
func (q *statusQueue) remove(c cluster.SourceCommit) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.commits = slices.DeleteFunc(q.commits, func(old cluster.SourceCommit) bool { return old == c })
}

// postStatuses posts the queued statuses until ctx is done. It retries, unless the forge has refused one
// for another reason than its token.
func (f *follower) postStatuses(ctx context.Context) {
	var retry <-chan time.Time
	backoff := wait.Backoff{First: 2 * time.Second, Limit: hookedInterval}
	for {
		select {
		case <-f.posts.added:
		case <-retry:
		case <-ctx.Done():
			return
		}
		for _, c := range f.posts.all() {
			err := f.post(ctx, c)
			f.tracker.update(func(a *api.SourceActivity) { a.StatusError = userError(err) })
			if retry = backoff.After(err != nil && (!forge.Refused(err) || hasCode(err, codeAccess))); retry != nil {
				break
			}
			f.posts.remove(c)
		}
	}
}

func (f *follower) post(ctx context.Context, c cluster.SourceCommit) error {
	o := f.owner()
	if o == nil {
		return nil
	}
	remote, err := f.open(o)
	if err != nil || !remote.canPost() {
		return err
	}
	if err := remote.PostStatus(ctx, c.Commit, f.statusOf(o.Unit, c)); err != nil {
		return apiError(err)
	}
	_, err = f.Store.Propose(ctx, command.RecordSource{By: control.Platform(), App: o.App, Project: o.Project, ID: f.id, Posted: &c})
	return err
}

func statusContext(u cluster.Unit) string {
	if u.Project != "" {
		return "paas/project/" + u.Name()
	}
	return "paas/" + u.Name()
}

// statusOf returns the commit status for c. Statuses may be public, so a failure's reason stays behind the link.
func (m *Manager) statusOf(u cluster.Unit, c cluster.SourceCommit) forge.Status {
	s := forge.Status{Context: statusContext(u), URL: m.DashboardURL() + u.Page() + "/deploys"}
	if u.Project != "" {
		s.URL = m.DashboardURL() + u.Page() + "/source"
	} else if c.Build != "" {
		s.URL += "/" + string(c.Build)
	}
	switch c.State {
	case cluster.CommitDeployed:
		s.State, s.Description = forge.Success, "Applied"
		if u.App != "" {
			s.Description = "Deployed as " + c.Release.String()
			s = s.At(m.AppURL(m.Store.State(), u.App))
		}
	case cluster.CommitHeld:
		s.State, s.Description = forge.Pending, "Waiting for approval: the commit has risky effects"
	case cluster.CommitSkipped: // a required check must not stay pending
		s.State, s.Description = forge.Success, "Skipped: "+c.Reason
	case cluster.CommitFailed:
		s.State, s.Description = forge.Failure, "The deploy failed"
	case cluster.CommitBlocked:
		s.State, s.Description = forge.Failure, "Not deployed: "+c.Reason
	case cluster.CommitWaiting:
		s.State, s.Description = forge.Pending, "Waiting for CI checks"
		if u.Project != "" {
			s.Description = "Waiting"
		}
	default:
		s.State, s.Description = forge.Pending, "Deploying"
	}
	return s
}

package api

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"

	"paas/api/rest"
	"paas/cluster"
	"paas/internal/wait"
)

// TaskProgressService follows tasks. The routes of long operations start a task too, and stream its progress.
// If such a request ends early, its task is interrupted, unless it has rest.HeaderTask.
type TaskProgressService interface {
	// RecentTasks returns the tasks in progress and the latest that have ended, oldest first, without their output.
	RecentTasks(ctx context.Context) ([]TaskInfo, error)
	// WatchTask reports the progress whose Sequence is above after, and returns the task's result.
	WatchTask(ctx context.Context, id cluster.TaskID, after uint64, report func(Progress)) (*DeployResult, error)
	// InterruptTask is like TaskService.CancelTask, but rollouts that have started continue.
	InterruptTask(ctx context.Context, id cluster.TaskID) error
}

// CodeTaskContinues is the error code of a call that has ended, while its task may still run.
const CodeTaskContinues = "task_continues"

// MaxTaskUploadBytes limits the image archives of an apply, and the upload of a deployment, that the servers keep for a
// task. Work with more is not a task, and ends with its connection.
const MaxTaskUploadBytes = 1 << 30

// ErrDetached is a cause for the context of a call that starts a task. The call then ends, and the task continues.
var ErrDetached = errors.New("no longer waiting")

type watchTaskInput struct {
	ID    cluster.TaskID `path:"id" doc:"The task's ID"`
	After uint64         `query:"after" doc:"The sequence of the last event that was received"`
}

var (
	recentTasksRoute = rest.Declare[noInput, []TaskInfo]("GET /v1/recent-tasks", "list-recent-tasks",
		"List the tasks in progress, and the latest that have ended", rest.Filtered(cluster.RoleDeveloper))
	watchTaskRoute = rest.Declare[watchTaskInput, Progress]("GET /v1/tasks/{id}/watch", "watch-task",
		"Follow a task until it ends", rest.AgentsWrite(rest.Filtered(cluster.RoleDeveloper)))
	interruptTaskRoute = rest.Declare[taskInput, rest.NoContent]("POST /v1/tasks/{id}/interrupt", "interrupt-task",
		"Cancel a task, except for the rollouts that have started", rest.AgentsWrite(rest.Filtered(cluster.RoleDeveloper)))
)

func addTaskProgressRoutes(t *rest.Table, s TaskProgressService) {
	rest.Handle(t, recentTasksRoute, s.RecentTasks)
	handleProgress(t, watchTaskRoute, s.WatchTask)
	rest.Perform(t, interruptTaskRoute, s.InterruptTask)
}

func (c *Client) RecentTasks(ctx context.Context) ([]TaskInfo, error) {
	return recentTasksRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) WatchTask(ctx context.Context, id cluster.TaskID, after uint64, report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, watchTaskRoute.Request(watchTaskInput{id, after}), report)
}

func (c *Client) InterruptTask(ctx context.Context, id cluster.TaskID) error {
	return interruptTaskRoute.Send(ctx, c.rest, taskInput{id})
}

// A sender sends a request, and passes its progress to report.
type sender func(ctx context.Context, q rest.Request, report func(Progress)) (*DeployResult, error)

// taskFollower is one call of followTask.
type taskFollower struct {
	id     cluster.TaskID
	report func(Progress)
	// after is the Sequence of the task's latest event, and heard the time of its arrival. Both are zero without one.
	after uint64
	heard time.Time
	// sent is set if the request may have reached a server.
	sent atomic.Bool
	// onlyBuild is set if the server has started a build without a task, as an older one does. The sender follows that.
	onlyBuild bool
	// failure is the last event of the latest stream. It is held back, because it may be only that of the stream.
	failure *Progress
}

func (f *taskFollower) receive(p Progress) {
	if p.Task != "" {
		f.after, f.heard = max(f.after, p.Sequence), time.Now()
	}
	f.onlyBuild = f.onlyBuild || p.Resumable != nil
	if p.Kind == ProgressFailed && p.final() {
		f.failure = &p
		return
	}
	f.report(p)
}

// lost reports whether err has ended the stream of a task, and not the task.
func (f *taskFollower) lost(err error) bool {
	return cluster.KindOf(err) == cluster.KindUnavailable && (f.failure == nil || f.failure.Task == "") &&
		(!f.heard.IsZero() || rest.LostConnection(err) || cluster.HasCode(err, "outcome_unknown") ||
			f.sent.Load() && (cluster.HasCode(err, "unreachable") || cluster.HasCode(err, "no_answer")))
}

// followTask sends a request that starts a task, and follows that across lost connections and leader changes. If ctx
// ends, it interrupts the task. The client chooses the ID, so that it can do both before it has a response.
func (c *Client) followTask(ctx context.Context, send sender, q rest.Request, report func(Progress)) (*DeployResult, error) {
	f := &taskFollower{id: cluster.TaskID(strings.ToLower(rand.Text()[:12])), report: orDiscard(report)}
	header := http.Header{rest.HeaderTask: {string(f.id)}}
	maps.Copy(header, q.Header)
	traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: func() { f.sent.Store(true) }})
	res, err := send(traced, q.WithHeader(header), f.receive)
	if f.lost(err) && ctx.Err() == nil && !f.onlyBuild {
		res, err = c.reconnect(ctx, f, err)
	}
	if err != nil && ctx.Err() != nil && context.Cause(ctx) != ErrDetached && !f.onlyBuild {
		return res, c.interrupt(ctx, f)
	}
	if f.failure != nil {
		f.report(*f.failure)
	}
	return res, err
}

// reconnect follows a task whose first stream has ended with the error first.
func (c *Client) reconnect(ctx context.Context, f *taskFollower, first error) (*DeployResult, error) {
	for broke, failure := time.Now(), f.failure; ; {
		began := time.Now()
		f.failure = nil
		res, err := c.WatchTask(ctx, f.id, f.after, f.receive)
		if err == nil || f.failure != nil && f.failure.Task != "" {
			return res, err
		}
		if !f.heard.Before(began) {
			broke = time.Now()
		}
		if cluster.KindOf(err) == cluster.KindUnavailable && time.Since(broke) < resumeTimeout && wait.Sleep(ctx, time.Second) == nil {
			continue
		}
		f.failure = nil
		if f.heard.IsZero() { // there is no sign that the task has started
			f.failure = failure
			if e, ok := errors.AsType[*cluster.Error](first); ok && cluster.KindOf(err) == cluster.KindUnavailable {
				return nil, new(*e).WithFix("before you try again, see whether it has started", "paas tasks watch %s", f.id)
			}
			return nil, first
		}
		return nil, TaskContinues(f.id, err)
	}
}

// TaskContinues returns the error of a client that cannot follow its task any further because of err.
func TaskContinues(id cluster.TaskID, err error) error {
	return cluster.Errorf(cluster.KindUnavailable, CodeTaskContinues, "task %s continues on the server", id).
		Because("%v", err).WithFixes(id.WatchOrCancel()...)
}

// interrupt stops the task of a caller that no longer waits. It returns the error of ctx unless the task may continue.
func (c *Client) interrupt(ctx context.Context, f *taskFollower) error {
	asking, stop := context.WithTimeout(context.WithoutCancel(ctx), abandonTimeout)
	defer stop()
	err := c.InterruptTask(asking, f.id)
	unknown := asking.Err() != nil || f.sent.Load() && cluster.KindOf(err) == cluster.KindUnavailable
	if err == nil || f.heard.IsZero() && !unknown && cluster.KindOf(err) != cluster.KindConflict {
		return ctx.Err()
	}
	why := err.Error()
	if asking.Err() != nil {
		why = "no leader has confirmed the cancellation"
	}
	return cluster.Conflict(CodeTaskContinues, "task %s was not cancelled", f.id).Because("%s", why).
		WithFixes(f.id.WatchOrCancel()...).Wrap(ctx.Err())
}

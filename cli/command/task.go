package command

import (
	"context"
	"fmt"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
)

const (
	// taskPoll is the interval at which FollowTask asks for news.
	taskPoll = 500 * time.Millisecond
	// taskOutage is how long FollowTask waits for a cluster without a leader.
	taskOutage = 2 * time.Minute
)

// FollowTask starts a task with one step, and shows its progress until it ends. The task continues after an interruption, and
// across a leader change. status is the command that shows the result later.
func (in *Invocation) FollowTask(ctx context.Context, step api.TaskStep, status string) error {
	task, err := in.Client.StartTask(ctx, api.StartTask{Steps: []api.TaskStep{step}})
	if err != nil {
		return err
	}
	return in.WatchTask(ctx, task, status)
}

// WatchTask is FollowTask for a task that has started. It updates task.
func (in *Invocation) WatchTask(ctx context.Context, task *api.TaskInfo, status string) error {
	leave := func() DetachNotice {
		return DetachNotice{Message: "the work continues on the server",
			Hint: fmt.Sprintf("check its progress: %s\nor cancel it: paas tasks cancel %s", status, task.ID)}
	}
	return in.Follow(ctx, leave, func(ctx context.Context, report func(api.Progress)) error {
		var shown api.Progress
		for heard := time.Now(); ; {
			for _, p := range task.Output {
				if p.Sequence > shown.Sequence || p.Sequence == 0 && p.At.After(shown.At) { // older servers send no sequence
					shown = p
					report(p)
				}
			}
			switch {
			case task.Error != nil:
				return task.Error
			case task.State == cluster.TaskCancelled:
				return cluster.Conflict("cancelled", "the task was cancelled by %s", task.CancelledBy)
			case task.State != cluster.TaskRunning:
				return nil
			}
			if err := wait.Sleep(ctx, taskPoll); err != nil {
				return err
			}
			if next, err := in.Client.Task(ctx, task.ID); err == nil {
				*task, heard = *next, time.Now()
			} else if cluster.KindOf(err) != cluster.KindUnavailable || ctx.Err() != nil {
				return err
			} else if time.Since(heard) > taskOutage {
				return api.TaskContinues(task.ID, err)
			}
		}
	})
}

package storage

import (
	"context"
	"fmt"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/internal/wait"
)

const (
	// stepEndTime is how long an interrupted step is awaited. A switch finishes or is undone within 15 s.
	stepEndTime = 20 * time.Second
	stepEndPoll = 250 * time.Millisecond
	// servingTimeout limits the question which database serves.
	servingTimeout = 5 * time.Second
)

// takeUpgradeStep runs a step of a major upgrade. After Ctrl-C or --timeout, its error names the database that apps use.
func takeUpgradeStep(ctx context.Context, in *command.Invocation, s service, wish api.UpgradeService) error {
	var task cluster.TaskID
	err := in.Task(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.Client.UpgradeService(ctx, s.Name, wish, func(p api.Progress) {
			if p.Task != "" {
				task = p.Task
			}
			report(p)
		})
	})
	left, ok := display.StoppedWaiting(err)
	if !ok {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	outcome := awaitStepEnd(ctx, in, task)
	return &display.CodedError{Code: left.Code, Err: withServing(ctx, in, s.Name, left.Err, outcome)}
}

// awaitStepEnd returns a clause about the end of an interrupted task, or "" if it is not known to have ended.
func awaitStepEnd(ctx context.Context, in *command.Invocation, id cluster.TaskID) string {
	if id == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, stepEndTime)
	defer cancel()
	for {
		switch task, err := in.Client.Task(ctx, id); {
		case err != nil:
			return ""
		case task.State == cluster.TaskCancelled:
			return "the step was cancelled"
		case task.State == cluster.TaskSucceeded:
			return "the step has finished, because it was too late to cancel it"
		case task.Error != nil:
			return fmt.Sprintf("the step has failed (%v)", task.Error)
		case wait.Sleep(ctx, stepEndPoll) != nil:
			return ""
		}
	}
}

// withServing adds the database that apps use to the notice e. outcome is the result of awaitStepEnd.
func withServing(ctx context.Context, in *command.Invocation, name cluster.AppName, e *cluster.Error, outcome string) *cluster.Error {
	ctx, cancel := context.WithTimeout(ctx, servingTimeout)
	defer cancel()
	notice := *e
	app, err := in.Client.App(ctx, name)
	switch {
	case err != nil:
		return notice.WithHint(fmt.Sprintf("%s\nsee which database apps use: paas databases info %s", e.Hint, name))
	case outcome == "":
		notice.Message += fmt.Sprintf("; at the moment, apps use %s", app.Serving())
		return &notice
	}
	notice.Message = fmt.Sprintf("apps use %s; %s", app.Serving(), outcome)
	return notice.WithFix("see its state", "paas databases info %s", app.Serving())
}

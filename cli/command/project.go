package command

import (
	"context"
	"slices"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
)

// projectFlag returns --project, with the short form -p unless the verb uses that itself.
func (v *Verb) projectFlag() cli.Flag {
	flag := &cli.StringFlag{Name: "project", Usage: "`NAME`: a project instead of an app"}
	if !slices.ContainsFunc(v.Flags, func(f cli.Flag) bool { return slices.Contains(f.Names(), "p") }) {
		flag.Aliases = []string{"p"}
	}
	return flag
}

func (in *Invocation) selectProject() error {
	in.Project = cluster.ProjectName(in.String("project"))
	if in.IsSet("app") || in.Verb.Needs >= NeedsApp && in.IsSet("remote") || in.Verb.AllApps && in.Bool("all") {
		return cluster.Invalid("arguments", "cannot select both a project and apps").WithHint("specify only one")
	}
	if err := in.Project.Validate(); err != nil {
		return err
	}
	if in.Verb.Changes {
		in.Header()
	}
	return nil
}

// SelectProjectApps sets App and Others to the apps of the selected project, if there is one.
func (in *Invocation) SelectProjectApps(ctx context.Context) error {
	if in.Project == "" {
		return nil
	}
	info, err := in.Client.Project(ctx, in.Project)
	if err != nil {
		return err
	}
	if len(info.Apps) == 0 {
		return cluster.NotFound("project", "project %s has no apps", in.Project).WithHint("add one: paas apps create -p " + string(in.Project))
	}
	in.App, in.Others, in.Project = info.Apps[0].Name, nil, ""
	for _, a := range info.Apps[1:] {
		in.Others = append(in.Others, a.Name)
	}
	return nil
}

// Unit returns the selected app or project.
func (in *Invocation) Unit() cluster.Unit { return cluster.Unit{App: in.App, Project: in.Project} }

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
		return DetachNotice{Message: "the work continues on the server", Hint: "check its progress: " + status}
	}
	return in.Follow(ctx, leave, func(ctx context.Context, report func(api.Progress)) error {
		var shown time.Time
		for heard := time.Now(); ; {
			for _, p := range task.Output {
				if p.At.After(shown) {
					shown = p.At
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
			} else if cluster.KindOf(err) != cluster.KindUnavailable || time.Since(heard) > taskOutage {
				return err
			}
		}
	})
}

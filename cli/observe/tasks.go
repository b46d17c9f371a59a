package observe

import (
	"cmp"
	"context"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// TasksVerb returns the command "paas tasks".
func TasksVerb() *command.Verb {
	return &command.Verb{Name: "tasks", Group: command.GroupLook, Summary: "list, follow and cancel restores, applies and other long work",
		Needs: command.NeedsServer,
		About: "Restores, copies, clones, promotions, applies, rehearsals, rollbacks with data and image updates run\n" +
			"on the servers as tasks. They continue if you lose the connection or log out.",
		Examples: []string{"paas tasks", "paas tasks watch k3vq7xw2m5ab"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list the tasks in progress and the latest results",
				Needs: command.NeedsServer, Examples: []string{"paas tasks list"}, Run: listTasks},
			{Name: "watch", Aliases: []string{"follow"}, Summary: "follow a task, or show its result", Args: "ID", Takes: command.One,
				Needs: command.NeedsServer, Flags: watchFlags(), Examples: []string{"paas tasks watch k3vq7xw2m5ab"}, Run: watchTask,
				About: "The exit code is that of the task. Ctrl-C stops only the wait."},
			{Name: "cancel", Summary: "cancel a task, and roll back its work in progress", Args: "ID", Takes: command.One,
				Needs: command.NeedsServer, Changes: true, Flags: watchFlags(), Examples: []string{"paas tasks cancel k3vq7xw2m5ab"}, Run: cancelTask,
				About: "Waits until the task has ended. A task that can no longer be undone finishes instead, and the\n" +
					"command then fails."},
		}}
}

func watchFlags() []cli.Flag {
	flags := command.TaskFlags()
	for _, f := range flags {
		if timeout, ok := f.(*cli.DurationFlag); ok {
			timeout.Usage = "`DURATION`: stop waiting after this time, such as 5m (exit 8)"
		}
	}
	return flags
}

func listTasks(ctx context.Context, in *command.Invocation) error {
	all, err := in.Client.RecentTasks(ctx)
	if cluster.HasCode(err, "route") { // an older server lists only those in progress
		all, err = in.Client.Tasks(ctx)
	}
	if err != nil {
		return err
	}
	return in.Print(all, func(o *display.Output) {
		if len(all) == 0 {
			o.Notef("No tasks yet.\n")
			return
		}
		var rows [][]string
		for _, t := range all {
			rows = append(rows, []string{string(t.ID), titleOf(&t), stateOf(&t), t.CreatedBy, display.Ago(t.CreatedAt), resultOf(&t)})
		}
		o.Table([]string{"ID", "TASK", "STATE", "BY", "STARTED", "RESULT"}, rows)
	})
}

func titleOf(t *api.TaskInfo) string {
	var titles []string
	for _, s := range t.Steps {
		titles = append(titles, cmp.Or(s.Title, s.Kind+" "+cmp.Or(string(s.App), s.Name)))
	}
	return strings.Join(titles, ", ")
}

func stateOf(t *api.TaskInfo) string {
	switch {
	case t.State == cluster.TaskRunning && t.CancelledBy != "":
		return "ending"
	case t.WaitsFor != "":
		return "waiting"
	}
	return string(t.State)
}

// maxResultWidth limits the column RESULT. "paas tasks watch" prints all of it.
const maxResultWidth = 60

func resultOf(t *api.TaskInfo) string {
	text := cmp.Or(t.Result, "-")
	switch {
	case t.Error != nil:
		text = t.Error.Error()
	case t.State == cluster.TaskCancelled:
		text = "cancelled by " + t.CancelledBy
	case t.WaitsFor != "":
		text = "waits for " + string(t.WaitsFor)
	}
	return format.Excerpt(format.OneLine(text), maxResultWidth)
}

func watchTask(ctx context.Context, in *command.Invocation) error {
	task, err := in.Client.Task(ctx, cluster.TaskID(in.Arg(0)))
	if err == nil {
		err = in.WatchTask(ctx, task, "paas tasks watch "+string(task.ID))
	}
	if err != nil || in.JSONStream() {
		return err
	}
	return in.Print(task, func(o *display.Output) { o.Done("%s", cmp.Or(task.Result, "task "+string(task.ID)+" has succeeded")) })
}

func cancelTask(ctx context.Context, in *command.Invocation) error {
	task, err := in.Client.Task(ctx, cluster.TaskID(in.Arg(0)))
	if err == nil {
		err = in.Client.CancelTask(ctx, cluster.TaskID(in.Arg(0)))
	}
	if err != nil {
		return err
	}
	if n := len(task.Output); n > 0 { // show only what follows
		task.Output = []api.Progress{{Kind: api.ProgressWaiting, At: task.Output[n-1].At, Sequence: task.Output[n-1].Sequence}}
	}
	switch err := in.WatchTask(ctx, task, "paas tasks watch "+string(task.ID)); {
	case err == nil:
		return cluster.Conflict("ended", "task %s was not cancelled", task.ID).Because("it could no longer be undone, and has succeeded").
			WithHint("see its result: paas tasks watch " + string(task.ID))
	case task.State != cluster.TaskCancelled:
		return err
	case in.JSONStream():
		return nil
	}
	return in.Print(task, func(o *display.Output) { o.Done("task %s is cancelled", task.ID) })
}

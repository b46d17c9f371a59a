package deploy

import (
	"context"
	"fmt"
	"strings"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// checkDataFlags refuses the flags that --with-data requires or excludes.
func checkDataFlags(in *command.Invocation) error {
	flags, problem := []string{"before", "database", "volume"}, "requires"
	if in.Bool("with-data") {
		flags, problem = []string{"again", "port", "memory", "env"}, "cannot be combined with"
	}
	for _, name := range flags {
		if in.IsSet(name) {
			return cluster.Invalid("data_rollback", "--%s %s --with-data", name, problem).WithHint("see: paas help rollback")
		}
	}
	return nil
}

func rollBackWithData(ctx context.Context, in *command.Invocation, to cluster.ReleaseVersion) (err error) {
	request := api.DataRollback{To: to, KeepConfig: in.Bool("keep-config"), Volumes: in.StringSlice("volume")}
	if in.IsSet("before") {
		if request.Before, err = cluster.ParseReleaseVersion(in.String("before")); err != nil {
			return err
		}
	}
	for _, name := range in.StringSlice("database") {
		request.Databases = append(request.Databases, cluster.AppName(name))
	}
	p, err := in.Client.Preview(ctx, in.App, api.PreviewRequest{DataRollback: &request})
	if cluster.HasCode(err, "route") || err == nil && p.Data == nil {
		return cluster.Conflict("upgrade", "nothing was rolled back").Because("the server is too old for --with-data").
			WithHint("upgrade all servers, then try again")
	} else if err != nil {
		return err
	}
	in.Out.Notef("  to %s, with the data from before %s\n", p.Data.To, p.Data.Before)
	if in.Bool("dry-run") {
		return in.PrintPreview(p)
	}
	in.Out.Notef("%s\n", strings.Join(command.PreviewLines(p), "\n"))
	if err := in.ConfirmName(ctx, string(in.App), fmt.Sprintf("apps will no longer see the writes since %s", p.Data.Before)); err != nil {
		return err
	}
	request.To, request.Before, request.IfPlan = p.Data.To, p.Data.Before, p.Data.ID
	if err := runDataRollback(ctx, in, api.TaskStep{App: in.App, DataRollback: &request}); err != nil {
		return err
	}
	if !in.Out.JSON && !in.JSONStream() {
		in.Out.Notef("  to undo the rollback of code and data: %s\n", p.Data.Undo.Command(in.App))
	}
	return nil
}

func runDataRollback(ctx context.Context, in *command.Invocation, step api.TaskStep) error {
	began, status := time.Now(), "paas events -f -a "+string(in.App)
	task, err := in.Client.StartTask(ctx, api.StartTask{Steps: []api.TaskStep{step}})
	if err != nil {
		return err
	}
	if in.Bool("detach") {
		return in.Print(task, func(o *display.Output) {
			o.Done("%s is being rolled back with its data", in.App)
			o.Next(status)
		})
	}
	if err := in.WatchTask(ctx, task, status); err != nil {
		return err
	}
	if len(task.Deployments) == 0 { // a later one has replaced its record
		return in.Print(task, func(o *display.Output) { o.Done("%s is rolled back with its data", in.App) })
	}
	return in.Report(&task.Deployments[0], time.Since(began))
}

package command

import (
	"context"
	"slices"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/display"
)

// TaskFlags is waitFlags for work that cannot be left to the cluster.
func TaskFlags(own ...cli.Flag) []cli.Flag {
	return slices.DeleteFunc(WaitFlags(own...), func(f cli.Flag) bool { return f.Names()[0] == "detach" })
}

// Task follows long work on the data of the app, and prints the server's last word.
func (in *Invocation) Task(ctx context.Context, work func(context.Context, func(api.Progress)) (*api.DeployResult, error)) error {
	var last api.Progress
	leave := func() DetachNotice {
		return DetachNotice{Message: "the work on " + string(in.App) + " is not finished", Hint: "see how far it came: paas events -a " + string(in.App)}
	}
	err := in.Follow(ctx, leave, func(ctx context.Context, report func(api.Progress)) error {
		_, err := work(ctx, func(p api.Progress) { last = p; report(p) })
		return err
	})
	if err != nil || in.JSONStream() {
		return err
	}
	return in.Print(last, func(o *display.Output) { o.Done("%s", last.Text) })
}

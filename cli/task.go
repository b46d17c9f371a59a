package cli

import (
	"context"
	"slices"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/display"
)

// taskFlags is waitFlags for work that cannot be left to the cluster.
func taskFlags(own ...cli.Flag) []cli.Flag {
	return slices.DeleteFunc(waitFlags(own...), func(f cli.Flag) bool { return f.Names()[0] == "detach" })
}

// task follows long work on the data of the app, and prints the server's last word.
func (in *invocation) task(ctx context.Context, work func(context.Context, func(api.Progress)) (*api.DeployResult, error)) error {
	var last api.Progress
	leave := func() detachNotice {
		return detachNotice{message: "the work on " + string(in.app) + " is not finished", hint: "see how far it came: paas events -a " + string(in.app)}
	}
	err := in.follow(ctx, leave, func(ctx context.Context, report func(api.Progress)) error {
		_, err := work(ctx, func(p api.Progress) { last = p; report(p) })
		return err
	})
	if err != nil || in.jsonStream() {
		return err
	}
	return in.print(last, func(o *display.Output) { o.Done("%s", last.Text) })
}

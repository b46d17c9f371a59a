package apps

import (
	"context"
	"time"

	"paas/api"
	"paas/cli/command"
	"paas/cluster/format"
)

// RestartVerb returns the command "paas restart".
func RestartVerb() *command.Verb {
	return &command.Verb{Name: "restart", Group: command.GroupChange,
		Summary: "restart replicas in turn, as a deployment does", Args: "[TYPE]...",
		Takes: command.ZeroOrMore, Needs: command.NeedsApp, Changes: true, Flags: command.WaitFlags(command.DryRunFlag()), Run: restart,
		Examples: []string{"paas restart", "paas restart worker -a blog"}}
}

func restart(ctx context.Context, in *command.Invocation) error {
	types, err := processTypes(in)
	if err != nil {
		return err
	}
	if in.Bool("dry-run") {
		return in.DryRun(ctx, api.PreviewRequest{Restart: &api.Restart{Types: types}})
	}
	if err := in.ConfirmFileLoss(ctx, types...); err != nil {
		return err
	}
	began := time.Now()
	if err := in.Client.Restart(ctx, in.App, api.Restart{Types: types}); err != nil {
		return err
	}
	if in.Bool("detach") {
		in.Out.Done("%s is restarting", in.App)
		return nil
	}
	if err := AwaitSettled(ctx, in, types); err != nil {
		return err
	}
	if in.JSONStream() {
		return nil
	}
	if in.Out.JSON {
		list, err := in.Client.Processes(ctx, in.App)
		if err != nil {
			return err
		}
		return in.Out.Object(list)
	}
	in.Out.Done("%s restarted  %s", in.App, in.Out.OutStyle.Dim(format.Elapsed(time.Since(began))))
	return nil
}

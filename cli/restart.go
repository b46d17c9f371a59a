package cli

import (
	"context"
	"time"

	"paas/api"
	"paas/cli/display"
)

func restartVerb() *verb {
	return &verb{name: "restart", group: groupChange, summary: "replace replicas one by one, without downtime", args: "[TYPE]...",
		takes: zeroOrMore, needs: needsApp, changes: true, flags: waitFlags(), run: restart,
		examples: []string{"paas restart", "paas restart worker -a blog"}}
}

func restart(ctx context.Context, in *invocation) error {
	types, err := processTypes(in)
	if err != nil {
		return err
	}
	began := time.Now()
	if err := in.client.Restart(ctx, in.app, api.Restart{Types: types}); err != nil {
		return err
	}
	if in.Bool("detach") {
		in.out.Done("%s restarts", in.app)
		return nil
	}
	if err := awaitSettled(ctx, in, types); err != nil {
		return err
	}
	if in.jsonStream() {
		return nil
	}
	if in.out.JSON {
		list, err := in.client.Processes(ctx, in.app)
		if err != nil {
			return err
		}
		return in.out.Object(list)
	}
	in.out.Done("%s was restarted  %s", in.app, in.out.OutStyle.Dim(display.ShortDuration(time.Since(began))))
	return nil
}

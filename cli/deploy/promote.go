package deploy

import (
	"cmp"
	"context"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
)

// PromoteVerb returns the command "paas promote".
func PromoteVerb() *command.Verb {
	return &command.Verb{Name: "promote", Group: command.GroupChange, Summary: "release the image of one app in another",
		Args: "FROM TO", Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsServer, Run: promote,
		About: "Releases the image of FROM in TO without a build, with the config of TO. The release command runs in TO.\n" +
			"It requires the developer role in both apps. If the image may contain variables whose values differ in\n" +
			"TO, such as VITE_API or a build argument, it is refused unless you pass --anyway.\n" +
			"With -p FROM, it releases each image of that project in the project TO, in the order of depends_on.\n" +
			"On a terminal, it shows that plan and asks first.\n" +
			"To end a canary instead, see: paas deployments promote --help",
		Flags: append(command.WaitFlags(command.DryRunFlag(), command.YesFlag(),
			&cli.StringFlag{Name: "project", Aliases: []string{"p"}, Usage: "`FROM`: promote all apps of this project"},
			&cli.StringFlag{Name: "release", Usage: "`VERSION`: the release of FROM; by default the current one"},
			&cli.StringFlag{Name: "canary",
				Usage: "`PERCENT`: send this share of requests to the new release first, such as 10%; 0 disables the canary"},
			&cli.BoolFlag{Name: "anyway", Usage: "accept an image that was built with other values than TO has"}), rehearsalFlags()...),
		Examples: []string{"paas promote staging production", "paas promote staging production --release v7 --canary 10%",
			"paas promote -p shop-staging shop"}}
}

func promote(ctx context.Context, in *command.Invocation) (err error) {
	mode, err := rehearsalMode(in)
	switch {
	case err != nil:
		return err
	case in.IsSet("project") && mode != "":
		return cluster.Invalid("arguments", "a whole project cannot be rehearsed").
			WithHint("rehearse the app with the release command: paas promote FROM TO --rehearse")
	case in.IsSet("project"):
		return promoteProject(ctx, in)
	}
	if len(in.Args) < 2 {
		return cluster.Invalid("arguments", "paas promote needs TO").WithHint("usage: paas promote FROM TO")
	}
	request := api.Promote{From: cluster.AppName(in.Arg(0)), Canary: in.String("canary"), Anyway: in.Bool("anyway"), Rehearse: mode}
	in.App = cluster.AppName(in.Arg(1))
	if err := cmp.Or(request.From.Validate(), in.App.Validate()); err != nil {
		return err
	}
	if in.IsSet("release") {
		if request.Release, err = cluster.ParseReleaseVersion(in.String("release")); err != nil {
			return err
		}
	}
	if request.Canary != "" {
		if _, err := cluster.ParsePercent(request.Canary); err != nil {
			return err
		}
	}
	if in.Bool("dry-run") {
		return in.DryRun(ctx, api.PreviewRequest{Promote: &request})
	}
	d := &Rollout{Invocation: in, rehearse: mode}
	return d.follow(ctx, func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.Client.Promote(ctx, in.App, request, report)
	})
}

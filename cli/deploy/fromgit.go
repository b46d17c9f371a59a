package deploy

import (
	"context"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/source"
	"paas/cluster"
)

func gitFlags() []cli.Flag {
	return append([]cli.Flag{&cli.StringFlag{Name: "git",
		Usage: "`URL`: have the server fetch and deploy a Git repository; append #REF for a branch, tag or full hash"}},
		source.AccessFlags()...)
}

// gitRequest returns the request for --git, or nil without that flag.
func gitRequest(in *command.Invocation) (*api.DeployGit, error) {
	if !in.IsSet("git") {
		for _, f := range source.AccessFlags() {
			if name := f.Names()[0]; in.IsSet(name) {
				return nil, cluster.Invalid("arguments", "--%s requires --git", name).WithHint("add --git URL")
			}
		}
		return nil, nil
	}
	if in.IsSet("image") || len(in.Args) > 0 {
		return nil, cluster.Invalid("arguments", "cannot deploy both a Git repository and a directory or an image").WithHint("specify only one")
	}
	access, ref, err := source.ReadAccess(in, in.String("git"))
	return &api.DeployGit{RepositoryAccess: access, Ref: ref, Description: in.String("message"), Canary: in.String("canary"),
		Fresh: in.Bool("fresh"), NoTest: in.Bool("no-test"), DryRun: in.Bool("dry-run")}, err
}

func sendGit(in *command.Invocation, request *api.DeployGit) func(context.Context, func(api.Progress)) (*api.DeployResult, error) {
	return func(ctx context.Context, report func(api.Progress)) (*api.DeployResult, error) {
		return in.Client.DeployGit(ctx, in.App, *request, report)
	}
}

package deploy

import (
	"context"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
)

func retryVerb() *command.Verb {
	return &command.Verb{Name: "retry", Summary: "deploy the release of a failed deployment again", Args: "[DEPLOYMENT]",
		Takes: command.UpToOne, Needs: command.NeedsApp, Changes: true, Run: retryDeployment,
		Flags: append(command.WaitFlags(command.DryRunFlag()), command.PortFlag(), command.MemoryFlag(),
			&cli.StringSliceFlag{Name: "env", Usage: "`KEY=VALUE`: set an environment variable, or with only KEY ask for it; repeatable"},
			&cli.StringFlag{Name: "confirm", Usage: "`APP`: confirm a move to another database or volume"}),
		About: "Deploys the same image without another build, and keeps the variables that were set since the failure.\n" +
			"DEPLOYMENT defaults to the latest deployment if it has failed or was cancelled, or else to a failed one\n" +
			"whose code is not live yet.",
		Examples: []string{"paas deployments retry", "paas deployments retry d-91 --env API_KEY", "paas deployments retry --memory 1G"}}
}

func retryDeployment(ctx context.Context, in *command.Invocation) error {
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	x, err := failedDeployment(ctx, in, app)
	if err != nil {
		return err
	}
	request := api.Retry(x, app.Current)
	if err := readFix(in, &request); err != nil {
		return err
	}
	return RunRollback(ctx, in, request)
}

// failedDeployment returns the deployment to retry.
func failedDeployment(ctx context.Context, in *command.Invocation, app *api.AppInfo) (*cluster.Deployment, error) {
	x, err := deploymentArgument(ctx, in)
	if err != nil || x.State == cluster.DeploymentFailed || x.State == cluster.DeploymentCancelled {
		return x, err
	}
	if in.Arg(0) == "" {
		waiting, err := in.Client.WaitingCode(ctx, app)
		if err != nil {
			return nil, err
		}
		if waiting != nil && waiting.Deployment != nil {
			return waiting.Deployment, nil
		}
	}
	return nil, cluster.Conflict("release_not_failed", "deployment %s cannot be retried", x.ID).Because("its state is %s", x.State).
		WithFix("list the deployments", "paas deployments -a %s", in.App)
}

package cli

import (
	"context"
	"time"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
)

func deploymentsVerb() *verb {
	return &verb{name: "deployments", aliases: []string{"deploys"}, group: groupLook, summary: "rollouts: how they went, how one goes",
		examples: []string{"paas deployments", "paas deployments watch"},
		verbs: []*verb{
			{name: "list", aliases: []string{"ls"}, summary: "list deployments, newest first", needs: needsApp, examples: []string{"paas deployments list"}, run: listDeployments},
			{name: "watch", summary: "follow a deployment to its end", args: "[DEPLOYMENT]", takes: upToOne, needs: needsApp, flags: waitFlags()[1:],
				about: "Without DEPLOYMENT it is the newest one.", examples: []string{"paas deployments watch d-91"}, run: watchDeployment},
			{name: "cancel", summary: "cancel a deployment: everything goes back", args: "[DEPLOYMENT]", takes: upToOne, needs: needsApp, changes: true,
				examples: []string{"paas deployments cancel d-91"}, run: cancelDeployment},
			{name: "promote", summary: "end a canary: its release replaces the current one", args: "[DEPLOYMENT]", takes: upToOne, needs: needsApp, changes: true,
				examples: []string{"paas deployments promote d-91"}, run: promoteDeployment},
		}}
}

func listDeployments(ctx context.Context, in *invocation) error {
	list, err := in.client.Deployments(ctx, in.app)
	if err != nil {
		return err
	}
	return in.print(list, func(o *display.Output) {
		var rows [][]string
		for _, d := range list {
			took := time.Since(d.CreatedAt)
			if !d.FinishedAt.IsZero() {
				took = d.FinishedAt.Sub(d.CreatedAt)
			}
			why := display.OneLine(d.Canary)
			if d.Failure != nil {
				why = display.OneLine(d.Failure.Message)
			}
			rows = append(rows, []string{string(d.ID), o.State(deploymentState(d.State)), display.VersionText(d.From), display.VersionText(d.Release), display.ShortDuration(took), display.Ago(d.CreatedAt), why})
		}
		if len(rows) == 0 {
			o.Notef("No deployments yet.\n")
			return
		}
		o.Table([]string{"DEPLOYMENT", "STATE", "FROM", "TO", "TOOK", "WHEN", "WHY"}, rows)
	})
}

func deploymentState(s cluster.DeploymentState) (display.Glyph, string) {
	switch s {
	case cluster.DeploymentSucceeded:
		return display.Good, s.String()
	case cluster.DeploymentFailed:
		return display.Bad, s.String()
	case cluster.DeploymentCancelled:
		return display.Idle, s.String()
	}
	return display.Busy, s.String()
}

// deploymentArgument is the argument, or the app's newest deployment.
func deploymentArgument(ctx context.Context, in *invocation) (*cluster.Deployment, error) {
	list, err := in.client.Deployments(ctx, in.app)
	if err != nil {
		return nil, err
	}
	id := cluster.DeploymentID(in.arg(0))
	for _, d := range list {
		if id == "" || d.ID == id {
			return &d, nil
		}
	}
	if id == "" {
		return nil, cluster.NotFound("deployment", "app %s has no deployment yet", in.app).WithHint("deploy it: git push paas main")
	}
	return nil, cluster.NotFound("deployment", "app %s has no deployment %s", in.app, id).WithHint("list them with: paas deployments -a " + string(in.app))
}

func watchDeployment(ctx context.Context, in *invocation) error {
	d, err := deploymentArgument(ctx, in)
	if err != nil {
		return err
	}
	began := time.Now()
	res := &api.DeployResult{App: in.app, Release: d.Release, Deployment: d.ID}
	if err := in.watch(ctx, res); err != nil {
		return err
	}
	if app, err := in.client.App(ctx, in.app); err == nil {
		res.URL = app.URL
	}
	return in.report(res, time.Since(began))
}

func cancelDeployment(ctx context.Context, in *invocation) error {
	d, err := deploymentArgument(ctx, in)
	if err != nil {
		return err
	}
	if err := in.client.CancelDeployment(ctx, in.app, d.ID); err != nil {
		return err
	}
	return in.print(d, func(o *display.Output) {
		o.Done("deployment %s is cancelled: everything goes back to %s", d.ID, display.VersionText(d.From))
	})
}

func promoteDeployment(ctx context.Context, in *invocation) error {
	d, err := deploymentArgument(ctx, in)
	if err != nil {
		return err
	}
	if err := in.client.PromoteDeployment(ctx, in.app, d.ID); err != nil {
		return err
	}
	return in.print(d, func(o *display.Output) {
		o.Done("%s is promoted: it replaces %s", d.Release, display.VersionText(d.From))
		o.Next("paas deployments watch " + string(d.ID) + " -a " + string(in.app))
	})
}

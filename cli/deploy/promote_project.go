package deploy

import (
	"cmp"
	"context"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

func promoteProject(ctx context.Context, in *command.Invocation) error {
	request := api.PromoteProject{From: cluster.ProjectName(in.String("project")), To: cluster.ProjectName(in.Arg(0)), Anyway: in.Bool("anyway")}
	if len(in.Args) > 1 || in.IsSet("release") || in.IsSet("canary") {
		return cluster.Invalid("arguments", "a promotion of a project takes one target, and no --release or --canary").
			WithHint("for example: paas promote -p shop-staging shop")
	}
	if err := cmp.Or(request.From.Validate(), request.To.Validate()); err != nil {
		return err
	}
	plan, err := in.Client.PlanPromotion(ctx, request)
	if err != nil {
		return err
	}
	if !in.Out.JSON {
		printPromotion(in.Out, plan)
	}
	step, status := api.TaskStep{PromoteProject: &request}, "paas projects info "+string(request.To)
	done := func(o *display.Output) { o.Done("%s runs the images of %s", request.To, request.From) }
	if request.Releases = plan.Releases(); len(request.Releases) > 0 && !in.Bool("dry-run") {
		if err := in.ConfirmOnTerminal(ctx, "Promote to "+string(request.To)+"?"); err != nil {
			return err
		}
	}
	switch {
	case in.Bool("dry-run"):
		done = func(*display.Output) { in.EndDryRun() }
	case len(request.Releases) == 0:
		done = func(o *display.Output) { o.Done("nothing to promote") }
	case in.Bool("detach"):
		_, err = in.Client.StartTask(ctx, api.StartTask{Steps: []api.TaskStep{step}})
		done = func(o *display.Output) { o.Next(status) }
	default:
		err = in.FollowTask(ctx, step, status)
	}
	if err != nil {
		return err
	}
	return in.Print(plan, done)
}

func printPromotion(o *display.Output, plan *api.PromotionPlan) {
	for _, s := range plan.Services {
		if s.Skipped != "" {
			o.Printf("  %s: skipped, because %s\n", s.Service, s.Skipped)
			continue
		}
		o.Printf("~ %s: %s of %s → %s\n", s.Service, s.Release, s.From, s.To)
		for _, c := range s.Preview.Changes {
			o.Printf("    %s %-12s %s\n", c.Sign(), c.Subject, display.Visible(c.Text))
		}
		for _, text := range api.Risks(s.Preview.Effects, s.Preview.Moves) {
			o.Printf("    ! %-12s %s\n", "effect", display.Visible(text))
		}
		if s.Preview.Downtime != "" {
			o.Printf("    with downtime: %s\n", s.Preview.Downtime)
		}
		for _, warning := range s.Preview.Warnings {
			o.Warnf("%s: %s", s.Service, warning)
		}
	}
}

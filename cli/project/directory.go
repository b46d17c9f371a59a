package project

import (
	"context"

	"paas/api"
	"paas/cli/command"
	"paas/cluster"
	"paas/project"
	"paas/project/compose"
)

// Planned is a Compose file with its plan, for commands that apply one as a step of their own.
type Planned struct {
	File *compose.Result
	Plan *api.ProjectPlan
	in   *command.Invocation
}

// PlanFile plans a Compose file as "paas apply --dry-run -f" does. change may modify the translated project first.
func PlanFile(ctx context.Context, in *command.Invocation, name string, change func(*api.Project)) (*Planned, error) {
	o, err := options(in)
	if err != nil {
		return nil, err
	}
	o.Files, o.Skip = []string{name}, nil
	if o.Deployed, err = project.Deployed(ctx, in.Client); err != nil {
		return nil, err
	}
	p := &Planned{in: in}
	if p.File, err = compose.Load(ctx, *o); err != nil {
		return nil, err
	}
	change(&p.File.Project)
	p.Plan, err = project.Plan(ctx, in.Client, p.File)
	return p, err
}

// Show prints the plan, unless the output is JSON. It returns an error if the plan cannot be applied.
func (p *Planned) Show() error {
	if !p.in.Out.JSON {
		printPlan(p.in.Out, localPlan{p.Plan, p.File.LocalFiles})
	}
	return project.Refusal(p.Plan)
}

// Apply applies the plan without asking, and prints its progress. It refuses a plan that moves a service to other data.
func (p *Planned) Apply(ctx context.Context) error {
	if err := project.Refusal(p.Plan); err != nil {
		return err
	}
	if len(p.Plan.Moves) > 0 {
		return cluster.Conflict("data_move", "nothing was applied").Because("%s", api.ToConfirm(p.Plan.Effects, p.Plan.Moves)).
			WithHint("apply the file first: paas apply -f FILE --confirm " + string(p.Plan.Project))
	}
	return newApplier(p.in, localPlan{p.Plan, p.File.LocalFiles}).apply(ctx, p.File)
}

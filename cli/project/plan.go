package project

import (
	"context"
	"fmt"
	"os"
	"slices"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cli/project/compose"
	"paas/cli/project/templates"
	"paas/cluster"
)

// load translates the files that the command line selects.
func load(ctx context.Context, in *command.Invocation) (*compose.Result, error) {
	dir, err := os.Getwd()
	if err != nil {
		return nil, fmt.Errorf("get the current directory: %w", err)
	}
	o := compose.Options{Dir: dir, Files: in.StringSlice("file"), EnvFiles: in.StringSlice("env-file"), Name: in.String("project"),
		Profiles: in.StringSlice("profile"), Skip: in.StringSlice("skip"),
		Lookup: func(name string) (string, bool) {
			inherited, set := os.LookupEnv(name) // in.Env cannot tell an empty variable from an unset one
			value := in.Env(name)
			return value, value != "" || set && inherited == ""
		}}
	if in.IsSet("template") {
		t, err := templates.Find(in.String("template"))
		if err != nil {
			return nil, err
		}
		o.Content, o.DefaultName = t.Compose, t.Name
	}
	file, err := compose.Load(ctx, o)
	if err == nil {
		file.Project.Prune, file.Project.Pull = in.Bool("prune"), in.Bool("pull")
	}
	return file, err
}

// makePlan returns the plan with the notes of the translation. A file with refusals is not sent to the server.
func makePlan(ctx context.Context, in *command.Invocation) (*compose.Result, *api.ProjectPlan, error) {
	file, err := load(ctx, in)
	if err != nil {
		return nil, nil, err
	}
	plan := &api.ProjectPlan{Project: file.Project.Name, Services: []api.ServicePlan{}}
	if len(file.Refusals) == 0 {
		if plan, err = in.Client.PlanProject(ctx, file.Project); err != nil {
			return nil, nil, err
		}
	}
	plan.Notes, plan.Refusals = slices.Concat(file.Notes, plan.Notes), slices.Concat(file.Refusals, plan.Refusals)
	for _, notes := range [][]api.PlanNote{plan.Notes, plan.Refusals} {
		for i, n := range notes {
			notes[i] = file.Locate(n)
		}
	}
	return file, plan, nil
}

// refusal returns the error for a plan that cannot be applied, or nil.
func refusal(plan *api.ProjectPlan) error {
	const message = "the project cannot be applied"
	switch {
	case len(plan.Refusals) > 0:
		first, more := plan.Refusals[0], ""
		if n := len(plan.Refusals) - 1; n > 0 {
			more = fmt.Sprintf(" (and %d more)", n)
		}
		return cluster.Invalid("plan_refused", message).Because("%s: %s%s", place(first), first.Text, more).WithHint(first.Hint)
	case plan.Verdict != nil && len(plan.Verdict.Unplaced) > 0:
		first := plan.Verdict.Unplaced[0]
		return cluster.Errorf(cluster.KindUnplaceable, "unplaceable", message).
			Because("no node has room for %s.%d of %s", first.Type, first.Slot, first.App).
			WithHint("lower its memory reservation, or add a node: paas join create")
	}
	return nil
}

func showPlan(ctx context.Context, in *command.Invocation) error {
	_, plan, err := makePlan(ctx, in)
	if err != nil {
		return err
	}
	if err := in.Print(plan, func(o *display.Output) { printPlan(o, plan) }); err != nil {
		return err
	}
	if err := refusal(plan); err != nil && in.Out.JSON { // the plan is the one object of the output
		return display.ExitStatus(display.ExitCode(err))
	} else if err != nil {
		return err
	}
	if plan.Changed() && in.Bool("exit-code") {
		return display.ExitStatus(display.ExitChanges)
	}
	return nil
}

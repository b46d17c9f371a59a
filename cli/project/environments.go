package project

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/project"
)

func planOnlyFlag() cli.Flag { return &cli.BoolFlag{Name: "dry-run", Usage: "only show the plan"} }

func cloneVerb() *command.Verb {
	return &command.Verb{Name: "clone", Args: "NAME ENVIRONMENT", Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsServer,
		Summary: "create an environment of a project, such as staging", Run: cloneProject,
		About: "Shows a plan and asks. The clone runs the project's current images with at most one replica each, and\n" +
			"has its own databases, volumes, secrets and domains. Its scheduled jobs are paused. It gets only the\n" +
			"variables and files that --inherit names, and those that point to the project's own services. After a\n" +
			"failure, run it again.",
		Flags: []cli.Flag{command.YesFlag(), planOnlyFlag(),
			&cli.StringSliceFlag{Name: "inherit",
				Usage: "`NAME`: a variable, generated secret, file or directory to copy; * matches any part of a variable's name; repeatable"},
			&cli.BoolFlag{Name: "copy-data", Usage: "fill the databases and volumes from their latest backups"}},
		Examples: []string{"paas projects clone shop staging", "paas projects clone shop staging --inherit SENTRY_DSN --copy-data"}}
}

func cloneProject(ctx context.Context, in *command.Invocation) error {
	name, err := named(in)
	if err != nil {
		return err
	}
	request := api.CloneProject{From: name, Environment: in.Arg(1), CopyData: in.Bool("copy-data")}
	for _, names := range in.StringSlice("inherit") {
		request.Inherit = append(request.Inherit, strings.Split(names, ",")...)
	}
	plan, err := in.Client.PlanClone(ctx, request)
	if err != nil {
		return hintProjectOfApp(ctx, in, err)
	}
	if !in.Out.JSON {
		printClone(in.Out, plan)
	}
	if err := project.Refusal(&plan.ProjectPlan); err != nil {
		return err
	}
	if in.Bool("dry-run") {
		return in.Print(plan, func(*display.Output) { in.EndDryRun() })
	}
	if err := in.Confirm(ctx, "Create "+string(plan.Project)+"?"); err != nil {
		return err
	}
	request.IfPlan = plan.ID
	if err := in.FollowTask(ctx, api.TaskStep{Clone: &request}, "paas projects info "+string(plan.Project)); err != nil {
		return err
	}
	return in.Print(plan, func(o *display.Output) {
		o.Done("created %s", plan.Project)
		for _, s := range plan.Services {
			if s.URL != "" {
				o.Printf("  %s: %s\n", s.Service, s.URL)
			}
		}
	})
}

// hintProjectOfApp tells how to clone an app whose name was given for that of a project.
func hintProjectOfApp(ctx context.Context, in *command.Invocation, err error) error {
	e, ok := errors.AsType[*cluster.Error](err)
	if !ok || e.Kind != cluster.KindNotFound || e.Code != "project" {
		return err
	}
	apps, unknown := in.Client.Apps(ctx)
	i := slices.IndexFunc(apps, func(a api.AppInfo) bool { return string(a.Name) == in.Arg(0) })
	if unknown != nil || i < 0 {
		return err
	}
	app, environment := apps[i], display.ShellWord(in.Arg(1))
	if app.Project != nil {
		return e.Because("%s is an app of project %s", app.Name, app.Project.Name).
			WithFix("clone that", "paas projects clone %s %s", app.Project.Name, environment)
	}
	adopted := "--adopt " + string(app.Name)
	for _, other := range apps {
		if _, linked := app.LinkTo(other.Name); linked && other.Service != nil && other.Project == nil {
			adopted += " --adopt " + string(other.Name)
		}
	}
	return e.Because("%s is an app, and only a project can be cloned", app.Name).WithFixes(
		cluster.NewFix("put it into a project", "paas projects create %s %s", app.Name, adopted),
		cluster.NewFix("then clone that", "paas projects clone %s %s", app.Name, environment))
}

func printClone(o *display.Output, plan *api.ClonePlan) {
	if len(plan.Inherited) > 0 {
		o.Printf("Inherited: %s\n", display.Visible(strings.Join(plan.Inherited, ", ")))
	}
	if len(plan.Omitted) > 0 {
		o.Printf("Left out, unless --inherit names them: %s\n", display.Visible(strings.Join(plan.Omitted, ", ")))
	}
	if len(plan.Inherited)+len(plan.Omitted) > 0 {
		o.Printf("\n")
	}
	printPlan(o, localPlan{ProjectPlan: &plan.ProjectPlan})
}

func diffVerb() *command.Verb {
	return &command.Verb{Name: "diff", Args: "NAME OTHER", Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsServer,
		Summary: "compare the images, sizes and variables of two projects", Run: diffProjects,
		About:    "It never shows the value of a variable. It reports that two values differ only if you may read both.",
		Flags:    []cli.Flag{&cli.BoolFlag{Name: "exit-code", Usage: "exit with 10 if there are differences"}},
		Examples: []string{"paas projects diff shop-staging shop"}}
}

func diffProjects(ctx context.Context, in *command.Invocation) error {
	name, err := named(in)
	other := cluster.ProjectName(in.Arg(1))
	if err != nil {
		return err
	}
	if err := other.Validate(); err != nil {
		return err
	}
	all, err := in.Client.DiffProjects(ctx, name, other)
	if err != nil {
		return err
	}
	err = in.Print(all, func(o *display.Output) {
		if len(all) == 0 {
			o.Notef("%s and %s do not differ.\n", name, other)
			return
		}
		var rows [][]string
		for _, d := range all {
			rows = append(rows, []string{cmp.Or(d.Service, "(shared)"), d.Subject, display.Visible(cmp.Or(d.Left, "-")), display.Visible(cmp.Or(d.Right, "-"))})
		}
		o.Table([]string{"SERVICE", "SETTING", strings.ToUpper(string(name)), strings.ToUpper(string(other))}, rows)
	})
	if err == nil && len(all) > 0 && in.Bool("exit-code") {
		return display.ExitStatus(display.ExitChanges)
	}
	return err
}

func approveVerb() *command.Verb {
	return &command.Verb{Name: "approve", Args: "NAME", Takes: command.One, Needs: command.NeedsServer, Run: approveCommit,
		Summary: "review and approve a commit that has risky effects",
		About: "Shows the plan of the commit that waits, and asks. The commit is then applied in the background, with your\n" +
			"rights. A newer commit replaces one that waits.",
		Flags:    []cli.Flag{planOnlyFlag(), planIDFlag("approve without a prompt, if the waiting plan has this ID")},
		Examples: []string{"paas projects approve shop", "paas projects approve shop --plan-id 4f2c9e1d8b7a"}}
}

func approveCommit(ctx context.Context, in *command.Invocation) error {
	name, err := named(in)
	if err != nil {
		return err
	}
	held, err := in.Client.HeldCommit(ctx, name)
	if err != nil {
		return err
	}
	if !in.Out.JSON {
		in.Out.Printf("Commit %.7s waits, because it:\n", held.Commit)
		for _, reason := range held.Reasons {
			in.Out.Printf("  %s\n", display.Visible(reason))
		}
		in.Out.Printf("\n")
		plan := *held.Plan
		plan.Effects, plan.Moves = nil, nil // the reasons include them
		printPlan(in.Out, localPlan{ProjectPlan: &plan})
	}
	id := in.String("plan-id")
	switch {
	case in.Bool("dry-run"):
		return in.Print(held, func(*display.Output) { in.EndDryRun() })
	case in.IsSet("plan-id"):
	case !in.MayAsk():
		return cluster.Invalid("yes", "paas projects approve requires confirmation").Because("cannot prompt without a terminal").
			WithHint("confirm with: paas projects approve " + string(name) + " --plan-id " + held.ID)
	default:
		id, err = held.ID, in.Confirm(ctx, "Apply this commit?")
	}
	if err == nil {
		err = in.Client.ApproveCommit(ctx, name, api.ApproveCommit{ID: id})
	}
	if err != nil {
		return err
	}
	return in.Print(held, func(o *display.Output) {
		o.Done("approved commit %.7s, which is applied in the background", held.Commit)
		o.Next("paas source -p " + string(name))
	})
}

package project

import (
	"context"
	"fmt"
	"os"
	"strings"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/project"
	"paas/project/compose"
	"paas/project/templates"
)

// localPlan is a plan with the sources of its files, which the server does not know.
type localPlan struct {
	*api.ProjectPlan
	LocalFiles []compose.LocalFile `json:"local_files,omitempty"`
}

// options reads the command line.
func options(in *command.Invocation) (*compose.Options, error) {
	dir, err := os.Getwd()
	if err != nil {
		return nil, fmt.Errorf("get the current directory: %w", err)
	}
	home, _ := os.UserHomeDir() // "" if there is none
	o := &compose.Options{Dir: dir, Files: in.StringSlice("file"), EnvFiles: in.StringSlice("env-file"), Name: in.String("project"),
		Profiles: in.StringSlice("profile"), Skip: in.StringSlice("skip"),
		AllowUnset: in.Bool("allow-unset"), PathsAsVolumes: in.Bool("paths-as-volumes"),
		AllowRead: in.StringSlice("allow-read"), Home: home, CommandLine: in.RetryLine(),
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
	for _, text := range in.StringSlice("domain") {
		if !in.IsSet("template") {
			return nil, cluster.Invalid("flag", "--domain needs --template").
				WithHint("in a Compose file, add to the service: x-paas: {domains: [HOST]}")
		}
		host, err := api.ParseHost(text)
		if err != nil {
			return nil, err
		}
		o.WebDomains = append(o.WebDomains, host)
	}
	return o, nil
}

// makePlan plans the files that the command line selects. In a terminal, it offers to accept unset variables.
func makePlan(ctx context.Context, in *command.Invocation) (*compose.Result, *api.ProjectPlan, error) {
	o, err := options(in)
	if err == nil {
		o.Deployed, err = project.Deployed(ctx, in.Client)
	}
	if err != nil {
		return nil, nil, err
	}
	file, plan, err := planWith(ctx, in, *o)
	if err != nil || !in.MayAsk() || in.Bool("yes") || in.Out.JSON {
		return file, plan, err
	}
	names := file.Optional(plan.Refusals)
	if names == nil || in.Confirm(ctx, "These variables are not set: "+strings.Join(names, ", ")+". Accept them as empty?") != nil {
		return file, plan, ctx.Err()
	}
	o.AllowUnset = true
	return planWith(ctx, in, *o)
}

func planWith(ctx context.Context, in *command.Invocation, o compose.Options) (*compose.Result, *api.ProjectPlan, error) {
	file, err := compose.Load(ctx, o)
	if err != nil {
		return nil, nil, err
	}
	file.Project.Prune, file.Project.Pull = in.Bool("prune"), in.Bool("pull")
	plan, err := project.Plan(ctx, in.Client, file)
	return file, plan, err
}

func showPlan(ctx context.Context, in *command.Invocation) error {
	file, plan, err := makePlan(ctx, in)
	if err != nil {
		return err
	}
	shown := localPlan{plan, file.LocalFiles}
	if err := in.Print(shown, func(o *display.Output) { printPlan(o, shown) }); err != nil {
		return err
	}
	if err := project.Refusal(plan); err != nil && in.Out.JSON { // the plan is the one object of the output
		return display.ExitStatus(display.ExitCode(err))
	} else if err != nil {
		return err
	}
	if plan.Changed() && in.Bool("exit-code") {
		return display.ExitStatus(display.ExitChanges)
	}
	return nil
}

package command

import (
	"context"
	"slices"

	"github.com/urfave/cli/v2"

	"paas/cluster"
)

// projectFlag returns --project, with the short form -p unless the verb uses that itself.
func (v *Verb) projectFlag() cli.Flag {
	flag := &cli.StringFlag{Name: "project", Usage: "`NAME`: a project instead of an app"}
	if !slices.ContainsFunc(v.Flags, func(f cli.Flag) bool { return slices.Contains(f.Names(), "p") }) {
		flag.Aliases = []string{"p"}
	}
	return flag
}

func (in *Invocation) selectProject() error {
	in.Project = cluster.ProjectName(in.String("project"))
	if in.IsSet("app") || in.Verb.Needs >= NeedsApp && in.IsSet("remote") || in.Verb.AllApps && in.Bool("all") {
		return cluster.Invalid("arguments", "cannot select both a project and apps").WithHint("specify only one")
	}
	if err := in.Project.Validate(); err != nil {
		return err
	}
	if in.Verb.Changes {
		in.Header()
	}
	return nil
}

// SelectProjectApps sets App and Others to the apps of the selected project, if there is one.
func (in *Invocation) SelectProjectApps(ctx context.Context) error {
	if in.Project == "" {
		return nil
	}
	info, err := in.Client.Project(ctx, in.Project)
	if err != nil {
		return err
	}
	if len(info.Apps) == 0 {
		return cluster.NotFound("project", "project %s has no apps", in.Project).WithHint("add one: paas apps create -p " + string(in.Project))
	}
	in.App, in.Others, in.Project = info.Apps[0].Name, nil, ""
	for _, a := range info.Apps[1:] {
		in.Others = append(in.Others, a.Name)
	}
	return nil
}

// Unit returns the selected app or project.
func (in *Invocation) Unit() cluster.Unit { return cluster.Unit{App: in.App, Project: in.Project} }

package project

import (
	"context"
	"slices"
	"strings"

	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/project/compose"
)

func export(ctx context.Context, in *command.Invocation) error {
	var apps []cluster.AppName
	for _, list := range slices.Concat(in.Args, in.StringSlice("app")) {
		for name := range strings.SplitSeq(list, ",") {
			if err := cluster.AppName(name).Validate(); err != nil {
				return err
			}
			apps = append(apps, cluster.AppName(name))
		}
	}
	project := cluster.ProjectName(in.String("project"))
	if in.IsSet("project") {
		if err := project.Validate(); err != nil {
			return err
		}
	}
	out, err := in.Client.ExportProject(ctx, project, apps)
	if err != nil {
		return err
	}
	var file strings.Builder
	if err := compose.Write(&file, out.Project); err != nil {
		return err
	}
	return in.Print(out, func(o *display.Output) {
		_, _ = o.Out.Write([]byte(file.String())) // like Printf, but without replacing characters for the terminal
		for _, note := range out.Notes {
			o.Notef("%s\n", note)
		}
	})
}

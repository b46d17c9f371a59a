package command

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
)

// projectFlag returns --project, with the short form -p unless the verb uses that itself.
func (v *Verb) projectFlag() cli.Flag {
	flag := &cli.StringFlag{Name: "project", Usage: "`NAME`: a project instead of an app"}
	if v.Needs < NeedsApp && !v.AllApps {
		flag.Usage = "`NAME`: the project to work in"
	}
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

// InProject returns those of the apps that are in the selected project, or all if there is none.
func (in *Invocation) InProject(ctx context.Context, all []api.AppInfo) ([]api.AppInfo, error) {
	if in.Project == "" {
		return all, nil
	}
	_, err := in.Client.Project(ctx, in.Project)
	return slices.DeleteFunc(slices.Clone(all), func(a api.AppInfo) bool { return a.Summary().Project != in.Project }), err
}

// Unit returns the selected app or project.
func (in *Invocation) Unit() cluster.Unit { return cluster.Unit{App: in.App, Project: in.Project} }

func isProjectFlag(word string) bool { return word == "-p" || word == "--project" }

// ForEachApp gives --project to the commands at the given paths below v; see Verb.EachApp. A command without a function of its
// own stands for its list. It must be called before Adopt.
func (v *Verb) ForEachApp(accepts func(*api.AppInfo) bool, names ...string) {
	for _, name := range names {
		verb := v.sub(name)
		for _, s := range []*Verb{verb, verb.sub("list")} {
			if s != nil && s.Run != nil {
				s.Projects, s.EachApp = true, accepts
			}
		}
	}
}

// run calls the verb's function, for a project once for each app if the verb asks for that. The JSON of a project has the
// results by app. An app that fails does not stop the others, and the first failure is returned.
func (in *Invocation) run(ctx context.Context) error {
	if in.Project == "" || in.Verb.EachApp == nil {
		return in.Verb.Run(ctx, in)
	}
	for _, flag := range []string{"follow", "watch", "all"} {
		if in.Bool(flag) {
			return cluster.Invalid("arguments", "--%s cannot be combined with --project", flag).WithHint("select one app with: -a NAME")
		}
	}
	info, err := in.Client.Project(ctx, in.Project)
	if err != nil {
		return err
	}
	apps := slices.DeleteFunc(info.Apps, func(a api.AppInfo) bool { return !in.Verb.EachApp(&a) })
	if len(apps) == 0 {
		return cluster.NotFound("project", "project %s has no apps for this command", in.Project).
			WithFix("list its services", "paas projects info %s", in.Project)
	}
	var failure error
	results := map[cluster.AppName]json.RawMessage{}
	for i, a := range apps {
		if !in.Out.JSON {
			in.Out.Printf("%s%s\n", strings.Repeat("\n", min(i, 1)), in.Out.OutStyle.Bold("=== "+string(a.Name)))
		}
		result, err := in.runFor(ctx, a.Name)
		switch {
		case err == nil:
			results[a.Name] = result
		case ctx.Err() != nil:
			return err
		default:
			in.Out.Warnf("%s: %s", a.Name, display.AsError(err).Message)
			failure = cmp.Or(failure, err)
		}
	}
	return cmp.Or(in.Print(results, func(*display.Output) {}), failure)
}

// runFor runs the verb as if --app had selected the app. With --json, it returns the last value instead of printing it.
func (in *Invocation) runFor(ctx context.Context, app cluster.AppName) (result json.RawMessage, err error) {
	one, program, out, printed := *in, *in.Program, *in.Out, &bytes.Buffer{}
	one.Program, program.Out = &program, &out
	if out.JSON {
		out.Out = printed
	}
	one.App, one.Source, one.Project = app, "--project", ""
	if err := in.Set("app", string(app)); err != nil {
		return nil, err
	}
	err = in.Verb.Run(ctx, &one)
	for values := json.NewDecoder(printed); values.Decode(&result) == nil; {
	}
	return result, err
}

// hintProject replaces the hint of a missing app that is the name of a project.
func (in *Invocation) hintProject(ctx context.Context, err error) error {
	e, ok := err.(*cluster.Error) // a wrapped one keeps its exit code and its hint
	if !ok || e.Code != "app" || e.Kind != cluster.KindNotFound || in.Client == nil || in.Source != "--app" {
		return err
	}
	info, missing := in.Client.Project(ctx, cluster.ProjectName(in.App))
	if missing != nil {
		return err
	}
	var fixes cluster.Fixes
	if in.Verb.Projects {
		fixes = append(fixes, cluster.FlagFix("for the whole project, use", "project="+string(info.Name)))
	}
	for _, a := range info.Apps[:min(len(info.Apps), 5)] {
		fixes = append(fixes, cluster.FlagFix("for its service "+a.Project.Service+", use", "app="+string(a.Name)))
	}
	return e.Because("%s is a project", in.App).WithFixes(fixes...)
}

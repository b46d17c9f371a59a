package project

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/project"
	"paas/project/catalog"
	"paas/project/compose"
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
		AllowUnset: in.Bool("allow-unset"), PathsAsVolumes: in.Bool("paths-as-volumes"), ManagedDatabases: in.Bool("managed-databases"),
		AllowRead: in.StringSlice("allow-read"), Home: home, CommandLine: in.RetryLine(),
		Lookup: func(name string) (string, bool) {
			inherited, set := os.LookupEnv(name) // in.Env cannot tell an empty variable from an unset one
			value := in.Env(name)
			return value, value != "" || set && inherited == ""
		}}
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

// selection is the project that the command line selects.
type selection struct {
	compose.Options
	// template is nil without --template. dotenv has the variables for a catalog's template.
	template *api.Template
	dotenv   []byte
}

// maxEnvFileBytes exceeds the limit that the translation applies to variables.
const maxEnvFileBytes = 1 << 20

func selectProject(ctx context.Context, in *command.Invocation) (*selection, error) {
	o, err := options(in)
	if err != nil {
		return nil, err
	}
	s := &selection{Options: *o}
	if in.IsSet("template") {
		if err := s.useTemplate(ctx, in); err != nil {
			return nil, err
		}
	}
	s.Deployed, err = project.Deployed(ctx, in.Client)
	return s, err
}

// useTemplate finds the template. That of a catalog was written by others, so it gets no file and no variable of this
// machine, except for those of --env-file.
func (s *selection) useTemplate(ctx context.Context, in *command.Invocation) (err error) {
	if s.template, err = project.FindTemplate(ctx, in.Client, in.String("template")); err != nil {
		return err
	}
	if s.template.Catalog == "" {
		s.Content, s.DefaultName = []byte(s.template.Compose), s.template.Name
		return nil
	}
	if len(s.Files)+len(s.AllowRead) > 0 {
		return cluster.Invalid("flag", "--file and --allow-read do not work with template %s", s.template.Name).
			Because("the template of a catalog reads no local files").
			WithHint("save it, and edit your copy: paas templates " + s.template.Name + " --save DIR")
	}
	if s.template.Compose == "" {
		return catalog.Refusal(s.template)
	}
	if s.template.Status == api.TemplateRefused { // --skip may avoid the reason
		in.Out.Warnf("template %s is refused: %s", s.template.Name, s.template.Reason)
	}
	for _, name := range s.EnvFiles {
		f, err := command.OpenInput(name, in.Stdin)
		if err != nil {
			return err
		}
		data, err := io.ReadAll(io.LimitReader(f, maxEnvFileBytes))
		_ = f.Close()
		if err != nil {
			return cluster.Invalid("file", "cannot read %.200q", name).Because("%v", err).WithHint("pass a file with one KEY=value per line")
		}
		s.dotenv = append(s.dotenv, command.DecodeText(data)+"\n"...)
	}
	return nil
}

func (s *selection) load(ctx context.Context) (*compose.Result, error) {
	if s.template != nil && s.template.Catalog != "" {
		return catalog.Load(ctx, s.template, s.Options, s.dotenv)
	}
	file, err := compose.Load(ctx, s.Options)
	if err == nil && s.template != nil {
		file.SetTemplate(s.template.Name, catalog.FirstSteps(s.template, file.Project.Name))
	}
	return file, err
}

// makePlan plans the project. In a terminal, it offers to accept unset variables.
func (s *selection) makePlan(ctx context.Context, in *command.Invocation) (*compose.Result, *api.ProjectPlan, error) {
	file, plan, err := s.plan(ctx, in)
	if err != nil || !in.MayAsk() || in.Bool("yes") || in.Out.JSON {
		return file, plan, err
	}
	names := file.Optional(plan.Refusals)
	if names == nil || in.Confirm(ctx, "These variables are not set: "+strings.Join(names, ", ")+". Accept them as empty?") != nil {
		return file, plan, ctx.Err()
	}
	s.AllowUnset = true
	return s.plan(ctx, in)
}

func (s *selection) plan(ctx context.Context, in *command.Invocation) (*compose.Result, *api.ProjectPlan, error) {
	file, err := s.load(ctx)
	if err != nil {
		return nil, nil, err
	}
	file.Project.Prune, file.Project.Pull = in.Bool("prune"), in.Bool("pull")
	plan, err := project.Plan(ctx, in.Client, file)
	return file, plan, err
}

func showPlan(ctx context.Context, in *command.Invocation) error {
	selected, err := selectProject(ctx, in)
	if err != nil {
		return err
	}
	file, plan, err := selected.makePlan(ctx, in)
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

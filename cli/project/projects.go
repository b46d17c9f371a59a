package project

import (
	"context"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/deploy"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// ProjectsVerb returns the command "paas projects".
func ProjectsVerb() *command.Verb {
	verb := func(name, args, summary string, takes command.Arity, run func(context.Context, *command.Invocation) error) *command.Verb {
		return &command.Verb{Name: name, Args: args, Summary: summary, Takes: takes, Needs: command.NeedsServer, Run: run,
			Examples: []string{"paas projects " + name + " " + strings.NewReplacer("NAME", "shop", "APP...", "blog", "APP", "blog").Replace(args)}}
	}
	return &command.Verb{Name: "projects", Aliases: []string{"project"}, Group: command.GroupStart, Summary: "group apps, and clone them as environments",
		About: "A project's apps share variables and roles. Select a project with -p, and in paas logs with --project.\n" +
			"See also: paas help projects.md",
		Examples: []string{"paas projects", "paas projects create shop --adopt web --adopt db", "paas projects clone shop staging"},
		Verbs: []*command.Verb{
			{Name: "list", Aliases: []string{"ls"}, Summary: "list projects and their environments", Needs: command.NeedsServer,
				Run: listProjects, Examples: []string{"paas projects list"}},
			{Name: "create", Aliases: []string{"new"}, Args: "NAME", Takes: command.One, Summary: "create a project", Needs: command.NeedsServer,
				About: "Adopted apps keep their names and links. Adopting needs the owner role in the app, because the project's\nusers get access to it. " +
					"In a git repository with a Compose file, an empty project gets the remote paas.",
				Flags: []cli.Flag{&cli.StringSliceFlag{Name: "adopt", Usage: "`APP`: an existing app or database to add; repeatable"},
					&cli.BoolFlag{Name: "no-remote", Usage: "do not add a git remote"}},
				Run: createProject, Examples: []string{"paas projects create shop --adopt web --adopt db"}},
			verb("info", "NAME", "show the apps of a project with their status", command.One, showProject),
			verb("add", "NAME APP...", "add existing apps and databases to a project", command.Arity{Min: 2, Max: -1}, addApps),
			verb("remove", "NAME APP", "take an added app out of a project; it keeps running", command.Arity{Min: 2, Max: 2}, removeApp),
			{Name: "rename", Args: "NAME TITLE", Takes: command.Arity{Min: 2, Max: 2}, Needs: command.NeedsServer, Run: renameProject,
				Summary: "set the display name of a project",
				About: "The dashboard shows TITLE. Commands, Compose files and Git remotes keep using NAME, and the apps keep their\n" +
					"names and addresses. To rename one of those, see: paas apps rename --help",
				Examples: []string{"paas projects rename shop 'Web shop'"}},
			cloneVerb(), diffVerb(), approveVerb(),
			verb("protect", "NAME", "reserve secrets, shells and data for operators, and prevent destruction", command.One, protect(true)),
			verb("unprotect", "NAME", "lift the protection of a project", command.One, protect(false)),
			verb("restore-config", "NAME", "take over the shared variables of a destroyed project of this name", command.One, restoreConfig),
			{Name: "destroy", Aliases: []string{"delete"}, Args: "NAME", Takes: command.One, Summary: "permanently delete a project with its apps",
				Needs: command.NeedsServer, Run: destroyProject,
				About: "Destroys all apps and databases of the project, and its review environments. Their volumes are kept unless\n" +
					"you pass --data. Backups expire as usual.",
				Flags:    command.DestroyFlags(&cli.BoolFlag{Name: "data", Usage: "also destroy the volumes, including those of databases"}),
				Examples: []string{"paas projects destroy shop-staging --data --yes"}},
		}}
}

// named returns the project that the first argument names.
func named(in *command.Invocation) (cluster.ProjectName, error) {
	name := cluster.ProjectName(in.Arg(0))
	return name, name.Validate()
}

func appNames(words []string) (names []cluster.AppName) {
	for _, word := range words {
		names = append(names, cluster.AppName(word))
	}
	return names
}

func listProjects(ctx context.Context, in *command.Invocation) error {
	all, err := in.Client.Projects(ctx)
	if err != nil {
		return err
	}
	return in.Print(all, func(o *display.Output) {
		if len(all) == 0 {
			o.Notef("No projects yet.\n")
			o.Next("paas projects create NAME", "paas apply")
			return
		}
		var rows [][]string
		for _, p := range all {
			var services []string
			for _, s := range p.Services {
				services = append(services, s.Service)
			}
			rows = append(rows, []string{string(p.Name), string(p.Health), strings.Join(services, ", "), strings.Join(traits(p), "; ")})
		}
		o.Table([]string{"NAME", "HEALTH", "SERVICES", "NOTES"}, rows)
	})
}

// traits returns what sets a project apart.
func traits(p api.ProjectSummary) (all []string) {
	add := func(applies bool, format string, args ...any) {
		if applies {
			all = append(all, fmt.Sprintf(format, args...))
		}
	}
	add(p.Title != "", "shown as %s", p.Title)
	if p.Review != nil {
		add(true, "%s of %s", p.Review.ID.Describe(), p.Parent)
	}
	add(p.Parent != "" && p.Review == nil, "environment of %s", p.Parent)
	add(p.Cloning != "", "its clone from %s has not finished", p.Cloning)
	add(p.Protected, "protected")
	add(p.Template != "", "template %s", p.Template)
	add(p.Repository != "", "follows %s", p.Repository)
	add(p.Held, "a commit waits for approval")
	return all
}

func createProject(ctx context.Context, in *command.Invocation) error {
	name, err := named(in)
	if err != nil {
		return err
	}
	info, err := in.Client.CreateProject(ctx, api.CreateProject{Name: name, Adopt: appNames(in.StringSlice("adopt"))})
	if err != nil {
		return err
	}
	err = in.Print(info, func(o *display.Output) {
		o.Done("created project %s with %s", name, format.Count(len(info.Services), "service"))
	})
	if info.HasFormerConfig {
		in.Out.Notef("  a destroyed project of this name has left shared variables; to use them: paas projects restore-config %s\n", name)
	}
	linked := false
	if err == nil && len(info.Services) == 0 && !in.Bool("no-remote") {
		linked, err = deploy.LinkNewProject(ctx, in, info)
	}
	if err == nil && !linked && !in.Out.JSON {
		in.Out.Next("paas config set KEY=VALUE -p "+string(name), "paas git remote -p "+string(name), "paas projects info "+string(name))
	}
	return err
}

// update makes one change, and reports it with a sentence whose subject is the project.
func update(ctx context.Context, in *command.Invocation, change api.UpdateProject, done string) error {
	name, err := named(in)
	if err != nil {
		return err
	}
	info, err := in.Client.UpdateProject(ctx, name, change)
	if err != nil {
		return err
	}
	return in.Print(info, func(o *display.Output) { o.Done("project %s %s", name, done) })
}

func renameProject(ctx context.Context, in *command.Invocation) error {
	if err := cluster.ValidateProjectTitle(in.Arg(1)); err != nil {
		return err
	}
	return update(ctx, in, api.UpdateProject{Title: new(in.Arg(1))}, "is shown as "+in.Arg(1)+"; commands and files keep using "+in.Arg(0))
}

func restoreConfig(ctx context.Context, in *command.Invocation) error {
	return update(ctx, in, api.UpdateProject{RestoreConfig: true}, "has the shared variables of the destroyed project, except where it had its own")
}

func addApps(ctx context.Context, in *command.Invocation) error {
	return update(ctx, in, api.UpdateProject{Add: appNames(in.Args[1:])}, "now has "+strings.Join(in.Args[1:], ", ")+
		"; an app restarts if it lacks a shared variable")
}

func removeApp(ctx context.Context, in *command.Invocation) error {
	if err := cluster.AppName(in.Arg(1)).Validate(); err != nil {
		return err
	}
	return update(ctx, in, api.UpdateProject{Remove: cluster.AppName(in.Arg(1))}, "no longer has "+in.Arg(1)+", which keeps its variables")
}

func protect(on bool) func(context.Context, *command.Invocation) error {
	return func(ctx context.Context, in *command.Invocation) error {
		done := map[bool]string{true: "is protected: its secrets, shells and data need the operator role", false: "is no longer protected"}
		return update(ctx, in, api.UpdateProject{Protected: &on}, done[on])
	}
}

func destroyProject(ctx context.Context, in *command.Invocation) error {
	name, err := named(in)
	if err != nil {
		return err
	}
	info, err := in.Client.Project(ctx, name)
	if err != nil {
		return err
	}
	if info.Protected && info.Review == nil {
		return cluster.Conflict("project", "project %s was not destroyed", name).Because("it is protected").
			WithHint("lift the protection first: paas projects unprotect " + string(name))
	}
	if err := in.ConfirmDestruction(ctx, string(name), info.Destruction(in.Bool("data"))); err != nil {
		return err
	}
	if err := in.Client.DestroyProject(ctx, name, name, in.Bool("data")); err != nil {
		return err
	}
	return in.Print(info.ProjectSummary, func(o *display.Output) {
		o.Done("destroyed project %s", name)
		if len(info.Volumes) > 0 && !in.Bool("data") {
			o.Notef("Its volumes are kept.\n")
			o.Next("paas volumes list --all")
		}
	})
}

package apps

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/api/paging"
	"paas/cli/command"
	"paas/cli/deploy"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// Verb returns the command "paas apps".
func Verb() *command.Verb {
	return &command.Verb{Name: "apps", Aliases: []string{"app"}, Group: command.GroupStart,
		Summary:  "create, list, rename and destroy apps",
		Examples: []string{"paas apps", "paas apps create blog", "paas apps destroy -a blog --yes"},
		Verbs: []*command.Verb{
			appsListVerb(),
			appsCreateVerb(),
			{Name: "info", Aliases: []string{"show"}, Summary: "show details of an app", Args: "[NAME]", Takes: command.UpToOne,
				Needs: command.NeedsServer, Flags: command.AppFlags(),
				Examples: []string{"paas apps info -a blog"}, Run: showApp},
			appsUpdateVerb(),
			appsRenameVerb(),
			appsDestroyVerb(),
		}}
}

func appsListVerb() *command.Verb {
	return &command.Verb{Name: "list", Aliases: []string{"ls"}, Summary: "list apps", Needs: command.NeedsServer, Projects: true, Run: listApps,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "search", Usage: "`WORDS`: only apps whose name contains all of them"},
			&cli.StringSliceFlag{Name: "health", Usage: "`CLASS`: only failing, degraded, changing, healthy or off apps; " +
				"a failed build or release counts as degraded; repeatable"},
		},
		Examples: []string{"paas apps list --json", "paas apps list --health failing --health degraded"}}
}

func appsCreateVerb() *command.Verb {
	return &command.Verb{Name: "create", Aliases: []string{"new"},
		Summary: "create an app and add its git remote", Args: "[NAME]", Takes: command.UpToOne,
		Needs: command.NeedsServer, Run: createApp,
		About: "In a git repository, this also adds the remote \"paas\", so that git push deploys. NAME defaults to\n" +
			"the name in paas.toml, then to the directory name. Outside a git repository, a name is generated if\n" +
			"the default is taken.",
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "app", Aliases: []string{"a"}, Usage: "`NAME`: app name, as an alternative to the argument"},
			&cli.StringFlag{Name: "remote", Aliases: []string{"r"}, Usage: "`NAME`: git remote to add", Value: "paas"},
			&cli.StringFlag{Name: "project", Aliases: []string{"p"}, Usage: "`NAME`: create the app in this project"},
			&cli.BoolFlag{Name: "no-remote", Usage: "do not add a git remote"},
			&cli.StringFlag{Name: "deploy-branch", Usage: "`BRANCH`: deploy pushes to this branch instead of main and master"},
		},
		Examples: []string{"paas apps create", "paas apps create blog && git push paas main"}}
}

func appsUpdateVerb() *command.Verb {
	return &command.Verb{Name: "update", Summary: "change an app's settings", Needs: command.NeedsApp, Changes: true,
		Run: updateApp,
		About: "Use --folder in a monorepo: the build gets only that directory, with its own paas.toml, Procfile and\n" +
			".dockerignore. It applies from the next deployment and overrides [build] folder in the repository's\n" +
			"paas.toml. The commands and the Dockerfile also apply from the next build, unless paas.toml has them.",
		Flags: append([]cli.Flag{&cli.StringFlag{Name: "deploy-branch",
			Usage: "`BRANCH`: deploy pushes to this branch; \"\" resets it to main and master"},
			&cli.StringFlag{Name: "folder",
				Usage: "`DIR`: the app's directory in the repository; \"\" resets it to the root or the paas.toml setting"}},
			command.BuildFlags()...),
		Examples: []string{"paas apps update -a blog --deploy-branch release/2.0", "paas apps update -a blog --folder apps/blog"}}
}

func appsDestroyVerb() *command.Verb {
	return &command.Verb{Name: "destroy", Aliases: []string{"delete"}, Summary: "permanently delete an app",
		Args: "[NAME]", Takes: command.UpToOne,
		Needs: command.NeedsServer, Run: destroyApp,
		About: "Permanently deletes the app's containers, images, releases, config, git repository and review apps. Its\n" +
			"volumes are kept (see paas volumes list --all). To confirm, type the app name, or name the app and pass\n" +
			"--yes.",
		Flags:    command.DestroyFlags(command.AppFlags()...),
		Examples: []string{"paas apps destroy -a blog --yes"}}
}

func listApps(ctx context.Context, in *command.Invocation) error {
	q := api.AppQuery{Query: paging.Query{Search: in.Context.String("search")}, Health: in.StringSlice("health")}
	if slices.Contains(q.Health, "") {
		return cluster.Invalid("arguments", "--health needs a value")
	}
	page, err := in.Client.ListApps(ctx, q)
	if err != nil {
		return err
	}
	apps, err := in.InProject(ctx, page.Items)
	if err != nil {
		return err
	}
	apps = slices.DeleteFunc(apps, func(a api.AppInfo) bool { return a.Service != nil }) // paas databases lists them
	return in.Print(apps, func(o *display.Output) {
		if len(apps) == 0 && (q.Search != "" || q.Health != nil) {
			o.Notef("No apps match.\n")
			return
		}
		if len(apps) == 0 {
			o.Notef("No apps yet.\n")
			o.Next("paas apps create")
			return
		}
		var rows [][]string
		for _, a := range apps {
			rows = append(rows, WithStatus(o, &a, string(a.Name), State(o, &a), display.VersionText(a.Current),
				fmt.Sprintf("%d/%d", a.Healthy, a.Wanted), address(&a)))
		}
		o.Table([]string{"APP", "STATE", "RELEASE", "HEALTHY", "URL"}, rows)
	})
}

func showApp(ctx context.Context, in *command.Invocation) error {
	if err := in.ChooseApp(ctx); err != nil {
		return err
	}
	a, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	return in.Print(a, func(o *display.Output) {
		fields := [][2]string{{"App", string(a.Name)}, {"State", State(o, a)}, {"URL", address(a)},
			{"Git", deploy.GitURL(in, a.GitURL)},
			{"Domains", domains(a)}, {"Release", display.VersionText(a.Current)},
			{"Replicas", fmt.Sprintf("%d of %d healthy", a.Healthy, a.Wanted)},
			{"Deploys", deployBranch(a.DeployBranch)},
			{"Created", format.LocalTime(a.CreatedAt) + " by " + a.CreatedBy}}
		b := a.OwnBuildSettings()
		for _, field := range [][2]string{{"Start command", b.StartCommand}, {"Build command", b.BuildCommand}, {"Dockerfile", b.Dockerfile}} {
			if field[1] != "" {
				fields = append(fields, field)
			}
		}
		if b.GitHistory {
			fields = append(fields, [2]string{"Builds", "get the Git history"})
		}
		if b.Worker {
			fields = append(fields, [2]string{"Runs", "only a worker"})
		}
		if a.Folder != "" {
			fields = append(fields, [2]string{o.Value(format.Reworded("Directory", "Folder")), a.Folder})
		}
		if !o.OutTTY {
			fields = append(fields, [2]string{"Status", string(a.Status())})
		}
		o.Fields(fields)
	})
}

func deployBranch(branch string) string {
	if branch == "" {
		return "pushes to main and master"
	}
	return "pushes to " + branch
}

func createApp(ctx context.Context, in *command.Invocation) error {
	dir, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("get the current directory: %w", err)
	}
	root := command.RepositoryRoot(dir)
	remote, err := deploy.RemoteName(in)
	if err != nil {
		return err
	}
	name, err := deploy.NewName(in, dir, root)
	if err != nil {
		return err
	}
	in.Header()
	if name == "" {
		in.Out.Notef("%s\n", generatedNameReason(dir, root))
	}
	request := api.CreateApp{Name: name, DeployBranch: in.String("deploy-branch"), Project: cluster.ProjectName(in.String("project"))}
	if in.IsSet("project") {
		if err := request.Project.Validate(); err != nil {
			return err
		}
	}
	app, err := in.Client.CreateApp(ctx, request)
	if root == "" && name != "" && cluster.KindOf(err) == cluster.KindConflict && in.Arg(0)+in.String("app") == "" {
		in.Out.Notef("The name %s is taken; generating another one.\n", name)
		request.Name = ""
		app, err = in.Client.CreateApp(ctx, request)
	}
	if err != nil {
		return withLink(err, name, root)
	}
	if !in.Out.JSON {
		in.Out.Done("App %s created  %s", app.Name, app.URL)
	}
	if root != "" && !in.Bool("no-remote") {
		if err := deploy.LinkRemote(ctx, in, root, remote, app); err != nil {
			return err
		}
	} else if !in.Out.JSON {
		in.Out.Next("paas deploy -a " + string(app.Name))
		if root == "" {
			in.Out.Notef("  or with git: git init -b main && git add . && git commit -m First && paas git remote -a %s && git push paas main\n", app.Name)
		}
	}
	if in.Out.JSON {
		return in.Out.Object(app)
	}
	return nil
}

// withLink adds a hint on how to push to an app that already exists.
func withLink(err error, name cluster.AppName, root string) error {
	e := display.AsError(err)
	if e.Kind != cluster.KindConflict || root == "" || name == "" {
		return err
	}
	return e.WithHint("if the app is yours, add its git remote: paas git remote -a " + string(name) +
		"\nor choose another name: paas apps create NAME")
}

// generatedNameReason explains why the app is not named after the directory.
func generatedNameReason(dir, root string) string {
	folder := deploy.FolderName(dir, root)
	name := command.Sanitised(folder)
	e := display.AsError(name.Validate())
	why := e.Message
	if name == "" {
		why = "app names must start with a letter from a to z"
	}
	return fmt.Sprintf("Cannot name the app after directory %s: %s. Generating a name instead.", format.OneLine(folder), why)
}

func updateApp(ctx context.Context, in *command.Invocation) error {
	var change api.UpdateApp
	if in.IsSet("deploy-branch") {
		change.DeployBranch = new(in.String("deploy-branch"))
	}
	if in.IsSet("folder") {
		folder, err := cluster.ParseFolder(in.String("folder"))
		if err != nil {
			return err
		}
		change.Folder = &folder
	}
	if build, err := in.BuildChange(); err != nil {
		return err
	} else if build != (api.BuildChange{}) {
		change.Build = &build
	}
	if change == (api.UpdateApp{}) {
		return cluster.Invalid("arguments", "no settings to change").WithHint("try: paas apps update --deploy-branch main")
	}
	a, err := in.Client.UpdateApp(ctx, in.App, change)
	if err != nil {
		return err
	}
	return in.Print(a, func(o *display.Output) {
		if change.DeployBranch != nil {
			o.Done("%s deploys %s", a.Name, deployBranch(a.DeployBranch))
			if a.Source == nil {
				o.Notef("  If that branch is already pushed, git has nothing to send. To deploy it now: paas rebuild --latest -a %s\n", a.Name)
			}
		}
		if change.Build != nil {
			o.Done("the build settings of %s are saved for its next deployment", a.Name)
		}
		if change.Folder != nil {
			o.Done("%s will be built from %s, starting with the next deployment", a.Name, appFolder(a.Folder))
		}
	})
}

func appFolder(folder string) string {
	if folder == "" {
		return "the repository root, or the directory set in paas.toml"
	}
	return "directory " + folder
}

func destroyApp(ctx context.Context, in *command.Invocation) error {
	if err := in.ChooseApp(ctx); err != nil {
		return err
	}
	in.Header()
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err // before anybody types a name
	}
	warning := "this permanently destroys app " + string(in.App) + " with its releases, config and repository"
	if app.Child != nil {
		warning += ", and its databases and volumes"
	} else if app.Reviews != nil {
		warning += ", and its review apps and their data"
	}
	remains := api.RemainsOf(ctx, in.Client, app)
	if len(remains.Text) > 0 {
		warning += ". " + strings.TrimSuffix(strings.Join(remains.Text, " "), ".")
	}
	if err := in.ConfirmDestruction(ctx, string(in.App), warning); err != nil {
		return err
	}
	kept := adviceOnKeptData(ctx, in, app)
	for _, db := range remains.Databases {
		kept = append(kept, fmt.Sprintf("Database %s keeps running. To delete it: paas databases destroy %s", db, db))
	}
	in.Out.Notef("Destroying %s …\n", in.App)
	if err := in.Client.DestroyApp(ctx, in.App, in.App); err != nil {
		if command.IsDone(ctx, err) {
			return display.Interrupted("app "+string(in.App)+" is still being destroyed in the background", "see: paas apps")
		}
		return err
	}
	removed := deploy.UnlinkRemote(ctx, in, app)
	return in.Print(struct {
		App       cluster.AppName `json:"app"`
		Destroyed bool            `json:"destroyed"`
		Remotes   []string        `json:"git_remotes_removed,omitempty"`
	}{in.App, true, removed}, func(o *display.Output) {
		o.Done("App %s destroyed", in.App)
		for _, r := range removed {
			o.Done("git remote %q removed", r)
		}
		for _, line := range kept {
			o.Notef("  %s\n", line)
		}
	})
}

// adviceOnKeptData returns hints on how to recover or delete the data that remains after app is destroyed. Call it
// before the destroy, which ends the caller's role in the app.
func adviceOnKeptData(ctx context.Context, in *command.Invocation, app *api.AppInfo) (lines []string) {
	if app.Child != nil {
		return nil // its data is destroyed with it
	}
	volumes, err := in.Client.Volumes(ctx, app.Name)
	if err != nil {
		return []string{"Its volumes and backups, if any, are kept. List them: paas volumes -a " + string(app.Name)}
	}
	backups, err := in.Client.Archives(ctx, app.Name)
	lines = keptDataAdvice(app, volumes, backups)
	if err != nil && len(volumes) > 0 {
		lines = append(lines, "Its backups, if any, are kept for 7 days. Listing them failed: "+err.Error())
	}
	return lines
}

func keptDataAdvice(app *api.AppInfo, volumes []api.VolumeInfo, backups []api.ArchiveInfo) (lines []string) {
	if len(volumes) > 0 && app.Service == nil {
		lines = append(lines, "To reuse its data, first run: paas apps create "+string(app.Name))
	}
	for _, v := range volumes {
		lines = append(lines, fmt.Sprintf("Volume %s is kept.", v.Name))
		if app.Service == nil {
			attach := fmt.Sprintf("paas volumes attach %s %s -a %s", v.Name, cmp.Or(v.Path, "PATH"), app.Name)
			if v.Attached() && v.Process != cluster.ProcessWeb {
				attach += " --process " + string(v.Process)
			}
			for _, a := range v.Shared {
				attach += fmt.Sprintf(" && paas volumes attach %s %s -a %s --process %s", v.Name, a.Path, app.Name, a.Process)
			}
			lines = append(lines, "  To attach it: "+attach)
		}
		if slices.ContainsFunc(backups, func(b api.ArchiveInfo) bool { return b.Volume == v.Name }) {
			restore := fmt.Sprintf("paas volumes restore %s NEW -a %s", v.Name, app.Name)
			if app.Service != nil {
				restore = fmt.Sprintf("paas databases restore %s NEW", app.Name)
			}
			lines = append(lines, "  To restore a backup, within 7 days: "+restore)
		}
		lines = append(lines, fmt.Sprintf("  To delete its data: paas volumes destroy %s -a %s", v.Name, app.Name))
	}
	return lines
}

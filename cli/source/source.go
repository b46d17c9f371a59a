package source

import (
	"context"
	"slices"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

const aboutSet = "Deploys the branch now, and then each new commit. paas first checks the URL, the token and the branch, and\n" +
	"changes nothing if one is wrong. It creates a webhook if the token allows that, and otherwise prints the\n" +
	"webhook's URL and secret.\n" +
	"For the URL that the app already follows, the settings that you omit are kept.\n\n" +
	"The token needs to read the repository. For commit statuses and the webhook it needs write:repository\n" +
	"on Gitea and Forgejo, the api scope and the Maintainer role on GitLab, and write access to commit\n" +
	"statuses and webhooks on GitHub. There, --after needs read access to Actions, and review apps to pull\n" +
	"requests. Review apps also need more on Gitea: see paas help review-apps.md.\n" +
	"Submodules on the same server get the token, and others do not. A token of the GitHub App reads only\n" +
	"the repository itself. Git LFS files are fetched. Only owners can use a Git server on a paas server.\n\n" +
	"For an ssh:// URL, the first attempt fails and prints a deploy key: add it to the repository and run the\n" +
	"command again. paas then pins the server's host key. A token adds the API at https://HOST.\n\n" +
	"--after names commit statuses, GitHub check runs or GitLab jobs, as the forge shows them.\n\n" +
	"With -p, paas applies the repository's Compose file to that project, and creates the project if necessary."

// Verb returns the command "paas source".
func Verb() *command.Verb {
	return &command.Verb{Name: "source", Group: command.GroupStart, Summary: "deploy each commit from GitHub, GitLab or Gitea",
		Examples: []string{"paas source", "paas source set https://git.example.com/team/shop.git --token -"},
		Verbs: []*command.Verb{
			{Name: "show", Summary: "show the app's Git source and its last commit", Needs: command.NeedsApp, Projects: true, Run: show,
				Examples: []string{"paas source show -a blog"}},
			{Name: "set", Summary: "deploy each commit of a Git repository", Args: "URL[#BRANCH]", Takes: command.One,
				Needs: command.NeedsApp, Projects: true, Changes: true, Run: set, About: aboutSet, Flags: setFlags(),
				Examples: []string{"paas source set https://git.example.com/team/shop.git --token -",
					"paas source set https://git.example.com/team/shop.git --branch stable --after ci/test",
					"paas source set git@git.example.com:team/shop.git", "paas source set https://git.example.com/team/shop.git -p shop"}},
			{Name: "check", Summary: "check for a new commit now", Needs: command.NeedsApp, Projects: true, Run: check,
				About: "Does not wait for the deployment. A commit that has caused a failure or was rolled back is not deployed\n" +
					"again; for that, use paas deploy --git URL.",
				Examples: []string{"paas source check -a blog"}},
			{Name: "pause", Summary: "stop deploying new commits", Needs: command.NeedsApp, Projects: true, Changes: true,
				Run:   update(api.SourceUpdate{Paused: true}, "paused"),
				About: "A deploy that has started continues.", Examples: []string{"paas source pause -a blog"}},
			{Name: "resume", Summary: "deploy new commits again", Needs: command.NeedsApp, Projects: true, Changes: true,
				Run: update(api.SourceUpdate{}, "resumed"), Examples: []string{"paas source resume -a blog"}},
			{Name: "remove", Aliases: []string{"rm"}, Summary: "remove the Git source", Needs: command.NeedsApp, Projects: true, Changes: true,
				Run: remove, About: "Deletes the stored credentials and the webhook that paas created. The app keeps running. Review\n" +
					"apps of pull requests stay until they expire, and those of the source's branches are destroyed.",
				Examples: []string{"paas source remove -a blog"}},
			githubVerb(),
		}}
}

func setFlags() []cli.Flag {
	return append(slices.Concat(AccessFlags(), command.BuildFlags()),
		&cli.StringFlag{Name: "folder", Usage: "`DIR`: set the app's directory in the repository"},
		&cli.StringSliceFlag{Name: "file", Usage: "`FILE`: with -p, a Compose file in the repository; repeat it to merge several"},
		&cli.StringFlag{Name: "branch", Usage: "`BRANCH`: set the app's deploy branch; by default main, or else master"},
		&cli.StringSliceFlag{Name: "after", Usage: "`CHECK`: deploy a commit only after this CI check has passed; repeatable; \"\" removes all"},
		&cli.BoolFlag{Name: "github-app", Usage: "use the cluster's GitHub App instead of a token; requires the cluster-wide developer role"},
		&cli.StringFlag{Name: "forge", Usage: "`KIND`: github, gitlab, gitea or none; detected by default"},
		&cli.BoolFlag{Name: "no-hook", Usage: "do not create a webhook"})
}

func readSettings(in *command.Invocation) (s api.SourceSettings, err error) {
	s = api.SourceSettings{Forge: cluster.Forge(in.String("forge")), GitHubApp: in.Bool("github-app"), NoHook: in.Bool("no-hook")}
	if s.Forge != "" {
		if err := s.Forge.Validate(); err != nil {
			return s, err
		}
	}
	if in.IsSet("folder") {
		s.Folder = new(in.String("folder"))
	}
	if in.IsSet("file") {
		s.Files = new(slices.DeleteFunc(append([]string{}, in.StringSlice("file")...), func(name string) bool { return name == "" }))
	}
	if build, err := in.BuildChange(); err != nil {
		return s, err
	} else if build != (api.BuildChange{}) {
		s.Build = &build
	}
	if in.IsSet("after") { // not split at commas, which the names of matrix jobs contain
		s.After = new(slices.DeleteFunc(append([]string{}, in.Context.StringSlice("after")...), func(name string) bool { return name == "" }))
		if err := cluster.ValidateChecks(*s.After); err != nil {
			return s, err
		}
	}
	if s.RepositoryAccess, s.Branch, err = ReadAccess(in, in.Arg(0)); err != nil {
		return s, err
	}
	if in.IsSet("branch") {
		if s.Branch != "" {
			return s, cluster.Invalid("arguments", "the branch is given twice").WithHint("use either URL#BRANCH or --branch")
		}
		s.Branch = in.String("branch")
	}
	if s.Branch != "" {
		err = cluster.ValidateBranch(s.Branch)
	}
	return s, err
}

func set(ctx context.Context, in *command.Invocation) error {
	settings, err := readSettings(in)
	if err != nil {
		return err
	}
	setup, err := in.Client.For(in.Unit()).SetSource(ctx, settings)
	if err != nil {
		return err
	}
	return in.Print(setup, func(o *display.Output) {
		o.Done("%s follows branch %s of %s", in.Unit().Name(), setup.Activity.Branch, setup.Source.URL)
		for _, warning := range setup.Warnings {
			o.Warnf("%s", format.OneLine(warning))
		}
		pairs := fields(&setup.SourceStatus)
		if setup.HookSecret != "" {
			pairs = append(pairs, [2]string{"secret", setup.HookSecret.Reveal()})
			o.Notef("paas polls every minute. To deploy sooner, add a webhook for pushes and pull requests with this URL and secret.\n")
		}
		o.Fields(pairs)
		if setup.Source.Last == nil {
			o.Notef("Its newest commit is deployed in the background.\n")
		}
		o.Next("paas source " + in.Unit().Flag())
	})
}

func show(ctx context.Context, in *command.Invocation) error {
	status, err := in.Client.For(in.Unit()).Source(ctx)
	if err != nil {
		return err
	}
	return printStatus(in, status)
}

func check(ctx context.Context, in *command.Invocation) error {
	status, err := in.Client.For(in.Unit()).CheckSource(ctx)
	if err != nil {
		return err
	}
	return printStatus(in, status)
}

func update(change api.SourceUpdate, done string) func(context.Context, *command.Invocation) error {
	return func(ctx context.Context, in *command.Invocation) error {
		status, err := in.Client.For(in.Unit()).UpdateSource(ctx, change)
		if err != nil {
			return err
		}
		return in.Print(status, func(o *display.Output) { o.Done("%s the source of %s", done, in.Unit().Name()) })
	}
}

func remove(ctx context.Context, in *command.Invocation) error {
	if err := in.Client.For(in.Unit()).RemoveSource(ctx); err != nil {
		return err
	}
	return in.Print(struct {
		App     cluster.AppName     `json:"app,omitempty"`
		Project cluster.ProjectName `json:"project,omitempty"`
	}{in.App, in.Project}, func(o *display.Output) { o.Done("removed the source of %s", in.Unit().Name()) })
}

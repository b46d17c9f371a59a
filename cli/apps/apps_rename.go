package apps

import (
	"context"
	"maps"
	"os"
	"slices"

	"paas/api"
	"paas/cli/command"
	"paas/cli/deploy"
	"paas/cli/display"
	"paas/cluster"
)

func appsRenameVerb() *command.Verb {
	return &command.Verb{Name: "rename", Aliases: []string{"mv"}, Summary: "rename an app", Args: "[OLD] NEW",
		Takes: command.Arity{Min: 1, Max: 2},
		Needs: command.NeedsServer, Flags: command.AppFlags(), Run: renameApp,
		About: "The app keeps its releases, config, domains, volumes, git history and access, and its replicas keep\n" +
			"running. It moves to its new default domain, and the old one becomes available to other apps.\n" +
			"Replicas started after the rename get the new name in PAAS_APP.",
		Examples: []string{"paas apps rename blog weblog", "paas apps rename weblog -a blog"}}
}

func renameApp(ctx context.Context, in *command.Invocation) error {
	for _, name := range in.Args {
		if err := cluster.AppName(name).Validate(); err != nil {
			return err
		}
	}
	to := cluster.AppName(in.Args[len(in.Args)-1])
	in.Args = in.Args[:len(in.Args)-1]
	if err := in.ChooseApp(ctx); err != nil {
		return err
	}
	in.Header()
	old, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	app, err := in.Client.RenameApp(ctx, in.App, api.RenameApp{Name: to})
	if err != nil {
		return err
	}
	app.GitURL = deploy.GitURL(in, app.GitURL)
	led := updateRemotes(ctx, in, old, app)
	return in.Print(app, func(o *display.Output) {
		o.Done("App %s renamed to %s  %s", in.App, app.Name, address(app))
		if app.Service != nil {
			o.Notef("Linked apps keep using the existing address.\n")
		} else if !app.Private() {
			o.Notef("%s is no longer served.\n", old.URL)
		}
		for _, remote := range led {
			o.Done("git remote %q → %s", remote, app.GitURL)
		}
		if dir, err := os.Getwd(); err == nil {
			if name, file, _ := command.AppOfManifest(dir); name == in.App {
				o.Warnf("%s still has the old app name; change it to app = %q", file, app.Name)
			}
		}
	})
}

// updateRemotes points the work tree's remotes that use the app's old name at its new URL.
func updateRemotes(ctx context.Context, in *command.Invocation, old, app *api.AppInfo) (led []string) {
	dir, err := os.Getwd()
	if err != nil {
		return nil // without a working directory there are no remotes
	}
	root := command.RepositoryRoot(dir)
	if root == "" {
		return nil
	}
	remotes := command.GitRemotes(ctx, root)
	for _, name := range slices.Sorted(maps.Keys(remotes)) {
		if at := remotes[name]; at != deploy.GitURL(in, old.GitURL) && in.Target.RemoteApp(at) != old.Name {
			continue
		}
		if err := deploy.MoveRemote(ctx, in, root, name, app.GitURL); err != nil {
			in.Out.Warnf("git remote %q still points to the old name: %s", name, display.AsError(err).Reason)
			in.Out.Next("paas git remote -a " + string(app.Name) + " -r " + display.ShellWord(name))
			continue
		}
		led = append(led, name)
	}
	return led
}

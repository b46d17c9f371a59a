package cli

import (
	"context"
	"maps"
	"os"
	"slices"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
)

func appsRenameVerb() *verb {
	return &verb{name: "rename", aliases: []string{"mv"}, summary: "give an app another name", args: "[OLD] NEW", takes: arity{min: 1, max: 2},
		needs: needsServer, flags: appFlags(), run: renameApp,
		about: "Releases, config, domains, volumes, git history and access stay with the app, and its replicas run on.\n" +
			"It answers at its new host name, and no more at the old one, which is free for another app. PAAS_APP has\n" +
			"the new name in replicas that start from then on.",
		examples: []string{"paas apps rename blog weblog", "paas apps rename weblog -a blog"}}
}

func renameApp(ctx context.Context, in *invocation) error {
	for _, name := range in.args {
		if err := cluster.AppName(name).Validate(); err != nil {
			return err
		}
	}
	to := cluster.AppName(in.args[len(in.args)-1])
	in.args = in.args[:len(in.args)-1]
	if err := in.chooseApp(ctx); err != nil {
		return err
	}
	in.header()
	old, err := in.client.App(ctx, in.app)
	if err != nil {
		return err
	}
	app, err := in.client.RenameApp(ctx, in.app, api.RenameApp{Name: to})
	if err != nil {
		return err
	}
	app.GitURL = gitURL(in, app.GitURL)
	led := leadRemotes(ctx, in, old, app)
	return in.print(app, func(o *display.Output) {
		o.Done("App %s is called %s now  %s", in.app, app.Name, app.URL)
		if app.Service != nil {
			o.Notef("Apps that are linked to it keep the address that they have.\n")
		} else {
			o.Notef("%s answers no more.\n", old.URL)
		}
		for _, remote := range led {
			o.Done("git remote %q → %s", remote, app.GitURL)
		}
		if dir, err := os.Getwd(); err == nil {
			if name, file, _ := appOfManifest(dir); name == in.app {
				o.Warnf("%s still names the old app: write app = %q there", file, app.Name)
			}
		}
	})
}

// leadRemotes has those remotes of the work tree here lead to app that led to it under its old name.
func leadRemotes(ctx context.Context, in *invocation, old, app *api.AppInfo) (led []string) {
	dir, err := os.Getwd()
	if err != nil {
		return nil // nothing is linked where there is nothing
	}
	root := repositoryRoot(dir)
	if root == "" {
		return nil
	}
	remotes := gitRemotes(ctx, root)
	for _, name := range slices.Sorted(maps.Keys(remotes)) {
		if at := remotes[name]; at != gitURL(in, old.GitURL) && in.target.remoteApp(at) != old.Name {
			continue
		}
		if err := setRemote(ctx, root, name, app.GitURL); err != nil {
			in.out.Warnf("git remote %q still leads to the old name: %s", name, display.AsError(err).Reason)
			in.out.Next("paas git remote -a " + string(app.Name) + " -r " + display.ShellWord(name))
			continue
		}
		led = append(led, name)
	}
	return led
}

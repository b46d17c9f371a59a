package apps

import (
	"context"

	"github.com/urfave/cli/v2"

	"paas/cli/command"
	"paas/cluster"
)

// OpenVerb returns the command "paas open".
func OpenVerb() *command.Verb {
	return &command.Verb{Name: "open", Group: command.GroupStart, Summary: "open an app or the dashboard in a browser",
		Needs: command.NeedsServer, Run: openPage,
		About: "The dashboard link signs you in with the permissions of the current context. It works once and\n" +
			"expires after 10 minutes.",
		Flags: append(command.AppFlags(), &cli.BoolFlag{Name: "dashboard", Usage: "open the dashboard instead of an app"},
			&cli.BoolFlag{Name: "print", Usage: "print the URL instead of opening it"}),
		Examples: []string{"paas open", "curl $(paas open --print)", "paas open --dashboard"}}
}

func openPage(ctx context.Context, in *command.Invocation) error {
	if in.Bool("dashboard") {
		link, err := in.Client.CreateLoginLink(ctx)
		if err != nil {
			return err
		}
		if in.Out.JSON {
			return in.Out.Object(link)
		}
		in.Out.Printf("%s\n", link.URL)
		return in.Browse(ctx, link.URL)
	}
	if err := in.FindApp(ctx); err != nil {
		return err
	}
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	if app.Service != nil {
		return cluster.Conflict("service", "%s has no web page", app.Name).Because("it is a %s database", app.Service.Kind).
			WithHint("open a console: paas databases console " + string(app.Name))
	}
	if app.Private() && app.Child != nil {
		return cluster.Conflict("service", "%s has no web page", app.Name).
			Because("it is a private review app or a test app of %s", app.Child.Parent).
			WithHint("forward one of its ports instead: paas proxy 8080 -a " + string(app.Name))
	}
	if app.Private() {
		return cluster.Conflict("service", "%s has no web page", app.Name).
			Because("it is a private service of project %s", app.Project.Name).
			WithHint("publish an HTTP port in the Compose file, then run: paas apply")
	}
	if in.Out.JSON {
		return in.Out.Object(app)
	}
	in.Out.Printf("%s\n", app.URL)
	if app.Current == 0 {
		in.Out.Warnf("%s has not been deployed yet", in.App)
	}
	return in.Browse(ctx, app.URL)
}

package routing

import (
	"cmp"
	"context"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// LinkVerb returns the command "paas link".
func LinkVerb() *command.Verb {
	return &command.Verb{Name: "link", Group: command.GroupChange,
		Summary: "let an app connect to a service or to another app", Args: "[APP] OTHER",
		Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsServer, Changes: true, Run: linkApp,
		About: "APP's containers reach OTHER at OTHER.internal, and get its URL in a config variable: DATABASE_URL\n" +
			"or REDIS_URL for a service, OTHER_URL for an app. That is a release like any other. OTHER cannot\n" +
			"connect to APP, and apps without a link reach neither.",
		Flags: command.WaitFlags(append(command.AppFlags(), &cli.StringFlag{Name: "as", Usage: "`VARIABLE` that gets the URL"},
			&cli.BoolFlag{Name: "replace", Usage: "overwrite the variable if it is set"})...),
		Examples: []string{"paas link blog db", "paas link blog api", "paas link blog archive --as ARCHIVE_URL"}}
}

// UnlinkVerb returns the command "paas unlink".
func UnlinkVerb() *command.Verb {
	return &command.Verb{Name: "unlink", Group: command.GroupChange, Summary: "take a link and its config variable away",
		Args: "[APP] OTHER", Takes: command.Arity{Min: 1, Max: 2}, Needs: command.NeedsServer, Changes: true, Run: unlinkApp,
		About: "The app is released without the variable first; if that fails, the link stays. With --now or --detach\n" +
			"new connections are refused within a moment. Open ones last until their containers end.",
		Flags: command.WaitFlags(append(command.AppFlags(),
			&cli.BoolFlag{Name: "now", Usage: "do not wait until the app runs without the variable"})...),
		Examples: []string{"paas unlink blog db"}}
}

// LinksVerb returns the command "paas links".
func LinksVerb() *command.Verb {
	return &command.Verb{Name: "links", Group: command.GroupLook,
		Summary: "the services and apps that an app may connect to", Needs: command.NeedsApp, Run: listLinks,
		Examples: []string{"paas links -a blog"}}
}

// linkEnds chooses the app, and returns the other end of its link.
func linkEnds(ctx context.Context, in *command.Invocation) (cluster.AppName, error) {
	other, choose := cluster.AppName(in.Args[len(in.Args)-1]), in.FindApp
	if len(in.Args) == 2 {
		choose = in.ChooseApp
	}
	if err := other.Validate(); err != nil {
		return "", err
	}
	if err := choose(ctx); err != nil {
		return "", err
	}
	in.Header()
	return other, nil
}

func linkApp(ctx context.Context, in *command.Invocation) error {
	if in.IsSet("as") {
		if err := cluster.ValidateConfigKey(in.String("as")); err != nil {
			return err
		}
	}
	to, err := linkEnds(ctx, in)
	if err != nil {
		return err
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		return in.Client.Link(ctx, in.App, api.CreateLink{To: to, Variable: in.String("as"), Replace: in.Bool("replace")})
	})
	if err != nil {
		return err
	}
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	link, _ := app.LinkTo(to)
	return finishLink(ctx, in, res,
		string(in.App)+" reaches "+string(to)+" at "+string(link.Host)+"; the URL is in "+link.Variable)
}

func unlinkApp(ctx context.Context, in *command.Invocation) error {
	to, err := linkEnds(ctx, in)
	if err != nil {
		return err
	}
	if !in.Bool("now") && !in.Bool("detach") {
		if err := releaseWithout(ctx, in, to); err != nil {
			return err
		}
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) { return in.Client.Unlink(ctx, in.App, to) })
	if err != nil {
		return err
	}
	return finishLink(ctx, in, res, string(in.App)+" is not linked to "+string(to)+" any more")
}

// releaseWithout deploys a release without the link's variable, so that removing the link fails no request.
func releaseWithout(ctx context.Context, in *command.Invocation, to cluster.AppName) error {
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	link, _ := app.LinkTo(to)
	if _, set := app.Config[link.Variable]; !set {
		return nil
	}
	res, err := in.InTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		return in.Client.ChangeConfig(ctx, in.App, api.ChangeConfig{Unset: []string{link.Variable}})
	})
	if err != nil || res.Deployment == "" {
		return err
	}
	if err = in.Watch(ctx, res); err != nil {
		in.Out.Warnf("the link stays, because %s does not run without %s yet; to end it anyway: paas unlink %[1]s %[3]s --now", in.App, link.Variable, to)
	}
	return err
}

// finishLink prints text, and follows the resulting deployment if there is one.
func finishLink(ctx context.Context, in *command.Invocation, res *api.DeployResult, text string) error {
	if !in.Out.JSON && !in.JSONStream() {
		if in.Out.Done("%s", text); res.Deployment == "" {
			return nil
		}
	}
	return in.Finish(ctx, res)
}

func listLinks(ctx context.Context, in *command.Invocation) error {
	app, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	return in.Print(append([]cluster.Link{}, app.Links...), func(o *display.Output) {
		if len(app.Links) == 0 {
			o.Notef("No links.\n")
			o.Next("paas link " + string(in.App) + " OTHER")
			return
		}
		var rows [][]string
		for _, l := range app.Links {
			rows = append(rows, []string{string(l.To), string(l.Host), cmp.Or(l.Variable, "-")})
		}
		o.Table([]string{"TO", "HOST", "VARIABLE"}, rows)
	})
}

package cli

import (
	"cmp"
	"context"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
)

func linkVerb() *verb {
	return &verb{name: "link", group: groupChange, summary: "let an app connect to a service or to another app", args: "[APP] OTHER", takes: arity{min: 1, max: 2}, needs: needsServer, changes: true, run: linkApp,
		about: "APP's containers reach OTHER at OTHER.internal, and get its URL in a config variable: DATABASE_URL\n" +
			"or REDIS_URL for a service, OTHER_URL for an app. That is a release like any other. OTHER cannot\n" +
			"connect to APP, and apps without a link reach neither.",
		flags: waitFlags(append(appFlags(), &cli.StringFlag{Name: "as", Usage: "`VARIABLE` that gets the URL"},
			&cli.BoolFlag{Name: "replace", Usage: "overwrite the variable if it is set"})...),
		examples: []string{"paas link blog db", "paas link blog api", "paas link blog archive --as ARCHIVE_URL"}}
}

func unlinkVerb() *verb {
	return &verb{name: "unlink", group: groupChange, summary: "take a link and its config variable away", args: "[APP] OTHER", takes: arity{min: 1, max: 2}, needs: needsServer, changes: true, run: unlinkApp,
		about: "The app is released without the variable first; if that fails, the link stays. With --now or --detach\n" +
			"new connections are refused within a moment. Open ones last until their containers end.",
		flags: waitFlags(append(appFlags(), &cli.BoolFlag{Name: "now", Usage: "do not wait until the app runs without the variable"})...), examples: []string{"paas unlink blog db"}}
}

func linksVerb() *verb {
	return &verb{name: "links", group: groupLook, summary: "the services and apps that an app may connect to", needs: needsApp, run: listLinks, examples: []string{"paas links -a blog"}}
}

// linkEnds chooses the app, and returns the other end of its link.
func linkEnds(ctx context.Context, in *invocation) (cluster.AppName, error) {
	other, choose := cluster.AppName(in.args[len(in.args)-1]), in.findApp
	if len(in.args) == 2 {
		choose = in.chooseApp
	}
	if err := other.Validate(); err != nil {
		return "", err
	}
	if err := choose(ctx); err != nil {
		return "", err
	}
	in.header()
	return other, nil
}

func linkApp(ctx context.Context, in *invocation) error {
	if in.IsSet("as") {
		if err := cluster.ValidateConfigKey(in.String("as")); err != nil {
			return err
		}
	}
	to, err := linkEnds(ctx, in)
	if err != nil {
		return err
	}
	res, err := in.inTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		return in.client.Link(ctx, in.app, api.CreateLink{To: to, Variable: in.String("as"), Replace: in.Bool("replace")})
	})
	if err != nil {
		return err
	}
	app, err := in.client.App(ctx, in.app)
	if err != nil {
		return err
	}
	link, _ := app.LinkTo(to)
	return finishLink(ctx, in, res, string(in.app)+" reaches "+string(to)+" at "+string(link.Host)+"; the URL is in "+link.Variable)
}

func unlinkApp(ctx context.Context, in *invocation) error {
	to, err := linkEnds(ctx, in)
	if err != nil {
		return err
	}
	if !in.Bool("now") && !in.Bool("detach") {
		if err := releaseWithout(ctx, in, to); err != nil {
			return err
		}
	}
	res, err := in.inTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) { return in.client.Unlink(ctx, in.app, to) })
	if err != nil {
		return err
	}
	return finishLink(ctx, in, res, string(in.app)+" is not linked to "+string(to)+" any more")
}

// releaseWithout replaces the replicas that have a link's variable, so that the link's end fails no request.
func releaseWithout(ctx context.Context, in *invocation, to cluster.AppName) error {
	app, err := in.client.App(ctx, in.app)
	if err != nil {
		return err
	}
	link, _ := app.LinkTo(to)
	if _, set := app.Config[link.Variable]; !set {
		return nil
	}
	res, err := in.inTurn(ctx, func(ctx context.Context) (*api.DeployResult, error) {
		return in.client.ChangeConfig(ctx, in.app, api.ChangeConfig{Unset: []string{link.Variable}})
	})
	if err != nil || res.Deployment == "" {
		return err
	}
	if err = in.watch(ctx, res); err != nil {
		in.out.Warnf("the link stays, because %s does not run without %s yet; to end it anyway: paas unlink %[1]s %[3]s --now", in.app, link.Variable, to)
	}
	return err
}

// finishLink says what became of the link, and follows its release if there is one.
func finishLink(ctx context.Context, in *invocation, res *api.DeployResult, text string) error {
	if !in.out.JSON && !in.jsonStream() {
		if in.out.Done("%s", text); res.Deployment == "" {
			return nil
		}
	}
	return in.finish(ctx, res)
}

func listLinks(ctx context.Context, in *invocation) error {
	app, err := in.client.App(ctx, in.app)
	if err != nil {
		return err
	}
	return in.print(append([]cluster.Link{}, app.Links...), func(o *display.Output) {
		if len(app.Links) == 0 {
			o.Notef("No links.\n")
			o.Next("paas link " + string(in.app) + " OTHER")
			return
		}
		var rows [][]string
		for _, l := range app.Links {
			rows = append(rows, []string{string(l.To), string(l.Host), cmp.Or(l.Variable, "-")})
		}
		o.Table([]string{"TO", "HOST", "VARIABLE"}, rows)
	})
}

package cli

import (
	"context"
	"os/exec"

	"github.com/urfave/cli/v2"

	"paas/cluster"
)

func openVerb() *verb {
	return &verb{name: "open", group: groupStart, summary: "open an app, or the dashboard, in a browser", needs: needsServer, run: openPage,
		about: "The dashboard opens logged in, with the rights of this context: its address works once, within\nten minutes.",
		flags: append(appFlags(), &cli.BoolFlag{Name: "dashboard", Usage: "the dashboard instead of an app"},
			&cli.BoolFlag{Name: "print", Usage: "only print the address"}),
		examples: []string{"paas open", "curl $(paas open --print)", "paas open --dashboard"}}
}

func openPage(ctx context.Context, in *invocation) error {
	if in.Bool("dashboard") {
		link, err := in.client.CreateLoginLink(ctx)
		if err != nil {
			return err
		}
		if in.out.JSON {
			return in.out.Object(link)
		}
		in.out.Printf("%s\n", link.URL)
		return browse(ctx, in, link.URL)
	}
	if err := in.findApp(ctx); err != nil {
		return err
	}
	app, err := in.client.App(ctx, in.app)
	if err != nil {
		return err
	}
	if app.Service != nil {
		return cluster.Conflict("service", "%s has no page", app.Name).Because("it is a %s service", app.Service.Kind).WithHint("open its client: paas services console " + string(app.Name))
	}
	if in.out.JSON {
		return in.out.Object(app)
	}
	in.out.Printf("%s\n", app.URL)
	if app.Current == 0 {
		in.out.Warnf("%s has no release yet: nothing answers there", in.app)
	}
	return browse(ctx, in, app.URL)
}

// browse opens an address in a browser if there is one and the output is a terminal.
func browse(ctx context.Context, in *invocation, address string) error {
	if in.Bool("print") || !in.out.OutTTY || in.env("DISPLAY") == "" && in.env("WAYLAND_DISPLAY") == "" && in.env("BROWSER") == "" {
		return nil
	}
	for _, program := range []string{"xdg-open", "open", "sensible-browser"} {
		if path, err := exec.LookPath(program); err == nil {
			return exec.CommandContext(ctx, path, address).Start() // it lives on without us
		}
	}
	in.out.Notef("No program to open it with was found.\n")
	return nil
}

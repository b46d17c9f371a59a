package routing

import (
	"context"
	"io"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
)

// MaintenanceVerb returns the command "paas maintenance".
func MaintenanceVerb() *command.Verb {
	return &command.Verb{Name: "maintenance", Group: command.GroupChange,
		Summary:  "show visitors a page while an app is worked on",
		Examples: []string{"paas maintenance", "paas maintenance on", "paas maintenance off"},
		Verbs: []*command.Verb{
			{Name: "show", Summary: "show whether visitors reach the app", Needs: command.NeedsApp, Run: showMaintenance,
				Examples: []string{"paas maintenance show -a blog"}},
			{Name: "on", Summary: "show visitors a page in place of the app", Needs: command.NeedsApp, Changes: true,
				Run: beginMaintenance,
				Flags: []cli.Flag{&cli.StringFlag{Name: "page",
					Usage: "HTML `FILE` of the app's own, of 64 KiB at most; - is stdin"}},
				About:    "Replicas go on running, and so do deploys. Visitors get status 503 with Retry-After, so that search\nengines keep what they know of the site. Rules of paas traffic hold for the page, too.",
				Examples: []string{"paas maintenance on", "paas maintenance on --page closed.html -a blog"}},
			{Name: "off", Summary: "let visitors in again", Needs: command.NeedsApp, Changes: true, Run: endMaintenance,
				Examples: []string{"paas maintenance off"}},
		}}
}

func showMaintenance(ctx context.Context, in *command.Invocation) error {
	a, err := in.Client.App(ctx, in.App)
	if err != nil {
		return err
	}
	now := struct {
		On bool `json:"on"`
		*cluster.Maintenance
	}{a.Maintenance != nil, a.Maintenance}
	return in.Print(now, func(o *display.Output) {
		if a.Maintenance == nil {
			o.Printf("Maintenance of %s is off: visitors reach it.\n", in.App)
			return
		}
		o.Printf("%s\n", maintenanceText(a.Maintenance))
		o.Next("paas maintenance off -a " + string(in.App))
	})
}

// maintenanceText describes the maintenance page, and when and by whom it was turned on.
func maintenanceText(m *cluster.Maintenance) string {
	page := "a page"
	if m.Own {
		page = "the app's own page"
	}
	return "Maintenance is on: visitors get " + page + " (" + m.By + ", " + display.Ago(m.Since) + ")"
}

// WarnMaintenance prints a warning if the app is in maintenance mode.
func WarnMaintenance(in *command.Invocation, list *api.ProcessList) {
	if list.Maintenance != nil {
		in.Out.Warnf("%s", maintenanceText(list.Maintenance))
		in.Out.Next("paas maintenance off -a " + string(list.App))
	}
}

func beginMaintenance(ctx context.Context, in *command.Invocation) error {
	change := api.SetMaintenance{On: true}
	if in.IsSet("page") {
		page, err := readPage(in, in.String("page"))
		if err != nil {
			return err
		}
		change.Page = page
	}
	return setMaintenance(ctx, in, change)
}

// readPage reads an HTML file, or stdin for "-".
func readPage(in *command.Invocation, name string) (string, error) {
	r, err := command.OpenInput(name, in.Stdin)
	if err != nil {
		return "", err
	}
	defer func() { _ = r.Close() }()
	data, err := io.ReadAll(io.LimitReader(r, cluster.MaxPageBytes+1))
	if err != nil {
		return "", cluster.Invalid("page", "%s cannot be read", api.OneLine(name)).Because("%v", err)
	}
	return string(data), cluster.ValidatePage(string(data))
}

func endMaintenance(ctx context.Context, in *command.Invocation) error {
	return setMaintenance(ctx, in, api.SetMaintenance{})
}

func setMaintenance(ctx context.Context, in *command.Invocation, change api.SetMaintenance) error {
	a, err := in.Client.SetMaintenance(ctx, in.App, change)
	if err != nil {
		return err
	}
	return in.Print(a, func(o *display.Output) {
		if a.Maintenance == nil {
			o.Done("visitors reach %s again  %s", in.App, a.URL)
			return
		}
		o.Done("visitors of %s get a maintenance page  %s", in.App, a.URL)
		o.Next("paas maintenance off -a " + string(in.App))
	})
}

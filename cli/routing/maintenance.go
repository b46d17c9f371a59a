package routing

import (
	"context"
	"io"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
)

// MaintenanceVerb returns the command "paas maintenance".
func MaintenanceVerb() *command.Verb {
	return &command.Verb{Name: "maintenance", Group: command.GroupChange,
		Summary:  "turn maintenance mode on or off",
		Examples: []string{"paas maintenance", "paas maintenance on", "paas maintenance off"},
		Verbs: []*command.Verb{
			{Name: "show", Summary: "show whether maintenance mode is on", Needs: command.NeedsApp, Run: showMaintenance,
				Examples: []string{"paas maintenance show -a blog"}},
			{Name: "on", Summary: "serve a maintenance page instead of the app", Needs: command.NeedsApp, Changes: true,
				Run: beginMaintenance,
				Flags: []cli.Flag{&cli.StringFlag{Name: "page",
					Usage: "`FILE`: custom HTML page of at most 64 KiB; - reads stdin"}},
				About: "Replicas keep running, and you can still deploy. Visitors get status 503 with Retry-After, so search\n" +
					"engines keep the site indexed. The rules of paas traffic also apply to the maintenance page.",
				Examples: []string{"paas maintenance on", "paas maintenance on --page closed.html -a blog"}},
			{Name: "off", Summary: "turn maintenance mode off", Needs: command.NeedsApp, Changes: true, Run: endMaintenance,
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
			o.Printf("Maintenance mode is off for %s.\n", in.App)
			return
		}
		o.Printf("%s\n", maintenanceText(a.Maintenance))
		o.Next("paas maintenance off -a " + string(in.App))
	})
}

// maintenanceText describes the maintenance page, and when and by whom it was turned on.
func maintenanceText(m *cluster.Maintenance) string {
	page := "the default page"
	if m.Own {
		page = "a custom page"
	}
	return "Maintenance mode is on: visitors get " + page + " (" + m.By + ", " + display.Ago(m.Since) + ")"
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
		return "", cluster.Invalid("page", "cannot read %s", format.OneLine(name)).Because("%v", err)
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
			o.Done("maintenance mode is off for %s  %s", in.App, a.URL)
			return
		}
		o.Done("maintenance mode is on for %s  %s", in.App, a.URL)
		o.Next("paas maintenance off -a " + string(in.App))
	})
}

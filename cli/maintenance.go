package cli

import (
	"context"
	"io"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/display"
	"paas/cluster"
)

func maintenanceVerb() *verb {
	return &verb{name: "maintenance", group: groupChange, summary: "show visitors a page while an app is worked on",
		examples: []string{"paas maintenance", "paas maintenance on", "paas maintenance off"},
		verbs: []*verb{
			{name: "show", summary: "show whether visitors reach the app", needs: needsApp, run: showMaintenance, examples: []string{"paas maintenance show -a blog"}},
			{name: "on", summary: "show visitors a page in place of the app", needs: needsApp, changes: true, run: beginMaintenance,
				flags:    []cli.Flag{&cli.StringFlag{Name: "page", Usage: "HTML `FILE` of the app's own, of 64 KiB at most; - is stdin"}},
				about:    "Replicas go on running, and so do deploys. Visitors get status 503 with Retry-After, so that search\nengines keep what they know of the site. Rules of paas traffic hold for the page, too.",
				examples: []string{"paas maintenance on", "paas maintenance on --page closed.html -a blog"}},
			{name: "off", summary: "let visitors in again", needs: needsApp, changes: true, run: endMaintenance, examples: []string{"paas maintenance off"}},
		}}
}

func showMaintenance(ctx context.Context, in *invocation) error {
	a, err := in.client.App(ctx, in.app)
	if err != nil {
		return err
	}
	now := struct {
		On bool `json:"on"`
		*cluster.Maintenance
	}{a.Maintenance != nil, a.Maintenance}
	return in.print(now, func(o *display.Output) {
		if a.Maintenance == nil {
			o.Printf("Maintenance of %s is off: visitors reach it.\n", in.app)
			return
		}
		o.Printf("%s\n", maintained(a.Maintenance))
		o.Next("paas maintenance off -a " + string(in.app))
	})
}

// maintained says what visitors get in place of an app, and since when.
func maintained(m *cluster.Maintenance) string {
	page := "a page"
	if m.Own {
		page = "the app's own page"
	}
	return "Maintenance is on: visitors get " + page + " (" + m.By + ", " + display.Ago(m.Since) + ")"
}

// tellMaintenance is for who looks at an app that no visitor reaches.
func tellMaintenance(in *invocation, list *api.ProcessList) {
	if list.Maintenance != nil {
		in.out.Warnf("%s", maintained(list.Maintenance))
		in.out.Next("paas maintenance off -a " + string(list.App))
	}
}

func beginMaintenance(ctx context.Context, in *invocation) error {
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
func readPage(in *invocation, name string) (string, error) {
	r, err := openInput(name, in.stdin)
	if err != nil {
		return "", err
	}
	defer func() { _ = r.Close() }()
	data, err := io.ReadAll(io.LimitReader(r, cluster.MaxPageBytes+1))
	if err != nil {
		return "", cluster.Invalid("page", "%s cannot be read", display.OneLine(name)).Because("%v", err)
	}
	return string(data), cluster.ValidatePage(string(data))
}

func endMaintenance(ctx context.Context, in *invocation) error {
	return setMaintenance(ctx, in, api.SetMaintenance{})
}

func setMaintenance(ctx context.Context, in *invocation, change api.SetMaintenance) error {
	a, err := in.client.SetMaintenance(ctx, in.app, change)
	if err != nil {
		return err
	}
	return in.print(a, func(o *display.Output) {
		if a.Maintenance == nil {
			o.Done("visitors reach %s again  %s", in.app, a.URL)
			return
		}
		o.Done("visitors of %s get a maintenance page  %s", in.app, a.URL)
		o.Next("paas maintenance off -a " + string(in.app))
	})
}

package databases

import (
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

// linksPage lists the links of an app.
type linksPage struct {
	App *api.AppInfo
	// Targets are the databases, then the apps, that the user may link it to.
	Targets []api.AppSummary
}

func showLinks(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	all, err := v.AppSummaries(ctx, api.AppQuery{})
	if err != nil {
		return nil, err
	}
	var databases, apps []api.AppSummary
	for _, o := range all {
		if o.Name == a.Name || !v.May("link", o.Name) {
			continue
		} else if o.Service != nil {
			databases = append(databases, o)
		} else {
			apps = append(apps, o)
		}
	}
	return v.AppView(a, "links", "Databases", "/databases").With("paas links add "+string(a.Name)+" DATABASE", &linksPage{a, append(databases, apps...)}), nil
}

// linkOf reads the form of either end of a link.
func linkOf(f *web.Form) (cluster.AppName, api.CreateLink, error) {
	app, to := cluster.AppName(f.Text("app")), cluster.AppName(f.Text("to"))
	in := api.CreateLink{To: to, Variable: f.Text("variable"), Replace: f.Checked("replace"), Databases: f.List("databases")}
	if f.Checked("pool") {
		in.Pool = new(true)
	}
	return app, in, app.Validate()
}

func askLink(ctx context.Context, v *web.Visit) (*web.View, error) {
	app, in, err := linkOf(v.Form())
	if err != nil {
		return nil, err
	}
	a, err := v.API.App(ctx, app)
	if err != nil {
		return nil, err
	}
	preview, err := v.API.Preview(ctx, app, api.PreviewRequest{Link: &in})
	if err != nil {
		return nil, err
	}
	c := &web.Confirmation{Question: fmt.Sprintf("Link %s to %s?", app, in.To), Button: "Link", Keep: "Cancel",
		Action: "/links", Back: "/apps/" + string(app) + "/databases",
		Fields: map[string]string{"app": string(app), "to": string(in.To), "variable": in.Variable, "replace": v.Form().Text("replace"),
			"databases": v.Form().Text("databases"), "pool": v.Form().Text("pool")}}
	c.ShowPreview(preview)
	return web.Confirm(v.AppView(a, "", "Link", "/databases"), c, fmt.Sprintf("paas links add %s %s", app, in.To)), nil
}

func link(ctx context.Context, v *web.Visit) (string, error) {
	app, in, err := linkOf(v.Form())
	if err != nil {
		return "", err
	}
	res, err := v.API.Link(ctx, app, in)
	return web.AfterChange(res, "/apps/"+string(app)+"/databases"), err
}

func askUnlink(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	to := v.Request.PathValue("to")
	preview, err := v.API.Preview(ctx, a.Name, api.PreviewRequest{Unlink: cluster.AppName(to)})
	if err != nil {
		return nil, err
	}
	c := &web.Confirmation{Question: fmt.Sprintf("Unlink %s from %s?", a.Name, to), Text: []string{"No data is deleted."},
		Action: v.Request.URL.EscapedPath(), Button: "Unlink", Keep: "Cancel", Back: v.AppPath("/databases"), Risky: true}
	c.ShowPreview(preview)
	return web.Confirm(v.AppView(a, "", "Unlink", "/databases"), c, fmt.Sprintf("paas links remove %s %s", a.Name, to)), nil
}

func unlink(ctx context.Context, v *web.Visit) (string, error) {
	res, err := v.API.Unlink(ctx, v.AppName(), cluster.AppName(v.Request.PathValue("to")))
	return web.AfterChange(res, v.AppPath("/databases")), err
}

// connectPage lists the ways into a database.
type connectPage struct {
	App          *api.AppInfo
	Linked, Apps []cluster.AppName
	Ports        []api.PortInfo
	// Moves are offered after a restore from the database From.
	From  cluster.AppName
	Moves []move
}

// move is the link of an app that can be pointed at another database.
type move struct {
	App cluster.AppName
	cluster.Link
}

// movesFrom returns the links that set a variable to the URL of a database, if the user may change them.
func movesFrom(ctx context.Context, v *web.Visit, from cluster.AppName) (moves []move, err error) {
	apps, err := v.API.ListApps(ctx, api.AppQuery{LinkedTo: []string{string(from)}})
	for _, a := range apps.Items {
		if l, _ := a.LinkTo(from); l.Variable != "" && v.May("link", a.Name) {
			moves = append(moves, move{a.Name, l})
		}
	}
	return moves, err
}

func showConnect(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := database(ctx, v)
	if err != nil {
		return nil, err
	}
	all, err := v.AppSummaries(ctx, api.AppQuery{Kind: "app"})
	if err != nil {
		return nil, err
	}
	p := &connectPage{App: a, Apps: linkable(v, all)}
	if p.Linked, err = v.LinkedApps(ctx, a.Name); err != nil {
		return nil, err
	}
	if p.From = cluster.AppName(v.Request.URL.Query().Get("from")); p.From != "" && p.From != a.Name {
		if p.Moves, err = movesFrom(ctx, v, p.From); err != nil {
			return nil, err
		}
	}
	if p.Ports, err = v.API.Ports(ctx, a.Name); err != nil {
		return nil, err
	}
	return v.AppView(a, "connect", "Connect", "/connect").With("paas links add APP "+string(a.Name), p), nil
}

func revealURL(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := database(ctx, v)
	if err != nil {
		return nil, err
	}
	u, err := v.API.ServiceURL(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	return web.OutcomeView(v.AppView(a, "", "Connection URL", "/connect"), &web.Outcome{Heading: "Connection URL of " + string(a.Name),
		Line: "Its host name works in linked apps. This access is in the audit log.", Back: v.AppPath("/connect"),
		Values: []web.Value{{ID: "url", Title: "URL", Text: u.URL}}}, "paas databases info "+string(a.Name)+" --url"), nil
}

func askRotate(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := database(ctx, v)
	if err != nil {
		return nil, err
	}
	return web.Confirm(v.AppView(a, "", "Password", "/connect"), &web.Confirmation{Question: "Rotate the password of " + string(a.Name) + "?",
		Text:   []string{"Linked apps are redeployed with a new password. Then the old one stops working, also for clients outside the cluster."},
		Action: v.AppPath("/connect/rotate"), Button: "Rotate", Keep: "Cancel", Back: v.AppPath("/connect")},
		"paas databases rotate "+string(a.Name)), nil
}

func rotate(context.Context, *web.Visit) (api.TaskStep, error) {
	return api.TaskStep{Rotate: true}, nil
}

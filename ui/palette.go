package ui

import (
	"context"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

type palettePage struct {
	App   cluster.AppName // the open app; "" on cluster-wide pages
	Here  []web.Link      // its pages
	Apps  []api.AppInfo
	Nodes []api.NodeInfo
	Pages []web.Link // cluster-wide pages; the notes are keyboard shortcuts
}

// shortcutOf returns the keyboard shortcut of a page, or "".
func shortcutOf(address string) string {
	switch address {
	case "/":
		return "g o"
	case "/cluster":
		return "g c"
	case "/people":
		return "g p"
	}
	return ""
}

// clusterActions and appActions are the forms that the palette finds besides the pages of the navigation.
var clusterActions = []web.Entry{
	{Path: "/new", Name: "New app", Route: "create-app", Synonyms: "create add deploy"},
	{Path: "/new/git", Name: "Deploy a Git repository", Route: "create-app", Synonyms: "new create github gitlab"},
	{Path: "/new/image", Name: "Deploy a Docker image", Route: "create-app", Synonyms: "new create container"},
	{Path: "/new/template", Name: "Deploy a template", Route: "create-app", Synonyms: "new create one-click"},
	{Path: "/new/compose", Name: "Deploy a Compose file", Route: "create-app", Synonyms: "new create docker-compose project"},
	{Path: "/databases/new", Name: "New database", Route: "create-service", Synonyms: "create add postgres mariadb mysql valkey redis"},
	{Path: "/tokens/new", Name: "New API token", Route: "create-token", Synonyms: "create add key ci"},
	{Path: "/cluster/add", Name: "Add a node", Route: "create-join", Synonyms: "new server host join"},
	{Path: "/upgrade", Name: "Upgrade the cluster", Route: "cluster-upgrade", Synonyms: "update version"},
	{Path: "/provider", Name: "Single sign-on", Route: "show-provider", Synonyms: "sso oidc identity provider"},
	{Path: "/github", Name: "GitHub App", Route: "show-github-app"},
}

var appActions = []web.Entry{
	{Path: "/deploy", Name: "Deploy", Route: "deploy", Synonyms: "redeploy rebuild image canary promote"},
	{Path: "/restart", Name: "Restart", Route: "restart"},
	{Path: "/stop", Name: "Stop", Route: "stop"},
	{Path: "/maintenance", Name: "Maintenance mode", Route: "set-maintenance"},
	{Path: "/settings#traffic-h", Name: "Access control", Synonyms: "password firewall"},
}

// paletteLinks lists the pages and the actions of an app.
func paletteLinks(v *web.Visit, a *api.AppInfo) (all []web.Link) {
	links := v.AppRail(a)
	if a.Service == nil {
		links = append(links, v.Links(appActions, a.Name)...)
	}
	for _, l := range links {
		if l.Address != "" {
			l.Name = string(a.Name) + ": " + strings.ToLower(l.Name)
			all = append(all, l)
		}
	}
	return all
}

// showPalette lists the destinations of the command palette.
func showPalette(ctx context.Context, v *web.Visit) (*web.View, error) {
	p := &palettePage{}
	var err error
	if p.Apps, err = v.API.Apps(ctx); err != nil {
		return nil, err
	}
	if p.Nodes, err = v.API.Nodes(ctx); web.IgnoreForbidden(err) != nil {
		return nil, err
	}
	if app := cluster.AppName(v.Request.URL.Query().Get("app")); app != "" {
		if a, err := v.API.App(ctx, app); err == nil { // otherwise it is gone, or hidden from this user
			p.App, p.Here = app, paletteLinks(v, a)
		}
	}
	for _, l := range append(v.Rail(), v.Links(clusterActions, "")...) {
		if l.Note = shortcutOf(l.Address); l.Address != "" {
			p.Pages = append(p.Pages, l)
		}
	}
	return &web.View{Template: "palette", Title: "Search", Here: "/", Body: p}, nil
}

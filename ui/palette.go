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
	for _, l := range v.Rail() {
		l.Note = shortcutOf(l.Address)
		p.Pages = append(p.Pages, l)
	}
	if v.May("create-app", "") {
		p.Pages = append(p.Pages, web.Link{Address: "/new", Name: "New app"})
	}
	p.Pages = append(p.Pages, web.Link{Address: "/account", Name: "Account"})
	return &web.View{Template: "palette", Title: "Search", Here: "/", Body: p}, nil
}

// paletteLinks lists an app's pages and their most wanted sections.
func paletteLinks(v *web.Visit, a *api.AppInfo) (all []web.Link) {
	for _, l := range v.AppRail(a) {
		if l.Address != "" {
			all = append(all, web.Link{Address: l.Address, Name: string(a.Name) + ": " + strings.ToLower(l.Name)})
		}
	}
	if a.Maintenance == nil && v.May("set-maintenance", a.Name) {
		all = append(all, web.Link{Address: "/apps/" + string(a.Name) + "/maintenance", Name: string(a.Name) + ": maintenance"})
	}
	if a.Current != 0 && v.May("restart", a.Name) {
		all = append(all, web.Link{Address: "/apps/" + string(a.Name) + "/restart", Name: string(a.Name) + ": restart"})
	}
	return append(all, web.Link{Address: "/apps/" + string(a.Name) + "/settings#traffic-h", Name: string(a.Name) + ": access control"})
}

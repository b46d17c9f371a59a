package ui

import (
	"context"
	"path"
	"strings"

	"paas/api"
	"paas/cluster"
)

type palettePage struct {
	App   cluster.AppName // the open app; "" on cluster-wide pages
	Here  []link          // its pages
	Apps  []api.AppInfo
	Nodes []api.NodeInfo
	Pages []link // cluster-wide pages; the notes are keyboard shortcuts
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

// paletteLinks lists an app's pages and their most wanted sections.
func (v *visit) paletteLinks(a *api.AppInfo) (all []link) {
	for _, l := range v.appRail(a) {
		if l.Address != "" {
			all = append(all, link{Address: l.Address, Name: string(a.Name) + ": " + strings.ToLower(l.Name)})
		}
	}
	if a.Maintenance == nil && v.may("set-maintenance", a.Name) {
		all = append(all, link{Address: "/apps/" + string(a.Name) + "/maintenance", Name: string(a.Name) + ": maintenance"})
	}
	if a.Current != 0 && v.may("restart", a.Name) {
		all = append(all, link{Address: "/apps/" + string(a.Name) + "/restart", Name: string(a.Name) + ": restart"})
	}
	return append(all, link{Address: "/apps/" + string(a.Name) + "/settings#traffic-h", Name: string(a.Name) + ": access control"})
}

// showPalette lists the destinations of the command palette.
func showPalette(ctx context.Context, v *visit) (*view, error) {
	p := &palettePage{}
	var err error
	if p.Apps, err = v.api.Apps(ctx); err != nil {
		return nil, err
	}
	if p.Nodes, err = v.api.Nodes(ctx); ignoreForbidden(err) != nil {
		return nil, err
	}
	if app := cluster.AppName(v.request.URL.Query().Get("app")); app != "" {
		if a, err := v.api.App(ctx, app); err == nil { // otherwise it is gone, or hidden from this user
			p.App, p.Here = app, v.paletteLinks(a)
		}
	}
	for _, l := range v.rail() {
		l.Note = shortcutOf(l.Address)
		p.Pages = append(p.Pages, l)
	}
	if v.may("create-app", "") {
		p.Pages = append(p.Pages, link{Address: "/new", Name: "New app"})
	}
	p.Pages = append(p.Pages, link{Address: "/account", Name: "Account"})
	return &view{page: "palette", Title: "Search", Here: "/", Body: p}, nil
}

// synonyms are the other words for which the palette finds a page, by the last element of its path.
var synonyms = map[string]string{
	"config":   "env environment variables secrets",
	"releases": "rollback roll back revert versions history",
	"domains":  "ssl tls https certificates dns hostnames",
	"scale":    "replicas dynos instances autoscale",
	"terminal": "shell console ssh exec",
	"volumes":  "disks storage persistent",
	"metrics":  "cpu memory charts monitoring",
	"settings": "rename delete destroy branch",
	"access":   "collaborators permissions roles",
	"cluster":  "nodes servers hosts zones",
	"people":   "people team members invite roles sso tokens",
	"events":   "audit log activity",
	"alerts":   "notifications slack webhooks email",
	"account":  "password passkeys 2fa totp api tokens sessions sign out",
	"new":      "create add",
}

// Synonyms returns the other words for which the palette finds l.
func (l link) Synonyms() string { return synonyms[path.Base(l.Address)] }

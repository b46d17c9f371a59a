package web

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/services/query"
	"paas/ui/health"
)

// Link is a link with an optional note.
type Link struct {
	Address, Name, Note string
	// Synonyms are the other words for which the command palette finds it.
	Synonyms string
	// Manual is as in Entry.
	Manual string
}

// MenuItem is an entry of the side navigation. It has at least one page.
type MenuItem struct {
	Name, Icon, Note string
	Pages            []Link
	// Problems counts those that its pages show, and Condition is that of the worst.
	Problems  int
	Condition health.Condition
}

// Has reports whether address is one of the item's pages.
func (m MenuItem) Has(address string) bool {
	return slices.ContainsFunc(m.Pages, func(l Link) bool { return l.Address == address })
}

// Menu is the side navigation.
type Menu []MenuItem

// flag marks the item that has the page at address.
func (m Menu) flag(address string, s cluster.Severity) {
	for i := range m {
		if m[i].Has(address) && s != cluster.SeverityInfo {
			m[i].Problems++
			if m[i].Condition != health.Broken {
				m[i].Condition = health.OfSeverity(s)
			}
		}
	}
}

// Pages returns the pages of all items.
func (m Menu) Pages() (all []Link) {
	for _, item := range m {
		all = append(all, item.Pages...)
	}
	return all
}

// Links returns the entries that the user may open. app is "" for cluster-wide entries.
func (v *Visit) Links(entries []Entry, app cluster.AppName) (links []Link) {
	prefix := ""
	if app != "" {
		prefix = "/apps/" + string(app)
	}
	for _, e := range entries {
		if e.Route == "" || v.May(e.Route, app) {
			links = append(links, e.link(prefix))
		}
	}
	return links
}

func (e Entry) link(prefix string) Link {
	return Link{Address: prefix + e.Path, Name: e.Name, Synonyms: e.Synonyms, Manual: e.Manual}
}

// menu returns the sections that the user may open. notes is keyed by their names.
func (v *Visit) menu(sections []section, app cluster.AppName, notes map[string]string) Menu {
	return menuOf(sections, notes, func(entries []Entry) []Link { return v.Links(entries, app) })
}

// menuOf returns the sections for which links returns a page.
func menuOf(sections []section, notes map[string]string, links func([]Entry) []Link) (m Menu) {
	for _, s := range sections {
		item := MenuItem{Name: s.name, Icon: s.icon, Note: notes[s.name], Pages: links(s.pages)}
		if len(item.Pages) == 1 {
			item.Name = item.Pages[0].Name
		}
		if len(item.Pages) > 0 {
			m = append(m, item)
		}
	}
	return m
}

// Rail lists the cluster-wide pages that the user may see.
func (v *Visit) Rail() Menu {
	if v.OnlyVisits() {
		return v.menu(visitorMenu, "", nil)
	}
	notes := map[string]string{}
	if s := v.Status; s != nil {
		if s.NodesUp < s.Nodes {
			notes["Cluster"] = fmt.Sprintf("%d of %d nodes", s.NodesUp, s.Nodes)
		} else if s.Nodes > 1 {
			notes["Cluster"] = fmt.Sprintf("%d nodes", s.Nodes)
		}
		flagged := slices.ContainsFunc(s.Alerts, func(a cluster.Alert) bool { return a.Severity != cluster.SeverityInfo })
		if n := len(s.Alerts); n > 0 && !flagged { // a flag has a number of its own
			notes["Alerts"] = fmt.Sprintf("%d firing", n)
		}
	}
	m := v.menu(clusterMenu, "", notes)
	if v.Status == nil {
		return m
	}
	for _, a := range v.Status.Alerts {
		m.flag("/alerts", a.Severity)
	}
	for _, p := range api.NeedsAttention(api.Facts{Status: v.Status}) {
		if p.Kind == api.ProblemNode || p.Node != "" {
			m.flag("/cluster", p.Severity)
		} else if p.Page.Path != "/alerts" {
			m.flag(p.Page.Path, p.Severity)
		}
	}
	return m
}

// AppRail lists the pages of an app or a database that the user may see.
func (v *Visit) AppRail(a *api.AppInfo) Menu {
	notes := map[string]string{"Scale": fmt.Sprint(a.Wanted), "Deployments": deploymentNote(a)}
	switch {
	case a.Maintenance != nil:
		notes["Overview"] = "maintenance"
	case health.Stopped(a):
		notes["Overview"] = "stopped"
	}
	m := v.menu(sectionsOf(a.Service), a.Name, notes)
	for _, p := range a.Problems() {
		m.flag("/apps/"+string(a.Name)+menuPage(a, p), p.Severity)
	}
	return m
}

// menuPage returns the page of an app's menu below which a problem is shown.
func menuPage(a *api.AppInfo, p api.Problem) string {
	if status := a.Status(); p.Kind == api.ProblemStatus && (status == api.AppHasFailedBuild || status == api.AppHasFailedRelease) {
		return "/deploys"
	}
	below := strings.TrimPrefix(p.Page.Path, "/apps/"+string(a.Name))
	name, _, _ := strings.Cut(strings.TrimPrefix(below, "/"), "/")
	if name == "backups" && a.Service == nil {
		name = "volumes"
	}
	return strings.TrimSuffix("/"+name, "/")
}

func sectionsOf(service *cluster.Service) []section {
	switch {
	case service == nil:
		return appMenu
	case query.For(service.Kind) != nil:
		return databaseMenu
	}
	all := slices.Clone(databaseMenu)
	for i, s := range all {
		all[i].pages = slices.DeleteFunc(slices.Clone(s.pages), func(e Entry) bool { return e.Path == "/data" || e.Path == "/queries" })
	}
	return all
}

// SamePage returns the URL of a page, such as "/logs", for another app. It is the app's overview if the user cannot open
// that page there, and for the terminal, which would start a shell.
func (v *Visit) SamePage(a *api.AppSummary, page string) string {
	at := "/apps/" + string(a.Name)
	if page != "/terminal" && slices.ContainsFunc(v.menu(sectionsOf(a.Service), a.Name, nil), func(m MenuItem) bool { return m.Has(at + page) }) {
		return at + page
	}
	return at
}

// Tabs returns the pages of the view's menu item, or nil if it has only one.
func (p *View) Tabs() []Link {
	for _, item := range p.Rail {
		if item.Has(p.Here) && len(item.Pages) > 1 {
			return item.Pages
		}
	}
	return nil
}

// Manual returns the URL of the page of the manual that explains the view.
func (p *View) Manual() string {
	page := manualByTemplate[p.Template]
	for _, l := range p.Rail.Pages() {
		if l.Address == p.Here && page == "" {
			page = l.Manual
		}
	}
	return path.Join("/manual", page)
}

func deploymentNote(a *api.AppInfo) string {
	switch {
	case a.Canary != nil:
		return fmt.Sprintf("%s at %d%%", a.Canary.Release, a.Canary.Percent)
	case a.Deployment != nil:
		return "rolling out"
	case health.Building(a) && a.Build.Queued:
		return "queued"
	case health.Building(a):
		return "building"
	case a.Build != nil:
		return a.Build.FailureText()
	case a.Last != nil && a.Last.State == cluster.DeploymentFailed && !a.Last.Resolved:
		return a.Last.Release.String() + " failed"
	case a.Current != 0:
		return a.Current.String()
	}
	return ""
}

// ClusterView starts the view of a cluster-wide page. here is its entry in the navigation.
func (v *Visit) ClusterView(template, title, here string) *View {
	return &View{Template: template, Title: title, Here: here, Rail: v.Rail()}
}

// AppView starts the view of an app's page. under is its entry in the navigation, relative to the app.
func (v *Visit) AppView(a *api.AppInfo, template, title, under string) *View {
	at := "/apps/" + string(a.Name)
	page := &View{Template: template, Title: title + " · " + string(a.Name), App: a.Name, Here: at + under, Rail: v.AppRail(a)}
	if a.Project != nil && !a.Destroying {
		page.InProject, page.ProjectTitle = a.Project.Name, cmp.Or(a.ProjectTitle, string(a.Project.Name))
		page.Temporary = a.InReviewEnvironment
	}
	return page
}

// With sets the CLI command and the body of a view, and returns it.
func (p *View) With(command string, body any) *View {
	p.Command, p.Body = command, body
	return p
}

package web

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/health"
)

// ProjectName returns the name of the project in the URL.
func (v *Visit) ProjectName() cluster.ProjectName {
	return cluster.ProjectName(v.Request.PathValue("project"))
}

// Project returns the project that the URL names.
func (v *Visit) Project(ctx context.Context) (*api.ProjectInfo, error) {
	if err := v.ProjectName().Validate(); err != nil {
		return nil, err
	}
	return v.API.Project(ctx, v.ProjectName())
}

// NeedInProject is Need for a project. The route of an app stands for the same operation on the project, so that both
// can share a page.
func (v *Visit) NeedInProject(route string, p *api.ProjectSummary) error {
	r, record := v.routes[route], cluster.Project{Name: p.Name, Parent: p.Parent, Protected: p.Protected}
	switch {
	case r == nil:
		return fmt.Errorf("the API has no route %s", route)
	case r.Secrets:
		return v.Actor.NeedSecrets(record)
	}
	return v.Actor.NeedProject(r.Role, record)
}

// MayInProject reports whether NeedInProject admits the user.
func (v *Visit) MayInProject(route string, p *api.ProjectSummary) bool {
	return v.NeedInProject(route, p) == nil
}

// ProjectRail lists the pages of a project that the user may see.
func (v *Visit) ProjectRail(p *api.ProjectSummary) Menu {
	notes := map[string]string{}
	if p.Held {
		notes["Source"] = "approval"
	}
	return menuOf(projectMenu, notes, func(entries []Entry) (links []Link) {
		for _, e := range entries {
			fromParent := p.Review != nil && slices.Contains([]string{"/source", "/reviews", "/file"}, e.Path)
			if !fromParent && (e.Route == "" || v.MayInProject(e.Route, p)) {
				links = append(links, e.link("/projects/"+string(p.Name)))
			}
		}
		return links
	})
}

// ProjectView starts the view of a project's page. under is its entry in the navigation, relative to the project.
func (v *Visit) ProjectView(p *api.ProjectInfo, template, title, under string) *View {
	page := &View{Template: template, Title: title + " · " + p.DisplayName(), Project: p, InProject: p.Name,
		ProjectTitle: p.DisplayName(), Temporary: p.Review != nil,
		Here: "/projects/" + string(p.Name) + under, Rail: v.ProjectRail(&p.ProjectSummary)}
	for _, s := range p.Services {
		page.Watch = append(page.Watch, string(s.App.Name))
	}
	return page
}

// NewView starts the view of a form that creates something, in the project of the URL if it has one. here is its entry in the
// navigation otherwise.
func (v *Visit) NewView(ctx context.Context, template, title, here string) (*View, error) {
	if v.ProjectName() == "" {
		return v.ClusterView(template, title, here), nil
	}
	p, err := v.Project(ctx)
	if err != nil {
		return nil, err
	}
	return v.ProjectView(p, template, title, ""), nil
}

// NewPath returns the path below which the forms are that create something, in the project of the URL if it has one.
func (v *Visit) NewPath() string {
	if v.ProjectName() == "" {
		return "/new"
	}
	return v.UnitPath("/new")
}

// New returns the path of the forms that add a service to the page's project, if it can get one, and otherwise of those for
// the cluster.
func (f frame) New() string {
	if f.InProject == "" || f.Temporary {
		return "/new"
	}
	return "/projects/" + string(f.InProject) + "/new"
}

// Databases returns the databases of the page's project that have one of the kinds.
func (v *View) Databases(kinds ...string) (names []cluster.AppName) {
	for _, a := range cmp.Or(v.Project, &api.ProjectInfo{}).Apps {
		if a.Service != nil && slices.Contains(kinds, a.Service.Kind) {
			names = append(names, a.Name)
		}
	}
	return names
}

// NewAppName returns the name of a new app or database. In a project, it begins with that of the project.
func (v *Visit) NewAppName(name string) cluster.AppName {
	if p := v.ProjectName(); p != "" && !p.IsUsualName(cluster.AppName(name)) && cluster.AppName(name).Validate() == nil {
		return p.AppName(name)
	}
	return cluster.AppName(name)
}

// TakenNames returns a function that reports whether an app has a name, or a deleted one has left data under it.
func (v *Visit) TakenNames(ctx context.Context) (func(cluster.AppName) bool, error) {
	apps, noApps := v.AppSummaries(ctx, api.AppQuery{})
	kept, err := v.API.ListVolumes(ctx, api.VolumeQuery{AppGone: true})
	return func(name cluster.AppName) bool {
		return slices.ContainsFunc(apps, func(o api.AppSummary) bool { return o.Name == name }) ||
			slices.ContainsFunc(kept.Items, func(x api.VolumeInfo) bool { return x.App == name })
	}, cmp.Or(noApps, err)
}

// Environment is a link to a project or one of its environments.
type Environment struct {
	Address, Name string
	Condition     health.Condition
	Open          bool
}

// EnvironmentOf returns the link to p, which is named without the name of its parent.
func EnvironmentOf(p *api.ProjectSummary) Environment {
	e := Environment{Address: "/projects/" + string(p.Name), Name: p.DisplayName(), Condition: health.ConditionOf(p.Health)}
	if p.Parent != "" && p.Title == "" {
		e.Name = strings.TrimPrefix(e.Name, string(p.Parent)+"-")
	}
	return e
}

// Environments leads to the same page of the project's other environments, or to their overview if the user cannot open
// that page there. It is nil if there are none.
func (f frame) Environments() (all []Environment) {
	if f.Project == nil || len(f.Project.Family) < 2 {
		return nil
	}
	page := strings.TrimPrefix(f.Here, "/projects/"+string(f.Project.Name))
	for _, p := range f.Project.Family {
		e := EnvironmentOf(&p)
		if slices.ContainsFunc(f.visit.ProjectRail(&p), func(m MenuItem) bool { return m.Has(e.Address + page) }) {
			e.Address += page
		}
		e.Open = p.Name == f.Project.Name
		all = append(all, e)
	}
	return all
}

// Polls reports whether the page must ask for changes. The stream reports those of a project's record only to users who
// see the whole cluster.
func (f frame) Polls() bool { return f.Project != nil && !f.visit.SeesCluster() }

// Unit returns the app or the project in the URL.
func (v *Visit) Unit() cluster.Unit { return cluster.Unit{App: v.AppName(), Project: v.ProjectName()} }

// UnitPath is AppPath for the app or the project in the URL.
func (v *Visit) UnitPath(page string) string {
	if name := v.ProjectName(); name != "" {
		return "/projects/" + url.PathEscape(string(name)) + page
	}
	return v.AppPath(page)
}

// UnitPatterns returns the patterns below which apps and projects have the pages that they share.
func UnitPatterns() []string { return []string{"/apps/{app}", "/projects/{project}"} }

// Subject is the app or the project of a page that both have. Exactly one of App and Project is set.
type Subject struct {
	Unit    cluster.Unit
	App     *api.AppInfo
	Project *api.ProjectInfo
}

// Subject returns the app or the project that the URL names.
func (v *Visit) Subject(ctx context.Context) (s Subject, err error) {
	if s.Unit = v.Unit(); s.Unit.Project != "" {
		s.Project, err = v.Project(ctx)
	} else if s.App, err = v.App(ctx); err == nil {
		s.Unit.App = s.App.Name
	}
	return s, err
}

// SubjectView is AppView or ProjectView.
func (v *Visit) SubjectView(s Subject, template, title, under string) *View {
	if s.Project != nil {
		return v.ProjectView(s.Project, template, title, under)
	}
	return v.AppView(s.App, template, title, under)
}

// MayOn is May or MayInProject.
func (v *Visit) MayOn(route string, s Subject) bool {
	if s.Project != nil {
		return v.MayInProject(route, &s.Project.ProjectSummary)
	}
	return v.May(route, s.App.Name)
}

package command

import (
	"cmp"
	"maps"
	"slices"

	"paas/cluster"
)

func (p permission) needProject(role cluster.Role, name cluster.ProjectName) error {
	if project, _ := p.state.Project(name); p.restricted && role == cluster.RoleDeveloper && p.state.ProjectProtected(project) {
		return refusedAs(p.caller.NeedProject(p.state, cluster.RoleOperator, name), "project %s is protected", name)
	}
	return p.caller.NeedProject(p.state, role, name)
}

// needUnit requires the developer role in an app or a project.
func (p permission) needUnit(u cluster.Unit) error {
	if u.Project != "" {
		return p.needProject(cluster.RoleDeveloper, u.Project)
	}
	return p.needDeveloper(u.App)
}

// needUnprotected requires the operator role in a protected app, whose password or data would reach an app that is not.
func (p permission) needUnprotected(from, to cluster.AppName) error {
	own := p.state.ProjectOf(p.state.LookupApp(to))
	if !p.state.Protected(p.state.LookupApp(from)) || own != nil && own == p.state.ProtectorOf(from) {
		return nil
	}
	return refusedAs(p.need(cluster.RoleOperator, from), "%s belongs to a protected project", from)
}

// needNewService checks the creation of an app in a project. The project's developers can use only the names that begin
// with its own, and that lead to no volume and no other app.
func (p permission) needNewService(project cluster.ProjectName, app cluster.AppName) error {
	denied := p.needDeveloper("")
	record, _ := p.state.Project(project)
	switch {
	case denied == nil || p.needProject(cluster.RoleDeveloper, project) != nil:
		return denied
	case !project.IsUsualName(app):
		return refusedAs(denied, "the name %s does not begin with that of project %s", app, project)
	case slices.Contains(record.Former, app) && p.state.NameHasOnlyBackups(app): // a role in the new app does not cover them
	case !p.state.NameUnused(app):
		return refusedAs(denied, "the name %s is or was that of another app", app)
	}
	return nil
}

// Adopting an app gives the project's users a role in it.
func (p permission) needAdoption(project cluster.ProjectName, apps ...cluster.AppName) error {
	for _, name := range apps {
		if err := p.need(cluster.RoleOwner, name); err != nil {
			return refusedAs(err, "app %s was not added to project %s", name, project)
		}
	}
	return nil
}

func (c CreateProject) authorize(p permission) error {
	switch {
	case c.Review != nil:
		return errPlatformOnly()
	case c.Parent != "" && c.Parent.IsUsualName(cluster.AppName(cluster.Slug(string(c.Name)))):
		return cmp.Or(p.needProject(cluster.RoleDeveloper, c.Parent), p.needAdoption(c.Name, c.Adopt...))
	}
	return cmp.Or(p.needDeveloper(""), p.needAdoption(c.Name, c.Adopt...))
}

// An adopted app gets the shared variables.
func (c AdoptApps) authorize(p permission) error {
	p.restricted = true // also as a part of JoinProject
	return cmp.Or(p.needProject(cluster.RoleDeveloper, c.Project), p.needAdoption(c.Project, c.Apps...))
}

func (c LeaveProject) authorize(p permission) error {
	if app := p.state.LookupApp(c.App); app != nil && app.Project != nil {
		return p.needProject(cluster.RoleOwner, app.Project.Name)
	}
	return p.need(cluster.RoleOwner, c.App)
}

func (c UpdateProject) authorize(p permission) error {
	if c.Protected != nil || c.Title != nil {
		return p.needProject(cluster.RoleOperator, c.Name)
	}
	return p.needAllServices(c.Name)
}

func (c SetProjectRole) authorize(p permission) error {
	return p.needProject(cluster.RoleOwner, c.Project)
}

func (c DestroyProject) authorize(p permission) error {
	return p.needProject(cluster.RoleOperator, c.Name)
}

// The variables of a destroyed project may belong to another team.
func (c ChangeProjectConfig) authorize(p permission) error {
	if c.Restore != "" {
		return p.need(cluster.RoleOperator, "")
	}
	return p.needProject(cluster.RoleDeveloper, c.Project)
}

// needAllServices requires the developer role in a project, or in each of its apps.
func (p permission) needAllServices(project cluster.ProjectName) error {
	denied := p.needProject(cluster.RoleDeveloper, project)
	if denied == nil {
		return nil
	}
	members := p.state.Members(project)
	if len(members) == 0 {
		return refusedAs(p.needDeveloper(""), "project %s cannot be created", project)
	}
	for _, service := range slices.Sorted(maps.Keys(members)) {
		if err := p.needDeveloper(members[service].Name); err != nil {
			return err
		}
	}
	return nil
}

// The apps of a project share links, volumes and secrets, so a change of one needs the role in all.
func (c JoinProject) authorize(p permission) error {
	if c.Create {
		return p.needNewService(c.Member.Name, c.App)
	}
	if err := cmp.Or(p.needDeveloper(c.App), p.needAllServices(c.Member.Name)); err != nil {
		return err
	}
	app := p.state.LookupApp(c.App)
	if project, _ := p.state.Project(c.Member.Name); project.Kept && app != nil && app.Project == nil {
		return cmp.Or(AdoptApps{Project: project.Name, Apps: []cluster.AppName{c.App}}.authorize(p), c.authorizeLinks(p))
	}
	return c.authorizeLinks(p)
}

func (c JoinProject) authorizeLinks(p permission) error {
	for _, to := range slices.Concat(c.Links, slices.Sorted(maps.Keys(c.Variables))) {
		if KeepsLink(p.state.LookupApp(c.App), to, c.Variables[to]) {
			continue
		}
		if err := (LinkApp{App: c.App, To: to}).authorize(p); err != nil {
			return err
		}
	}
	return nil
}

// KeepsLink reports whether a file's link gives an app nothing new, and so needs no role in its target. app may be nil, and
// variable is "" if the link sets none.
func KeepsLink(app *cluster.App, to cluster.AppName, variable string) bool {
	l, exists := cmp.Or(app, &cluster.App{}).LinkTo(to)
	return exists && (variable == "" || slices.Contains(app.VariablesOf(l), variable))
}

func (c CreateService) authorize(p permission) error {
	switch {
	case c.Project != nil:
		return p.needNewService(c.Project.Name, c.Name)
	case c.AdoptedBy != "":
		return p.needNewService(c.AdoptedBy, c.Name)
	}
	return p.needDeveloper("")
}

func (c CreateApp) authorize(p permission) error {
	if c.Project != "" {
		return p.needNewService(c.Project, c.Name)
	}
	return p.needDeveloper("")
}

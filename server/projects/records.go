package projects

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// records implements api.ProjectRecordService and api.ProjectAccessService.
type records struct{ *Manager }

func (r records) Projects(ctx context.Context) ([]api.ProjectSummary, error) {
	apps, err := r.services.AppLists.AppSummaries(ctx, api.AppQuery{})
	if err != nil {
		return nil, err
	}
	return summarize(r.Store.State(), rest.ActorFrom(ctx), apps.Items), nil
}

// summarize returns the projects in which actor has a role, and those of apps.
func summarize(st *cluster.State, actor rest.Actor, apps []api.AppSummary) []api.ProjectSummary {
	services := map[cluster.ProjectName][]api.ServiceSummary{}
	for p := range st.Projects() {
		if p.Kept && actor.RoleIn(*p) >= cluster.RoleViewer {
			services[p.Name] = []api.ServiceSummary{}
		}
	}
	for _, a := range apps {
		if app := st.LookupApp(a.Name); app != nil && app.Project != nil && !app.Destroying {
			services[app.Project.Name] = append(services[app.Project.Name], api.ServiceSummary{Service: app.Project.Service, App: a})
		}
	}
	worstFirst := []api.AppHealth{api.AppFailing, api.AppDegraded, api.AppChanging, api.AppHealthy, api.AppOff}
	all := []api.ProjectSummary{}
	for _, name := range slices.Sorted(maps.Keys(services)) {
		p, _ := st.Project(name)
		s := api.ProjectSummary{Name: name, ID: p.ID, Title: p.Title, Parent: p.Parent, Review: p.Review, Cloning: p.Cloning,
			Protected: p.Protected, Template: p.Template, Health: api.AppOff, Services: services[name]}
		if p.Source != nil && actor.RoleIn(p) >= cluster.RoleViewer {
			s.Repository, s.Held = p.Source.URL, p.Source.Last != nil && p.Source.Last.State == cluster.CommitHeld
		}
		slices.SortFunc(s.Services, func(a, b api.ServiceSummary) int { return cmp.Compare(a.Service, b.Service) })
		for _, service := range s.Services {
			if slices.Index(worstFirst, service.App.Health) < slices.Index(worstFirst, s.Health) {
				s.Health = service.App.Health
			}
		}
		all = append(all, s)
	}
	return all
}

func (r records) Project(ctx context.Context, name cluster.ProjectName) (*api.ProjectInfo, error) {
	all, err := r.Projects(ctx)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(all, func(s api.ProjectSummary) bool { return s.Name == name })
	if i < 0 {
		_, _, err := r.FindProject(ctx, name, cluster.RoleViewer)
		return nil, cmp.Or[error](err, cluster.NotFound("project", "no project %s", name))
	}
	st := r.Store.State()
	p, _ := st.Project(name)
	info := &api.ProjectInfo{ProjectSummary: all[i], Role: rest.ActorFrom(ctx).RoleIn(p), Apps: []api.AppInfo{}, HasFile: p.File.Box != nil}
	info.GitURL, info.HasCommits = r.GitURL(name.Repository()), p.Repository != nil && len(p.Repository.Refs) > 0
	info.Family = slices.DeleteFunc(all, func(s api.ProjectSummary) bool { return cmp.Or(s.Parent, s.Name) != p.Root() })
	if info.Role >= cluster.RoleViewer {
		info.Notes, info.HasFormerConfig = p.Notes, p.FormerConfigs != nil
		info.Fixes = commandsInNotes(st, p)
	}
	return info, r.addApps(ctx, st, p, info)
}

// addApps completes info with the apps that the caller may see.
func (r records) addApps(ctx context.Context, st *cluster.State, p cluster.Project, info *api.ProjectInfo) error {
	members, q := st.MembersInOrder(p.Name), api.AppQuery{}
	for _, app := range members {
		q.Names = append(q.Names, string(app.Name))
	}
	if len(members) == 0 {
		return nil
	}
	page, err := r.services.AppLists.ListApps(ctx, q)
	if err != nil {
		return err
	}
	halted := st.HaltedAt(p)
	for _, app := range members {
		i := slices.IndexFunc(page.Items, func(a api.AppInfo) bool { return a.Name == app.Name })
		if i < 0 {
			continue
		}
		info.Apps = append(info.Apps, page.Items[i])
		if app == halted {
			info.HaltedAt = app.Name
		}
		for v := range st.VolumesOf(app.Name) {
			if !v.Destroyed && !st.IsLeftover(v) {
				info.Volumes = append(info.Volumes, *v)
			}
		}
		for d := range st.DomainsOf(app.Name) {
			info.Domains = append(info.Domains, *d)
		}
	}
	return nil
}

func (r records) CreateProject(ctx context.Context, in api.CreateProject) (*api.ProjectInfo, error) {
	if err := checkNames(in.Name, in.Adopt...); err != nil {
		return nil, err
	}
	if _, err := r.Store.Propose(ctx, command.CreateProject{By: r.By(ctx), Name: in.Name, Adopt: in.Adopt}); err != nil {
		return nil, err
	}
	return r.Project(ctx, in.Name)
}

func checkNames(project cluster.ProjectName, apps ...cluster.AppName) error {
	errs := []error{project.Validate()}
	for _, app := range apps {
		errs = append(errs, app.Validate())
	}
	return cmp.Or(errs...)
}

func (r records) UpdateProject(ctx context.Context, name cluster.ProjectName, in api.UpdateProject) (*api.ProjectInfo, error) {
	st, p, err := r.FindProject(ctx, name, cluster.RoleDeveloper)
	if err != nil {
		return nil, err
	}
	if err := checkNames(name, in.Add...); err != nil {
		return nil, err
	}
	var changes []command.Command
	if in.Protected != nil {
		changes = append(changes, command.UpdateProject{By: r.By(ctx), Name: name, Protected: in.Protected})
	}
	if in.Title != nil {
		changes = append(changes, command.UpdateProject{By: r.By(ctx), Name: name, Title: in.Title})
	}
	if len(in.Add) > 0 {
		changes = append(changes, command.AdoptApps{By: r.By(ctx), Project: name, Apps: in.Add})
	}
	if in.Remove != "" {
		if app := st.LookupApp(in.Remove); app == nil || app.Project == nil || app.Project.Name != name {
			return nil, cluster.NotFound("project", "project %s has no app %s", name, cluster.Quote(string(in.Remove))).
				WithFix("list its apps", "paas projects info %s", name)
		}
		changes = append(changes, command.LeaveProject{By: r.By(ctx), App: in.Remove})
	}
	if in.RestoreConfig {
		if p.FormerConfigs == nil {
			return nil, command.NoFormerConfig(name)
		}
		changes = append(changes, command.ChangeProjectConfig{By: r.By(ctx), Project: name, Restore: p.FormerConfigs[len(p.FormerConfigs)-1].Project})
	}
	if len(changes) != 1 {
		return nil, cluster.Invalid("project", "project %s was not changed", name).
			Because("exactly one of protected, title, add, remove and restore_config is required")
	}
	if _, err := r.Store.Propose(ctx, changes[0]); err != nil {
		return nil, err
	}
	return r.Project(ctx, name)
}

func (r records) DestroyProject(ctx context.Context, name, confirm cluster.ProjectName, data bool) error {
	st, _, err := r.FindProject(ctx, name, cluster.RoleOperator)
	if err != nil {
		return err
	}
	if confirm != name {
		return cluster.Invalid("confirm", "project %s was not destroyed", name).Because("the confirmation does not match its name").
			WithFix("repeat the name", "paas projects destroy %s --confirm %s", name, name)
	}
	if _, err := releaseplan.Simulate(st, command.DestroyProject{By: r.By(ctx), Name: name, Data: data}); err != nil {
		return err
	}
	members := st.MembersInOrder(name)
	for _, app := range members {
		if app.Service != nil {
			r.config.SaveLast(ctx, app.Name)
		}
	}
	if _, err := r.Store.Propose(ctx, command.DestroyProject{By: r.By(ctx), Name: name, Data: data}); err != nil {
		return err
	}
	err = r.Until(ctx, func(st *cluster.State) (bool, error) {
		return !slices.ContainsFunc(members, func(a *cluster.App) bool { return st.BornOf(a.Name) == a.Born() }), nil
	})
	if err == nil && data {
		r.awaitRemoval(ctx, members)
	}
	return err
}

// removalTime limits the wait for nodes to delete volumes. A node that is down does so when it returns.
const removalTime = 15 * time.Second

// awaitRemoval waits until the destroyed volumes of apps are gone, so that the next command can use their names.
func (r records) awaitRemoval(ctx context.Context, apps []*cluster.App) {
	ctx, cancel := context.WithTimeout(ctx, removalTime)
	defer cancel()
	_ = r.Until(ctx, func(st *cluster.State) (bool, error) { // the project is destroyed either way
		return !slices.ContainsFunc(apps, func(a *cluster.App) bool {
			return slices.ContainsFunc(slices.Collect(st.VolumesOf(a.Name)), func(v *cluster.Volume) bool { return v.Destroyed })
		}), nil
	})
}

func (r records) ProjectAccess(ctx context.Context, name cluster.ProjectName) ([]api.Access, error) {
	st, p, err := r.FindProject(ctx, name, cluster.RoleViewer)
	if err != nil {
		return nil, err
	}
	all := []api.Access{}
	for u := range st.Users() {
		if a := accessOf(st, u, p); a.Role > cluster.RoleNone {
			all = append(all, a)
		}
	}
	return all, nil
}

func accessOf(st *cluster.State, u *cluster.User, p cluster.Project) api.Access {
	a := api.Access{User: u.Name, Name: cmp.Or(u.FullName, string(u.Name)), Role: max(u.Role, st.RoleInProject(u.Name, p))}
	switch a.Role {
	case u.Role:
		a.Everywhere = true
	case p.Roles[u.Name]:
		a.Project = p.Name
	default:
		a.Project = p.Parent
	}
	return a
}

func (r records) SetProjectAccess(
	ctx context.Context, name cluster.ProjectName, user cluster.UserName, in api.SetAccess,
) (*api.Access, error) {
	if in.Role == cluster.RoleNone {
		return nil, cluster.Invalid("role", "access to the project was not changed").Because("no role was given").
			WithFix("to remove access", "paas access remove NAME -p PROJECT")
	}
	if err := r.setRole(ctx, name, user, in.Role); err != nil {
		return nil, err
	}
	st := r.Store.State()
	p, _ := st.Project(name)
	u, err := st.User(user)
	if err != nil {
		return nil, err
	}
	return new(accessOf(st, u, p)), nil
}

func (r records) RemoveProjectAccess(ctx context.Context, name cluster.ProjectName, user cluster.UserName) error {
	return r.setRole(ctx, name, user, cluster.RoleNone)
}

func (r records) setRole(ctx context.Context, name cluster.ProjectName, user cluster.UserName, role cluster.Role) error {
	if err := cmp.Or(name.Validate(), user.Validate()); err != nil {
		return err
	}
	_, err := r.Store.Propose(ctx, command.SetProjectRole{By: r.By(ctx), Project: name, User: user, Role: role})
	return err
}

// commandsInNotes returns the commands that read a variable of one of p's apps, or link to one, and that a note offers.
// The notes are the words of a template's author.
func commandsInNotes(st *cluster.State, p cluster.Project) (found cluster.Fixes) {
	if len(p.Notes) == 0 {
		return nil
	}
	for _, app := range st.MembersInOrder(p.Name) {
		found = append(found, cluster.NewFix("", "paas links add APP %s", app.Name), cluster.NewFix("", "paas link APP %s", app.Name))
		for _, key := range slices.Sorted(maps.Keys(app.Config)) {
			found = append(found, cluster.NewFix("", "paas config get %s -a %s", key, app.Name))
		}
	}
	return slices.DeleteFunc(found, func(f cluster.Fix) bool {
		return !slices.ContainsFunc(p.Notes, func(note string) bool { return strings.HasSuffix(note, f.String()) })
	})
}

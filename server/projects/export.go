package projects

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/services"
)

// exportedProject is the name of the project that an export of apps without one proposes.
const exportedProject = "apps"

func (m *Manager) ExportProject(ctx context.Context, name cluster.ProjectName, names []cluster.AppName) (*api.ProjectExport, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	out := &api.ProjectExport{}
	actor := rest.ActorFrom(ctx)
	apps, err := selectApps(st, actor, name, names, out)
	if err != nil {
		return nil, err
	}
	serviceOf := map[cluster.AppName]string{}
	for _, app := range apps {
		if err := cmp.Or(actor.Need(cluster.RoleViewer, app.Name), app.NoChild("nothing was exported")); err != nil {
			return nil, err
		}
		serviceOf[app.Name] = string(app.Name)
		if app.Project != nil {
			serviceOf[app.Name] = app.Project.Service
		}
	}
	for _, app := range apps {
		service := exportApp(st, app, serviceOf)
		out.Project.Services = append(out.Project.Services, service)
		if omitted := omittedSettings(st, app, service); len(omitted) > 0 {
			out.Notes = append(out.Notes, fmt.Sprintf("%s: not exported, and kept by apply: %s", app.Name, strings.Join(omitted, ", ")))
		}
	}
	exportNetworks(apps, out.Project.Services)
	return out, nil
}

// selectApps returns the apps of an export and sets its name. A project is exported whole, because its services share
// volumes and links.
func selectApps(
	st *cluster.State, actor rest.Actor, name cluster.ProjectName, names []cluster.AppName, out *api.ProjectExport,
) (apps []*cluster.App, err error) {
	var others []cluster.ProjectName
	if len(names) == 0 && name == "" {
		if names, others = visibleApps(st, actor); len(names) == 0 && len(others) == 1 {
			name, others = others[0], nil
		}
	}
	for _, n := range sorted(names) {
		app, err := st.App(n)
		if err = cmp.Or(actor.Need(cluster.RoleViewer, n), err); err != nil {
			return nil, err
		}
		if app.Project == nil {
			apps = append(apps, app)
		} else if name = cmp.Or(name, app.Project.Name); name != app.Project.Name {
			return nil, cluster.Invalid("project", "nothing was exported").
				Because("%s belongs to project %s, and a file holds one project", n, app.Project.Name).
				WithFix("export that project", "paas export -p %s", app.Project.Name)
		}
	}
	for _, other := range others {
		out.Notes = append(out.Notes, fmt.Sprintf("project %s has its own file: paas export -p %[1]s", other))
	}
	out.Project.Name = name
	if name == "" {
		out.Project.Name = exportedProject
		for n := 2; len(st.Members(out.Project.Name)) > 0; n++ {
			out.Project.Name = cluster.ProjectName(fmt.Sprint(exportedProject, n))
		}
	}
	apps = slices.AppendSeq(apps, maps.Values(st.Members(out.Project.Name)))
	if len(apps) == 0 {
		return nil, cluster.NotFound("project", "there is nothing to export").
			Because("%s", cmp.Or(strings.Join(out.Notes, "; "), "no app matches")).WithFix("list the apps", "paas apps")
	}
	slices.SortFunc(apps, func(a, b *cluster.App) int { return cmp.Compare(a.Name, b.Name) })
	return apps, out.Project.Name.Validate()
}

// visibleApps returns the apps that are in no project, and the projects of the others.
func visibleApps(st *cluster.State, actor rest.Actor) (names []cluster.AppName, projects []cluster.ProjectName) {
	for app := range st.Apps() {
		switch {
		case app.Child != nil || app.Destroying || !actor.May(cluster.RoleViewer, app.Name):
		case app.Project != nil:
			projects = append(projects, app.Project.Name)
		default:
			names = append(names, app.Name)
		}
	}
	return names, sorted(projects)
}

func exportApp(st *cluster.State, app *cluster.App, serviceOf map[cluster.AppName]string) api.ProjectService {
	s := api.ProjectService{Name: serviceOf[app.Name], App: app.Name, Adopt: true, Ports: app.Ports}
	if app.Project != nil {
		s.Aliases, s.DependsOn = app.Project.Aliases, app.Project.DependsOn
	}
	current, _ := st.Release(app.Name, app.Current) // nil before the first release
	if db := app.Service; db != nil {
		s.Database = &api.ServiceDatabase{Kind: db.Kind, Version: db.Version, Cache: db.Cache, Extensions: db.Extensions, Standby: standbyOf(app)}
		if settings := db.AllSettings(); len(settings) > 0 {
			s.Database.Settings = settings
		}
		if v, err := st.Volume(app.Name, db.Volume()); err == nil {
			s.Database.Disk = v.Location.Disk
		}
		if current != nil {
			plan := services.PlanOf(*db, current)
			s.Database.Plan, s.Database.CPUMilli = plan.Name, plan.CPUMilli
		}
		return s
	}
	exportRelease(app, current, &s)
	s.Env = map[string]cluster.Redacted{}
	for key := range app.Config {
		s.Env[key] = ""
	}
	for _, l := range app.Links {
		_, set := app.Config[l.Variable]
		if _, member := serviceOf[l.To]; set {
			delete(s.Env, l.Variable)
			s.Links = append(s.Links, api.ServiceLink{To: cmp.Or(serviceOf[l.To], string(l.To)), Variable: l.Variable})
		} else if !member || app.Project == nil {
			s.Links = append(s.Links, api.ServiceLink{To: cmp.Or(serviceOf[l.To], string(l.To))})
		}
	}
	s.Domains, s.Paths = exportDomains(st, app.Name, serviceOf)
	var types []cluster.ProcessType
	for v := range st.VolumesOf(app.Name) {
		types = append(types, v.Process)
	}
	for _, m := range mounted(st, app, slices.DeleteFunc(types, func(t cluster.ProcessType) bool { return t == "" })...) {
		v, _ := st.Volume(m.Owner, m.Volume) // it is mounted
		s.Mounts = append(s.Mounts,
			api.ServiceMount{Volume: m.Volume, Path: m.Path, Process: m.Process, Owner: serviceOf[m.Owner], Location: v.Location})
	}
	return s
}

// exportDomains lists an app's domains and paths. A path on the default domain of an exported app names its service.
func exportDomains(
	st *cluster.State, app cluster.AppName, serviceOf map[cluster.AppName]string,
) (domains []api.AddDomain, paths []api.ServicePath) {
	for d := range st.DomainsOf(app) {
		if d.Path == "" {
			domains = append(domains, api.DomainRequest(d))
			continue
		}
		path := api.ServicePath{AddDomain: api.DomainRequest(d)}
		if owner := st.DefaultDomainOwner(d.Host); owner != nil && serviceOf[owner.Name] != "" {
			path.Host, path.Service = "", serviceOf[owner.Name]
		}
		paths = append(paths, path)
	}
	return domains, paths
}

// exportRelease describes the processes of an app. It declares them unless the app's source does.
func exportRelease(app *cluster.App, r *cluster.Release, s *api.ProjectService) {
	if r == nil {
		return
	}
	s.Replicas, s.Autoscale = map[cluster.ProcessType]int{}, map[cluster.ProcessType]cluster.Autoscale{}
	for t, p := range r.Processes {
		if policy, autoscaled := app.Autoscale[t]; autoscaled && p.Autoscale == nil {
			s.Autoscale[t] = policy
		} else if !autoscaled && t != cluster.ProcessRelease && p.Job == nil {
			s.Replicas[t] = app.Scaled(t)
		}
	}
	if r.Declaration == nil && (r.Prebuilt == "" || app.Source != nil) {
		return
	}
	d := *cmp.Or(r.Declaration, &cluster.Declaration{})
	d.Processes, d.Rollout = maps.Clone(r.Processes), r.Rollout
	maps.DeleteFunc(d.Processes, func(_ cluster.ProcessType, p cluster.Process) bool { return p.ManualJob() != nil })
	s.Image, s.Declaration = r.Prebuilt, &d
	for _, f := range r.Files {
		s.Files = append(s.Files, api.ServiceFile{Path: f.Path, Mode: f.Mode, UID: f.UID, GID: f.GID})
	}
}

// exportNetworks puts the services of a project into one network if all of them are linked. Otherwise it states each
// link.
func exportNetworks(apps []*cluster.App, all []api.ProjectService) {
	complete := true
	for i, from := range apps {
		for j, to := range apps {
			_, linked := from.LinkTo(to.Name)
			needed := i != j && from.Service == nil && !(&service{ProjectService: all[j]}).isJob()
			complete = complete && (!from.SameProject(to) || linked == needed)
		}
	}
	for i, from := range apps {
		if from.Project != nil && complete {
			all[i].Networks = []string{"default"}
		}
		for j, to := range apps {
			stated := slices.ContainsFunc(all[i].Links, func(l api.ServiceLink) bool { return l.To == all[j].Name })
			if _, linked := from.LinkTo(to.Name); linked && !stated && (!complete || !from.SameProject(to)) {
				all[i].Links = append(all[i].Links, api.ServiceLink{To: all[j].Name})
			}
		}
	}
}

// omittedSettings names the settings of an app for which the file has no key.
func omittedSettings(st *cluster.State, app *cluster.App, s api.ProjectService) (names []string) {
	traffic := st.CommandTraffic(app)
	adjusted := s.Declaration == nil &&
		slices.ContainsFunc(slices.Collect(maps.Values(st.ManualSettingsOf(app))), func(m cluster.ManualSettings) bool { return m.Job == nil })
	detached := slices.ContainsFunc(slices.Collect(st.VolumesOf(app.Name)), func(v *cluster.Volume) bool { return !v.Attached() })
	jobs := slices.ContainsFunc(slices.Collect(maps.Values(st.ManualSettingsOf(app))), func(m cluster.ManualSettings) bool { return m.Job != nil })
	for name, set := range map[string]bool{"cron jobs of paas jobs set": jobs, "sizes and health checks of paas ps": adjusted,
		"traffic rules": !traffic.Empty(), "maintenance mode": app.Maintenance != nil,
		"Git source": app.Source != nil, "review apps": app.Reviews != nil, "stopped processes": len(app.Stopped) > 0,
		"build settings": app.BuildSettings != nil, "update policy": app.OwnUpdates().Settings.Policy.Checks(),
		"build folder": app.Folder != "", "deploy branch": app.DeployBranch != "", "detached volumes": detached && app.Service == nil} {
		if set {
			names = append(names, name)
		}
	}
	return sorted(names)
}

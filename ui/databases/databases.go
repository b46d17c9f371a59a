package databases

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/api/paging"
	"paas/cluster"
	"paas/services"
	"paas/ui/health"
	"paas/ui/web"
)

type listPage struct {
	Rows  []row
	Pager web.Pager
	// Deleted are the databases that are gone, and whose volumes or backups may remain.
	Deleted []cluster.AppName
}

type row struct {
	App    *api.AppInfo
	Health health.Summary
	Plan   string
	Linked []cluster.AppName
}

// linkedTo returns the apps that are linked to each app or database.
func linkedTo(all []api.AppInfo) map[cluster.AppName][]cluster.AppName {
	linked := map[cluster.AppName][]cluster.AppName{}
	for i := range all {
		for _, l := range all[i].Links {
			linked[l.To] = append(linked[l.To], all[i].Name)
		}
	}
	return linked
}

func showList(ctx context.Context, v *web.Visit) (*web.View, error) {
	databases, err := v.API.ListApps(ctx, api.AppQuery{Query: v.Paging(), Kind: "database"})
	if err != nil {
		return nil, err
	}
	p := &listPage{Pager: web.PagerOf(v, "databases", databases)}
	page := v.ClusterView("databases", "Databases", "/databases").With("paas databases", p)
	for i := range databases.Items {
		page.Watch = append(page.Watch, string(databases.Items[i].Name))
	}
	var users paging.Page[api.AppInfo]
	if len(databases.Items) > 0 {
		if users, err = v.API.ListApps(ctx, api.AppQuery{LinkedTo: page.Watch}); err != nil {
			return nil, err
		}
	}
	linked := linkedTo(users.Items)
	for i := range databases.Items {
		a := &databases.Items[i]
		p.Rows = append(p.Rows, row{a, health.Of(a), planOf(a).Name, linked[a.Name]})
	}
	volumes, err := v.API.ListVolumes(ctx, api.VolumeQuery{AppGone: true})
	for _, x := range volumes.Items {
		p.Deleted = append(p.Deleted, x.App)
	}
	p.Deleted = slices.Compact(p.Deleted)
	return page, err
}

// planOf returns the plan of a database, or the zero Plan before its first release.
func planOf(a *api.AppInfo) services.Plan {
	if a.Release == nil {
		return services.Plan{}
	}
	return services.PlanOf(*a.Service, a.Release)
}

// database returns the app in the URL, which must be a database.
func database(ctx context.Context, v *web.Visit) (*api.AppInfo, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	return a, a.IsService()
}

type newPage struct {
	// Engines are "KIND VERSION", with the default version of each kind first.
	Engines    []string
	Extensions []string
	Plans      []services.Plan
	Apps       []cluster.AppName
	Disks      []web.Disk
	// App is the app to link at first.
	App  cluster.AppName
	Name string
}

func showNew(ctx context.Context, v *web.Visit) (*web.View, error) {
	all, err := v.AppSummaries(ctx, api.AppQuery{Kind: "app"})
	if err != nil {
		return nil, err
	}
	if project := v.ProjectName(); project != "" {
		all = slices.DeleteFunc(all, func(a api.AppSummary) bool { return a.Project != project })
	}
	p := &newPage{Plans: services.AllPlans(), Apps: linkable(v, all), App: cluster.AppName(v.Request.URL.Query().Get("app")),
		Disks: v.OfferedDisks(ctx)}
	if p.App != "" {
		p.Name = string(p.App) + "-db"
	}
	for _, kind := range services.Kinds() {
		recipe, err := services.Find(kind)
		if err != nil {
			return nil, err
		}
		for _, version := range recipe.Versions {
			p.Engines = append(p.Engines, kind+" "+version)
		}
		p.Extensions = append(p.Extensions, slices.Sorted(maps.Keys(recipe.Extensions))...)
	}
	slices.SortStableFunc(p.Engines, func(a, b string) int { // the most common kind first
		rank := func(engine string) int { return -strings.Index(engine, "postgres") }
		return cmp.Compare(rank(a), rank(b))
	})
	page, err := v.NewView(ctx, "database-new", "New database", "/databases")
	if err != nil {
		return nil, err
	}
	return page.With("paas databases create postgres NAME", p), nil
}

// linkable returns the apps that the user may link to a database.
func linkable(v *web.Visit, all []api.AppSummary) (names []cluster.AppName) {
	for i := range all {
		if a := &all[i]; a.Service == nil && v.May("link", a.Name) {
			names = append(names, a.Name)
		}
	}
	return names
}

func create(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	in := api.CreateService{Name: v.NewAppName(f.Text("name")), InProject: v.ProjectName(), Plan: f.Text("plan"),
		Standby: f.Text("standby") != "",
		Sync:    f.Text("standby") == api.StandbySync, Cache: f.Checked("cache"), Reuse: f.Checked("reuse"),
		Extensions: v.Request.PostForm["extension"]}
	in.Kind, in.Version, _ = strings.Cut(f.Text("engine"), " ")
	in.Node, in.Disk = v.ChosenDisk()
	if in.Name == "" && in.InProject != "" {
		taken, err := v.TakenNames(ctx)
		if err != nil {
			return "", err
		}
		in.Name = services.NameFor(cluster.AppName(cluster.Slug(string(in.InProject))), in.Kind, taken)
	}
	steps := []api.TaskStep{{Database: &in}}
	for _, app := range v.Request.PostForm["app"] {
		if app != "" {
			steps = append(steps, api.TaskStep{App: cluster.AppName(app), Link: &api.CreateLink{To: in.Name}})
		}
	}
	return v.StartTask(ctx, nil, steps...)
}

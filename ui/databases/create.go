package databases

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/services"
	"paas/ui/web"
)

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
		taken, err := v.TakenNames(ctx)
		if err != nil {
			return nil, err
		}
		p.Name = string(services.NameFor(p.App, "postgres", taken))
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
	links, err := linkSteps(ctx, v, &in)
	if err != nil {
		return "", err
	}
	var notes []string
	for _, step := range links {
		notes = append(notes, fmt.Sprintf("%s has the URL of %s in %s.", step.App, in.Name, step.Link.Variable))
	}
	return v.StartTask(ctx, notes, append([]api.TaskStep{{Database: &in}}, links...)...)
}

// linkSteps returns the steps that link the chosen apps to the new database in, and makes that join their project.
func linkSteps(ctx context.Context, v *web.Visit, in *api.CreateService) (steps []api.TaskStep, err error) {
	wanted := v.Form().Text("variable")
	for _, name := range v.Request.PostForm["app"] {
		if name == "" {
			continue
		}
		app, err := v.API.App(ctx, cluster.AppName(name))
		if err != nil {
			return nil, err
		}
		variable, err := variableFor(&app.App, in, wanted)
		if err != nil {
			return nil, err
		}
		if in.InProject == "" && app.Project != nil {
			project, err := v.API.Project(ctx, app.Project.Name)
			if err != nil {
				return nil, err
			}
			if project.Review == nil { // a review environment is temporary
				in.InProject = project.Name
			}
		}
		steps = append(steps, api.TaskStep{App: app.Name, Link: &api.CreateLink{To: in.Name, Variable: variable}})
	}
	if wanted != "" && steps == nil {
		return nil, cluster.Invalid("link", "no database was created").Because("no app is chosen to get %s", cluster.Quote(wanted)).
			WithHint("choose an app to link, or leave the variable field empty")
	}
	return steps, nil
}

// variableFor returns the variable in which app gets the URL of a new database. Unless one is wanted, that is the usual one
// of the engine or, if the app uses it, one that is named after the database.
func variableFor(app *cluster.App, in *api.CreateService, wanted string) (string, error) {
	recipe, err := services.Find(in.Kind)
	if err != nil {
		return "", err
	}
	if err := in.Name.Validate(); err != nil {
		return "", err
	}
	variable := cmp.Or(wanted, recipe.Variable)
	if wanted == "" && app.CheckFreeVariable(variable, in.Name) != nil {
		variable = strings.ToUpper(strings.ReplaceAll(string(in.Name), "-", "_")) + "_URL"
		if cluster.ValidateConfigKey(variable) != nil { // it starts with a digit or with PAAS_
			variable = "DB_" + variable
		}
	}
	if refused := app.CheckFreeVariable(variable, in.Name); refused != nil {
		return "", refused.WithHint("enter another name in the variable field")
	}
	return variable, cluster.ValidateConfigKey(variable)
}

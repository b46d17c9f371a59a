package mcp

import (
	"context"
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/services"
)

type createArguments struct {
	inApp
	Database string `json:"database,omitempty" jsonschema:"postgres, mysql, mariadb, mongodb or valkey"`
}

// create skips what exists already, so that an agent can repeat it.
func (s *server) create(ctx context.Context, in createArguments) (any, error) {
	name, err := s.appOf(in.inApp)
	if err != nil {
		return nil, err
	}
	var recipe *services.Recipe
	if in.Database != "" {
		if recipe, err = services.Find(in.Database); err != nil {
			return nil, err
		}
	}
	return s.perform(ctx, []cluster.AppName{name}, func(ctx context.Context, op *operation) error {
		app, err := s.client.App(ctx, name)
		if cluster.KindOf(err) == cluster.KindNotFound {
			app, err = s.client.CreateApp(ctx, api.CreateApp{Name: name})
		}
		if err != nil {
			return err
		}
		next := "call deploy"
		if recipe != nil {
			outside, err := s.addDatabase(ctx, app, recipe.Kind)
			if err != nil {
				return err
			}
			next = "the variable " + recipe.Variable + " has the URL of the database; " + next
			if outside != "" {
				next += fmt.Sprintf("; this token cannot add the database to the app's project, so ask the user to run "+
					"paas projects add %s %s", app.Project.Name, outside)
			}
		}
		op.update(func(o *outcome) { o.URL, o.Next = app.URL, next })
		return nil
	})
}

// addDatabase creates a database for an app in its project, unless the app is linked to one of the kind. If the token may
// create one only outside of the project, as that of an agent, addDatabase does that, and returns its name.
func (s *server) addDatabase(ctx context.Context, app *api.AppInfo, kind string) (outside cluster.AppName, err error) {
	all, err := s.client.Apps(ctx)
	if err != nil || slices.ContainsFunc(all, func(o api.AppInfo) bool {
		_, linked := app.LinkTo(o.Name)
		return linked && o.Service != nil && o.Service.Kind == kind
	}) {
		return "", err
	}
	taken := func(name cluster.AppName) bool {
		return slices.ContainsFunc(all, func(o api.AppInfo) bool { return o.Name == name })
	}
	in := api.CreateService{Name: services.NameFor(app.Name, kind, taken), Kind: kind, For: app.Name}
	if app.Project != nil && !app.InReviewEnvironment { // a review environment is temporary
		in.InProject = app.Project.Name
	}
	_, err = s.client.CreateService(ctx, in, nil)
	if in.InProject != "" && cluster.KindOf(err) == cluster.KindForbidden {
		outside, in.InProject = in.Name, ""
		_, err = s.client.CreateService(ctx, in, nil)
	}
	return outside, err
}

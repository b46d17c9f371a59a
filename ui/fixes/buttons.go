package fixes

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/services"
	"paas/ui/advice"
	"paas/ui/humanize"
	"paas/ui/web"
)

// Offer is the data of the template "fixes".
type Offer struct {
	// Log has the last lines of the replica that failed. The leader has them before the log store does.
	Log     []string
	Buttons []Button
	// Problem is the reason why the diagnosis failed. The rest of the page works without it.
	Problem string
}

// Button posts Fields to Address, or links to it if there are none.
type Button struct {
	Title, Address string
	Fields         map[string]string
}

// For returns the fixes of the build or deployment with an ID, the likeliest first. One of them leads to its log. For returns
// none unless the ID is the app's newest, has failed, and the user may deploy.
func For(ctx context.Context, v *web.Visit, app cluster.AppName, id string) (o Offer) {
	if !v.May("diagnose", app) {
		return o
	}
	d, err := v.API.Diagnose(ctx, app)
	if web.IgnoreNotFound(err) != nil { // a task can outlive its app
		return Offer{Problem: humanize.Sentence(err)}
	}
	if err != nil || id != cmp.Or(string(d.Deployment), string(d.Build)) {
		return o
	}
	o.Log = d.Log
	if !slices.ContainsFunc(d.Fixes, func(f api.Fix) bool { return f.Kind == api.FixLog }) {
		d.Fixes = append(d.Fixes, api.Fix{Kind: api.FixLog})
	}
	for _, f := range d.Fixes {
		b := Button{Title: f.Title, Address: "/apps/" + string(app)}
		switch {
		case f.Kind == api.FixDatabase && !v.May("create-service", ""):
			continue
		case f.Kind == api.FixLog:
			b.Title, b.Address = "View log", b.Address+"/deploys/"+id+"#cause"
		case f.Kind == api.FixVariables:
			b.Address += "/retry"
		case f.Kind == api.FixSettings:
			b.Address += "/build"
		default:
			b.Address, b.Fields = b.Address+"/fix", map[string]string{"release": fmt.Sprint(int(d.Release)), "title": f.Title}
		}
		o.Buttons = append(o.Buttons, b)
	}
	return o
}

// InCode returns the fix of an app's last deployment that no button offers, because it changes the code. a may be nil.
func InCode(a *api.AppInfo) cluster.Fixes {
	if a == nil || a.Last == nil || a.Last.Failure == nil || a.Last.Failure.Symptom.ClosedPort == 0 {
		return nil
	}
	return cluster.Fixes{{Text: a.Last.Failure.Symptom.PortAdvice()}}
}

// diagnose returns the app in the URL with its diagnosis. It fails if a submitted form is about another release, so that
// an old page cannot bring old code back.
func diagnose(ctx context.Context, v *web.Visit) (*api.AppInfo, *api.Diagnosis, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, nil, err
	}
	d, err := v.API.Diagnose(ctx, a.Name)
	if f := v.Form(); err == nil && (d.Build == "" && d.Release == 0 || f.Text("release") != "" && f.Int("release", "Release") != int(d.Release)) {
		err = errOutdated
	}
	return a, d, err
}

// retryOf returns the request that deploys the release of a diagnosis again.
func retryOf(a *api.AppInfo, d *api.Diagnosis) *api.Rollback {
	if a.Last == nil || a.Last.ID != d.Deployment { // it has failed after the app was read
		return &api.Rollback{To: d.Release, Again: true}
	}
	return new(api.Retry(a.Last, a.Current))
}

var errOutdated = cluster.Conflict("release_not_failed", "there is nothing to retry").
	Because("the app has changed since that failure").WithHint("see the Deployments page")

// applyFix carries out a fix that needs no input.
func applyFix(ctx context.Context, v *web.Visit) (string, error) {
	a, d, err := diagnose(ctx, v)
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(d.Fixes, func(f api.Fix) bool { return f.Title == v.Form().Text("title") })
	if i < 0 || d.Fixes[i].Kind == api.FixLog {
		return "", errOutdated
	}
	var steps []api.TaskStep
	f := d.Fixes[i]
	if f.Kind == api.FixDatabase {
		if steps, err = AddDatabase(ctx, v, a, f.Engine, f.Database); err != nil {
			return "", err
		}
	}
	retry := retryOf(a, d)
	retry.Port, retry.MemoryBytes = f.Port, f.MemoryBytes
	preview, err := v.API.Preview(ctx, a.Name, api.PreviewRequest{Rollback: retry})
	if err != nil {
		return "", err
	}
	for i, text := range preview.Warnings {
		preview.Warnings[i] = humanize.Capital(advice.Text(text, preview.Fixes)) + "."
	}
	if f.Kind != api.FixDatabase || a.Current != 0 || a.Project != nil { // otherwise the link retries
		steps = append(steps, api.TaskStep{App: a.Name, Rollback: retry})
	}
	return v.StartTask(ctx, preview.Warnings, steps...)
}

// AddDatabase returns the steps that create a database and link an app to it. The database joins the app's project, unless a
// Compose file defines the app.
func AddDatabase(ctx context.Context, v *web.Visit, a *api.AppInfo, kind string, name cluster.AppName) ([]api.TaskStep, error) {
	recipe, err := services.Find(kind)
	if err != nil {
		return nil, err
	}
	app, err := withSharedKeys(ctx, v, a.App)
	if err != nil {
		return nil, err
	}
	if refused := app.CheckFreeVariable(recipe.Variable, name); refused != nil {
		return nil, refused.WithHint("remove that variable, or deploy without a new database and add one later")
	}
	in := &api.CreateService{Kind: kind, Name: name}
	if a.Project != nil && a.Project.Adopted {
		in.InProject = a.Project.Name
	}
	return []api.TaskStep{{Database: in}, {App: a.Name, Link: &api.CreateLink{To: name}}}, nil
}

// withSharedKeys adds the keys of the project's variables, which a new app gets only a moment after it has joined.
func withSharedKeys(ctx context.Context, v *web.Visit, app cluster.App) (*cluster.App, error) {
	if app.Project == nil {
		return &app, nil
	}
	shared, err := v.API.ProjectConfig(ctx, app.Project.Name)
	if cluster.KindOf(err) == cluster.KindForbidden || cluster.KindOf(err) == cluster.KindNotFound {
		return &app, nil // the user has a role only in the app
	}
	config := map[string]cluster.Secret{}
	for _, k := range shared {
		config[k.Key] = cluster.Secret{}
	}
	maps.Copy(config, app.Config)
	app.Config = config
	return &app, err
}

// rebuildStep returns the step that builds the code again that has just failed, or else the code that runs. It never takes
// a newer commit, which may be held back. text names that code, and is "" if the server does not have it.
func rebuildStep(ctx context.Context, v *web.Visit, a *api.AppInfo, s api.DeploySettings) (step api.TaskStep, text string, err error) {
	step.App = a.Name
	r := cmp.Or(a.Release, &cluster.Release{})
	if b := a.Build; b != nil && b.State == cluster.BuildFailed {
		r = (&cluster.Release{Commit: b.Commit})
		if b.Method == "image" {
			r.Prebuilt = b.Reason
		}
	} else if a.NewestFailed() || a.Current == 0 && a.Latest != 0 {
		if r, err = v.API.Release(ctx, a.Name, a.Latest); err != nil {
			return step, "", err
		}
	}
	switch commit := "commit " + humanize.ShortCommit(r.Commit); {
	case r.Prebuilt != "":
		step.Image, text = &api.DeployImage{Image: r.Prebuilt, Settings: s}, "the image "+r.Prebuilt
	case r.Commit == "" || r.PromotedFrom != "":
	case r == a.Release && r.Pushed:
		step.Redeploy, text = true, commit
	case a.Source != nil:
		step.Git, text = &api.DeployGit{RepositoryAccess: api.RepositoryAccess{URL: a.Source.URL}, Ref: r.Commit, Settings: s}, commit
	}
	if text != "" && r != a.Release {
		text += ", whose deployment has failed"
	}
	return step, text, nil
}

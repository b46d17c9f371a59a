package create

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/services"
	"paas/ui/fixes"
	"paas/ui/health"
	"paas/ui/web"
)

// form returns the handler of a page whose form needs no data.
func form(template, title, command string) web.PageFunc {
	return web.Needs("create-app", func(ctx context.Context, v *web.Visit) (*web.View, error) {
		return view(ctx, v, template, title, command, fixes.Fields{Prebuilt: true})
	})
}

// view returns the page of a form, in the project of the URL if it has one.
func view(ctx context.Context, v *web.Visit, template, title, command string, body any) (*web.View, error) {
	page, err := v.NewView(ctx, template, title, "/")
	if err != nil {
		return nil, err
	}
	return page.With(command, body), nil
}

func createEmpty(ctx context.Context, v *web.Visit) (string, error) {
	name := v.Form().Text("name")
	if v.ProjectName() != "" {
		name = cmp.Or(name, "web")
	}
	a, err := v.API.CreateApp(ctx, api.CreateApp{Name: v.NewAppName(name), Project: v.ProjectName()})
	if err != nil {
		return "", err
	}
	return "/apps/" + string(a.Name), nil
}

// usePrefix marks the option of a form that links an existing database. Other options are kinds.
const usePrefix = "use:"

// newApp is an app that a form describes.
type newApp struct {
	name     cluster.AppName
	config   map[string]cluster.Redacted
	folder   string
	settings api.DeploySettings
	// databases are the kinds of databases to create and link.
	databases []string
	// existing are databases to link.
	existing []cluster.AppName
	// keep is set if the app must outlive a failed attempt.
	keep bool
}

// readApp reads the fields that all forms for an app share. An empty name is derived from a URL or an image reference.
func readApp(v *web.Visit, f *web.Form, from string) (newApp, error) {
	derived := nameOf(from)
	if derived == string(v.ProjectName()) && derived != "" { // the name of the app begins with it anyway
		derived = string(cluster.BuildSettings{Worker: f.Checked("worker")}.Process())
	}
	a := newApp{name: v.NewAppName(cmp.Or(f.Text("name"), derived))}
	if err := a.name.Validate(); err != nil {
		return a, err
	}
	var err error
	if a.config, err = f.Variables(); err != nil {
		return a, err
	}
	a.folder = f.Text("folder")
	for _, kind := range strings.Fields(f.Text("sql") + " " + f.Text("documents") + " " + f.Text("cache")) {
		if name, exists := strings.CutPrefix(kind, usePrefix); exists {
			db, err := v.API.App(v.Request.Context(), cluster.AppName(name))
			if err == nil {
				err = db.IsService()
			}
			if err != nil {
				return a, err
			}
			a.existing, kind = append(a.existing, db.Name), db.Service.Kind
		} else {
			a.databases = append(a.databases, kind)
		}
		recipe, err := services.Find(kind)
		if err != nil {
			return a, err
		}
		if a.config[recipe.Variable] != "" {
			return a, cluster.Invalid("link", "%s is set twice", recipe.Variable).Because("the %s database sets it", services.Title(kind)).
				WithHint("remove the variable, or add no such database")
		}
	}
	a.settings, err = fixes.ReadFields(f, fixes.Fields{})
	return a, err
}

var separatorRE = cluster.Pattern(`[^a-z0-9]+`)

// nameOf suggests a name: "my-shop" for "https://example.com/team/My_Shop.git" and for "team/my-shop:1.2".
func nameOf(from string) string {
	name := path.Base(strings.TrimSuffix(strings.TrimRight(from, "/"), ".git"))
	if i := strings.IndexAny(name, ":@"); i > 0 {
		name = name[:i]
	}
	return strings.Trim(separatorRE().ReplaceAllString(strings.ToLower(name), "-"), "-")
}

// create creates the app with its config. It accepts an app that the same user left empty in an earlier attempt, because
// developers may not delete apps.
func (n newApp) create(ctx context.Context, v *web.Visit) (created bool, err error) {
	_, err = v.API.CreateApp(ctx, api.CreateApp{Name: n.name, Project: v.ProjectName()})
	created = err == nil
	if cluster.KindOf(err) == cluster.KindConflict {
		if a, other := v.API.App(ctx, n.name); other == nil && a.CreatedBy == v.Actor.Name && a.Latest == 0 &&
			(a.Source == nil || a.Source.Paused) && a.Service == nil && a.Summary().Project == v.ProjectName() &&
			(a.Project == nil || a.Project.Adopted) && !health.Building(a) {
			err = nil
		}
	}
	if err == nil && len(n.config) > 0 {
		_, err = v.API.ChangeConfig(ctx, n.name, api.ChangeConfig{Set: n.config})
	}
	if err == nil {
		_, err = fixes.Save(ctx, v, n.name, n.folder, n.settings)
	}
	return created, err
}

// deploy creates the app, and starts the task that deploys it. prepare checks the input with the server, and returns the
// notes of the task. After an error, a new app is removed again where the user may do so, and the form shows the error.
func (n newApp) deploy(ctx context.Context, v *web.Visit, step api.TaskStep, prepare func() ([]string, error)) (to string, err error) {
	created, err := n.create(ctx, v)
	var notes []string
	if err == nil && prepare != nil {
		notes, err = prepare()
	}
	var steps []api.TaskStep
	if err == nil {
		steps, err = n.databaseSteps(ctx, v)
	}
	step.App = n.name
	if err == nil {
		to, err = v.StartTask(ctx, notes, append(steps, step)...)
	}
	if refused := err != nil && cluster.KindOf(err) != cluster.KindUnavailable; refused && created && !n.keep && v.May("destroy-app", n.name) {
		_ = v.API.DestroyApp(ctx, n.name, n.name) // an empty app that stays is used by the next attempt
	}
	return to, err
}

// databaseSteps returns the steps for the databases that no earlier attempt has linked.
func (n newApp) databaseSteps(ctx context.Context, v *web.Visit) (steps []api.TaskStep, err error) {
	if len(n.databases)+len(n.existing) == 0 {
		return nil, nil
	}
	a, noApp := v.API.App(ctx, n.name)
	apps, noApps := v.AppSummaries(ctx, api.AppQuery{})
	taken, err := v.TakenNames(ctx)
	if err := cmp.Or(noApp, noApps, err); err != nil {
		return nil, err
	}
	for _, name := range n.existing {
		if _, linked := a.LinkTo(name); !linked {
			steps = append(steps, api.TaskStep{App: n.name, Link: &api.CreateLink{To: name}})
		}
	}
	for _, kind := range n.databases {
		if !slices.ContainsFunc(apps, func(o api.AppSummary) bool {
			_, linked := a.LinkTo(o.Name)
			return linked && o.Service != nil && o.Service.Kind == kind
		}) {
			more, err := fixes.AddDatabase(ctx, v, a, kind, services.NameFor(n.name, kind, taken))
			if err != nil {
				return nil, err
			}
			steps = append(steps, more...)
		}
	}
	return steps, nil
}

func fromImage(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	image := f.Text("image")
	n, err := readApp(v, f, image)
	if err := cmp.Or(cluster.ValidateImageRef(image), err); err != nil {
		return "", err
	}
	return n.deploy(ctx, v, api.TaskStep{Image: &api.DeployImage{Image: image}}, func() (_ []string, err error) {
		if user := f.Text("username"); user != "" || f.Password("password") != "" {
			_, err = v.API.LogInToRegistry(ctx, api.RegistryCredentials{Registry: registryOf(image), App: n.name, Username: user,
				Password: f.Password("password")})
		}
		return nil, err
	})
}

// registryOf returns the host of an image reference, as Docker finds it.
func registryOf(image string) string {
	if host, _, ok := strings.Cut(image, "/"); ok && (strings.ContainsAny(host, ".:") || host == "localhost") {
		return host
	}
	return "docker.io"
}

func fromSample(ctx context.Context, v *web.Visit) (string, error) {
	n, err := readApp(v, v.Form(), "hello")
	if err != nil {
		return "", err
	}
	return n.deploy(ctx, v, api.TaskStep{Sample: true}, nil)
}

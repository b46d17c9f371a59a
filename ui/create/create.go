package create

import (
	"cmp"
	"context"
	"path"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/apps"
	"paas/ui/health"
	"paas/ui/humanize"
	"paas/ui/sources"
	"paas/ui/web"
)

// form returns the handler of a page whose form needs no data.
func form(template, title, command string) web.PageFunc {
	return web.Needs("create-app", func(_ context.Context, v *web.Visit) (*web.View, error) {
		return v.ClusterView(template, title, "/").With(command, struct{}{}), nil
	})
}

func createEmpty(ctx context.Context, v *web.Visit) (string, error) {
	a, err := v.API.CreateApp(ctx, api.CreateApp{Name: cluster.AppName(v.Form().Text("name"))})
	if err != nil {
		return "", err
	}
	return "/apps/" + string(a.Name), nil
}

// newApp is an app that a form describes.
type newApp struct {
	name   cluster.AppName
	config map[string]cluster.Redacted
	// keep is set if the app must outlive a failed attempt.
	keep bool
}

// readApp reads the fields "name" and "env". An empty name is derived from a URL or an image reference.
func readApp(f *web.Form, from string) (newApp, error) {
	a := newApp{name: cluster.AppName(cmp.Or(f.Text("name"), nameOf(from)))}
	if err := a.name.Validate(); err != nil {
		return a, err
	}
	var err error
	a.config, err = apps.ParseVariables(f.Text("env"))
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
	_, err = v.API.CreateApp(ctx, api.CreateApp{Name: n.name})
	if created = err == nil; cluster.KindOf(err) == cluster.KindConflict {
		if a, other := v.API.App(ctx, n.name); other == nil && a.CreatedBy == v.Actor.Name && a.Latest == 0 && a.Source == nil &&
			a.Service == nil && a.Project == nil && !health.Building(a) {
			err = nil
		}
	}
	if err == nil && len(n.config) > 0 {
		_, err = v.API.ChangeConfig(ctx, n.name, api.ChangeConfig{Set: n.config})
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
	if step.App = n.name; err == nil {
		to, err = v.StartTask(ctx, notes, step)
	}
	if refused := err != nil && cluster.KindOf(err) != cluster.KindUnavailable; refused && created && !n.keep && v.May("destroy-app", n.name) {
		_ = v.API.DestroyApp(ctx, n.name, n.name) // an empty app that stays is used by the next attempt
	}
	return to, err
}

func showGit(ctx context.Context, v *web.Visit) (*web.View, error) {
	app, err := v.API.GitHubApp(ctx)
	if web.IgnoreNotFound(err) != nil {
		return nil, err
	}
	return v.ClusterView("new-git", "New app", "/").With("paas source set URL", struct{ GitHubApp bool }{err == nil && app != nil}), nil
}

func fromGit(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	in := sources.ReadSettings(f)
	in.Paused = !f.Checked("follow")
	in.NoHook = in.Paused
	n, err := readApp(f, in.URL)
	if err != nil {
		return "", err
	}
	if u, err := cluster.ParseSourceURL(in.URL); err == nil && u.Scheme == "ssh" {
		n.keep = true // the first attempt shows a deploy key, which belongs to this app
	}
	step := api.TaskStep{Source: true}
	if in.Paused {
		step = api.TaskStep{Git: &api.DeployGit{RepositoryAccess: api.RepositoryAccess{URL: in.URL}}}
	}
	return n.deploy(ctx, v, step, func() (notes []string, err error) {
		if _, err := v.API.UpdateApp(ctx, n.name, api.UpdateApp{Folder: new(f.Text("folder"))}); err != nil {
			return nil, err
		}
		setup, err := v.API.SetSource(ctx, n.name, in)
		if err != nil || in.NoHook {
			return nil, err
		}
		for _, text := range setup.Warnings {
			notes = append(notes, humanize.Capital(text))
		}
		if setup.HookSecret != "" {
			notes = append(notes, "paas polls the repository for new commits. To get a webhook that deploys them sooner, "+
				"save the form on the Source page.")
		}
		return notes, nil
	})
}

func fromImage(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	image := f.Text("image")
	n, err := readApp(f, image)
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
	n, err := readApp(v.Form(), "hello")
	if err != nil {
		return "", err
	}
	return n.deploy(ctx, v, api.TaskStep{Sample: true}, nil)
}

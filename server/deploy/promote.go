package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/api/rest"
	"paas/builder"
	"paas/builder/detect"
	"paas/builder/recipe"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// promotion is a release of another app in the form of a finished build.
type promotion struct {
	from     cluster.AppName
	title    string // "v7 of staging"
	made     *builder.Result
	embedded map[string]cluster.Redacted
}

func (s *releaseService) Promote(
	ctx context.Context, to cluster.AppName, in api.Promote, send func(api.Progress),
) (*api.DeployResult, error) {
	if err := in.From.Validate(); err != nil {
		return nil, err
	}
	actor := rest.ActorFrom(ctx)
	promotion := command.CreateRelease{By: s.By(ctx), App: to, PromotedFrom: in.From}
	if denied, ok := errors.AsType[*cluster.Error](s.Authorize(promotion)); ok && actor.User == "" {
		return nil, denied.WithHint(fmt.Sprintf("ask an owner for a token for both apps: paas token create NAME --app %s --app %s", in.From, to))
	} else if ok {
		return nil, denied
	}
	if _, err := CanaryRequest(in.Canary, nil); err != nil {
		return nil, err
	}
	st, app, err := s.FindApp(ctx, to)
	if err != nil {
		return nil, err
	}
	rel, err := promotable(st, app, in)
	if err != nil {
		return nil, err
	}
	key, r := st.KeyOf(in.From), control.NewReport(send)
	if _, err := s.deployer.promotionJob(ctx, control.NewReport(nil), app, rel, key, in); err != nil {
		return nil, err // fail before waiting for the app's turn
	}
	return s.deployer.Deploy(ctx, r, Job{App: to, resolve: func(app *cluster.App) (Job, error) {
		return s.deployer.promotionJob(ctx, r, app, rel, key, in)
	}})
}

// promotable returns the release that a request names, if app may get it.
func promotable(st *cluster.State, app *cluster.App, in api.Promote) (*cluster.Release, error) {
	const refusal = "nothing was promoted"
	from, err := st.App(in.From)
	if err != nil {
		return nil, err
	}
	err = cmp.Or(from.NoService(refusal), app.NoService(refusal), from.NoChild(refusal), app.NoChild(refusal),
		command.CheckLevel(st, command.CreateRelease{PromotedFrom: in.From}))
	switch {
	case err != nil:
		return nil, err
	case from.Name == app.Name:
		return nil, cluster.Invalid("promote", refusal).Because("both apps are %s", app.Name).
			WithHint("to return to an earlier release: paas rollback -a " + string(app.Name))
	case in.Release == 0 && from.Current == 0:
		return nil, cluster.Conflict("no_release", refusal).Because("%s has not been deployed yet", from.Name).
			WithHint("deploy it first: paas deploy -a " + string(from.Name))
	}
	rel, err := st.Release(from.Name, cmp.Or(in.Release, from.Current))
	if err == nil && rel.State != cluster.ReleaseSucceeded {
		return nil, cluster.Conflict("release_failed", refusal).Because("%s of %s is %s", rel.Version, from.Name, rel.State).
			WithHint("choose a successful release: paas releases -a " + string(from.Name))
	}
	return rel, err
}

// promotionJob returns the job that releases the image of rel in app. key is that of rel's app.
func (d *Deployer) promotionJob(
	ctx context.Context, r *control.Report, app *cluster.App, rel *cluster.Release, key cluster.AppKey, in api.Promote,
) (Job, error) {
	p := &promotion{from: rel.App, title: fmt.Sprintf("%s of %s", rel.Version, rel.App)}
	if cluster.KindOf(d.images.Ensure(ctx, rel.Image)) == cluster.KindNotFound {
		return Job{}, cluster.Conflict("image_lost", "nothing was promoted").Because("no server has the image of %s", p.title).
			WithHint("build it again: paas rebuild -a " + string(rel.App))
	}
	origin := rel.Origin
	if origin == nil {
		r.Warn(p.title + " is from an earlier version of paas, which did not record its default variables")
		origin = &cluster.Origin{Processes: rel.Processes, Bundled: true, Embedded: rel.Config}
	}
	config, err := d.Unseal(app.Key(), app.Config)
	if err != nil {
		return Job{}, err
	}
	if p.embedded, err = d.Unseal(key, origin.Embedded); err != nil {
		return Job{}, err
	}
	p.embedded = embeddedValues(p.embedded, origin.Args, origin.Bundled)
	if p.made, err = d.resultOf(rel, origin, key); err != nil {
		return Job{}, err
	}
	if err := checkPromotedConfig(r, app.Name, config, p, in.Anyway); err != nil {
		return Job{}, err
	}
	return Job{App: app.Name, Commit: rel.Commit, CommitInfo: rel.CommitInfo, Description: "Promote " + p.title,
		Canary: in.Canary, promotion: p}, nil
}

// checkPromotedConfig refuses an app whose config lacks required variables, or differs from the values in the image.
func checkPromotedConfig(r *control.Report, app cluster.AppName, config map[string]cluster.Redacted, p *promotion, anyway bool) error {
	missing := slices.DeleteFunc(slices.Clone(p.made.Required), func(key string) bool { _, set := config[key]; return set })
	if len(missing) > 0 {
		return cluster.Conflict("promote", "nothing was promoted").
			Because("%s lacks variables that app.json requires: %s", app, strings.Join(missing, ", ")).
			WithHint(fmt.Sprintf("set them: paas config set %s=VALUE -a %s", missing[0], app))
	}
	wanted := embeddedValues(config, p.made.Args, p.made.Bundled)
	var differ []string
	for _, key := range slices.Concat(slices.Collect(maps.Keys(wanted)), slices.Collect(maps.Keys(p.embedded))) {
		value, set := wanted[key]
		if !set {
			value = p.made.Env[key] // the release will set its default
		}
		// A first build precedes the defaults, so an unset variable with its default value is no difference.
		if built, had := p.embedded[key]; value != built && (had || value != p.made.Env[key]) {
			differ = append(differ, key)
		}
	}
	if len(differ) == 0 {
		return nil
	}
	slices.Sort(differ)
	why := fmt.Sprintf("%s was built with other values than %s has for %s", p.title, app, strings.Join(slices.Compact(differ), ", "))
	if anyway {
		r.Warn(why)
		return nil
	}
	return cluster.Conflict("promote_config", "nothing was promoted").Because("%s, and the image may contain them", why).
		WithHint(fmt.Sprintf("deploy the commit to %s, so that it is built with its own values\n"+
			"or promote it as it is: paas promote %s %[1]s --anyway", app, p.from))
}

// embeddedValues returns the config values that an image may contain: build arguments, and public variables if bundled.
func embeddedValues(config map[string]cluster.Redacted, args []string, bundled bool) map[string]cluster.Redacted {
	values := maps.Clone(config)
	maps.DeleteFunc(values, func(key string, _ cluster.Redacted) bool {
		return !slices.Contains(args, key) && (!bundled || !detect.Public(key))
	})
	return values
}

// originOf returns the record from which resultOf restores made. It is nil if the release cannot have one.
func (d *Deployer) originOf(app *cluster.App, made *builder.Result, embedded map[string]cluster.Redacted) (*cluster.Origin, error) {
	if app.Service != nil || app.Child != nil || d.Store.State().Settings().FeatureLevel < cluster.LevelDelivery {
		return nil, nil
	}
	o := &cluster.Origin{Method: made.Method, Processes: maps.Clone(made.Processes), Declared: made.Declared,
		Formation: made.Formation, Canary: made.Canary, Volumes: made.Volumes, Generated: made.Generated,
		Required: made.Required, Args: made.Args, Bundled: made.Bundled}
	defaults := maps.Clone(made.Env)
	maps.DeleteFunc(defaults, func(key string, _ cluster.Redacted) bool { return made.Generated[key] != "" })
	var err error
	if o.Defaults, err = d.Seal(app.Key(), defaults); err != nil {
		return nil, err
	}
	o.Embedded, err = d.Seal(app.Key(), embedded)
	return o, err
}

// resultOf restores the build result of a release, with new random values.
func (d *Deployer) resultOf(rel *cluster.Release, o *cluster.Origin, key cluster.AppKey) (*builder.Result, error) {
	env, err := d.Unseal(key, o.Defaults)
	if err != nil {
		return nil, err
	}
	for name, generator := range o.Generated {
		env[name] = recipe.NewSecret(generator)
	}
	return &builder.Result{Image: rel.Image, Variants: rel.Variants, Rollout: rel.Rollout, Env: env, Method: o.Method,
		Processes: o.Processes, Declared: o.Declared, Formation: o.Formation, Canary: o.Canary, Volumes: o.Volumes,
		Generated: o.Generated, Required: o.Required, Args: o.Args, Bundled: o.Bundled}, nil
}

package pipeline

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
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// promotion is a release of another app in the form of a finished build.
type promotion struct {
	from     cluster.AppName
	title    string // "v7 of staging"
	made     *builder.Result
	embedded map[string]cluster.Redacted
	defaults map[string]cluster.Redacted // made.Env, as a build of the target would get it
}

func (s *service) Promote(ctx context.Context, to cluster.AppName, in api.Promote, send func(api.Progress)) (*api.DeployResult, error) {
	st, app, err := s.FindApp(ctx, to)
	if err != nil {
		return nil, err
	}
	if _, _, err := s.promoted(ctx, control.NewReport(nil), st, app, in); err != nil {
		return nil, err // fail before waiting for the app's turn
	}
	r := control.NewReport(send)
	begin := s.BeginWithoutBuild
	if in.Rehearse != "" { // a rehearsal copies databases
		begin = s.Begin
	}
	session, err := begin(ctx, r, to)
	if err != nil {
		return s.Finish(ctx, r, to, nil, err)
	}
	a, o, err := s.promoted(ctx, r, st, session.App, in) // st has the release that was current at the request
	if err == nil {
		err = session.Replicate(ctx, a)
	}
	if err == nil && in.Rehearse != "" {
		err = session.Rehearse(ctx, a, o, in.Rehearse)
	} else if err == nil {
		err = session.Release(ctx, a, o)
	}
	session.End()
	return s.Finish(ctx, r, to, session.Result, err)
}

// promoted returns another app's release as an artifact for app.
func (s *service) promoted(
	ctx context.Context, r *control.Report, st *cluster.State, app *cluster.App, in api.Promote,
) (a *releaseplan.Artifact, o releaseplan.Overrides, err error) {
	_, err = releaseplan.CanaryRequest(in.Canary, nil)
	if err := cmp.Or(in.From.Validate(), in.Rehearse.Validate(), s.authorizePromotion(ctx, in.From, app.Name), err); err != nil {
		return nil, o, err
	}
	rel, err := promotable(st, app, in)
	if err != nil {
		return nil, o, err
	}
	p, err := s.restoreBuild(ctx, r, app, rel, st.KeyOf(in.From), in)
	if err != nil {
		return nil, o, err
	}
	r.Step("%s %s", map[bool]string{true: "Promoting", false: "Trying"}[in.Rehearse == ""], p.title)
	if a, err = s.newArtifact(r, app, p.made, p.embedded); err != nil {
		return nil, o, err
	}
	if err := s.copyDatabaseVariables(r, app, a, st.KeyOf(in.From), rel.Config); err != nil {
		return nil, o, err
	}
	a.Commit, a.CommitInfo, a.Prebuilt, a.PromotedFrom = rel.Commit, rel.CommitInfo, rel.Prebuilt, rel.App
	return a, releaseplan.Overrides{By: s.By(ctx), Description: "Promote " + p.title, Canary: in.Canary}, nil
}

func (s *service) authorizePromotion(ctx context.Context, from, to cluster.AppName) error {
	err := s.Authorize(command.CreateRelease{By: s.By(ctx), App: to, PromotedFrom: from})
	if denied, ok := errors.AsType[*cluster.Error](err); ok && rest.ActorFrom(ctx).User == "" {
		return denied.WithFix("ask an owner for a token for both apps", "paas token create NAME --app %s --app %s", from, to)
	}
	return err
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
			WithFix("to return to an earlier release", "paas rollback -a %s", app.Name)
	case in.Release == 0 && from.Current == 0:
		return nil, cluster.Conflict("no_release", refusal).Because("%s has not been deployed yet", from.Name).
			WithFix("deploy it first", "paas deploy -a %s", from.Name)
	}
	rel, err := st.Release(from.Name, cmp.Or(in.Release, from.Current))
	if err == nil && rel.State != cluster.ReleaseSucceeded {
		return nil, cluster.Conflict("release_failed", refusal).Because("%s of %s is %s", rel.Version, from.Name, rel.State).
			WithFix("choose a successful release", "paas releases -a %s", from.Name)
	}
	return rel, err
}

// restoreBuild returns the build of rel, if it suits the config of app. key is that of rel's app.
func (s *service) restoreBuild(
	ctx context.Context, r *control.Report, app *cluster.App, rel *cluster.Release, key cluster.AppKey, in api.Promote,
) (*promotion, error) {
	p := &promotion{from: rel.App, title: fmt.Sprintf("%s of %s", rel.Version, rel.App)}
	if cluster.KindOf(s.EnsureImage(ctx, rel.Image)) == cluster.KindNotFound {
		return nil, cluster.Conflict("image_lost", "nothing was promoted").Because("no server has the image of %s", p.title).
			WithFix("build it again", "paas rebuild -a %s", rel.App)
	}
	origin := rel.Origin
	if origin == nil {
		r.Warn(p.title + " is from an earlier version of paas, which did not record its default variables")
		origin = &cluster.Origin{Processes: rel.Processes, Bundled: true, Embedded: rel.Config}
	}
	config, err := s.unsealForBuild(app, app.Config, rel.Commit)
	if err != nil {
		return nil, err
	}
	if p.embedded, err = s.Unseal(key, origin.Embedded); err != nil {
		return nil, err
	}
	p.embedded = embeddedValues(p.embedded, origin.Args, origin.Bundled)
	if p.made, err = s.resultOf(rel, origin, key); err != nil {
		return nil, err
	}
	defaults, err := s.SealDeclared(app.Key(), p.made.Env)
	if err != nil {
		return nil, err
	}
	if p.defaults, err = s.unsealForBuild(app, defaults, rel.Commit); err != nil {
		return nil, err
	}
	return p, checkPromotedConfig(r, app.Name, config, p, in.Anyway)
}

// checkPromotedConfig refuses an app whose config lacks required variables, or differs from the values in the image.
func checkPromotedConfig(r *control.Report, app cluster.AppName, config map[string]cluster.Redacted, p *promotion, anyway bool) error {
	missing := slices.DeleteFunc(slices.Clone(p.made.Required), func(key string) bool { _, set := config[key]; return set })
	if len(missing) > 0 {
		return cluster.Conflict("promote", "nothing was promoted").
			Because("%s lacks variables that app.json requires: %s", app, strings.Join(missing, ", ")).
			WithFix("set them", "paas config set %s -a %s", strings.Join(missing, " "), app)
	}
	wanted := embeddedValues(config, p.made.Args, p.made.Bundled)
	var differ []string
	for _, key := range slices.Concat(slices.Collect(maps.Keys(wanted)), slices.Collect(maps.Keys(p.embedded))) {
		value, set := wanted[key]
		if !set {
			value = p.defaults[key] // the release will set its default
		}
		// A first build precedes the defaults, so an unset variable with its default value is no difference.
		if built, had := p.embedded[key]; value != built && (had || value != p.defaults[key]) {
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
		WithFixes(cluster.Fix{Text: fmt.Sprintf("deploy the commit to %s, so that it is built with its own values", app)},
			cluster.NewFix("or promote it as it is", "paas promote %s %s --anyway", p.from, app))
}

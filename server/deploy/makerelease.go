package deploy

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"

	"paas/api"
	"paas/builder"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// makeRelease builds and creates the release, unless its image serves already. Between the two no release names
// the image; the builder keeps what it has just built.
func (d *Deployer) makeRelease(
	ctx context.Context, r *control.Report, j Job, app *cluster.App, dir string, res *api.DeployResult,
) (made *builder.Result, err error) {
	var embedded map[string]cluster.Redacted
	if j.promotion != nil {
		r.Step("Promoting %s", j.promotion.title)
		made, embedded = j.promotion.made, j.promotion.embedded
	} else if res.Build, made, embedded, err = d.buildJob(ctx, r, j, app, dir); err != nil {
		return nil, explainServiceBuild(j, err)
	}
	origin, err := d.originOf(app, made, embedded)
	if err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, context.Cause(ctx)
	}
	if !adapt(d.Store.State(), r, j, app, made) {
		return made, nil
	}
	for _, image := range append([]cluster.Image{made.Image}, made.Variants...) {
		if err := d.copies.spread(ctx, r, image); err != nil {
			return nil, err
		}
	}
	if !app.IsReview() { // a review app has no volumes
		if err := d.mountImageVolumes(ctx, r, &j, app, made.Volumes); err != nil {
			return nil, err
		}
	}
	if j.Prepare != nil {
		if err := j.Prepare(made.Image); err != nil {
			return nil, err
		}
	}
	if j.Keep != nil {
		if err := j.Keep(); err != nil {
			return nil, err
		}
	}
	out, err := d.release(ctx, j, app, res.Build, made, origin)
	res.Release, res.Deployment = out.Release, out.Deployment
	return made, err
}

// buildJob builds and tests a job's image. It also returns the config values that the image may contain.
func (d *Deployer) buildJob(
	ctx context.Context, r *control.Report, j Job, app *cluster.App, dir string,
) (id cluster.BuildID, made *builder.Result, embedded map[string]cluster.Redacted, err error) {
	if app.IsReview() && dir != "" {
		if app, err = d.setReviewVariables(ctx, app, readSettings(j, app, dir).Review().Env); err != nil {
			return "", nil, nil, err
		}
	}
	if app.IsReview() {
		if err := checkReviewService(d.Store.State(), app); err != nil {
			return "", nil, nil, err
		}
	}
	if id, made, err = d.build(ctx, r, j, app, dir); err != nil {
		return id, nil, nil, err
	}
	config, err := d.configFor(j, app)
	return id, made, embeddedValues(config, made.Args, made.Bundled), err
}

// adapt changes a build's result to suit the app and the cluster. It returns false if there is nothing to release.
func adapt(st *cluster.State, r *control.Report, j Job, app *cluster.App, made *builder.Result) bool {
	current, _ := st.Release(app.Name, app.Current) // nil before the first release
	if j.Override.Declaration != nil {
		if j.Override.IfLatest == nil && len(made.Processes) > 1 {
			r.Warn("the app is a Compose service, so its file defines its processes; the others of the source are ignored")
		}
		Declare(st, j.Override.Declaration, current, made)
	}
	made.Processes = cluster.CloneConfig(storableTraffic(st, r, made.Processes))
	for _, t := range withoutJobs(st, made.Processes) {
		r.Warn(fmt.Sprintf("job %s is not scheduled, because not all servers support jobs; deploy again after the upgrade", t))
	}
	addJDBCDefault(st, r, app, made)
	current = cmp.Or(current, &cluster.Release{})
	keepVariants(made, current)
	selectImages(made, architectures(st, app))
	if made.Image.Digest == j.serves.Digest && slices.Equal(made.Variants, current.Variants) {
		return false
	}
	if app.Service != nil {
		return true
	}
	if app.IsReview() {
		fitReview(st, app, made)
	}
	dropped := applyManualSettings(made, st.ManualSettingsOf(app))
	for _, w := range slices.Concat(dropped, architectureWarnings(st, made), volumeWarnings(st, app.Name, made, j.Override)) {
		r.Warn(w)
	}
	return true
}

// release proposes the release. The proposal outlives ctx, like the deployment that it starts.
func (d *Deployer) release(
	ctx context.Context, j Job, app *cluster.App, id cluster.BuildID, made *builder.Result, origin *cluster.Origin,
) (command.Outcome, error) {
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	if err := d.applyGitSettings(ctx, app, made); err != nil {
		return command.Outcome{}, err
	}
	defaults := map[string]cluster.Redacted{}
	for key, v := range made.Env {
		if _, has := app.Config[key]; !has {
			defaults[key] = v
		}
	}
	sealed, err := d.Seal(app.Key(), defaults)
	if err != nil {
		return command.Outcome{}, err
	}
	canary, err := CanaryRequest(j.Canary, made.Canary)
	if err != nil {
		return command.Outcome{}, err
	}
	release := command.CreateRelease{By: d.By(ctx), App: j.App, Description: describe(j), Build: id,
		Commit: j.Commit, Image: made.Image, Variants: made.Variants, Processes: made.Processes, Rollout: made.Rollout,
		DefaultConfig: sealed, DefaultFormation: made.Formation, Push: j.Push, Canary: canary, Pushed: j.Kept, Prebuilt: j.Image,
		Origin: origin}
	if err := j.Override.addTo(d.Plane, app, &release); err != nil {
		return command.Outcome{}, err
	}
	if d.Store.State().Settings().FeatureLevel >= cluster.LevelDelivery {
		release.CommitInfo = j.CommitInfo
	}
	if j.promotion != nil {
		release.PromotedFrom = j.promotion.from
	}
	if app.Service != nil {
		if app, err = d.Store.State().App(j.App); err != nil { // Keep may have added extensions
			return command.Outcome{}, err
		}
		if err := AsService(d.Plane, &release, app, *j.Plan, j.PeerPassword); err != nil {
			return command.Outcome{}, err
		}
	}
	out, err := d.Store.Propose(ctx, release)
	if err != nil {
		return out, err
	}
	d.Log.Info("release created", "app", string(j.App), "release", out.Release.String(), slog.String("deployment", string(out.Deployment)))
	return out, nil
}

func describe(j Job) string {
	switch {
	case j.Description != "":
		return j.Description
	case j.Commit != "":
		return "Deploy " + j.Commit[:7]
	}
	return "Deploy"
}

// applyGitSettings stores the settings that paas.toml has for the app's repository.
func (d *Deployer) applyGitSettings(ctx context.Context, app *cluster.App, made *builder.Result) error {
	if b := made.DeployBranch; b != "" && b != app.DeployBranch {
		if _, err := d.Store.Propose(ctx, command.UpdateApp{By: d.By(ctx), Name: app.Name, DeployBranch: &b}); err != nil {
			return err
		}
	}
	days := made.GitRetentionDays
	if days == nil || app.GitRetentionDays != nil && *app.GitRetentionDays == *days {
		return nil
	}
	_, err := d.Store.Propose(ctx, command.SetGitRetention{By: d.By(ctx), App: app.Name, Days: *days})
	return err
}

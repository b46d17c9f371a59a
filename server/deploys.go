package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"paas/api"
	"paas/builder"
	"paas/builder/source"
	"paas/cluster"
	"paas/server/control"
	"paas/server/fleet"
	"paas/services"
	"paas/store/command"
)

// deployer turns source and images into running releases.
//
//	queue → receive → StartBuild → build → FinishBuild → CreateRelease → (release command) → rollout
//
// Until CreateRelease the work is its caller's: who goes away cancels it, and
// nothing is left. From then on the deployment is the cluster's, watched or not.
type deployer struct {
	*control.Plane
	images    Images
	copies    *imageCopies
	queue     *queue
	logs      *buildLogs
	spaces    *fleet.Spaces
	evidence  *fleet.CrashLogs
	canaries  *fleet.Canaries
	misfits   *fleet.Unplaced
	routers   func() map[cluster.NodeID]cluster.RouterStatus
	tmp       string // holds the sources of running builds
	releaser  *releaser
	logCopies *logCopier

	mu      sync.Mutex
	running map[cluster.BuildID]context.CancelCauseFunc // guarded by mu
	sources map[string]bool                             // directories of sources in use; guarded by mu
}

// job is one deploy. Exactly one of image and unpack is set.
type job struct {
	app         cluster.AppName
	commit      string // full hash, or ""
	description string // of the release; "" makes one
	image       string
	unpack      func(ctx context.Context, dir string) error
	// hold takes over the app's turn, to give it up later than the deploy's end; nil
	// gives it up at once.
	hold func(leave func())
	// push is the branch that moves when the deployment succeeds; nil if none does.
	push *cluster.RefMove
	// canary is the share that the release gets at first; "" is what its paas.toml says.
	canary string
	// appFolder says that the source is the app's folder itself.
	appFolder bool
	// kept says that the app's repository has commit, which is built.
	kept bool
	// renew is the age that base images may have: see builder.Request.
	renew time.Time
	// serves is the image that is not released once more; the zero value releases any.
	serves cluster.Image
	// resolve completes the job when its turn has come; nil for one that is complete.
	resolve func(*cluster.App) (job, error)
	// keep is told that the release of a build is about to be made, and may refuse
	// it; nil says nothing against it.
	keep func() error
	// plan is that of a service, and nil for other apps.
	plan *services.Plan
	// peerPassword is that of a new service; "" draws one.
	peerPassword cluster.Redacted
	// prepare runs with the image before the release is made, and live when it serves. Both may be nil.
	prepare func(cluster.Image) error
	live    func() error
	// failed cleans up before a failure is told; nil if there is nothing to do.
	failed func()
}

// DeploySource implements api.DeployService.
func (d *deployer) DeploySource(ctx context.Context, app cluster.AppName, in api.DeploySource, send func(api.Progress)) (*api.DeployResult, error) {
	if in.Archive == nil {
		return nil, cluster.Invalid("archive", "the deploy has no source").WithHint("try: paas deploy DIR")
	}
	if in.Commit != "" && !hashRE().MatchString(in.Commit) {
		return nil, cluster.Invalid("commit", "the commit is not a full hash")
	}
	if err := checkDescription(in.Description); err != nil {
		return nil, err
	}
	if _, err := wishOf(in.Canary, nil); err != nil {
		return nil, err
	}
	return d.deploy(ctx, control.NewReport(send), job{app: app, commit: in.Commit, description: control.PlainLine(in.Description), canary: in.Canary, appFolder: in.AppFolder, renew: renewal(in.Fresh),
		unpack: func(ctx context.Context, dir string) error {
			return source.Unpack(ctx, in.Archive, dir, source.Limits{})
		}})
}

// checkDescription refuses what is too long for a release's description.
func checkDescription(text string) error {
	if len(text) > 200 {
		return cluster.Invalid("description", "the description is too long").Because("it may have 200 bytes")
	}
	return nil
}

// DeployImage implements api.DeployService.
func (d *deployer) DeployImage(ctx context.Context, app cluster.AppName, in api.DeployImage, send func(api.Progress)) (*api.DeployResult, error) {
	if err := cluster.ValidateImageRef(in.Image); err != nil {
		return nil, err
	}
	if _, err := wishOf(in.Canary, nil); err != nil {
		return nil, err
	}
	return d.deploy(ctx, control.NewReport(send), job{app: app, image: in.Image, description: "Deploy " + in.Image, canary: in.Canary, renew: renewal(in.Fresh)})
}

// renewal returns the time since which the base images of a deploy must have been renewed.
func renewal(fresh bool) time.Time {
	if fresh {
		return time.Now()
	}
	return time.Time{}
}

// Deployments implements api.DeployService.
func (d *deployer) Deployments(ctx context.Context, app cluster.AppName) ([]cluster.Deployment, error) {
	st, _, err := d.FindApp(ctx, app)
	if err != nil {
		return nil, err
	}
	out := []cluster.Deployment{}
	for x := range st.Deployments(app) {
		out = append(out, *x)
	}
	slices.Reverse(out)
	return out, nil
}

// CancelDeployment implements api.DeployService.
func (d *deployer) CancelDeployment(ctx context.Context, app cluster.AppName, id cluster.DeploymentID) error {
	st, err := d.ReadState(ctx)
	if err != nil {
		return err
	}
	x, err := deploymentOf(st, app, id)
	if err != nil {
		return err
	}
	if x.State.Ended() {
		return cluster.Conflict("ended", "deployment %s cannot be cancelled", id).Because("it has %s already", x.State)
	}
	by := d.By(ctx)
	_, err = d.Store.Propose(ctx, command.ApplyPlan{By: by, Plan: cluster.Plan{Index: st.Index(),
		Deployments: []cluster.DeploymentUpdate{{ID: id, State: cluster.DeploymentCancelled,
			Failure: &cluster.Failure{Code: "cancelled", Message: "cancelled by " + by.Actor}}}}})
	return err
}

// deploymentOf returns an app's deployment; another app's is not found.
func deploymentOf(st *cluster.State, app cluster.AppName, id cluster.DeploymentID) (*cluster.Deployment, error) {
	x, err := st.Deployment(id)
	if err == nil && x.App != app {
		return nil, cluster.NotFound("deployment", "app %.60q has no deployment %.60q", app, id)
	}
	return x, err
}

// deploy runs a job to its end and tells it, good or bad.
func (d *deployer) deploy(ctx context.Context, r *control.Report, j job) (*api.DeployResult, error) {
	res, err := d.run(ctx, r, j)
	if err != nil {
		e := d.classify(ctx, j.app, err)
		if j.failed != nil {
			j.failed()
		}
		r.Failed(e, logOf(err))
		return res, e
	}
	text := "nothing was released: the new image holds the same"
	if res.Release != 0 {
		text = d.lives(j.app, res.Release)
	}
	r.Done(text, res)
	return res, nil
}

func (d *deployer) run(ctx context.Context, r *control.Report, j job) (*api.DeployResult, error) {
	if _, _, err := d.FindApp(ctx, j.app); err != nil {
		return nil, err
	}
	if err := d.room(); err != nil {
		return nil, err
	}
	leave, err := d.turn(ctx, r, j.app, "a deploy by "+d.By(ctx).Actor)
	if err != nil {
		return nil, err
	}
	if j.hold == nil {
		defer leave()
	} else {
		j.hold(leave)
	}
	st, app, err := d.FindApp(ctx, j.app) // it may have been destroyed meanwhile
	if err != nil {
		return nil, err
	}
	if err := d.room(); err != nil { // nor is the disk what it was
		return nil, err
	}
	if j.resolve != nil {
		if j, err = j.resolve(app); err != nil {
			return nil, err
		}
	}
	if err := app.NoService("nothing was deployed"); err != nil && j.plan == nil {
		return nil, err
	}
	dir, err := d.receive(ctx, r, j)
	if err != nil {
		return nil, err
	}
	defer d.discard(dir)

	res := &api.DeployResult{App: j.app, URL: d.AppURL(st, j.app)}
	if err := d.makeRelease(ctx, r, j, app, dir, res); err != nil || res.Release == 0 {
		return res, err
	}
	if losesWeb(d.Store.State(), j.app, res.Release, app.Current) {
		r.Warn(fmt.Sprintf("%s has no web process any more: nothing will answer at %s; to have it back: paas rollback %s -a %s", res.Release, res.URL, app.Current, j.app))
	}
	if err := d.watch(ctx, r, j.app, res.Deployment); err != nil {
		return res, err
	}
	if j.live != nil {
		return res, j.live()
	}
	if app.Service != nil { // its standby's process type is idle on purpose
		return res, nil
	}
	for _, t := range idleTypes(d.Store.State(), j.app, res.Release, app.Current) {
		r.Warn(fmt.Sprintf("%s has no replica yet; start one: paas scale %s=1 -a %s", t, t, j.app))
	}
	return res, nil
}

// makeRelease builds and creates the release, unless its image serves already. Between the two no release names
// the image; the builder keeps what it has just built.
func (d *deployer) makeRelease(ctx context.Context, r *control.Report, j job, app *cluster.App, dir string, res *api.DeployResult) error {
	id, made, err := d.build(ctx, r, j, app, dir)
	res.Build = id
	if err != nil {
		return err
	}
	made.Processes = storableTraffic(d.Store.State(), r, made.Processes)
	if err := ctx.Err(); err != nil {
		return context.Cause(ctx)
	}
	if made.Image.Digest == j.serves.Digest {
		return nil
	}
	if err := d.copies.spread(ctx, r, made.Image); err != nil {
		return err
	}
	if j.prepare != nil {
		if err := j.prepare(made.Image); err != nil {
			return err
		}
	}
	if j.keep != nil {
		if err := j.keep(); err != nil {
			return err
		}
	}
	out, err := d.release(ctx, j, app, id, made)
	if err != nil {
		return err
	}
	res.Release, res.Deployment = out.Release, out.Deployment
	return nil
}

// receive unpacks the job's source into a directory of its own; "" for images.
func (d *deployer) receive(ctx context.Context, r *control.Report, j job) (dir string, err error) {
	if j.unpack == nil {
		return "", nil
	}
	defer r.Timed("receive")()
	if dir, err = d.sourceDir(); err != nil {
		return "", err
	}
	if err := j.unpack(ctx, dir); err != nil {
		d.discard(dir)
		return "", err
	}
	return dir, nil
}

// room refuses builds while a disk of this host is full.
func (d *deployer) room() error {
	return d.spaces.CheckRoom(d.Self, control.NodeName(d.Store.State(), d.Self))
}

// sourceDir makes a directory for a source; discard must follow.
func (d *deployer) sourceDir() (string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	dir, err := os.MkdirTemp(d.tmp, "source-")
	if err != nil {
		return "", fmt.Errorf("make build directory: %w", err)
	}
	d.sources[dir] = true
	return dir, nil
}

// sweepSources removes sources that no deploy uses, because discard could not.
func (d *deployer) sweepSources() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	all, err := filepath.Glob(filepath.Join(d.tmp, "source-*"))
	if err != nil {
		return err
	}
	var errs []error
	for _, dir := range all {
		if !d.sources[dir] {
			errs = append(errs, control.RemoveTree(dir))
		}
	}
	return errors.Join(errs...)
}

// discard drops a build's source.
func (d *deployer) discard(dir string) {
	if dir == "" {
		return
	}
	defer func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(d.sources, dir)
	}()
	if err := control.RemoveTree(dir); err != nil {
		d.Log.Warn("source of a build was not removed, the next start does it", "err", err)
	}
}

// release proposes the release. From here on the deployment does not depend on
// its caller, so the proposal does not either.
func (d *deployer) release(ctx context.Context, j job, app *cluster.App, id cluster.BuildID, made *builder.Result) (command.Outcome, error) {
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	if b := made.DeployBranch; b != "" && b != app.DeployBranch {
		if _, err := d.Store.Propose(ctx, command.UpdateApp{By: d.By(ctx), Name: j.app, DeployBranch: &b}); err != nil {
			return command.Outcome{}, err
		}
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
	canary, err := wishOf(j.canary, made.Canary)
	if err != nil {
		return command.Outcome{}, err
	}
	release := command.CreateRelease{By: d.By(ctx), App: j.app, Description: describe(j), Build: id,
		Commit: j.commit, Image: made.Image, Processes: made.Processes, Rollout: made.Rollout,
		DefaultConfig: sealed, DefaultFormation: made.Formation, Push: j.push, Canary: canary, Pushed: j.kept, Prebuilt: j.image}
	if app.Service != nil {
		if err := asService(d.Plane, &release, app, *j.plan, j.peerPassword); err != nil {
			return command.Outcome{}, err
		}
	}
	out, err := d.Store.Propose(ctx, release)
	if err != nil {
		return out, err
	}
	d.Log.Info("release created", "app", string(j.app), "release", out.Release.String(), slog.String("deployment", string(out.Deployment)))
	return out, nil
}

func describe(j job) string {
	switch {
	case j.description != "":
		return j.description
	case j.commit != "":
		return "Deploy " + j.commit[:7]
	}
	return "Deploy"
}

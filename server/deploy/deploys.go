package deploy

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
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

// Deployer turns source and images into running releases.
//
//	queue → receive → StartBuild → build → FinishBuild → CreateRelease → (release command) → rollout
//
// Before CreateRelease, a client that disconnects cancels the work, and nothing is left. After it, the deployment
// continues with or without a client.
type Deployer struct {
	*control.Plane
	images    Images
	copies    *imageCopies
	queue     *Queue
	logs      *buildLogs
	spaces    *fleet.Spaces
	crashLogs *fleet.CrashLogs
	canaries  *fleet.Canaries
	unplaced  *fleet.Unplaced
	routers   func() map[cluster.NodeID]cluster.RouterStatus
	tmp       string // holds the sources of running builds
	releaser  *releaser
	logCopies *logCopier

	mu      sync.Mutex
	running map[cluster.BuildID]context.CancelCauseFunc // guarded by mu
	sources map[string]bool                             // directories of sources in use; guarded by mu
}

// Job is one deploy. Exactly one of Image and Unpack is set.
type Job struct {
	App         cluster.AppName
	Commit      string // full hash, or ""
	Description string // of the release; "" generates one
	Image       string
	Unpack      func(ctx context.Context, dir string) error
	// Hold takes over the app's turn, in order to release it after the deploy. If it is nil, the turn ends with the
	// deploy.
	Hold func(leave func())
	// Push is the branch that moves when the deployment succeeds; nil if none does.
	Push *cluster.RefMove
	// Canary is the release's initial share of requests; "" uses paas.toml.
	Canary string
	// appFolder is set if the source is the app's directory rather than the whole repository.
	appFolder bool
	// Kept is set if Commit is in the app's repository or in its Git source.
	Kept bool
	// Fresh pulls base images again and builds without the cache.
	Fresh bool
	// renew is the time since which base images must have been pulled; see builder.Request.
	renew time.Time
	// serves is the current image. A build that produces it again makes no release. The zero value releases any image.
	serves cluster.Image
	// resolve fills in the job when its turn comes; nil if the job is already complete.
	resolve func(*cluster.App) (Job, error)
	// Keep is called before the release is created, and may refuse it. It may be nil.
	Keep func() error
	// Plan is the plan of a service, and nil for other apps.
	Plan *services.Plan
	// PeerPassword is the replication password of a new service; "" generates one.
	PeerPassword cluster.Redacted
	// Prepare is called with the image before the release is created, and Live when the release serves. Both may be
	// nil.
	Prepare func(cluster.Image) error
	Live    func() error
	// Failed cleans up before a failure is reported. It may be nil.
	Failed func()
}

func (d *Deployer) DeploySource(
	ctx context.Context, app cluster.AppName, in api.DeploySource, send func(api.Progress),
) (*api.DeployResult, error) {
	if in.Archive == nil {
		return nil, cluster.Invalid("archive", "the deployment has no source").WithHint("try: paas deploy DIR")
	}
	if in.Commit != "" && !HashRE().MatchString(in.Commit) {
		return nil, cluster.Invalid("commit", "the commit is not a full hash")
	}
	if err := CheckDescription(in.Description); err != nil {
		return nil, err
	}
	if _, err := CanaryRequest(in.Canary, nil); err != nil {
		return nil, err
	}
	return d.Deploy(ctx, control.NewReport(send),
		Job{App: app, Commit: in.Commit, Description: control.PlainLine(in.Description), Canary: in.Canary,
			appFolder: in.AppFolder, renew: renewal(in.Fresh),
			Unpack: func(ctx context.Context, dir string) error {
				return source.Unpack(ctx, in.Archive, dir, source.Limits{})
			}})
}

// CheckDescription refuses a release description that is too long.
func CheckDescription(text string) error {
	if len(text) > 200 {
		return cluster.Invalid("description", "the description is too long").Because("the limit is 200 bytes")
	}
	return nil
}

func (d *Deployer) DeployImage(
	ctx context.Context, app cluster.AppName, in api.DeployImage, send func(api.Progress),
) (*api.DeployResult, error) {
	if err := cluster.ValidateImageRef(in.Image); err != nil {
		return nil, err
	}
	if _, err := CanaryRequest(in.Canary, nil); err != nil {
		return nil, err
	}
	return d.Deploy(ctx, control.NewReport(send),
		Job{App: app, Image: in.Image, Description: "Deploy " + in.Image, Canary: in.Canary, renew: renewal(in.Fresh)})
}

// renewal returns the time since which the base images of a deploy must have been renewed.
func renewal(fresh bool) time.Time {
	if fresh {
		return time.Now()
	}
	return time.Time{}
}

func (d *Deployer) Deployments(ctx context.Context, app cluster.AppName) ([]cluster.Deployment, error) {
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

func (d *Deployer) CancelDeployment(ctx context.Context, app cluster.AppName, id cluster.DeploymentID) error {
	st, err := d.ReadState(ctx)
	if err != nil {
		return err
	}
	x, err := deploymentOf(st, app, id)
	if err != nil {
		return err
	}
	if x.State.Ended() {
		return cluster.Conflict("ended", "deployment %s cannot be cancelled", id).Because("its state is already %s", x.State)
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

// Deploy runs a job to its end, and reports its success or failure.
func (d *Deployer) Deploy(ctx context.Context, r *control.Report, j Job) (*api.DeployResult, error) {
	res, err := d.RunJob(ctx, r, j)
	if err != nil {
		e := d.Classify(ctx, j.App, err)
		if j.Failed != nil {
			j.Failed()
		}
		r.Failed(e, LogOf(err))
		return res, e
	}
	text := "nothing was released: the new image is identical"
	if res.Release != 0 {
		text = d.LiveText(j.App, res.Release)
	}
	r.Done(text, res)
	return res, nil
}

// RunJob is like Deploy, but leaves reporting the result to the caller.
func (d *Deployer) RunJob(ctx context.Context, r *control.Report, j Job) (*api.DeployResult, error) {
	if _, _, err := d.FindApp(ctx, j.App); err != nil {
		return nil, err
	}
	if err := d.CheckRoom(); err != nil {
		return nil, err
	}
	leave, err := d.Turn(ctx, r, j.App, "a deployment by "+d.By(ctx).Actor)
	if err != nil {
		return nil, err
	}
	if j.Hold == nil {
		defer leave()
	} else {
		j.Hold(leave)
	}
	st, app, err := d.FindApp(ctx, j.App) // it may have been destroyed meanwhile
	if err != nil {
		return nil, err
	}
	if err := d.CheckRoom(); err != nil { // the disk may have filled meanwhile
		return nil, err
	}
	if j.resolve != nil {
		if j, err = j.resolve(app); err != nil {
			return nil, err
		}
	}
	if err := app.NoService("nothing was deployed"); err != nil && j.Plan == nil {
		return nil, err
	}
	dir, err := d.receive(ctx, r, j)
	if err != nil {
		return nil, err
	}
	defer d.discard(dir)

	res := &api.DeployResult{App: j.App, URL: d.AppURL(st, j.App)}
	if err := d.makeRelease(ctx, r, j, app, dir, res); err != nil || res.Release == 0 {
		return res, err
	}
	if losesWeb(d.Store.State(), j.App, res.Release, app.Current) {
		r.Warn(fmt.Sprintf("%s has no web process, so %s will stop responding; to undo: paas rollback %s -a %s", res.Release, res.URL, app.Current, j.App))
	}
	if err := d.Watch(ctx, r, j.App, res.Deployment); err != nil {
		return res, err
	}
	if j.Live != nil {
		return res, j.Live()
	}
	if app.Service != nil { // its standby's process type is idle on purpose
		return res, nil
	}
	warnAboutReplicas(d.Store.State(), r, app, res.Release)
	return res, nil
}

// warnAboutReplicas warns if release v of app has too few replicas to run, or too many for a database.
func warnAboutReplicas(st *cluster.State, r *control.Report, app *cluster.App, v cluster.ReleaseVersion) {
	for _, t := range idleTypes(st, app.Name, v, app.Current) {
		r.Warn(fmt.Sprintf("%s has no replicas yet; start one: paas scale %s=1 -a %s", t, t, app.Name))
	}
	for _, text := range services.ConnectionWarnings(st, app.Name) {
		r.Warn(text)
	}
}

// makeRelease builds and creates the release, unless its image serves already. Between the two no release names
// the image; the builder keeps what it has just built.
func (d *Deployer) makeRelease(ctx context.Context, r *control.Report, j Job, app *cluster.App, dir string, res *api.DeployResult) error {
	id, made, err := d.build(ctx, r, j, app, dir)
	res.Build = id
	if err != nil {
		return explainServiceBuild(j, err)
	}
	made.Processes = storableTraffic(d.Store.State(), r, made.Processes)
	addJDBCDefault(d.Store.State(), r, app, made)
	if err := ctx.Err(); err != nil {
		return context.Cause(ctx)
	}
	st := d.Store.State()
	current, _ := st.Release(app.Name, app.Current) // nil before the first release
	current = cmp.Or(current, &cluster.Release{})
	keepVariants(made, current)
	selectImages(made, architectures(st, app))
	if made.Image.Digest == j.serves.Digest && slices.Equal(made.Variants, current.Variants) {
		return nil
	}
	if app.Service == nil {
		dropped := applyManualSettings(made, st.ManualSettingsOf(app))
		for _, w := range slices.Concat(dropped, architectureWarnings(st, made), volumeWarnings(st, app.Name, made)) {
			r.Warn(w)
		}
	}
	for _, image := range append([]cluster.Image{made.Image}, made.Variants...) {
		if err := d.copies.spread(ctx, r, image); err != nil {
			return err
		}
	}
	if j.Prepare != nil {
		if err := j.Prepare(made.Image); err != nil {
			return err
		}
	}
	if j.Keep != nil {
		if err := j.Keep(); err != nil {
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

// release proposes the release. The proposal outlives ctx, like the deployment that it starts.
func (d *Deployer) release(
	ctx context.Context, j Job, app *cluster.App, id cluster.BuildID, made *builder.Result,
) (command.Outcome, error) {
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	if b := made.DeployBranch; b != "" && b != app.DeployBranch {
		if _, err := d.Store.Propose(ctx, command.UpdateApp{By: d.By(ctx), Name: j.App, DeployBranch: &b}); err != nil {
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
	canary, err := CanaryRequest(j.Canary, made.Canary)
	if err != nil {
		return command.Outcome{}, err
	}
	release := command.CreateRelease{By: d.By(ctx), App: j.App, Description: describe(j), Build: id,
		Commit: j.Commit, Image: made.Image, Variants: made.Variants, Processes: made.Processes, Rollout: made.Rollout,
		DefaultConfig: sealed, DefaultFormation: made.Formation, Push: j.Push, Canary: canary, Pushed: j.Kept, Prebuilt: j.Image}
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

package deploy

import (
	"context"
	"fmt"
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
//	queue → receive → StartBuild → build → (tests) → FinishBuild → CreateRelease → (release command) → rollout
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
	testApp   TestAppFunc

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
	// CommitInfo describes Commit; nil if it is unknown.
	CommitInfo *cluster.CommitInfo
	Unpack     func(ctx context.Context, dir string) error
	// Hold takes over the app's turn, in order to release it after the deploy. If it is nil, the turn ends with the
	// deploy.
	Hold func(leave func())
	// Push is the branch that moves when the deployment succeeds; nil if none does.
	Push *cluster.RefMove
	// Canary is the release's initial share of requests; "" uses paas.toml.
	Canary string
	// NoTest skips the test step.
	NoTest bool
	// Override is what the release changes besides the image.
	Override Override
	// promotion is set in place of Image and Unpack if the image comes from another app.
	promotion *promotion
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
			NoTest: in.NoTest, appFolder: in.AppFolder, renew: renewal(in.Fresh),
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
	j := Job{App: app, Image: in.Image, Description: "Deploy " + in.Image, Canary: in.Canary, renew: renewal(in.Fresh)}
	if in.Config != nil {
		j.Override.Config = *in.Config
	}
	if err := CheckConfig(j.Override.Config); err != nil {
		return nil, err
	}
	return d.Deploy(ctx, control.NewReport(send), j)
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
		out = append(out, *d.crashLogs.ExplainDeployment(ctx, x))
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
	if j, err = j.withOverride(st, app); err != nil {
		return nil, err
	}
	dir, err := d.receive(ctx, r, j)
	if err != nil {
		return nil, err
	}
	defer d.discard(dir)

	res := &api.DeployResult{App: j.App, URL: d.AppURL(st, j.App)}
	made, err := d.makeRelease(ctx, r, j, app, dir, res)
	if err != nil || res.Release == 0 {
		return res, err
	}
	return res, d.rollOut(ctx, r, j, app, made, res)
}

// rollOut follows the deployment of a job's release, and does what comes after it.
func (d *Deployer) rollOut(
	ctx context.Context, r *control.Report, j Job, app *cluster.App, made *builder.Result, res *api.DeployResult,
) error {
	if losesWeb(d.Store.State(), j.App, res.Release, app.Current) {
		r.Warn(fmt.Sprintf("%s has no web process, so %s will stop responding; to undo: paas rollback %s -a %s", res.Release, res.URL, app.Current, j.App))
	}
	switch err := d.Watch(ctx, r, j.App, res.Deployment); {
	case err != nil:
		return err
	case j.Live != nil:
		return j.Live()
	case app.IsReview():
		return d.seed(ctx, r, j.App, made.Seed)
	case app.Service == nil: // the standby's process type of a database is idle on purpose
		warnAboutReplicas(d.Store.State(), r, app, res.Release)
	}
	return nil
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

package pipeline

import (
	"cmp"
	"context"
	"slices"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// Databases has the rules for the apps that are managed databases.
type Databases interface {
	// Rebuild releases the newest image of a database's version, which must have been pulled after since.
	Rebuild(ctx context.Context, r *control.Report, name cluster.AppName, since time.Time) (*api.DeployResult, error)
	CheckRollback(st *cluster.State, c command.Rollback) error
	DecideLink(ctx context.Context, in api.CreateLink) deploy.Decision
	DecideUnlink(ctx context.Context, to cluster.AppName) deploy.Decision
}

// Apps has the changes that need no new image.
type Apps interface {
	DecideConfig(ctx context.Context, in api.ChangeConfig) deploy.Decision
	DecideRestart(ctx context.Context, in api.Restart) deploy.Decision
}

// CheckoutFunc fills dir with a commit of an app that was deployed before.
type CheckoutFunc func(ctx context.Context, app *cluster.App, commit, dir string) error

// Pipeline adds the sources of apps to a Deployer.
type Pipeline struct{ *deploy.Deployer }

// Config has what the API services need. These features are built after the Pipeline, because some of them deploy.
type Config struct {
	Databases Databases
	Apps      Apps
	Checkout  CheckoutFunc
	// Describe returns nil if the app's repository lacks the commit.
	Describe func(ctx context.Context, app *cluster.App, commit string) *cluster.CommitInfo
	// Histories are tried in order.
	Histories []History
	// HistoryTimeout limits the time for all Histories together. It is 0, for the default, except in tests.
	HistoryTimeout time.Duration
	// Actor returns the holder of a token with its rights in a state.
	Actor func(*cluster.State, *cluster.Token) rest.Actor
}

// service implements the API services for builds, deployments, releases and previews.
type service struct {
	Pipeline
	config Config
}

// Part returns the API services, and the loop that finishes the deployments of an earlier leader.
func (p Pipeline) Part(c Config) control.Part {
	s := &service{p, c}
	resume := control.Loop{Name: "interrupted builds", Run: func(ctx context.Context) error {
		p.ResumeBuilds(ctx, s.resume)
		return nil
	}}
	return control.Part{Leading: []control.Loop{resume}, Operations: s.operations(), API: func(all *api.Services) {
		all.Deploys, all.ImageArchives, all.Builds, all.Releases, all.Previews = s, s, s, s, s
	}}
}

// A Request asks for the deployment of a source.
type Request struct {
	App cluster.AppName
	Source
	releaseplan.Overrides
	// DryRun builds the image, and returns the preview of its release instead of making it.
	DryRun bool
	// Rehearse builds the image, and tries its release on copies of the databases instead of making it.
	Rehearse api.RehearsalMode
}

// Deploy runs a request to its end, and reports its result.
func (p Pipeline) Deploy(ctx context.Context, r *control.Report, in Request) (*api.DeployResult, error) {
	res, err := p.Run(ctx, r, in)
	return p.Finish(ctx, r, in.App, res, err)
}

// Run is like Deploy, but leaves reporting the result to the caller.
func (p Pipeline) Run(ctx context.Context, r *control.Report, in Request) (*api.DeployResult, error) {
	s, err := p.Begin(ctx, r, in.App)
	if err != nil {
		return nil, err
	}
	defer s.End()
	return s.Result, p.runStages(ctx, s, in)
}

func (p Pipeline) runStages(ctx context.Context, s *deploy.Session, in Request) error {
	if in.Rehearse != "" { // before the build
		if err := cmp.Or(in.Rehearse.Validate(), releaseplan.CheckRehearsal(p.Store.State(), s.App)); err != nil {
			return err
		}
	}
	s.DryRun = in.DryRun || in.Rehearse != ""
	if err := s.App.NoChild("a dry run or rehearsal is not possible"); err != nil && s.DryRun { // its build sets variables
		return err
	}
	a, err := p.BuildArtifact(ctx, s, in.Source, in.Overrides)
	switch {
	case err != nil:
		return s.Conclude(ctx, err)
	case in.Rehearse != "":
		return s.Rehearse(ctx, a, in.Overrides, in.Rehearse)
	case in.DryRun:
		s.Result.Preview, err = previewOf(s.Plan(ctx, a, in.Overrides))
		return err
	}
	return s.Conclude(ctx, p.RollOut(ctx, s, a, in.Overrides))
}

// RollOut releases an artifact. A review app then runs its seed command.
func (p Pipeline) RollOut(ctx context.Context, s *deploy.Session, a *releaseplan.Artifact, o releaseplan.Overrides) error {
	if err := s.Release(ctx, a, o); err != nil || s.Result.Release == 0 || !s.App.IsReview() {
		return err
	}
	return p.seed(ctx, s, a.Seed)
}

func (s *service) DeploySource(
	ctx context.Context, app cluster.AppName, in api.DeploySource, send func(api.Progress),
) (*api.DeployResult, error) {
	if err := checkSource(in); err != nil {
		return nil, err
	}
	return s.Deploy(ctx, control.NewReport(send), Request{App: app, DryRun: in.DryRun, Rehearse: in.Rehearse,
		Source: Source{Tree: Archive(in.Archive), Commit: in.Commit, CommitInfo: in.CommitInfo, AppFolder: in.AppFolder,
			NoTest: in.NoTest, Renew: Renewal(in.Fresh)},
		Overrides: releaseplan.Overrides{Description: control.PlainLine(in.Description), Canary: in.Canary, Settings: in.Settings}})
}

func checkSource(in api.DeploySource) error {
	if in.Archive == nil {
		return cluster.Invalid("archive", "the deployment has no source").WithFix("for example", "paas deploy DIR")
	}
	if in.Commit != "" && !deploy.HashRE().MatchString(in.Commit) {
		return cluster.Invalid("commit", "the commit is not a full hash")
	}
	if err := releaseplan.CheckDescription(in.Description); err != nil {
		return err
	}
	if _, err := releaseplan.CanaryRequest(in.Canary, nil); err != nil {
		return err
	}
	return in.Settings.Validate()
}

func (s *service) DeployImage(
	ctx context.Context, app cluster.AppName, in api.DeployImage, send func(api.Progress),
) (*api.DeployResult, error) {
	config := cmp.Or(in.Config, &api.ChangeConfig{})
	if err := cluster.ValidateImageRef(in.Image); err != nil {
		return nil, err
	}
	if _, err := releaseplan.CanaryRequest(in.Canary, nil); err != nil {
		return nil, err
	}
	if err := releaseplan.CheckConfig(*config); err != nil {
		return nil, err
	}
	if err := in.Settings.Validate(); err != nil {
		return nil, err
	}
	o := releaseplan.Overrides{Description: "Deploy " + in.Image, Canary: in.Canary, UnsetConfig: config.Unset, Settings: in.Settings}
	if len(config.Set) > 0 {
		st := s.Store.State()
		var err error
		if o.SetConfig, err = s.Seal(st.KeyOf(app), config.Set); err != nil {
			return nil, err
		}
		releaseplan.MarkOverrides(st, st.LookupApp(app), o.SetConfig)
		// As with paas config set, naming the variables is the confirmation.
		ctx = control.WithConsent(ctx, namedBy(config, st.LookupApp(app)))
	}
	return s.Deploy(ctx, control.NewReport(send), Request{App: app, DryRun: in.DryRun, Rehearse: in.Rehearse,
		Source: Source{Image: in.Image, Renew: Renewal(in.Fresh)}, Overrides: o})
}

// namedBy accepts the effects on the variables that a change names, and on those of app that refer to others. app may be nil.
func namedBy(change *api.ChangeConfig, app *cluster.App) effect.Consent {
	return func(e effect.Effect) bool {
		_, set := change.Set[e.Subject]
		return set || slices.Contains(change.Unset, e.Subject) || app != nil && app.Config[e.Subject].Refers != nil
	}
}

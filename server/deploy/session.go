package deploy

import (
	"cmp"
	"context"
	"sync"
	"time"

	"paas/api"
	"paas/builder/registry"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/server/control"
	"paas/server/deploy/releaseplan"
)

// A Session is one deployment, from the start of its turn. Until the release is committed, a client that disconnects
// cancels the work. After that, the rollout continues with or without a client.
type Session struct {
	// App is the app's record at the start of the turn.
	App    *cluster.App
	Report *control.Report
	// Result names what the session has made so far.
	Result *api.DeployResult
	// DryRun makes Build record nothing and run no tests, and Replicate do nothing. The caller must not call Release.
	DryRun bool
	// Handover is nil if the caller repeats the deployment after a leader change, or if nobody does.
	Handover *Handover
	// CommitInfo describes the commit in the record of a build. It may be nil.
	CommitInfo *cluster.CommitInfo

	d       *Deployer
	term    <-chan struct{} // closed when the term ends in which the session began
	resumes cluster.BuildID // the build of an earlier leader for which the session was made
	logName string          // of its build
	leave   func()
	done    chan struct{} // closed by End
}

// Begin waits for the app's turn. It refuses while the disk is too full for a build. The caller must call End.
func (d *Deployer) Begin(ctx context.Context, r *control.Report, name cluster.AppName) (*Session, error) {
	return d.begin(ctx, r, name, d.CheckRoom)
}

// BeginWithoutBuild is Begin for a release of a stored image, which a full disk does not prevent.
func (d *Deployer) BeginWithoutBuild(ctx context.Context, r *control.Report, name cluster.AppName) (*Session, error) {
	return d.begin(ctx, r, name, func() error { return nil })
}

func (d *Deployer) begin(ctx context.Context, r *control.Report, name cluster.AppName, checkRoom func() error) (*Session, error) {
	_, _, err := d.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := checkRoom(); err != nil {
		return nil, err
	}
	leave, err := d.Turn(ctx, r, name, "a deployment by "+d.By(ctx).Actor)
	if err != nil {
		return nil, err
	}
	return d.newSession(ctx, r, name, leave, checkRoom)
}

// newSession returns the session of a caller that has the app's turn. It calls leave if there is an error.
func (d *Deployer) newSession(
	ctx context.Context, r *control.Report, name cluster.AppName, leave func(), checkRoom func() error,
) (*Session, error) {
	term, _ := d.CurrentTerm()
	if term == nil {
		leave()
		return nil, notLeading(ctx)
	}
	st, app, err := d.FindApp(ctx, name) // the app or the disk space may have gone meanwhile
	if err == nil {
		err = checkRoom()
	}
	if err != nil {
		leave()
		return nil, err
	}
	done := make(chan struct{})
	return &Session{App: app, Report: r, Result: &api.DeployResult{App: name, URL: d.AppURL(st, name)}, d: d,
		term: term.Done(), done: done, leave: sync.OnceFunc(func() { close(done); leave() })}, nil
}

// End gives up the app's turn. Further calls do nothing.
func (s *Session) End() { s.leave() }

// keeper returns a function that protects an image from garbage collection until the session or ctx ends. No release names
// it yet, and the tests or another architecture may outlast the registry's grace period.
func (s *Session) keeper(ctx context.Context) func(cluster.Image) {
	renew := func(image cluster.Image) {
		for {
			select {
			case <-time.After(registry.GracePeriod / 3):
				_ = s.d.images.Ensure(ctx, image) // Replicate reports a missing image
			case <-s.done:
				return
			case <-ctx.Done():
				return
			}
		}
	}
	return func(image cluster.Image) { go renew(image) }
}

// Replicate makes the images of an artifact durable. It must precede Release.
func (s *Session) Replicate(ctx context.Context, a *releaseplan.Artifact) error {
	if s.DryRun {
		return nil
	}
	ctx, stop := s.beforeRelease(ctx)
	defer stop()
	for _, image := range append([]cluster.Image{a.Image}, a.Variants...) {
		if image.Repository != "" {
			if err := s.d.images.Ensure(ctx, image); err != nil {
				return cmp.Or(context.Cause(ctx), err)
			}
		}
		if err := cmp.Or(context.Cause(ctx), s.d.copies.spread(ctx, s.Report, image)); err != nil {
			return err
		}
	}
	return nil
}

// Plan plans the release of an artifact in the newest state, and changes nothing.
func (s *Session) Plan(ctx context.Context, a *releaseplan.Artifact, o releaseplan.Overrides) (*releaseplan.Plan, error) {
	if s.termEnded() && !s.DryRun { // a later leader may have released the artifact, which would look like a conflict
		return nil, notLeading(ctx)
	}
	st := s.d.Store.State()
	app := st.LookupApp(s.App.Name)
	if app == nil || app.Identity() != s.App.Identity() {
		return nil, cluster.Conflict("destroying", "app %s was destroyed meanwhile", s.App.Name)
	}
	o.By = s.d.By(ctx)
	return releaseplan.PlanRelease(st, app, *a, o)
}

// Release plans and commits the release of an artifact, and follows its rollout. Result has no release if there was
// nothing to release.
func (s *Session) Release(ctx context.Context, a *releaseplan.Artifact, o releaseplan.Overrides) error {
	plan, err := s.gateAndCommit(ctx, a, o)
	if err != nil || plan.Command == nil {
		return err
	}
	for _, text := range plan.Steps {
		s.Report.Step("%s", text)
	}
	for _, e := range plan.Effects.Risks() {
		s.Report.Warn("this release " + e.Text)
	}
	for _, text := range plan.Warnings {
		s.Report.WarnWithFix(plan.Fixes.Of(text))
	}
	if err := s.d.Watch(ctx, s.Report, s.App.Name, s.Result.Deployment); err != nil {
		return err
	}
	for _, advice := range plan.Advice {
		s.Report.WarnWithFix(advice)
	}
	s.d.checkFirstRequest(ctx, s.Report, s.Result)
	if s.App.Current == 0 { // the first request may have created a database
		s.d.warnOfFiles(ctx, s.Report, s.App.Name)
	}
	return nil
}

// commit proposes the commands of a plan. The proposals outlive ctx, like the deployment that they start.
func (s *Session) commit(ctx context.Context, a *releaseplan.Artifact, o releaseplan.Overrides) (*releaseplan.Plan, error) {
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	plan, err := s.Plan(ctx, a, o)
	if err == nil { // the store would refuse the release only after the commands that precede it
		// Without a Compose file, only the default variables of the source have side effects that need a confirmation.
		err = effect.ConfirmWith(s.d.By(ctx).Terms.Check(plan.Effects), "paas config set KEY=VALUE -a "+string(s.App.Name))
	}
	if err == nil && len(plan.Before) > 0 {
		for _, c := range plan.Before {
			if _, err := s.propose(ctx, c); err != nil {
				return nil, err
			}
		}
		plan, err = s.Plan(ctx, a, o)
	}
	if err != nil || plan.Command == nil {
		return plan, err
	}
	out, err := s.propose(ctx, *plan.Command)
	if err != nil {
		return nil, err
	}
	s.Result.Release, s.Result.Deployment = out.Release, out.Deployment
	s.d.Log.Info("release created", "app", string(s.App.Name), "release", out.Release.String(), "deployment", string(out.Deployment))
	return plan, nil
}

// Finish reports the result of a deployment, and returns it with an error that users understand.
func (d *Deployer) Finish(
	ctx context.Context, r *control.Report, app cluster.AppName, res *api.DeployResult, err error,
) (*api.DeployResult, error) {
	switch {
	case err != nil:
		e := d.Classify(ctx, app, err)
		r.Failed(e, LogOf(err))
		return res, e
	case res.Rehearsal != nil:
		r.Done(res.Rehearsal.Summary(), res)
	case res.Preview != nil:
		r.Done("nothing was released, because this is a dry run", res)
	case res.Release == 0:
		r.Done("nothing was released: the new image is identical", res)
	default:
		r.Done(d.resultText(app, res), res)
	}
	return res, nil
}

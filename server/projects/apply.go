package projects

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy"
	"paas/server/deploy/pipeline"
	"paas/store/command"
)

func (m *Manager) ApplyService(
	ctx context.Context, name cluster.AppName, in api.ApplyService, send func(api.Progress),
) (*api.DeployResult, error) {
	r := control.NewReport(send)
	if in.MoveData {
		ctx = control.WithConsent(ctx, in.Shown.Consent())
	}
	res, err := m.applyService(ctx, r, name, in)
	if err = explainUnplanned(err, name); err != nil {
		e := m.config.Deployer.Classify(ctx, name, err)
		if in.Service.Declaration != nil {
			e = withServiceHint(e, deploy.SymptomOf(err))
		}
		r.Failed(e, deploy.LogOf(err))
		return res, e
	}
	text := string(name) + " is up to date"
	if res.Release != 0 {
		text = fmt.Sprintf("%s %s is live", name, res.Release)
	}
	r.Done(text, res)
	return res, nil
}

func (m *Manager) applyService(ctx context.Context, r *control.Report, name cluster.AppName, in api.ApplyService) (*api.DeployResult, error) {
	if _, _, err := m.FindApp(ctx, name); err != nil {
		return nil, err
	}
	leave, err := m.config.Deployer.Turn(ctx, r, name, "an apply by "+m.By(ctx).Actor)
	if err != nil {
		return nil, err
	}
	leave() // the release waits for the turn again, and IfRelease catches a concurrent one
	p, err := m.begin(ctx, api.Project{Name: in.Project, Services: []api.ProjectService{in.Service},
		Skipped: in.Skipped, Pull: in.Pull}, r)
	if err != nil {
		return nil, err
	}
	s := p.services[0]
	s.plan.Separated = in.Separated
	app := p.st.Members(in.Project)[s.Name]
	if app == nil || app.Name != name || app.Service != nil || s.Database != nil {
		return nil, cluster.Conflict("plan_stale", "app %s is not service %s of project %s", name, s.Name, in.Project).
			WithFix("review the new plan", "paas apply --dry-run")
	}
	if err := command.CheckLatest(app, &in.IfRelease); err != nil {
		return nil, err
	}
	if err := p.resolveMounts(s); err != nil {
		return nil, err
	}
	res, err := p.release(ctx, s, in)
	if err != nil {
		return res, err
	}
	p.st = m.Store.State()
	if p.app(s) == nil || p.app(s).Project == nil {
		return res, cluster.Conflict("destroying", "app %s was destroyed or renamed meanwhile", name)
	}
	if err = p.finish(s); err == nil && p.runIsDue(s) {
		err = p.runOnce(ctx, s)
	}
	if err != nil {
		return res, err
	}
	if res.Deployment == "" {
		if err := p.resolveFailures(ctx, s); err != nil {
			return res, err
		}
	}
	p.by = p.By(ctx) // the run took time
	if err = p.finishSetup(s); err == nil && res.Deployment == "" && !s.isJob() {
		p.awaitReplicas(ctx, name)
	}
	return res, err
}

// resolveFailures is for a service that needs no release. It leaves those whose code does not come from the file.
func (p *pass) resolveFailures(ctx context.Context, s *service) error {
	if s.Image == "" && s.Build == nil && s.Archive == nil {
		return nil
	}
	return p.ResolveFailures(ctx, s.plan.App)
}

// scaleTime limits the wait for new replicas, which also waits for older ones that may never recover.
const scaleTime = 2 * time.Minute

// awaitReplicas waits for the replicas of a service that was scaled without a release. A failure is only a warning,
// because the new count stays in effect.
func (p *pass) awaitReplicas(ctx context.Context, name cluster.AppName) {
	ctx, cancel := context.WithTimeoutCause(ctx, scaleTime, fmt.Errorf("some replicas of %s are not healthy yet", name))
	defer cancel()
	err := p.config.Deployer.Settle(ctx, name, nil, func(news api.Progress) {
		if news.Kind != api.ProgressDone && news.Kind != api.ProgressFailed {
			p.report.Send(news)
		}
	})
	if err != nil {
		p.report.WarnWithFix(cluster.Details(cmp.Or(context.Cause(ctx), err).Error(), "paas ps -a %s", name))
	}
}

// release makes the service's release if one is due, and waits for its rollout.
func (p *pass) release(ctx context.Context, s *service, in api.ApplyService) (*api.DeployResult, error) {
	d, name := p.config.Deployer, s.plan.App
	u, err := p.compare(s)
	if err != nil || !u.newImage && !u.changed {
		return &api.DeployResult{App: name}, err
	}
	u.IfLatest, u.release.IfLatest = &in.IfRelease, &in.IfRelease
	if !u.newImage {
		endRehearsal := func() {}
		res, err := d.Change(ctx, name, "an apply", func(_ *cluster.State, app *cluster.App) (_ command.Command, err error) {
			err = command.CheckLatest(app, u.IfLatest)
			if c, releases := p.commandFor(s, u).(command.CreateRelease); releases && err == nil {
				endRehearsal, err = d.Gate(ctx, p.report, c)
			}
			p.by = p.By(ctx)
			return p.commandFor(s, u), err
		})
		endRehearsal()
		if err != nil || res.Deployment == "" {
			return res, err
		}
		return res, d.Watch(ctx, p.report, name, res.Deployment)
	}
	u.Description = s.description()
	src := pipeline.Source{Image: s.Image, Options: u.build, AppFolder: true, NoTest: true, Renew: pipeline.Renewal(in.Pull)}
	switch {
	case s.uploads() && in.Source == nil:
		return nil, cluster.Conflict("plan_stale", "%s must be built, but the request has no source", name).
			WithFix("review the new plan", "paas apply --dry-run")
	case s.Archive != nil:
		src.Upload = &pipeline.Upload{Content: in.Source, Image: u.SourceDigest}
	case s.Build != nil:
		src.Tree, src.Commit, src.CommitInfo = pipeline.Archive(in.Source), in.Commit, in.CommitInfo
	}
	defer func() { p.by = p.By(ctx) }() // the build took time
	return pipeline.Pipeline{Deployer: d}.Run(ctx, p.report, pipeline.Request{App: name, Source: src, Overrides: u.Overrides})
}

// runIsDue reports whether a service that runs once has not yet succeeded with its current release.
func (p *pass) runIsDue(s *service) bool {
	app := p.app(s)
	return s.Declaration != nil && s.Declaration.Once &&
		!slices.ContainsFunc(app.Jobs[s.processType()].Results, func(r cluster.RunResult) bool {
			return r.Release == app.Current && r.InEffect()
		})
}

// runOnce runs a service and waits for its result. A run that an interrupted apply has left is awaited instead.
func (p *pass) runOnce(ctx context.Context, s *service) error {
	name, t := s.plan.App, s.processType()
	if len(p.st.ActiveRuns(name, t)) > 0 {
		p.report.Step("Waiting for the run of %s that is in progress", s.Name)
	}
	nodes := control.NewNodeWait(p.report)
	checkNodes := func(st *cluster.State) {
		for _, a := range st.ActiveRuns(name, t) {
			nodes.Check(st, a.Node, cluster.NewFix("to cancel the run", "paas jobs cancel %s -a %s", a.Instance(), name))
		}
	}
	err := p.Until(ctx, func(st *cluster.State) (bool, error) {
		p.st = st
		checkNodes(st)
		for a := range st.AllocationsOf(name) { // a run is in the history only once its allocation is gone
			if a.IsJobRun() && !a.Run.Abandoned {
				return false, nil
			}
		}
		_, err := st.App(name)
		return true, err
	})
	if err != nil || !p.runIsDue(s) {
		return err
	}
	if err := p.config.MarkMigration(ctx, p.report, name); err != nil {
		return err
	}
	run, err := p.config.Jobs.RunJob(ctx, name, t)
	if err != nil {
		return err
	}
	p.report.Step("Running %s on %s", s.Name, run.NodeName)
	return p.Until(ctx, func(st *cluster.State) (bool, error) {
		app, err := st.App(name)
		if err != nil {
			return false, err
		}
		checkNodes(st)
		results := app.Jobs[t].Results
		i := slices.IndexFunc(results, func(r cluster.RunResult) bool { return r.Instance == run.Instance })
		if i >= 0 && results[i].Status != cluster.RunSucceeded {
			return false, cluster.Errorf(cluster.KindRolloutFailed, "job_failed", "service %s did not succeed", s.Name).
				Because("it %s", results[i].Reason).WithFix("see its output", "paas logs %s -a %s", run.Instance, name)
		}
		return i >= 0, nil
	})
}

// RunIfDue runs a service that runs once, unless its current release has succeeded.
func (m *Manager) RunIfDue(ctx context.Context, r *control.Report, name cluster.AppName) error {
	st, app, err := m.FindApp(ctx, name)
	if err != nil || app.Project == nil || app.Current == 0 {
		return err
	}
	p := &pass{Manager: m, project: api.Project{Name: app.Project.Name}, st: st, report: r}
	s := &service{ProjectService: api.ProjectService{Name: app.Project.Service}, plan: api.ServicePlan{App: name}}
	s.Declaration = p.current(s).Declaration
	if !p.runIsDue(s) {
		return nil
	}
	return p.runOnce(ctx, s)
}

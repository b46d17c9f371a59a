package databases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
	"paas/server/deploy"
	"paas/services"
	"paas/store/command"
)

// restore creates a service from the backups of another one.
func (s *Manager) restore(ctx context.Context, r *control.Report, in api.CreateService) (*api.DeployResult, error) {
	if err := cmp.Or(in.From.Validate(), in.Name.Validate(), s.Authorize(command.CreateService{By: s.By(ctx), Name: in.Name, Project: in.Project})); err != nil {
		return nil, err
	}
	if in.Connections != 0 {
		return nil, cluster.Invalid("plan", "nothing was restored").Because("a restore keeps the connection limit").
			WithHint("change it afterwards: paas databases scale " + string(in.Name) + " --connections 100")
	}
	if _, err := s.Store.State().App(in.Name); err == nil {
		return nil, cluster.Conflict("service", "nothing was restored").
			Because("%s already exists, and a restore never overwrites data", in.Name).WithHint("choose a new name")
	}
	k, err := s.archives.archiveAt(ctx, in.From, "", in.To)
	if err != nil {
		return nil, err
	}
	s.archives.warnOfLoss(ctx, r, k, in.To)
	if err := k.catchUp(ctx, in.To); err != nil {
		r.Warn("the latest changes of " + string(in.From) + " are not backed up: " + control.FailureText(err))
	}
	backup, err := k.choose(in.To)
	if err != nil {
		return nil, err
	}
	was := k.record().Service
	in.Kind, in.Version, in.Cache, in.Extensions = was.Kind, was.Version, was.Cache, slices.Concat(was.Extensions, in.Extensions)
	source := planOf(s.Store.State(), in.From)
	if in.Plan = cmp.Or(in.Plan, source.Name); in.Plan == source.Name {
		in.Connections = source.Connections
	} else if source.Connections != 0 {
		r.Warn(fmt.Sprintf("%s gets the connection limit of plan %s, not the %d of %s", in.Name, in.Plan, source.Connections, in.From))
	}
	if s.Store.State().Settings().FeatureLevel >= cluster.LevelRecovery {
		return s.beginRestore(ctx, r, in, backup)
	}
	// Older servers cannot store a copy, so the request does the work, and undoInterrupted cleans up after it.
	return s.createAndReport(ctx, r, in, backup)
}

// fill writes a backup into the incomplete volume of a new service.
func (s *Manager) fill(ctx context.Context, session *deploy.Session, backup *restoration, image cluster.Image) error {
	v, err := s.Store.State().Volume(session.App.Name, session.App.Service.Volume())
	write := func(target *cluster.Volume) error { return backup.fill(ctx, session.Report, target, image) }
	switch {
	case err != nil:
		return err
	case v.Copy != nil:
		return s.archives.writeCopy(ctx, v, backup, write)
	}
	if err = write(v); err == nil {
		_, err = s.Store.Propose(ctx, command.FinishVolume{By: s.By(ctx), App: v.App, Name: v.Name})
	}
	return err
}

// beginRestore records the new service with the copy that fills it, and follows that.
func (s *Manager) beginRestore(
	ctx context.Context, r *control.Report, in api.CreateService, backup *restoration,
) (*api.DeployResult, error) {
	leave, err := s.creationTurn(ctx, r, in.Name)
	if err != nil {
		return nil, err
	}
	leave = sync.OnceFunc(leave)
	defer leave()
	create, l, err := s.describeService(ctx, in, nil)
	if err == nil {
		err = s.archives.absentNode(s.Store.State(), create.Node, nil)
	}
	if err != nil {
		return nil, err
	}
	begin := command.BeginCopy{App: in.Name, Service: &create,
		Copy: cluster.VolumeCopy{Kind: cluster.CopyService, From: create.Service.Volume(),
			Archive: backup.id, Moment: backup.moment, Latest: in.To.IsZero(), Plan: l.plan.Name, Standby: standbyOf(in)}}
	res, err := s.archives.followCopy(ctx, r, begin, leave)
	if err == nil {
		return res, nil
	}
	e := s.Classify(ctx, in.Name, err)
	lasting, cancel := control.CleanupContext(ctx)
	defer cancel()
	_ = s.Until(lasting, func(st *cluster.State) (bool, error) { // so that the name is free for the next attempt
		app, gone := st.App(in.Name)
		return gone != nil || !app.Destroying, nil
	})
	r.Failed(e, deploy.LogOf(err))
	return res, e
}

// restoreService makes one attempt to fill the volume v of a new service and to start that, from where the last one
// ended.
func (s *Manager) restoreService(ctx context.Context, r *control.Report, v *cluster.Volume) copyResult {
	st := s.Store.State()
	app, recipe, err := serviceIn(st, v.App)
	if err != nil {
		return copyResult{err: err}
	}
	res := &api.DeployResult{App: v.App, URL: s.AppURL(st, v.App), Release: app.Latest}
	switch d := st.ActiveDeployment(v.App); {
	case app.Latest == 0:
		res, err = s.fillAndRelease(ctx, r, v, app, recipe)
	case d != nil:
		res.Deployment = d.ID
		err = s.Watch(ctx, r, v.App, d.ID)
	case app.Current == 0:
		err = errors.New("the restored database did not start")
	}
	if err == nil {
		err = s.openService(ctx, r, v.App, v.Copy.Standby)
	}
	if err != nil {
		return copyResult{res: res, err: err}
	}
	return copyResult{text: s.LiveText(v.App, res.Release), res: res}
}

// fillAndRelease fills v unless it is complete, and rolls out the first release of its service.
func (s *Manager) fillAndRelease(
	ctx context.Context, r *control.Report, v *cluster.Volume, app *cluster.App, recipe *services.Recipe,
) (*api.DeployResult, error) {
	plan, err := services.FindPlan(v.Copy.Plan)
	if err != nil {
		return nil, err
	}
	backup, err := s.archives.awaitCopyable(ctx, r, v)
	if err != nil {
		return nil, err
	}
	if from := s.Store.State().Archive(v.Copy.Archive); from != nil {
		if source := planOf(s.Store.State(), from.App); source.Name == plan.Name && recipe.LimitsConnections {
			plan = source // with its connection limit
		}
	}
	l := launch{recipe: recipe, service: *app.Service, plan: plan}
	l.Description = restoreDescription(s.Store.State().Archive(v.Copy.Archive), v.Copy.Moment)
	session, err := s.Begin(ctx, r, v.App)
	if err != nil {
		return nil, err
	}
	defer session.End()
	return session.Result, s.start(ctx, session, l, backup)
}

func (r *restoration) description() string { return restoreDescription(r.record(), r.moment) }

// restoreDescription describes the first release of a restored service. from is nil if the archive has expired.
func restoreDescription(from *cluster.Archive, moment time.Time) string {
	return fmt.Sprintf("Restore %s as of %s", cmp.Or(from, &cluster.Archive{App: "a backup"}).App, format.Second(moment))
}

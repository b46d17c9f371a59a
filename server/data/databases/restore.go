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
	"paas/server/data/backups"
	"paas/server/data/nodeio"
	"paas/server/data/volumes"
	"paas/server/deploy"
	"paas/services"
	"paas/store/command"
)

// restore creates a service from the backups of another one.
func (s *Manager) restore(ctx context.Context, r *control.Report, in api.CreateService) (*api.DeployResult, error) {
	record := command.CreateService{By: s.By(ctx), Name: in.Name, Project: in.Project, Parent: in.Parent, Restore: true}
	if err := cmp.Or(in.From.Validate(), in.Name.Validate(), s.Authorize(record)); err != nil {
		return nil, err
	}
	if in.Connections != 0 {
		return nil, cluster.Invalid("plan", "nothing was restored").Because("a restore keeps the connection limit").
			WithFix("change it afterwards", "paas databases scale %s --connections 100", in.Name)
	}
	if _, err := s.Store.State().App(in.Name); err == nil {
		return nil, cluster.Conflict("service", "nothing was restored").
			Because("%s already exists, and a restore never overwrites data", in.Name).WithHint("choose a new name")
	}
	backup, err := s.backups.ChooseForDatabase(ctx, r, in.From, in.To)
	if err != nil {
		return nil, err
	}
	was := backup.Archive().Service
	in.Kind, in.Version, in.Cache, in.Extensions = was.Kind, was.Version, was.Cache, slices.Concat(was.Extensions, in.Extensions)
	in.Inherited = was.AllSettings()
	source := planOf(s.Store.State(), in.From)
	if in.Plan = cmp.Or(in.Plan, source.Name); in.Plan == source.Name {
		in.Connections = source.Connections
	} else if source.Connections != 0 {
		r.Warn(fmt.Sprintf("%s gets the connection limit of plan %s, not the %d of %s", in.Name, in.Plan, source.Connections, in.From))
	}
	if in.Node, err = s.nodeForRestore(ctx, in, backup); err != nil {
		return nil, err
	}
	if s.Store.State().Supports(cluster.LevelRecovery) {
		return s.beginRestore(ctx, r, in, backup)
	}
	// Older servers cannot store a copy, so the request does the work, and undoInterrupted cleans up after it.
	return s.createAndReport(ctx, r, in, backup)
}

// fill writes a backup into the incomplete volume of a new service.
func (s *Manager) fill(ctx context.Context, session *deploy.Session, backup *backups.Restoration, image cluster.Image) error {
	v, err := s.Store.State().Volume(session.App.Name, session.App.Service.Volume())
	write := func(target *cluster.Volume) error { return backup.Fill(ctx, session.Report, target, image) }
	switch {
	case err != nil:
		return err
	case v.Copy != nil:
		return s.volumes.WriteCopy(ctx, v, backup, write)
	}
	if err = write(v); err == nil {
		_, err = s.Store.Propose(ctx, command.FinishVolume{By: s.By(ctx), App: v.App, Name: v.Name})
	}
	return err
}

// beginRestore records the new service with the copy that fills it, and follows that.
func (s *Manager) beginRestore(
	ctx context.Context, r *control.Report, in api.CreateService, backup *backups.Restoration,
) (*api.DeployResult, error) {
	leave, err := s.creationTurn(ctx, r, in.Name)
	if err != nil {
		return nil, err
	}
	leave = sync.OnceFunc(leave)
	defer leave()
	create, l, err := s.describeService(ctx, in, nil)
	if err == nil {
		err = s.volumes.CheckConnected(s.Store.State(), create.Node, nil)
	}
	if err != nil {
		return nil, err
	}
	warnOfDroppedSettings(r, in, l)
	begin := command.BeginCopy{App: in.Name, Service: &create,
		Copy: cluster.VolumeCopy{Kind: cluster.CopyService, From: create.Service.Volume(),
			Archive: backup.ArchiveID(), Moment: backup.Moment(), Latest: in.To.IsZero(), Plan: l.plan.Name, Standby: standbyOf(in)}}
	res, err := s.volumes.FollowCopy(ctx, r, begin, leave)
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

// RestoreService makes one attempt to fill the volume v of a new service and to start that, from where the last one
// ended.
func (s *Manager) RestoreService(ctx context.Context, r *control.Report, v *cluster.Volume) volumes.CopyResult {
	st := s.Store.State()
	app, recipe, err := nodeio.ServiceIn(st, v.App)
	if err != nil {
		return volumes.CopyResult{Err: err}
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
		return volumes.CopyResult{Result: res, Err: err}
	}
	return volumes.CopyResult{Text: restoredText(v.App), Result: res}
}

// fillAndRelease fills v unless it is complete, and rolls out the first release of its service.
func (s *Manager) fillAndRelease(
	ctx context.Context, r *control.Report, v *cluster.Volume, app *cluster.App, recipe *services.Recipe,
) (*api.DeployResult, error) {
	plan, err := services.FindPlan(v.Copy.Plan)
	if err != nil {
		return nil, err
	}
	backup, err := s.volumes.AwaitCopyable(ctx, r, v)
	if err != nil {
		return nil, err
	}
	if from := s.Store.State().Archive(v.Copy.Archive); from != nil {
		if source := planOf(s.Store.State(), from.App); source.Name == plan.Name && recipe.LimitsConnections {
			plan.Connections = source.Connections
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

// restoreDescription describes the first release of a restored service. from is nil if the archive has expired.
func restoreDescription(from *cluster.Archive, moment time.Time) string {
	return fmt.Sprintf("Restore %s as of %s", cmp.Or(from, &cluster.Archive{App: "a backup"}).App, format.Second(moment))
}

func restoredText(name cluster.AppName) string {
	return fmt.Sprintf("database %s is live with the restored data", name)
}

package databases

import (
	"context"
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/nodeio"
	"paas/store/command"
)

func (s *Manager) operations() []control.Operation {
	return []control.Operation{
		{Name: "database", Describe: describeCreation, Run: s.createInTask, Cancel: cancelCreation, CleanUp: s.cleanUpCreation, NoWait: true,
			Locks: func(_ *cluster.State, in control.Step) []cluster.TaskLock {
				return []cluster.TaskLock{{NewApp: in.Database.Name}}
			}},
		{Name: "link", Run: linkInTask, Cancel: control.CancelUnchanged,
			Describe: func(in control.Step) string { return fmt.Sprintf("link %s to %s", in.App, in.Link.To) }},
		{Name: "rotate", Describe: control.Titled("rotate the password of %s"), Locks: usesData, Run: s.rotateInTask, Cancel: cancelRotation},
		// It has no locks, because a failover must wait for nothing.
		{Name: "standby", Describe: describeStandby, Run: s.changeStandbyInTask, Cancel: control.CancelUnchanged},
		{Name: "upgrade", Describe: control.Titled("upgrade database %s"), Locks: usesData, Run: s.upgradeInTask, Cancel: cancelUpgrade,
			CleanUp: s.cleanUpUpgrade},
	}
}

func usesData(st *cluster.State, in control.Step) []cluster.TaskLock {
	return []cluster.TaskLock{{App: st.IdentityOf(in.App), Shared: true}}
}

func describeCreation(in control.Step) string {
	if db := in.Database; db.From != "" {
		return fmt.Sprintf("restore database %s to %s", db.From, db.Name)
	}
	return fmt.Sprintf("create database %s", in.Database.Name)
}

// createInTask creates or restores a database.
func (s *Manager) createInTask(ctx context.Context, a *control.Attempt) (*api.DeployResult, error) {
	in := *a.Step.Database
	if in.For != "" && created(a) != nil && slices.Contains(s.Store.State().LinkedTo(a.App), in.For) { // the link comes last
		return s.Finish(ctx, a.Report, a.App, s.resultOfCreation(a, created(a)), nil)
	}
	restored, err := a.AwaitCopy(ctx)
	if err != nil {
		return nil, err
	}
	res, err := a.FollowRollouts(ctx)
	if err == nil && res == nil && restored == nil {
		if err = a.MayRepeat(); err == nil {
			return s.CreateService(ctx, in, a.Report.Send)
		}
	}
	if err != nil {
		return res, err
	}
	_, app, err := s.FindApp(ctx, a.App)
	if err != nil {
		return nil, err
	}
	res = s.resultOfCreation(a, app)
	err = s.openService(ctx, a.Report, app.Name, standbyOf(in))
	if err == nil && in.For != "" {
		err = s.link(ctx, a.Report, in.For, app.Name)
	}
	if err != nil || restored == nil {
		return s.Finish(ctx, a.Report, app.Name, res, err)
	}
	a.Report.Done(restoredText(app.Name), res)
	return res, nil
}

// resultOfCreation returns the result of a step whose database an earlier attempt has started.
func (s *Manager) resultOfCreation(a *control.Attempt, app *cluster.App) *api.DeployResult {
	for _, res := range a.Deployments() {
		if res.App == app.Name && res.Deployment != "" {
			return &res
		}
	}
	return &api.DeployResult{App: app.Name, URL: s.AppURL(s.Store.State(), app.Name), Release: app.Current}
}

// cancelCreation lets a database start once its volume may have data, because that would stay behind.
func cancelCreation(ctx context.Context, a *control.Attempt) (control.Cancellation, error) {
	if len(a.Results().Deployments) > 0 {
		return control.MustFinish, nil
	}
	var err error
	if len(a.Results().Copies) > 0 { // a build ends with its context
		_, err = control.CancelWork(ctx, a)
	}
	if slices.ContainsFunc(a.Results().Copies, func(c cluster.CopyResult) bool { return c.Failure == "" }) {
		return control.MustFinish, err
	}
	return control.Stopped, err
}

// cleanUpCreation removes a database that an earlier attempt has recorded, unless it runs.
func (s *Manager) cleanUpCreation(ctx context.Context, a *control.Attempt, _ error) error {
	if len(a.Results().Copies) > 0 {
		return nil
	}
	if app := created(a); app != nil {
		return s.undo(ctx, app.Name)
	}
	return s.removeVolumes(ctx, a.Results().Volumes, neverWritten)
}

func neverWritten(v *cluster.Volume) bool { return !v.Written }

// removeVolumes waits until a step's destroyed database is gone, and destroys the disposable volumes that it has left.
func (s *Manager) removeVolumes(ctx context.Context, own []cluster.VolumeID, disposable func(*cluster.Volume) bool) error {
	for v := range s.Store.State().Volumes() {
		if !slices.Contains(own, v.ID) {
			continue
		}
		err := s.Until(ctx, func(st *cluster.State) (_ bool, err error) {
			app := st.LookupApp(v.App)
			if now := st.VolumeByID(v.App, v.ID); app == nil && now != nil && !now.Destroyed && disposable(now) {
				_, err = s.Store.Propose(ctx, command.DestroyVolume{By: s.CleanupBy(ctx), App: now.App, Name: now.Name})
			}
			return app == nil || !app.Destroying, err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// created returns the database that a step has created, or nil if there is none or it is being destroyed.
func created(a *control.Attempt) *cluster.App {
	for _, id := range a.Results().Apps {
		if app := a.Store.State().AppWithID(id); app != nil {
			return app
		}
	}
	return nil
}

func linkInTask(ctx context.Context, a *control.Attempt) (*api.DeployResult, error) {
	if !a.Results().Changed {
		if err := a.MayRepeat(); err != nil {
			return nil, err
		}
		a.Report.Step("Linking %s to %s", a.App, a.Step.Link.To)
		if _, err := a.Services.Links.Link(ctx, a.App, *a.Step.Link); err != nil {
			return nil, err
		}
	}
	return a.FollowRollouts(ctx)
}

func (s *Manager) rotateInTask(ctx context.Context, a *control.Attempt) (*api.DeployResult, error) {
	if _, err := a.FollowRollouts(ctx); err != nil {
		return nil, err
	}
	if app := s.Store.State().LookupApp(a.App); app != nil && len(app.Logins) == 1 && a.Results().Changed {
		return s.RunReported(ctx, a.App, a.Report.Send, notRotated, func(*control.Report) (string, error) {
			return rotatedText(a.App), s.applyLoginsWhenUp(ctx, a.App)
		})
	}
	if err := a.MayRepeat(); err != nil {
		return nil, err
	}
	return s.RotatePassword(ctx, a.App, a.Report.Send)
}

// cancelRotation finishes a rotation that has begun. Ctrl-C stops it, and both passwords stay valid until the next one.
func cancelRotation(ctx context.Context, a *control.Attempt) (control.Cancellation, error) {
	if app := a.Store.State().LookupApp(a.App); a.Interrupted && app != nil && len(app.Logins) > 1 {
		return control.Stopped, nil
	}
	return control.CancelUnchanged(ctx, a)
}

func describeStandby(in control.Step) string {
	if in.Standby.Action == api.StandbyFailOver {
		return fmt.Sprintf("fail over database %s", in.App)
	}
	return fmt.Sprintf("change the standby of %s", in.App)
}

func (s *Manager) changeStandbyInTask(ctx context.Context, a *control.Attempt) (*api.DeployResult, error) {
	app, _, err := nodeio.ServiceIn(s.Store.State(), a.App)
	switch action, begun := a.Step.Standby.Action, a.Results().Changed; {
	case err != nil:
	case action == api.StandbyOff && begun && app.Pair == nil:
		return s.RunReported(ctx, a.App, a.Report.Send, standbyUnchanged, func(*control.Report) (string, error) {
			return s.awaitStandbyGone(ctx, app)
		})
	case action == api.StandbyFailOver && begun:
		return s.RunReported(ctx, a.App, a.Report.Send, standbyUnchanged, func(*control.Report) (string, error) {
			return s.awaitFailover(ctx, a)
		})
	case action == api.StandbyFailOver:
		err = a.Save(ctx, app.Service.Swapped)
	}
	if err != nil {
		return nil, err
	}
	if err := a.MayRepeat(); err != nil {
		return nil, err
	}
	return s.ChangeStandby(ctx, a.App, *a.Step.Standby, a.Report.Send)
}

// awaitFailover returns the result of the failover that an earlier attempt has begun. Another one could swap back.
func (s *Manager) awaitFailover(ctx context.Context, a *control.Attempt) (string, error) {
	var swapped bool
	if !a.Load(&swapped) {
		return "", control.Interrupted("this step is not safe to repeat")
	}
	app, err := awaitApp(ctx, s.Deployer.Plane, a.App, func(app *cluster.App) bool { return app.Pair == nil || !app.Pair.Phase.ChangesPrimary() })
	if err != nil {
		return "", err
	}
	if app.Service.Swapped == swapped {
		return "", control.Interrupted("the standby did not take over")
	}
	st := s.Store.State()
	primary, err := st.Volume(app.Name, app.Service.Volume())
	if err != nil {
		return "", err
	}
	return failedOverText(st, app.Name, primary.Node), nil
}

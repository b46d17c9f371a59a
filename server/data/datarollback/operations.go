package datarollback

import (
	"context"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// operation begins a rollback, whose ID is that of its step, and follows it.
func (m *Manager) operation() control.Operation {
	return control.Operation{Name: "data_rollback", Describe: control.Titled("roll back %s with its data"), Locks: locks, NoWait: true,
		Run: m.rollBack, Cancel: m.cancel}
}

// locks returns all data that a rollback of the app can replace.
func locks(st *cluster.State, s control.Step) (all []cluster.TaskLock) {
	app := st.LookupApp(s.App)
	if app == nil {
		return nil
	}
	for _, db := range linkedDatabases(st, app) {
		if chosen := s.DataRollback.Databases; !db.Service.Cache && (len(chosen) == 0 || slices.Contains(chosen, db.Name)) {
			all = append(all, cluster.TaskLock{App: db.Identity()})
		}
	}
	for _, v := range volumesOf(st, app) {
		all = append(all, cluster.TaskLock{App: st.IdentityOf(v.App), Volume: v.Name})
	}
	return append(all, cluster.TaskLock{App: app.Identity()})
}

// rollbackOf returns the rollback that a step has begun, or nil.
func rollbackOf(a *control.Attempt) *cluster.DataRollback {
	if app := a.Store.State().LookupApp(a.App); app != nil && app.DataRollback != nil && app.DataRollback.ID == a.Task().StepID() {
		return app.DataRollback
	}
	return nil
}

func (m *Manager) rollBack(ctx context.Context, a *control.Attempt) (*api.DeployResult, error) {
	id := a.Task().StepID()
	if rollbackOf(a) == nil && !a.Results().Changed {
		if err := a.MayRepeat(); err != nil {
			return nil, err
		}
		if err := m.begin(ctx, a.App, id, *a.Step.DataRollback); err != nil {
			return nil, err
		}
	}
	return nil, m.follow(ctx, a, id)
}

// cancel ends a rollback that has not swapped its data yet.
func (m *Manager) cancel(ctx context.Context, a *control.Attempt) (control.Cancellation, error) {
	for {
		r := rollbackOf(a)
		if r != nil && r.Deployment != "" {
			return control.MustFinish, nil
		}
		if !r.Active() {
			return control.Stopped, nil
		}
		c := command.AdvanceDataRollback{By: m.CleanupBy(ctx), App: a.App, ID: r.ID, From: r.Phase, Failure: "it was cancelled"}
		if _, err := m.Store.Propose(ctx, c); err != nil {
			return control.Stopped, err
		}
	}
}

package datarollback

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/fleet"
	"paas/store/command"
)

// phaseTime limits each phase after the restore, which has the limits of a copy.
const phaseTime = 10 * time.Minute

// lastLogTime is short, because the app is down meanwhile, and the replaced volume has those writes anyway.
const lastLogTime = 2 * time.Second

// runAll drives every rollback to its end, until ctx ends.
func (m *Manager) runAll(ctx context.Context) error {
	active := func(_ *cluster.State, app *cluster.App) bool { return app != nil && app.DataRollback.Active() }
	return control.ForEachApp(ctx, m.Plane, active, func(ctx context.Context, name cluster.AppName) {
		for ctx.Err() == nil { // one worker may get two rollbacks in a row
			st := m.Store.State()
			if app := st.LookupApp(name); !active(st, app) {
				_ = m.AwaitChange(ctx, st, time.Minute) // only ctx fails it
			} else if err := m.advance(ctx, name, app.DataRollback); err != nil && wait.Sleep(ctx, time.Second) == nil {
				m.Log.Warn("a rollback with data is delayed", "app", string(name), "err", err)
			}
		}
	})
}

// advance waits for the end of the present phase, and records its result. It returns the errors that a retry may cure.
func (m *Manager) advance(ctx context.Context, name cluster.AppName, r *cluster.DataRollback) error {
	propose := func(failure string) error {
		by := control.Platform()
		by.Actor, by.Request = r.CreatedBy, r.ID
		_, err := m.Store.Propose(ctx, command.AdvanceDataRollback{By: by, App: name, ID: r.ID, From: r.Phase, Failure: failure})
		return err
	}
	err := m.awaitPhase(ctx, name, r)
	if err == nil {
		err = propose("")
	}
	if err == nil || ctx.Err() != nil || cluster.KindOf(err) == cluster.KindUnavailable {
		return err
	}
	if e, ok := errors.AsType[*cluster.Error](err); ok && e.Code == "data_rollback" {
		return propose(e.Reason)
	}
	return propose(control.FailureText(err))
}

func (m *Manager) awaitPhase(ctx context.Context, name cluster.AppName, r *cluster.DataRollback) (err error) {
	if r.Phase == cluster.DataRestoring {
		return m.Until(ctx, func(st *cluster.State) (bool, error) { return restored(st, r) })
	}
	late := fmt.Errorf("the phase %q took more than %s", r.Phase, format.Span(phaseTime))
	ctx, cancel := context.WithTimeoutCause(ctx, phaseTime, late)
	defer cancel()
	switch r.Phase {
	case cluster.DataDraining:
		err = m.Until(ctx, func(st *cluster.State) (bool, error) { return stopped(st, st.LookupApp(name)), nil })
		m.markAll(ctx, databasesOf(m.Store.State(), r), lastLogTime) // so that the backups have the last writes too
	case cluster.DataSwapping:
		err = m.awaitUsersStopped(ctx, r)
	case cluster.DataOpening:
		err = m.awaitOpen(ctx, databasesOf(m.Store.State(), r))
		if err == nil {
			err = m.awaitDependencies(ctx, name, r)
		}
	default:
		err = m.awaitStart(ctx, name)
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

func (m *Manager) awaitUsersStopped(ctx context.Context, r *cluster.DataRollback) error {
	for _, swap := range r.Swaps {
		if err := m.Until(ctx, func(st *cluster.State) (bool, error) { return usersStopped(st, swap.Point), nil }); err != nil {
			return err
		}
	}
	return nil
}

// awaitOpen returns at the first failure, because the app is down until the rollback is reverted.
func (m *Manager) awaitOpen(ctx context.Context, databases []*cluster.App) error {
	for _, db := range databases {
		if err := m.config.Databases.AwaitOpen(ctx, db); err != nil {
			return err
		}
	}
	return nil
}

// awaitDependencies waits for the services whose volumes the app uses over the network. One that shares a volume with the
// app may need the app to start.
func (m *Manager) awaitDependencies(ctx context.Context, name cluster.AppName, r *cluster.DataRollback) error {
	st := m.Store.State()
	app := st.LookupApp(name)
	for _, swap := range r.Swaps {
		v := liveVolume(st, swap.Point)
		if app == nil || v == nil || !hasVolume(volumesOf(st, app), v) || slices.Contains(usersOf(v), name) {
			continue
		}
		if err := m.config.Volumes.AwaitUsers(ctx, v); err != nil {
			return fmt.Errorf("%s did not start: %w", v.App, err)
		}
	}
	return nil
}

// awaitStart waits for all replicas. If one fails, it still waits for those that can prevent a revert by serving.
func (m *Manager) awaitStart(ctx context.Context, name cluster.AppName) error {
	err := m.config.Deployer.Settle(ctx, name, nil, func(api.Progress) {})
	if err == nil || cluster.KindOf(err) == cluster.KindUnavailable {
		return err
	}
	return cmp.Or(m.Until(ctx, func(st *cluster.State) (bool, error) {
		app := st.LookupApp(name)
		if app == nil || !app.DataRollback.Active() || !app.DataRollback.Returns {
			return true, nil
		}
		current, err := st.Release(name, app.Current)
		return err != nil || !slices.ContainsFunc(slices.Collect(st.ReplicasOf(name)), func(a *cluster.Allocation) bool {
			return current.DecidesTrial(a.Type) && a.Desired == cluster.DesiredRun &&
				a.Observed.State < cluster.AllocationHealthy && !a.Observed.Bad()
		}), err
	}), err)
}

func databasesOf(st *cluster.State, r *cluster.DataRollback) (all []*cluster.App) {
	for _, swap := range r.Swaps {
		if db := st.AppWithID(swap.Point.Database); db != nil && db.Service != nil {
			all = append(all, db)
		}
	}
	return all
}

// restored reports whether all volumes of r have their data.
func restored(st *cluster.State, r *cluster.DataRollback) (bool, error) {
	done := true
	for _, swap := range r.Swaps {
		db := st.AppWithID(swap.Point.Database)
		if db == nil {
			return false, errors.New("a database or the app of a volume was destroyed")
		}
		v := st.SwapSource(r, db, swap)
		if v == nil {
			return false, fmt.Errorf("%s: %s", swap.Point.Describe(db), restoreFailure(st, r, db))
		}
		done = done && !v.Incomplete
	}
	return done, nil
}

// restoreFailure returns why the volume that r restores for db is gone.
func restoreFailure(st *cluster.State, r *cluster.DataRollback, db *cluster.App) string {
	if t := st.TaskAt(r.ID); t != nil {
		for _, c := range st.ResultsOf(t).Copies {
			if c.App == db.Identity() && c.Failure != "" {
				return c.Failure
			}
		}
	}
	return "the volume with the earlier data was destroyed"
}

func usersStopped(st *cluster.State, p cluster.DataPoint) bool {
	v := liveVolume(st, p)
	return v == nil || !slices.ContainsFunc(usersOf(v), func(name cluster.AppName) bool { return !stopped(st, st.LookupApp(name)) })
}

// stopped reports whether waiting stops no more of app, which may be nil. The swap refuses whatever still matters.
func stopped(st *cluster.State, app *cluster.App) bool {
	if app == nil {
		return true
	}
	for a := range st.AllocationsOf(app.Name) {
		stopping := app.Stops(a.Type) || a.Run != nil && a.Desired == cluster.DesiredStop && !a.Run.Abandoned
		if a.Live() && stopping && !fleet.StopUnconfirmed(st, a) {
			return false
		}
	}
	return true
}

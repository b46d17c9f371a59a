package datarollback

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
)

// begin records the rollback whose preview the caller has confirmed. id must be unique.
func (m *Manager) begin(ctx context.Context, name cluster.AppName, id string, in api.DataRollback) error {
	p, err := m.plan(ctx, name, in)
	if err != nil {
		return err
	}
	in.To = p.begin.To
	if in.IfPlan != p.id(m.Store.State()) { // planning takes time
		return cluster.Conflict("plan_stale", "nothing was rolled back").
			Because("the preview was not confirmed, or the app or its databases and volumes have changed since").
			WithFix("review it again", "%s", in.Command(name))
	}
	leave, err := m.config.Deployer.TryTurn(name, "a rollback with data", cluster.Conflict("deploy_active", "nothing was rolled back"))
	if err != nil {
		return err
	}
	defer leave()
	ctx, cancel := control.CleanupContext(ctx) // a cancellation must know whether there is a rollback
	defer cancel()
	p.begin.ID = id
	_, err = m.Store.Propose(ctx, p.begin)
	return err
}

// follow reports the phases of a rollback, and returns its result. The rollback continues if ctx ends.
func (m *Manager) follow(ctx context.Context, a *control.Attempt, id string) error {
	var told cluster.DataRollbackPhase
	report, name := a.Report, a.App
	return m.Until(ctx, func(st *cluster.State) (bool, error) {
		app := st.LookupApp(st.CurrentName(name))
		if app == nil || app.DataRollback == nil || app.DataRollback.ID != id {
			return true, cluster.Conflict("data_rollback", "the result of the rollback is no longer recorded").
				WithDetails("", "paas events -a %s", name)
		}
		r := app.DataRollback
		if !r.Active() {
			return true, m.reportResult(st, report, app)
		}
		if r.Phase != told {
			told = r.Phase
			reportPhase(st, a, app)
		}
		return false, nil
	})
}

func reportPhase(st *cluster.State, a *control.Attempt, app *cluster.App) {
	report := a.Report
	switch r := app.DataRollback; r.Phase {
	case cluster.DataRestoring:
		for _, swap := range r.Swaps {
			owner := st.AppWithID(swap.Point.Database)
			if owner == nil {
				continue
			}
			if v := st.SwapSource(r, owner, swap); v != nil && v.Copy != nil {
				report.Step("Restoring the data while %s keeps running", app.Name)
				if a.TaskID == "" { // a task has its own way to be cancelled
					report.Offer(cluster.Fix{Text: "to cancel", Command: v.CancelAdvice()})
				}
				break
			}
		}
	case cluster.DataDraining:
		if r.Failure != "" {
			report.Warn("reverting the rollback: " + r.Failure)
		}
		report.Step("Stopping %s", app.Name)
	case cluster.DataSwapping:
		report.Step("Swapping data and code")
	case cluster.DataOpening:
		if len(databasesOf(st, r)) > 0 {
			report.Step("Starting the databases")
		}
	default:
		report.Step("Starting %s of %s", app.Current, app.Name)
	}
}

func (m *Manager) reportResult(st *cluster.State, report *control.Report, app *cluster.App) error {
	r := app.DataRollback
	x, unswapped := st.Deployment(r.Deployment)
	switch {
	case unswapped != nil:
		return refused().Because("%s", r.Failure).WithDetails("", "paas events -a %s", app.Name)
	case r.Reverted:
		return cluster.Errorf(cluster.KindRolloutFailed, "data_rollback", "the rollback was reverted: %s is back on the replaced code and data", app.Name).
			Because("%s", r.Failure).WithDetails("", "paas logs -a %s", app.Name)
	case r.Failure != "":
		return cluster.Errorf(cluster.KindRolloutFailed, "data_rollback", "code and data were rolled back, but %s is not healthy", app.Name).
			Because("%s", r.Failure).WithFix("to undo that", "%s", api.DataRollback{To: x.From, Before: x.Release}.Command(app.Name))
	}
	report.Done(x.Release.String()+" is live", &api.DeployResult{App: app.Name, Release: x.Release, Deployment: x.ID, URL: m.AppURL(st, app.Name)})
	return nil
}

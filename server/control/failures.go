package control

import (
	"context"

	"paas/cluster"
	"paas/store/command"
)

// ResolveFailures ends the effect of failed builds and deployments on an app's status and alerts. Call it when the app's
// source turns out to describe the current release, as after a revert. It does nothing while a server is too old.
func (p *Plane) ResolveFailures(ctx context.Context, app cluster.AppName) error {
	st, c := p.Store.State(), command.ResolveFailures{By: Platform(), App: app}
	if !st.OpenFailures(app).Any() || command.CheckLevel(st, c) != nil {
		return nil
	}
	_, err := p.Store.Propose(ctx, c)
	return err
}

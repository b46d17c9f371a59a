package tasks

import (
	"context"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
)

// DataRollbacks runs rollbacks with data, which the leader continues without their task.
type DataRollbacks interface {
	Begin(ctx context.Context, app cluster.AppName, id string, in api.DataRollback) error
	Follow(ctx context.Context, r *control.Report, app cluster.AppName, id string) error
	Cancel(ctx context.Context, app cluster.AppName, id string) error
}

// rollBackData begins the step's rollback unless an earlier attempt has, and follows it.
func (s *step) rollBackData(ctx context.Context) error {
	for began := time.Now(); !s.beganRollback(s.Store.State()); {
		if s.stale {
			return interrupted("it was started too long ago")
		}
		err := s.config.DataRollbacks.Begin(ctx, s.app, s.id, *s.in.DataRollback)
		if err == nil {
			break
		}
		// Nodes need a moment to find a new leader.
		if cluster.KindOf(err) != cluster.KindUnavailable || time.Since(began) > reconnectTime || wait.Sleep(ctx, time.Second) != nil {
			return err
		}
	}
	return s.config.DataRollbacks.Follow(ctx, s.report, s.app, s.id)
}

func (s *step) beganRollback(st *cluster.State) bool {
	app := st.LookupApp(s.app)
	return app != nil && app.DataRollback != nil && app.DataRollback.ID == s.id || len(s.events(st)) > 0
}

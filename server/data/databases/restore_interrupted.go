package databases

import (
	"context"
	"time"

	"paas/cluster"
	"paas/server/control"
)

// unfilled reports whether app is a new service whose volume is still to be filled from a backup, by a request
// and not by a copy in the state.
func unfilled(st *cluster.State, app *cluster.App) bool {
	if app.Service == nil || app.Current != 0 || app.Destroying {
		return false
	}
	v, err := st.Volume(app.Name, app.Service.Volume())
	return err == nil && v.Incomplete && v.Copy == nil
}

// undoInterrupted removes the services whose restore began below cluster.LevelRecovery and ended with an earlier
// leader, until ctx ends. The state does not record their backup, so the user has to repeat the command.
func (s *Manager) undoInterrupted(ctx context.Context) error {
	return control.ForEachApp(ctx, s.Plane, unfilled, func(ctx context.Context, name cluster.AppName) {
		s.Repeat(ctx, time.Second, name, "failed to clean up an interrupted restore", func(ctx context.Context) error {
			// A request of this leader has its turn until its service runs or is removed.
			leave, err := s.creations.Enter(ctx, name, "the removal of an interrupted restore", func(string) {})
			if err != nil {
				return err
			}
			defer leave()
			st := s.Store.State()
			if app, err := st.App(name); err != nil || !unfilled(st, app) {
				return nil
			}
			return s.undo(ctx, name)
		})
	})
}

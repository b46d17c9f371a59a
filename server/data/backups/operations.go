package backups

import (
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
)

// operation makes or tests a backup, or changes the schedule. Each of those can be repeated.
func (m *Manager) operation() control.Operation {
	schedules := func(s control.Step) bool { return s.Backup.Action == api.BackUpOn || s.Backup.Action == api.BackUpOff }
	return control.Operation{
		Name: "backup",
		Describe: func(s control.Step) string {
			verb := "back up"
			if schedules(s) {
				verb = "turn " + s.Backup.Action + " the backups of"
			} else if s.Backup.Action == api.BackUpVerify {
				verb = "test a restore of"
			}
			return fmt.Sprintf("%s volume %s of %s", verb, s.Volume, s.App)
		},
		Locks: func(st *cluster.State, s control.Step) []cluster.TaskLock {
			if s.Backup.Action != api.BackUpNow {
				return nil
			}
			return []cluster.TaskLock{{App: st.IdentityOf(s.App), Volume: s.Volume, Shared: true}}
		},
		Run: func(ctx context.Context, a *control.Attempt) (*api.DeployResult, error) {
			if err := a.MayRepeat(); err != nil {
				return nil, err
			}
			return m.BackUp(ctx, a.App, a.Step.Volume, *a.Step.Backup, a.Report.Send)
		},
		Cancel: func(ctx context.Context, a *control.Attempt) (control.Cancellation, error) {
			if schedules(a.Step) {
				return control.CancelUnchanged(ctx, a)
			}
			return control.Stopped, nil
		},
	}
}

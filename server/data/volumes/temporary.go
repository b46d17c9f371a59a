package volumes

import (
	"context"
	"errors"
	"time"

	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// renewTemporary gives review apps empty volumes in place of those that no node has after a recovery, because they never
// have backups. It deletes nothing: data that turns up later is an orphan. The leader's term began at began.
func (m *Manager) renewTemporary(ctx context.Context, st *cluster.State, began time.Time) (err error) {
	settings := st.BackupSettings()
	if settings == nil || settings.RestoredAt.IsZero() || !st.Supports(cluster.LevelOrigins) {
		return nil
	}
	for v := range st.Volumes() {
		if m.lostInRecovery(st, v, settings.RestoredAt) && time.Since(began) >= recoveryWait(st) {
			_, refused := m.Store.Propose(ctx,
				command.AcceptVolumeLoss{By: control.Platform(), App: v.App, ID: v.ID, AnyNode: !m.nodes.Connected(v.Node)})
			err = errors.Join(err, refused)
		}
	}
	return err
}

// lostInRecovery reports whether v belongs to a temporary app, and has not survived the recovery at restoredAt.
func (m *Manager) lostInRecovery(st *cluster.State, v *cluster.Volume, restoredAt time.Time) bool {
	app := st.LookupApp(v.App)
	if app == nil || !st.Temporary(app) || app.Destroying || app.Pair != nil ||
		!v.Written || !v.Attached() || v.Destroyed || v.Incomplete || v.CreatedAt.After(restoredAt) {
		return false
	}
	returnedEmpty := m.reports.Missing(st, v) && time.Since(restoredAt) < recoveryWait(st)+time.Hour
	if n, err := st.Node(v.Node); err == nil && !returnedEmpty &&
		(n.State != cluster.NodeDown || n.StateAt.Truncate(time.Millisecond).After(restoredAt)) {
		return false // its node has returned, and any later outage is an ordinary one
	}
	return m.dataState(v.App, v.Name) == dataLost
}

// recoveryWait returns the time that nodes get to return after a recovery.
func recoveryWait(st *cluster.State) time.Duration {
	longest := time.Minute
	for x := range st.Archives() {
		if x.Inherited != nil {
			longest = max(longest, x.Inherited.Wait)
		}
	}
	return longest
}

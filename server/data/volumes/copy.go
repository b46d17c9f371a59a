package volumes

import (
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/backups"
	"paas/store/command"
)

// copyVolume records a move, a clone or a restore into a new volume, and follows it.
func (m *Manager) copyVolume(
	ctx context.Context, app cluster.AppName, name cluster.VolumeName, in api.CopyVolume, send func(api.Progress),
) (*api.DeployResult, error) {
	st, _, err := m.FindApp(ctx, app)
	if err != nil {
		return nil, err
	}
	r := control.NewReport(send)
	begin, backup, err := m.planCopy(ctx, r, app, name, in)
	if err != nil {
		return nil, control.Explain(err, "nothing was copied", app)
	}
	if in.Action == api.CopyMove {
		owner := m.track(app)
		return m.followCopyThen(ctx, r, begin, func() error {
			m.awaitMoved(ctx, r, owner, name)
			return nil
		})
	}
	if st.Supports(cluster.LevelRecovery) {
		return m.FollowCopy(ctx, r, begin, func() {})
	}
	return m.RunReported(ctx, app, send, "nothing was copied", func(r *control.Report) (string, error) {
		return m.copyInRequest(ctx, r, begin, backup)
	})
}

// planCopy checks a copy, and returns the command that begins it. backup is nil unless it is a restore.
func (m *Manager) planCopy(
	ctx context.Context, r *control.Report, app cluster.AppName, name cluster.VolumeName, in api.CopyVolume,
) (begin command.BeginCopy, backup *backups.Restoration, err error) {
	st := m.Store.State()
	begin = command.BeginCopy{By: m.By(ctx), App: app, Name: in.Name, Disk: in.Disk,
		Copy: cluster.VolumeCopy{Kind: cluster.CopyKind(in.Action), From: name}}
	if err := m.Authorize(begin); err != nil {
		return begin, nil, err
	}
	source, err := copyable(st, app, name, in)
	if err != nil {
		return begin, nil, err
	}
	if in.Action == api.CopyRestore {
		if backup, err = m.planRestore(ctx, r, &begin, in.To); err != nil {
			return begin, nil, err
		}
	} else {
		begin.Copy.Source = source.ID
	}
	if begin.Node, err = nodeForCopy(st, source, in); err != nil {
		return begin, nil, err
	}
	if in.Action == api.CopyMove {
		err = m.planMove(ctx, st, &begin, source)
		return begin, nil, err
	}
	if err := m.checkSpace(ctx, st, &begin, st.VolumeByID(app, begin.Copy.Source)); err != nil {
		return begin, nil, err
	}
	return begin, backup, m.CheckConnected(st, begin.Node, st.VolumeByID(app, begin.Copy.Source))
}

// copyInRequest makes a clone or a restore while older servers cannot store a copy. No other leader continues it.
func (m *Manager) copyInRequest(ctx context.Context, r *control.Report, c command.BeginCopy, backup *backups.Restoration) (string, error) {
	defer m.Filling(c.App, c.Name)()
	if _, err := m.Store.Propose(ctx, command.BeginVolume{By: m.By(ctx), App: c.App, Name: c.Name, Node: c.Node}); err != nil {
		return "", err
	}
	target, err := m.Store.State().Volume(c.App, c.Name)
	if err != nil {
		return "", err
	}
	err = m.transfer(ctx, r, target, c.Copy, backup)
	if now := m.Store.State().VolumeByID(c.App, target.ID); now == nil || now.Destroyed {
		return "", fmt.Errorf("volume %s was destroyed during the copy", c.Name)
	}
	ctx, cancel := control.CleanupContext(ctx)
	defer cancel()
	if err != nil {
		// If this fails, keepVolumes destroys it after the upgrade.
		_, _ = m.Store.Propose(ctx, command.DestroyVolume{By: m.CleanupBy(ctx), App: c.App, Name: c.Name})
		return "", err
	}
	m.reports.NoteFilled(target.ID)
	_, err = m.Store.Propose(ctx, command.FinishVolume{By: m.By(ctx), App: c.App, Name: c.Name})
	return m.copiedText(m.Store.State(), target, c.Copy, backup), err
}

// copyable returns the source volume, or nil when a deleted volume is restored.
func copyable(st *cluster.State, name cluster.AppName, volume cluster.VolumeName, in api.CopyVolume) (*cluster.Volume, error) {
	app, err := st.App(name)
	if err != nil {
		return nil, err
	}
	if app.Service != nil && (in.Action != api.CopyMove || app.Pair != nil) {
		return nil, cluster.Conflict("service", "nothing was copied").Because("%s is a database", name).
			WithFixes(cluster.NewFix("copy it", "paas databases restore %s NEW", name),
				cluster.NewFix("or fail over to its standby", "paas databases fail-over %s", name))
	}
	v, err := st.Volume(name, volume)
	switch {
	case in.Action == api.CopyRestore:
		return v, volume.Validate()
	case err != nil:
		return nil, err
	case !v.Written && v.Location.Directory != "":
		return nil, notMountedYet(v, "nothing was copied")
	case !v.Written && in.Action != api.CopyMove:
		return nil, backups.NoDataYet(v, cluster.Conflict("volume_used", "nothing was copied").
			WithFix("create an empty volume instead", "paas volumes create NAME -a %s", v.App))
	}
	return v, nil
}

// rollBackCopy destroys the target of a copy if that is still incomplete, which also restarts what a move has stopped.
func rollBackCopy(ctx context.Context, c *control.Plane, target *cluster.Volume) error {
	v := c.Store.State().VolumeByID(target.App, target.ID)
	if v == nil || !v.Incomplete || v.Destroyed {
		return nil
	}
	_, err := c.Store.Propose(ctx, command.RollBackCopy{By: c.By(ctx), App: v.App, ID: v.ID})
	return err
}

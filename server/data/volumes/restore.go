package volumes

import (
	"context"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/backups"
	"paas/store/command"
)

// A restore into a new volume is a copy whose source is a backup: copyVolume records it, and transfer writes the files.
// restore_inplace.go replaces the data of an existing volume, and restore_lost.go refills volumes after a cluster's recovery.

// planRestore chooses the backup for a moment, and makes it the source of begin. A zero moment means the latest.
func (m *Manager) planRestore(ctx context.Context, r *control.Report, begin *command.BeginCopy, to time.Time) (*backups.Restoration, error) {
	backup, err := m.backups.ChooseForVolume(ctx, r, begin.App, begin.Copy.From, to)
	if err != nil {
		return nil, err
	}
	begin.Copy.Archive, begin.Copy.Moment, begin.Copy.Latest = backup.ArchiveID(), backup.Moment(), to.IsZero()
	return backup, nil
}

// RestoreElsewhere gives an app a new volume with the latest backup of another app's volume, under the same name. node
// may be "".
func (m *Manager) RestoreElsewhere(
	ctx context.Context, from *cluster.Volume, to cluster.AppName, node cluster.NodeID, send func(api.Progress),
) error {
	st, r := m.Store.State(), control.NewReport(send)
	backup, err := m.backups.Latest(ctx, from.App, from.Name)
	if err != nil {
		return err
	}
	begin := command.BeginCopy{App: to, Name: from.Name,
		Copy: cluster.VolumeCopy{Kind: cluster.CopyRestore, From: from.Name, Archive: backup.ArchiveID(), Moment: backup.Moment(), Latest: true}}
	if begin.Node, err = nodeForCopy(st, from, api.CopyVolume{Action: api.CopyRestore, Node: string(node)}); err != nil {
		return err
	}
	if err := m.checkSpace(ctx, st, &begin); err != nil {
		return err
	}
	_, err = m.FollowCopy(ctx, r, begin, func() {})
	return err
}

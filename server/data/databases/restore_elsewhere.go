package databases

import (
	"context"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// CheckBackup returns an error unless a volume has a backup that can be restored. volume is "" for a database.
func (a *Backups) CheckBackup(ctx context.Context, app cluster.AppName, volume cluster.VolumeName) error {
	k, err := a.archiveAt(ctx, app, volume, time.Time{})
	if err == nil {
		_, err = k.choose(time.Time{})
	}
	return err
}

// RestoreElsewhere gives an app a new volume with the latest backup of another app's volume, under the same name. node
// may be "".
func (a *Backups) RestoreElsewhere(
	ctx context.Context, from *cluster.Volume, to cluster.AppName, node cluster.NodeID, send func(api.Progress),
) error {
	st, r := a.Store.State(), control.NewReport(send)
	k, err := a.archiveAt(ctx, from.App, from.Name, time.Time{})
	if err != nil {
		return err
	}
	backup, err := k.choose(time.Time{})
	if err != nil {
		return control.Explain(err, "nothing was copied", from.App)
	}
	begin := command.BeginCopy{App: to, Name: from.Name,
		Copy: cluster.VolumeCopy{Kind: cluster.CopyRestore, From: from.Name, Archive: k.id, Moment: backup.moment, Latest: true}}
	if begin.Node, err = nodeForCopy(st, from, api.CopyVolume{Action: api.CopyRestore, Node: string(node)}); err != nil {
		return err
	}
	_, err = a.followCopy(ctx, r, begin, func() {})
	return err
}

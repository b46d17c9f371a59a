package backups

import (
	"context"
	"errors"
	"fmt"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
	"paas/server/data/archive"
)

// Mark returns the newest point to which a database can be restored. It first saves the log, if the database has one, so
// that the point is exact whatever the clocks show. The point has no moment if that fails or ctx ends first.
func (m *Manager) Mark(ctx context.Context, db *cluster.App) cluster.DataPoint {
	p := cluster.DataPoint{Database: db.Identity()}
	x := m.Store.State().ArchiveOf(db.Name, db.Service.Volume())
	if x == nil {
		return p
	}
	p.Archive = x.ID
	found := make(chan time.Time, 1)
	go func() { found <- m.newestMoment(ctx, x.ID) }() // it may wait for a lock, which ctx does not end
	select {
	case p.Moment = <-found:
	case <-ctx.Done():
	}
	return p
}

// MarkBackup returns the newest point to which a volume can be restored. It has no moment if it is older than since.
func (m *Manager) MarkBackup(ctx context.Context, v *cluster.Volume, since time.Time) (p cluster.DataPoint) {
	st := m.Store.State()
	owner, x := st.LookupApp(v.App), st.ArchiveOf(v.App, v.Name)
	if owner == nil || x == nil {
		return p
	}
	p.Database, p.Archive = owner.Identity(), x.ID
	if owner.Service == nil {
		p.Files = v.Name
	}
	k, err := m.keeper(ctx, x.ID)
	if err != nil {
		return p
	}
	if backup, err := k.choose(ctx, time.Time{}); err == nil && backup.moment.UnixMilli() >= since.UnixMilli() {
		p.Moment = backup.moment
	}
	return p
}

// SaveRestorePoint adds a full backup to an archive, which thinning keeps. It does not wait for the copies.
func (m *Manager) SaveRestorePoint(ctx context.Context, r *control.Report, id cluster.ArchiveID) error {
	k, err := m.keeper(ctx, id)
	if err != nil {
		return err
	}
	return k.save(ctx, fullRequest{wanted: func() bool { return true }, mark: archive.RestorePoint, report: r})
}

func (m *Manager) newestMoment(ctx context.Context, id cluster.ArchiveID) (moment time.Time) {
	k, err := m.keeper(ctx, id)
	if err != nil {
		return moment
	}
	if _, logs := k.schedule(); !logs {
		if full := k.replicator.Summary().Full; full.Until != 0 {
			return full.Time()
		}
		return moment
	}
	if !k.active() || k.catchUp(ctx, time.Time{}) != nil {
		return moment
	}
	return k.replicator.Summary().Log.Time()
}

// deploymentPoints returns the moments in an archive to which a rollback with data can return. It reads the deployments of
// all apps, because one that is no longer linked to the database may be linked again.
func deploymentPoints(st *cluster.State, id cluster.ArchiveID) (moments []time.Time) {
	for app := range st.Apps() {
		for x := range st.Deployments(app.Name) {
			for _, p := range x.Data {
				if p.Archive == id {
					moments = append(moments, p.Moment)
				}
			}
		}
	}
	return moments
}

// Restorable returns the moment that a restore of p gives, which is earlier than p.Moment if that backup was thinned out.
func (m *Manager) Restorable(ctx context.Context, p cluster.DataPoint) (time.Time, error) {
	if m.Store.State().Archive(p.Archive) == nil || p.Moment.IsZero() {
		return time.Time{}, errors.New("it had no backup then, or that has expired")
	}
	k, err := m.keeper(control.AsPlatform(ctx), p.Archive)
	if err != nil {
		return time.Time{}, err
	}
	k.replicator.Locate(ctx, p.Moment)
	if k.replicator.Pieces().For(p.Moment) == nil {
		_ = k.replicator.Refresh(ctx) // the result shows in choose
	}
	backup, err := k.choose(ctx, p.Moment)
	if cluster.KindOf(err) == cluster.KindUnavailable {
		return time.Time{}, errors.Unwrap(err)
	}
	if err != nil {
		return time.Time{}, fmt.Errorf("no backup covers %s", format.Second(p.Moment))
	}
	return backup.moment, nil
}

// BackupBytes returns the size of the full backup for a point, or of the latest one if that has no moment; 0 means unknown.
func (m *Manager) BackupBytes(ctx context.Context, p cluster.DataPoint) int64 {
	k, err := m.keeper(control.AsPlatform(ctx), p.Archive)
	if err != nil {
		return 0
	}
	backup, err := k.choose(ctx, p.Moment)
	if err != nil {
		return 0
	}
	return k.replicator.ContentBytes(ctx, backup.pieces[0])
}

// catchUp saves the last changes of a service that runs, if a restore to a moment needs them.
func (k *archiveKeeper) catchUp(ctx context.Context, moment time.Time) error {
	if !k.reachable() || !moment.IsZero() && k.replicator.Pieces().For(moment) != nil {
		return nil
	}
	_, logs := k.schedule()
	defer k.releaseLog(ctx)
	if err := k.saveLog(ctx, 0); err != nil || logs && !k.replicator.Summary().Broken && len(k.replicator.Summary().Spans) > 0 {
		return err // without waiting for a running full backup
	}
	return k.saveFull(ctx, moment.IsZero)
}

// SaveLast saves the last changes of a service that is about to be destroyed. If that fails, its volume still has them.
func (m *Manager) SaveLast(ctx context.Context, name cluster.AppName) {
	ctx, cancel := context.WithTimeout(ctx, control.CleanupTime)
	defer cancel()
	go func() { // it may have to wait for a long backup, which the destroy then ends
		defer cancel()
		if k, err := m.archiveAt(ctx, name, "", time.Time{}); err == nil && k.active() {
			if err := k.catchUp(ctx, time.Time{}); err != nil {
				m.Log.Warn("the latest changes of a database are not backed up", "app", string(name), "err", err)
			}
		}
	}()
	<-ctx.Done()
}

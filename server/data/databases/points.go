package databases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/metric"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/data/archive"
)

// Mark returns the newest point to which a database can be restored. It first saves the log, if the database has one, so
// that the point is exact whatever the clocks show. The point has no moment if that fails or ctx ends first.
func (s *Manager) Mark(ctx context.Context, db *cluster.App) cluster.DataPoint {
	p := cluster.DataPoint{Database: db.Identity()}
	x := s.Store.State().ArchiveOf(db.Name, db.Service.Volume())
	if x == nil {
		return p
	}
	p.Archive = x.ID
	found := make(chan time.Time, 1)
	go func() { found <- s.archives.newestMoment(ctx, x.ID) }() // it may wait for a lock, which ctx does not end
	select {
	case p.Moment = <-found:
	case <-ctx.Done():
	}
	return p
}

// MarkBackup returns the newest point to which a volume can be restored. It has no moment if it is older than since.
func (s *Manager) MarkBackup(ctx context.Context, v *cluster.Volume, since time.Time) (p cluster.DataPoint) {
	st := s.Store.State()
	owner, x := st.LookupApp(v.App), st.ArchiveOf(v.App, v.Name)
	if owner == nil || x == nil {
		return p
	}
	if p.Database, p.Archive = owner.Identity(), x.ID; owner.Service == nil {
		p.Files = v.Name
	}
	k, err := s.archives.keeper(ctx, x.ID)
	if err != nil {
		return p
	}
	if backup, err := k.choose(time.Time{}); err == nil && backup.moment.UnixMilli() >= since.UnixMilli() {
		p.Moment = backup.moment
	}
	return p
}

// SaveRestorePoint adds a full backup to an archive, which thinning keeps. It does not wait for the copies.
func (s *Manager) SaveRestorePoint(ctx context.Context, r *control.Report, id cluster.ArchiveID) error {
	k, err := s.archives.keeper(ctx, id)
	if err != nil {
		return err
	}
	return k.save(ctx, fullRequest{wanted: func() bool { return true }, mark: archive.RestorePoint, report: r})
}

// AwaitUsers waits until the replicas that should run with a volume are healthy.
func (s *Manager) AwaitUsers(ctx context.Context, v *cluster.Volume) error {
	return s.Until(ctx, func(st *cluster.State) (bool, error) { return usersAreHealthy(st, st.CurrentName(v.App), v.Name) })
}

func (a *Backups) newestMoment(ctx context.Context, id cluster.ArchiveID) (moment time.Time) {
	k, err := a.keeper(ctx, id)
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
func (s *Manager) Restorable(ctx context.Context, p cluster.DataPoint) (time.Time, error) {
	if s.Store.State().Archive(p.Archive) == nil || p.Moment.IsZero() {
		return time.Time{}, errors.New("it had no backup then, or that has expired")
	}
	k, err := s.archives.keeper(control.AsPlatform(ctx), p.Archive)
	if err != nil {
		return time.Time{}, err
	}
	if k.replicator.Pieces().For(p.Moment) == nil {
		_ = k.replicator.Refresh(ctx) // the result shows in choose
	}
	backup, err := k.choose(p.Moment)
	if err != nil {
		return time.Time{}, fmt.Errorf("no backup covers %s", format.Second(p.Moment))
	}
	return backup.moment, nil
}

// RestoreNeeds returns the disk space for a second copy of the database in v, or 0 if that is not measured yet. It returns
// an error if the node lacks the memory for a restore.
func (s *Manager) RestoreNeeds(st *cluster.State, v *cluster.Volume) (sizeBytes int64, err error) {
	process := restoreProcess() // a small database uses only a part of that limit
	process.MemoryBytes = min(process.MemoryBytes, planOf(st, v.App).MemoryBytes)
	if reasons := scheduler.NoRoomFor(st, "", process, v.Node); reasons != nil {
		return 0, cluster.Errorf(cluster.KindUnplaceable, "unplaceable", "there is no room to restore %s while it runs", v.App).
			Because("%s", strings.Join(reasons, "; ")).WithHint("stop an app on that node for now; see: paas nodes")
	}
	if m := s.stateOf(v.App).measured.Load(); m != nil {
		if i := slices.Index(m.Names, metric.ServiceSize); i >= 0 {
			sizeBytes = int64(m.Values[i])
		}
	}
	return sizeBytes, nil
}

// CheckAvailable returns an error unless the node of v is connected, and has the data.
func (s *Manager) CheckAvailable(st *cluster.State, v *cluster.Volume) error {
	if s.archives.volumes.Missing(st, v) {
		return cluster.Conflict("volume_node", "the data of volume %s is missing on its node", v.Name).
			WithHint("see: paas volumes -a " + string(v.App))
	}
	return s.archives.absentNode(st, v.Node, nil)
}

// AwaitOpen waits until apps can log in to a database whose volume was replaced.
func (s *Manager) AwaitOpen(ctx context.Context, db *cluster.App) error {
	err := s.Until(ctx, func(st *cluster.State) (bool, error) {
		db = cmp.Or(st.AppWithID(db.Identity()), db)
		return usersAreHealthy(st, db.Name, db.Service.Volume())
	})
	if err != nil {
		return fmt.Errorf("database %s did not start: %w", db.Name, err)
	}
	return cmp.Or(s.applyLoginsWhenUp(ctx, db.Name), s.addLinkedDatabases(ctx, db.Name))
}

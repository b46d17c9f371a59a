package databases

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/scheduler"
	"paas/server/data/backups"
	"paas/server/data/nodeio"
	"paas/server/data/volumes"
)

// RestoreNeeds returns the disk space for a second copy of the database in v, or 0 if that is not measured yet. It returns
// an error if the node lacks the memory for a restore.
func (s *Manager) RestoreNeeds(st *cluster.State, v *cluster.Volume) (sizeBytes int64, err error) {
	process := backups.RestoreProcess() // a small database uses only a part of that limit
	process.MemoryBytes = min(process.MemoryBytes, planOf(st, v.App).MemoryBytes)
	if _, short := scheduler.Admit(st, nil, scheduler.Need{Process: &process, On: v.Node}); short != nil {
		return 0, cluster.Errorf(cluster.KindUnplaceable, "unplaceable", "there is no room to restore %s while it runs", v.App).
			Because("%s", short.Reason).WithDetails("stop an app on that node for now", "paas nodes")
	}
	return s.MeasuredBytes(v.App), nil
}

// MeasuredBytes returns the size of a database's data at its last measurement, or 0.
func (s *Manager) MeasuredBytes(name cluster.AppName) (sizeBytes int64) {
	if s.Store.State().LookupApp(name) == nil {
		return 0
	}
	if m := s.stateOf(name).measured.Load(); m != nil {
		if i := slices.Index(m.Names, metric.ServiceSize); i >= 0 {
			sizeBytes = int64(m.Values[i])
		}
	}
	return sizeBytes
}

// AwaitOpen waits until apps can log in to a database whose volume was replaced.
func (s *Manager) AwaitOpen(ctx context.Context, db *cluster.App) error {
	err := s.Until(ctx, func(st *cluster.State) (bool, error) {
		db = cmp.Or(st.AppWithID(db.Identity()), db)
		return volumes.UsersAreHealthy(st, db.Name, db.Service.Volume())
	})
	if err != nil {
		return fmt.Errorf("database %s did not start: %w", db.Name, err)
	}
	return s.Reopen(ctx, db.Name)
}

// Reopen gives a running database the present logins, settings and additional databases, which restored data may lack.
func (s *Manager) Reopen(ctx context.Context, name cluster.AppName) error {
	err := cmp.Or(s.applyLoginsWhenUp(ctx, name), s.addLinkedDatabases(ctx, name))
	_ = s.applySettings(ctx, name) // maintainSettings tries again
	return err
}

// addLinkedDatabases creates the additional databases of links after a restore in place, whose backup may predate them.
// It does so once for each container, until the restored data has had a restore test.
func (s *Manager) addLinkedDatabases(ctx context.Context, name cluster.AppName) error {
	care, st := s.stateOf(name), s.Store.State()
	care.mu.Lock()
	defer care.mu.Unlock()
	app, _, err := nodeio.ServiceIn(st, name)
	if err != nil {
		return err
	}
	primary := st.Member(name, app.Service.Process())
	if primary == nil || primary.ID == care.completed {
		return nil
	}
	if x := st.ArchiveOf(name, app.Service.Volume()); x != nil && x.Rehearsal == nil && st.ArchiveBefore(x) != nil && app.Upgrade == nil {
		var linked []string
		for from := range st.Apps() {
			l, _ := from.LinkTo(name)
			linked = append(linked, l.Databases...)
		}
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		if err := (linkService{s.Deployer, s.nodes}).addDatabases(ctx, name, linked); err != nil {
			return err
		}
	}
	care.completed = primary.ID
	return nil
}

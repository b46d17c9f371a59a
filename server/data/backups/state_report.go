package backups

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/data/statebackup"
)

// stateReport is the result of the scheduled backup of the cluster state to one bucket.
type stateReport struct {
	bucket *cluster.Bucket
	result *api.StateBackup
}

// ReportStateBackup publishes the result of the scheduled backup of the cluster state. Both are nil if there is none.
func (m *Manager) ReportStateBackup(bucket *cluster.Bucket, result *api.StateBackup) {
	m.state.Store(&stateReport{bucket, result})
}

// StateBackup returns the last result for the current bucket, or nil.
func (m *Manager) StateBackup() *api.StateBackup {
	r, settings := m.state.Load(), m.Store.State().BackupSettings()
	if r == nil || r.bucket == nil || settings == nil || settings.Bucket == nil || *r.bucket != *settings.Bucket {
		return nil
	}
	return r.result
}

// StateWanted gets a value when a user waits for a new backup of the cluster state.
func (m *Manager) StateWanted() <-chan struct{} { return m.stateWanted }

// awaitStateWith returns when the bucket has a backup of the state that names an archive. Without one, neither a recovery nor
// an extraction would find its data.
func (m *Manager) awaitStateWith(ctx context.Context, r *control.Report, id cluster.ArchiveID) error {
	err := m.checkStateWith(ctx, id)
	if err != nil {
		r.Step("Backing up the cluster state, which a restore needs too")
	}
	for passes := 0; err != nil && passes < 2; passes++ { // the first may have begun earlier
		last := m.state.Load()
		wait.Notify(m.stateWanted)
		for m.state.Load() == last || m.StateBackup() == nil && WritesBucket(m.Store.State().BackupSettings()) {
			if err := wait.Sleep(ctx, 100*time.Millisecond); err != nil {
				return err
			}
		}
		err = m.checkStateWith(ctx, id)
	}
	if err == nil {
		return nil
	}
	reason := cmp.Or(m.StateBackup(), &api.StateBackup{}).Failure
	return cluster.Errorf(cluster.KindUnavailable, "data_backup", "the backup was copied, but cannot be restored from the bucket yet").
		Because("the bucket lacks a backup of the cluster state: %s", cmp.Or(reason, control.FailureText(err))).
		WithFix("check the bucket", "paas backup storage show")
}

// WritesBucket reports whether a cluster with these settings, which may be nil, writes backups to a bucket.
func WritesBucket(settings *cluster.BackupSettings) bool {
	return settings != nil && settings.Bucket != nil && !settings.Test
}

// checkStateWith reads this cluster's newest backup of the state. It succeeds for a cluster that writes to no bucket.
func (m *Manager) checkStateWith(ctx context.Context, id cluster.ArchiveID) error {
	settings := m.Store.State().BackupSettings()
	if !WritesBucket(settings) {
		return nil
	}
	key, err := m.Key(ctx)
	if err != nil {
		return err
	}
	bucket := m.BucketFor(settings)
	if bucket == nil {
		return errors.New("the bucket settings are not usable")
	}
	ctx, cancel := context.WithTimeout(ctx, RetryDelay)
	defer cancel()
	repository := statebackup.Repository{Storage: bucket, Key: key}
	all, _, err := repository.List(ctx)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(b statebackup.Backup) bool { return !b.RestoredAt.Equal(settings.RestoredAt) })
	if len(all) == 0 {
		return errors.New("it has none of this cluster")
	}
	contents, err := repository.Open(ctx, all[len(all)-1])
	if err != nil {
		return err
	}
	_, st, err := contents.Decode()
	if err == nil && st.Archive(id) == nil {
		return errors.New("the newest one is older than the first backup of this data")
	}
	return err
}

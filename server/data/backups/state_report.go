package backups

import (
	"paas/api"
	"paas/cluster"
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

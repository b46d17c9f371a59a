package sources

import (
	"paas/cluster"
	"paas/cluster/metric"
)

// samples returns the metrics of the sources that this server has checked, except paused ones.
func (m *Manager) samples(st *cluster.State) (all []metric.SampleSet) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.trackers) == 0 {
		return nil
	}
	for app := range st.Apps() {
		if app.Source == nil || app.Source.Paused || m.trackers[app.Source.ID] == nil {
			continue
		}
		a, _ := m.trackers[app.Source.ID].snapshot()
		// A public repository or a deploy key hides a revoked token from the check.
		failing := a.Error != nil || a.StatusError != nil && a.StatusError.Code == codeAccess
		if failing || !a.CheckedAt.IsZero() {
			set := metric.SampleSet{Labels: []string{"app", string(app.Name)}}
			set.Add(metric.SourceFailing, metric.BoolValue(failing))
			all = append(all, set)
		}
	}
	return all
}

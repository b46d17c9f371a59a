package sources

import (
	"cmp"
	"maps"
	"slices"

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
	owners := slices.SortedFunc(maps.Values(ownersBySource(st)), func(a, b *owner) int { return cmp.Compare(a.String(), b.String()) })
	for _, o := range owners {
		if o.Source.Paused || m.trackers[o.Source.ID] == nil {
			continue
		}
		held := metric.SampleSet{Labels: []string{o.logKey().Key, o.Name(), "source", o.String()}}
		if last := o.Source.Last; last != nil && last.State == cluster.CommitHeld {
			held.Add(metric.CommitHeld, 1)
			all = append(all, held)
		}
		a, _ := m.trackers[o.Source.ID].snapshot()
		// A public repository or a deploy key hides a revoked token from the check.
		failing := a.Error != nil || a.StatusError != nil && a.StatusError.Code == codeAccess
		if failing || !a.CheckedAt.IsZero() {
			set := metric.SampleSet{Labels: []string{o.logKey().Key, o.Name()}}
			name := metric.SourceFailing
			if o.Project != "" {
				name = metric.ProjectSourceFailing
			}
			set.Add(name, metric.BoolValue(failing))
			all = append(all, set)
		}
	}
	return all
}

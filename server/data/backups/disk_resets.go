package backups

import (
	"context"
	"errors"
	"slices"
	"time"

	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/metric"
)

// resetSearchTime is how long after the return of a node its volumes are compared with their backups.
const resetSearchTime = time.Hour

// resetSamples returns the metric of the alert writes-lost.
func resetSamples(st *cluster.State) (all []metric.SampleSet) {
	for app, resets := range st.VolumeResets() {
		for volume, at := range resets {
			set := metric.SampleSet{Labels: []string{"app", string(app), "volume", string(volume)}}
			set.Add(metric.VolumeReset, float64(at.Unix()))
			all = append(all, set)
		}
	}
	return all
}

// watchResets records an event for each volume whose disk was reset to a snapshot, until ctx ends.
func (m *Manager) watchResets(ctx context.Context) error {
	m.Repeat(ctx, 30*time.Second, "", "failed to compare volumes with their backups", func(ctx context.Context) (err error) {
		st := m.Store.State()
		held := m.reports.Holdings(st)
		for v := range st.Volumes() {
			if i := st.RefOf(v).Find(held[v.Node]); i >= 0 && !v.Destroyed {
				err = errors.Join(err, m.noteReset(ctx, st, v, held[v.Node][i].Unseen))
			}
		}
		return err
	})
	return nil
}

// noteReset records an event if v was backed up in a period of which its disk has no trace. It skips a pair, whose other
// member may have made that backup, and a database with a log, which shows a reset as a gap.
func (m *Manager) noteReset(ctx context.Context, st *cluster.State, v *cluster.Volume, unseen cluster.UnseenPeriod) error {
	if time.Since(time.Unix(unseen.To, 0)) > resetSearchTime {
		return nil
	}
	app, x := st.LookupApp(v.App), st.ArchiveOf(v.App, v.Name)
	if app == nil || app.Pair != nil || x == nil {
		return nil
	}
	k, err := m.keeper(ctx, x.ID)
	if err != nil {
		return err
	}
	if _, logs := k.schedule(); logs {
		return nil
	}
	for _, p := range slices.Backward(k.replicator.Summary().Fulls) {
		if unseen.Contains(p.Time()) && st.VolumeResets()[v.App][v.Name].Before(p.Time()) {
			m.Audit(ctx, cluster.ActionVolumeReset, v.App, v.Name,
				"the disk of volume %s seems to have been reset to a snapshot from %s; for newer data, restore with --to %s",
				v.Name, format.Second(time.Unix(unseen.From, 0)), p.Time().UTC().Format(time.RFC3339Nano))
			break
		}
	}
	return nil
}

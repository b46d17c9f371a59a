package volumes

import (
	"context"
	"errors"
	"time"

	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/store/command"
)

// keepVolumes reattaches the volumes that nodes have found, records their offers, rolls back abandoned copies, and
// replaces the lost volumes of review apps, until ctx ends.
func (m *Manager) keepVolumes(ctx context.Context) error {
	began := time.Now()
	m.Repeat(ctx, time.Second, "", "failed to update volume records", func(ctx context.Context) (err error) {
		st := m.Store.State()
		if !st.Supports(cluster.LevelRecovery) {
			return nil
		}
		for _, r := range m.reports.Holdings(st).Reattachments(st) {
			err = errors.Join(err, reattach(ctx, m.Plane, r))
		}
		for v := range st.Volumes() {
			if m.copies.abandoned(v) {
				err = errors.Join(err, rollBackCopy(ctx, m.Plane, v))
			}
		}
		return errors.Join(err, m.recordOffers(ctx, st), m.renewTemporary(ctx, m.Store.State(), began))
	})
	return nil
}

func reattach(ctx context.Context, c *control.Plane, r scheduler.Reattachment) error {
	v := r.Volume
	_, err := c.Store.Propose(ctx,
		command.ReattachVolume{By: c.By(ctx), App: v.App, ID: v.ID, From: v.Node, To: r.Node, Written: r.Written})
	if err == nil {
		c.Log.Info("volume reattached", "app", string(v.App), "volume", string(v.ID), "node", string(r.Node))
	}
	return err
}

package databases

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/scheduler"
	"paas/server/control"
	"paas/store/command"
)

// keepVolumes reattaches the volumes that nodes have found, rolls back abandoned copies, and replaces the lost volumes of
// review apps, until ctx ends.
func (c *Backups) keepVolumes(ctx context.Context) error {
	began := time.Now()
	c.Repeat(ctx, time.Second, "", "failed to update volume records", func(ctx context.Context) (err error) {
		st := c.Store.State()
		if st.Settings().FeatureLevel < cluster.LevelRecovery {
			return nil
		}
		for _, r := range c.volumes.Holdings(st).Reattachments(st) {
			err = errors.Join(err, reattach(ctx, c.Plane, r))
		}
		for v := range st.Volumes() {
			if c.copies.abandoned(v) {
				err = errors.Join(err, rollBackCopy(ctx, c.Plane, v))
			}
		}
		return errors.Join(err, c.renewTemporary(ctx, c.Store.State(), began))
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

// OrphanedVolumes lists the volumes that nodes have reported and the state does not place there.
func (s *volumeService) OrphanedVolumes(ctx context.Context) ([]api.OrphanedVolume, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	out := []api.OrphanedVolume{}
	for _, o := range s.volumes.Holdings(st).Orphans(st) {
		info := api.OrphanedVolume{HeldVolume: o.HeldVolume, Node: o.Node, NodeName: control.NodeName(st, o.Node)}
		if o.CopyOf != nil {
			info.CopyOf = s.info(st, o.CopyOf)
		}
		out = append(out, info)
	}
	return out, nil
}

// orphan finds an orphaned volume. node may be "" if only one node has it.
func (s *volumeService) orphan(st *cluster.State, id cluster.VolumeID, node string) (scheduler.Orphan, error) {
	var on cluster.NodeID
	err := id.Validate()
	if err == nil && node != "" {
		on, err = control.NodeNamed(st, node)
	}
	if err != nil {
		return scheduler.Orphan{}, err
	}
	found := slices.DeleteFunc(s.volumes.Holdings(st).Orphans(st), func(o scheduler.Orphan) bool {
		return o.ID != id || on != "" && o.Node != on
	})
	if len(found) == 0 {
		return scheduler.Orphan{}, cluster.NotFound("volume", "no orphaned volume %s", id).WithHint("list them with: paas volumes orphans")
	}
	if found[0].Node != found[len(found)-1].Node {
		return scheduler.Orphan{}, cluster.Conflict("volume_node", "more than one node has an orphaned volume %s", id).
			WithHint("choose one with --node; see: paas volumes orphans")
	}
	found[0].Unseen = cluster.UnseenPeriod{} // older servers cannot decode a command with it
	return found[0], nil
}

// AdoptVolume gives an orphan a record, or points the record that it is a copy of to its node.
func (s *volumeService) AdoptVolume(ctx context.Context, id cluster.VolumeID, in api.AdoptVolume) (*api.VolumeInfo, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	o, err := s.orphan(st, id, in.Node)
	if err != nil {
		return nil, err
	}
	v := o.CopyOf
	if v == nil {
		name := cmp.Or(in.Name, o.DefaultName())
		return s.change(ctx, in.App, name, command.AdoptVolume{By: s.By(ctx), App: in.App, Name: name, Node: o.Node, Held: o.HeldVolume})
	}
	if in.App != v.App || cmp.Or(in.Name, v.Name) != v.Name {
		return nil, cluster.Conflict("volume_exists", "volume %s was not adopted", id).
			Because("it is a copy of volume %s of app %s", v.Name, v.App).
			WithHint(fmt.Sprintf("reattach this copy to that volume: paas volumes adopt %s -a %s --node %s", id, v.App, o.Node))
	}
	return s.change(ctx, v.App, v.Name, command.ReattachVolume{By: s.By(ctx), App: v.App, ID: id, From: v.Node, To: o.Node, Written: true})
}

// DestroyOrphanedVolume removes an orphan from its node.
func (s *volumeService) DestroyOrphanedVolume(ctx context.Context, id cluster.VolumeID, node string, confirm cluster.VolumeID) error {
	st, err := s.ReadState(ctx)
	if err != nil {
		return err
	}
	o, err := s.orphan(st, id, node)
	if err != nil {
		return err
	}
	if confirm != id {
		return cluster.Invalid("confirm", "volume %s was not destroyed", id).Because("the confirmation does not match its ID").
			WithHint(fmt.Sprintf("repeat the ID: paas volumes destroy-orphan %s --confirm %[1]s", id))
	}
	if _, err := s.Store.Propose(ctx, command.DestroyOrphan{By: s.By(ctx), Node: o.Node, Held: o.HeldVolume}); err != nil {
		return err
	}
	s.Log.Info("orphaned volume destroyed", "volume", string(id), "node", string(o.Node))
	return s.awaitRemoval(ctx, "", id)
}

// AcceptVolumeLoss replaces a volume with an empty one, if its node lacks the data or was removed.
func (s *volumeService) AcceptVolumeLoss(
	ctx context.Context, app cluster.AppName, name cluster.VolumeName, in api.AcceptVolumeLoss,
) (*api.VolumeInfo, error) {
	st, record, err := s.FindApp(ctx, app)
	if err != nil {
		return nil, err
	}
	v, err := st.Volume(app, name)
	if byID := st.VolumeByID(app, cluster.VolumeID(name)); err != nil && byID != nil && string(byID.ID) == string(name) {
		v, err = byID, nil
	}
	if err == nil {
		err = record.NoStandbyHas(v)
	}
	if err != nil {
		return nil, err
	}
	if in.Confirm != name {
		return nil, cluster.Invalid("confirm", "volume %s was not replaced", v.Name).Because("the confirmation does not match its name").
			WithHint(fmt.Sprintf("repeat the name: %s --confirm %s", cluster.AcceptLossAdvice(app, string(name)), name))
	}
	refused := cluster.Conflict("volume_used", "volume %s was not replaced", v.Name)
	switch info := s.info(st, v); {
	case info.NodeDown:
		return nil, refused.Because("its node %s is down and may still have the data", info.NodeName).
			WithHint(fmt.Sprintf("start that node, or remove it: paas nodes remove %s --force", v.Node))
	case !info.Missing && !info.NodeGone:
		return nil, refused.Because("no node reports that its data is missing").
			WithHint(fmt.Sprintf("see: paas volumes info %s -a %s", v.Name, app))
	}
	return s.change(ctx, app, v.Name, command.AcceptVolumeLoss{By: s.By(ctx), App: app, ID: v.ID,
		Archive: cluster.ArchiveID(identity.NewID())})
}

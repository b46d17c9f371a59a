package volumes

import (
	"cmp"
	"context"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/store/command"
)

// OrphanedVolumes lists the volumes that nodes have reported and the state does not place there.
func (s *volumeService) OrphanedVolumes(ctx context.Context) ([]api.OrphanedVolume, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	out := []api.OrphanedVolume{}
	for _, o := range s.reports.Holdings(st).Orphans(st) {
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
	found := slices.DeleteFunc(s.reports.Holdings(st).Orphans(st), func(o scheduler.Orphan) bool {
		return o.ID != id || on != "" && o.Node != on
	})
	if len(found) == 0 {
		return scheduler.Orphan{}, cluster.NotFound("volume", "no orphaned volume %s", id).WithFix("list them", "paas volumes orphans")
	}
	if found[0].Node != found[len(found)-1].Node {
		return scheduler.Orphan{}, cluster.Conflict("volume_node", "more than one node has an orphaned volume %s", id).
			WithFixes(cluster.FlagFix("choose one", "node=NODE"), cluster.Details("", "paas volumes orphans"))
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
			WithFix("reattach this copy to that volume", "paas volumes adopt %s -a %s --node %s", id, v.App, o.Node)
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
	if v := o.CopyOf; v != nil && o.Location.Disk != "" {
		return cluster.Conflict("volume_used", "volume %s was not destroyed", id).
			Because("its files on %s may be the only ones of volume %s of app %s", o.Location.Describe(), v.Name, v.App).
			WithDetails("", "paas volumes info %s -a %s", v.Name, v.App)
	}
	if confirm != id {
		return cluster.Invalid("confirm", "volume %s was not destroyed", id).Because("the confirmation does not match its ID").
			WithFix("repeat the ID", "paas volumes destroy-orphan %s --confirm %s", id, id)
	}
	if _, err := s.Store.Propose(ctx, command.DestroyOrphan{By: s.By(ctx), Node: o.Node, Held: o.HeldVolume}); err != nil {
		return err
	}
	s.Log.Info("orphaned volume destroyed", "volume", string(id), "node", string(o.Node))
	return s.awaitRemoval(ctx, "", id)
}

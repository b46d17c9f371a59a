package volumes

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/store/command"
)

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
			WithFix("repeat the name", "%s --confirm %s", cluster.AcceptLossAdvice(app, string(name)), name)
	}
	refused := cluster.Conflict("volume_used", "volume %s was not replaced", v.Name)
	switch info := s.info(st, v); {
	case info.NodeDown:
		return nil, refused.Because("its node %s is down and may still have the data", info.NodeName).
			WithFix("start that node, or remove it", "paas nodes remove %s --force", v.Node)
	case !info.Missing && !info.NodeGone:
		return nil, refused.Because("no node reports that its data is missing").
			WithDetails("", "paas volumes info %s -a %s", v.Name, app)
	case v.Location.Directory != "" && !info.NodeGone:
		return nil, refused.Because("it is the existing %s, which paas never replaces", v.Location.Describe()).
			WithFix("mount it or create it with a file, or stop using it", "paas volumes detach %s -a %s", v.Name, app)
	}
	return s.change(ctx, app, v.Name, command.AcceptVolumeLoss{By: s.By(ctx), App: app, ID: v.ID,
		Archive: cluster.ArchiveID(identity.NewID())})
}

package cli

import (
	"cmp"
	"context"

	"paas/api"
	"paas/cluster"
)

func (f *fake) OrphanedVolumes(ctx context.Context) ([]api.OrphanedVolume, error) {
	known, err := f.Volume(ctx, "blog", "data")
	return []api.OrphanedVolume{
		{HeldVolume: cluster.HeldVolume{ID: "vol-12", App: "blog", Name: "uploads", Content: cluster.ContentData},
			NodeName: "node-1"},
		{HeldVolume: cluster.HeldVolume{ID: "vol-7", App: "blog", Name: "data"}, NodeName: "node-2", CopyOf: known},
	}, err
}

func (f *fake) AdoptVolume(_ context.Context, id cluster.VolumeID, in api.AdoptVolume) (*api.VolumeInfo, error) {
	return &api.VolumeInfo{Volume: cluster.Volume{ID: id, App: in.App, Name: cmp.Or(in.Name, "uploads")},
		NodeName: cmp.Or(in.Node, "node-1")}, nil
}

func (f *fake) DestroyOrphanedVolume(context.Context, cluster.VolumeID, string, cluster.VolumeID) error {
	return nil
}

func (f *fake) AcceptVolumeLoss(ctx context.Context, app cluster.AppName, name cluster.VolumeName,
	_ api.AcceptVolumeLoss) (*api.VolumeInfo, error) {
	return f.Volume(ctx, app, name)
}

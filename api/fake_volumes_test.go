package api

import (
	"context"

	"paas/cluster"
)

func (f *fake) OrphanedVolumes(ctx context.Context) ([]OrphanedVolume, error) {
	return nil, f.called(ctx, "OrphanedVolumes")
}

func (f *fake) AdoptVolume(ctx context.Context, id cluster.VolumeID, in AdoptVolume) (*VolumeInfo, error) {
	return &VolumeInfo{}, f.called(ctx, "AdoptVolume "+string(id)+" "+string(in.App))
}

func (f *fake) DestroyOrphanedVolume(ctx context.Context, id cluster.VolumeID, node string, confirm cluster.VolumeID) error {
	return f.called(ctx, "DestroyOrphanedVolume "+string(id)+" "+node+" "+string(confirm))
}

func (f *fake) AcceptVolumeLoss(ctx context.Context, app cluster.AppName, name cluster.VolumeName, _ AcceptVolumeLoss) (*VolumeInfo, error) {
	return &VolumeInfo{}, f.called(ctx, "AcceptVolumeLoss "+string(app)+" "+string(name))
}

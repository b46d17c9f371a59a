package apitest

import (
	"cmp"
	"context"

	"paas/api"
	"paas/cluster"
)

// volume records a call and returns one volume.
func (f *Fake) volume(ctx context.Context, method string, app cluster.AppName, name cluster.VolumeName,
	args ...any) (*api.VolumeInfo, error) {
	d, err := f.read(ctx, append(call{method, app, name}, args...)...)
	v, missing := find(d.Volumes, func(v api.VolumeInfo) bool { return v.App == app && v.Name == name },
		cluster.NotFound("volume", "app %s has no volume %s", app, name))
	return v, cmp.Or(err, f.refuse(missing))
}

func (f *Fake) Volumes(ctx context.Context, app cluster.AppName) ([]api.VolumeInfo, error) {
	d, err := f.read(ctx, "Volumes", app)
	return filter(d.Volumes, func(v api.VolumeInfo) bool { return app == "" || v.App == app }), err
}

func (f *Fake) Volume(ctx context.Context, app cluster.AppName, name cluster.VolumeName) (*api.VolumeInfo, error) {
	return f.volume(ctx, "Volume", app, name)
}

func (f *Fake) CreateVolume(ctx context.Context, app cluster.AppName, in api.CreateVolume) (*api.VolumeInfo, error) {
	return &api.VolumeInfo{Volume: cluster.Volume{App: app, Name: in.Name}}, f.record(ctx, "CreateVolume", app, in.Name)
}

func (f *Fake) AttachVolume(ctx context.Context, app cluster.AppName, name cluster.VolumeName,
	in api.AttachVolume) (*api.VolumeInfo, error) {
	return f.volume(ctx, "AttachVolume", app, name, in.Path)
}

func (f *Fake) DetachVolume(ctx context.Context, app cluster.AppName, name cluster.VolumeName, t cluster.ProcessType) error {
	if t != "" {
		return f.record(ctx, "DetachVolume", app, name, t)
	}
	return f.record(ctx, "DetachVolume", app, name)
}

func (f *Fake) DestroyVolume(ctx context.Context, app cluster.AppName, name, confirm cluster.VolumeName) error {
	return f.record(ctx, "DestroyVolume", app, name, confirm)
}

func (f *Fake) OrphanedVolumes(ctx context.Context) ([]api.OrphanedVolume, error) {
	d, err := f.read(ctx, "OrphanedVolumes")
	return d.Orphans, err
}

func (f *Fake) AdoptVolume(ctx context.Context, id cluster.VolumeID, in api.AdoptVolume) (*api.VolumeInfo, error) {
	return &api.VolumeInfo{Volume: cluster.Volume{ID: id, App: in.App, Name: in.Name}, NodeName: in.Node},
		f.record(ctx, "AdoptVolume", id, in.App)
}

func (f *Fake) DestroyOrphanedVolume(ctx context.Context, id cluster.VolumeID, node string,
	confirm cluster.VolumeID) error {
	return f.record(ctx, "DestroyOrphanedVolume", id, node, confirm)
}

func (f *Fake) AcceptVolumeLoss(ctx context.Context, app cluster.AppName, name cluster.VolumeName,
	_ api.AcceptVolumeLoss) (*api.VolumeInfo, error) {
	return f.volume(ctx, "AcceptVolumeLoss", app, name)
}

func (f *Fake) Link(ctx context.Context, app cluster.AppName, in api.CreateLink) (*api.DeployResult, error) {
	return f.deploy(ctx, "Link", app, in.To)
}

func (f *Fake) Unlink(ctx context.Context, app, to cluster.AppName) (*api.DeployResult, error) {
	return f.deploy(ctx, "Unlink", app, to)
}

func (f *Fake) CreateService(ctx context.Context, in api.CreateService,
	_ func(api.Progress)) (*api.DeployResult, error) {
	return f.deploy(ctx, "CreateService", in.Name)
}

func (f *Fake) ScaleService(ctx context.Context, name cluster.AppName, in api.ScaleService) (*api.DeployResult, error) {
	return f.deploy(ctx, "ScaleService", name, in.Plan)
}

func (f *Fake) ServiceURL(ctx context.Context, name cluster.AppName) (*api.ServiceURL, error) {
	return &api.ServiceURL{}, f.record(ctx, "ServiceURL", name)
}

func (f *Fake) RotatePassword(ctx context.Context, name cluster.AppName,
	_ func(api.Progress)) (*api.DeployResult, error) {
	return f.deploy(ctx, "RotatePassword", name)
}

func (f *Fake) ChangeStandby(ctx context.Context, name cluster.AppName, in api.ChangeStandby,
	_ func(api.Progress)) (*api.DeployResult, error) {
	return f.deploy(ctx, "ChangeStandby", name, in.Action)
}

func (f *Fake) UpgradeService(ctx context.Context, name cluster.AppName, in api.UpgradeService,
	_ func(api.Progress)) (*api.DeployResult, error) {
	return f.deploy(ctx, "UpgradeService", name, in.Action)
}

func (f *Fake) Archives(ctx context.Context, app cluster.AppName) ([]api.ArchiveInfo, error) {
	a, err := f.readApp(ctx, "Archives", app)
	return a.Archives, err
}

func (f *Fake) BackUp(ctx context.Context, app cluster.AppName, _ cluster.VolumeName, in api.BackUp,
	_ func(api.Progress)) (*api.DeployResult, error) {
	return f.deploy(ctx, "BackUp", app, in.Action)
}

func (f *Fake) CopyVolume(ctx context.Context, app cluster.AppName, _ cluster.VolumeName, in api.CopyVolume,
	_ func(api.Progress)) (*api.DeployResult, error) {
	return f.deploy(ctx, "CopyVolume", app, in.Action)
}

func (f *Fake) BackupStorage(ctx context.Context) (*api.BackupStorageInfo, error) {
	return &api.BackupStorageInfo{}, f.record(ctx, "BackupStorage")
}

func (f *Fake) SetBackupStorage(ctx context.Context, in api.BackupStorage) error {
	return f.record(ctx, "SetBackupStorage", in.Secret.Reveal())
}

func (f *Fake) BackupKey(ctx context.Context) (*api.BackupKey, error) {
	return &api.BackupKey{}, f.record(ctx, "BackupKey")
}

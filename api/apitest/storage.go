package apitest

import (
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
	if err != nil {
		return v, err
	}
	return v, f.refuse(missing)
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

func (f *Fake) OrphanedVolumes(ctx context.Context) ([]api.OrphanedVolume, error) {
	d, err := f.read(ctx, "OrphanedVolumes")
	return d.Orphans, err
}

func (f *Fake) AdoptVolume(ctx context.Context, id cluster.VolumeID, in api.AdoptVolume) (*api.VolumeInfo, error) {
	return &api.VolumeInfo{Volume: cluster.Volume{ID: id, App: in.App, Name: in.Name}, NodeName: in.Node},
		f.record(ctx, "AdoptVolume", id, in.App)
}

func (f *Fake) AcceptVolumeLoss(ctx context.Context, app cluster.AppName, name cluster.VolumeName,
	_ api.AcceptVolumeLoss) (*api.VolumeInfo, error) {
	return f.volume(ctx, "AcceptVolumeLoss", app, name)
}

func (f *Fake) CreateService(ctx context.Context, in api.CreateService,
	_ func(api.Progress)) (*api.DeployResult, error) {
	return f.deploy(ctx, "CreateService", in.Name)
}

func (f *Fake) Archives(ctx context.Context, app cluster.AppName) ([]api.ArchiveInfo, error) {
	a, err := f.readApp(ctx, "Archives", app)
	return a.Archives, err
}

func (f *Fake) SetBackupStorage(ctx context.Context, in api.BackupStorage) error {
	return f.record(ctx, "SetBackupStorage", in.Secret.Reveal())
}

// UnsavedFiles records only a request for copies, because the others precede many commands.
func (f *Fake) UnsavedFiles(ctx context.Context, app cluster.AppName, copies bool) (*api.UnsavedFiles, error) {
	err := f.Err
	if copies || f.Data == nil {
		err = f.record(ctx, "UnsavedFiles", app)
	}
	return &api.UnsavedFiles{App: app, Replicas: f.Unsaved}, err
}

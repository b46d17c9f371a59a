package apitest

import (
	"context"
	"slices"

	"paas/api"
	"paas/cluster"
)

func (f *Fake) ImageUpdates(ctx context.Context) ([]api.ImageStatus, error) {
	d, err := f.read(ctx, "ImageUpdates")
	return slices.Clone(d.Images), err
}

func (f *Fake) ImageStatus(ctx context.Context, app cluster.AppName) (*api.ImageStatus, error) {
	d, err := f.read(ctx, "ImageStatus", app)
	return d.imageOf(app), err
}

func (f *Fake) CheckImage(ctx context.Context, app cluster.AppName) (*api.ImageStatus, error) {
	d, err := f.read(ctx, "CheckImage", app)
	s := d.imageOf(app)
	s.CheckedAt, s.Stale = d.Now, false
	return s, err
}

func (f *Fake) SetUpdatePolicy(ctx context.Context, app cluster.AppName, in cluster.UpdateSettings) (*api.ImageStatus, error) {
	d, err := f.read(ctx, "SetUpdatePolicy", app, in.Policy, in.Schedule, in.Timezone)
	s := d.imageOf(app)
	s.UpdateSettings = in.WithDefaults()
	return s, err
}

func (f *Fake) StartUpdate(ctx context.Context, app cluster.AppName) (*api.ImageStatus, error) {
	d, err := f.read(ctx, "StartUpdate", app)
	s := d.imageOf(app)
	if s.Available != nil {
		s.Last = &cluster.ImageUpdate{From: s.Image, To: *s.Available, Phase: cluster.UpdateBackingUp, RequestedBy: "maria"}
	}
	return s, err
}

// imageOf returns a copy of an app's entry in Images, or that of an app that is built from source.
func (d Data) imageOf(app cluster.AppName) *api.ImageStatus {
	if i := slices.IndexFunc(d.Images, func(s api.ImageStatus) bool { return s.App == app }); i >= 0 {
		return new(d.Images[i])
	}
	return &api.ImageStatus{App: app, UpdateSettings: cluster.UpdateSettings{}.WithDefaults(), Policies: []cluster.UpdatePolicy{cluster.UpdatesOff}}
}

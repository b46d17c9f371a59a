package apitest

import (
	"cmp"
	"context"

	"paas/api"
	"paas/cluster"
)

func (f *Fake) Domains(ctx context.Context, app cluster.AppName) ([]api.DomainInfo, error) {
	a, err := f.readApp(ctx, "Domains", app)
	return a.Domains, err
}

func (f *Fake) AddDomain(ctx context.Context, app cluster.AppName, in api.AddDomain) (*api.DomainInfo, error) {
	d := in.Domain()
	d.App = app
	return &api.DomainInfo{Domain: d, TLS: "acme"},
		cmp.Or(f.record(ctx, "AddDomain", app, d.HostPath(), d.RedirectTarget()), f.refuse(in.Host.ValidateRoute()))
}

func (f *Fake) Traffic(ctx context.Context, app cluster.AppName) (*api.TrafficInfo, error) {
	a, err := f.readApp(ctx, "Traffic", app)
	return &a.Traffic, err
}

// ChangeTraffic returns the password MADEBYTHESERVER for a user without one.
func (f *Fake) ChangeTraffic(ctx context.Context, app cluster.AppName, in api.ChangeTraffic) (*api.TrafficInfo, error) {
	a, err := f.writeApp(ctx, app, call{"ChangeTraffic", app, in.Password.Reveal()}, func(a *App) (err error) {
		return in.ApplyTo(&a.Traffic.TrafficRules)
	})
	if in.User != nil && *in.User != "" && in.Password == "" {
		a.Traffic.Password = "MADEBYTHESERVER"
	}
	return &a.Traffic, err
}

func (f *Fake) SetMaintenance(ctx context.Context, app cluster.AppName, in api.SetMaintenance) (*api.AppInfo, error) {
	var m *cluster.Maintenance
	if in.On {
		m = &cluster.Maintenance{Since: f.Snapshot().Now, By: actor(ctx), Page: in.Page, Own: in.Page != ""}
	}
	a, err := f.writeApp(ctx, app, call{"SetMaintenance", app}, func(a *App) error {
		a.Info.Maintenance = m
		return nil
	})
	return &a.Info, err
}

func (f *Fake) Caches(ctx context.Context) (*api.CacheReport, error) {
	d, err := f.read(ctx, "Caches")
	return &d.Caches, err
}

func (f *Fake) PurgeCache(ctx context.Context, app cluster.AppName, in api.PurgeCache) (*api.CachePurge, error) {
	return &api.CachePurge{App: app}, f.record(ctx, "PurgeCache", app, in.Paths)
}

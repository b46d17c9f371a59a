package apitest

import (
	"context"

	"paas/api"
	"paas/cluster"
)

func (f *Fake) RegistryLogins(ctx context.Context) ([]cluster.RegistryLogin, error) {
	d, err := f.read(ctx, "RegistryLogins")
	return d.RegistryLogins, err
}

func (f *Fake) LogInToRegistry(ctx context.Context, in api.RegistryCredentials) (*cluster.RegistryLogin, error) {
	login := &cluster.RegistryLogin{Registry: cluster.Registry(in.Registry), App: in.App, Username: in.Username}
	return login, f.record(ctx, "LogInToRegistry", in.Registry, in.App, in.Username, in.Password.Reveal())
}

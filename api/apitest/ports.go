package apitest

import (
	"cmp"
	"context"

	"paas/api"
	"paas/cluster"
)

func (f *Fake) Ports(ctx context.Context, app cluster.AppName) ([]api.PortInfo, error) {
	a, err := f.readApp(ctx, "Ports", app)
	var all []api.PortInfo
	for _, p := range a.Info.Ports {
		all = append(all, api.PortInfo{PublicPort: p})
	}
	return all, err
}

func (f *Fake) OpenPort(ctx context.Context, app cluster.AppName, port int, in api.OpenPort) (*api.PortInfo, error) {
	info := &api.PortInfo{PublicPort: cluster.PublicPort{Public: port, Target: cmp.Or(in.Target, port), Allow: in.Allow}}
	return info, f.record(ctx, "OpenPort", app, port, in.Target, in.Allow)
}

func (f *Fake) OpenUDPPort(ctx context.Context, app cluster.AppName, port int, in api.OpenPort) (*api.PortInfo, error) {
	info := &api.PortInfo{PublicPort: cluster.PublicPort{Public: port, Target: cmp.Or(in.Target, port), Allow: in.Allow, UDP: true}}
	return info, f.record(ctx, "OpenUDPPort", app, port, in.Target, in.Allow)
}

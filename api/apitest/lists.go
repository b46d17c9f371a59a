package apitest

import (
	"cmp"
	"context"

	"paas/api"
	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
)

// visibleApps records a call and returns the apps that the caller may see.
func (f *Fake) visibleApps(ctx context.Context, method string) ([]App, error) {
	d, err := f.read(ctx, method)
	return filter(d.Apps, func(a App) bool { return rest.ActorFrom(ctx).May(cluster.RoleViewer, a.Info.Name) }), err
}

// ListApps is recorded as "Apps".
func (f *Fake) ListApps(ctx context.Context, q api.AppQuery) (paging.Page[api.AppInfo], error) {
	apps, err := f.visibleApps(ctx, "Apps")
	var all []api.AppInfo
	for i := range apps {
		all = append(all, apps[i].Info)
	}
	p, invalid := q.Select(all)
	return p, cmp.Or(err, invalid)
}

func (f *Fake) AppSummaries(ctx context.Context, q api.AppQuery) (paging.Page[api.AppSummary], error) {
	p, err := f.ListApps(ctx, q)
	return paging.Map(p, func(a api.AppInfo) api.AppSummary { return a.Summary() }), err
}

// ListNodes is recorded as "Nodes".
func (f *Fake) ListNodes(ctx context.Context, q api.NodeQuery) (paging.Page[api.NodeInfo], error) {
	d, err := f.read(ctx, "Nodes")
	var all []api.NodeInfo
	for i := range d.Nodes {
		all = append(all, d.Nodes[i].NodeInfo)
	}
	p, invalid := q.Select(all, &d.Usage)
	return p, cmp.Or(err, invalid)
}

func (f *Fake) Zones(ctx context.Context) ([]api.ZoneInfo, error) {
	p, err := f.ListNodes(ctx, api.NodeQuery{Usage: true})
	return api.ZonesOf(p.Items), err
}

func (f *Fake) ListBuilds(ctx context.Context, q api.BuildQuery) (paging.Page[cluster.Build], error) {
	apps, err := f.visibleApps(ctx, "ListBuilds")
	var all []cluster.Build
	for i := range apps {
		all = append(all, apps[i].Builds...)
	}
	p, invalid := q.Select(all)
	return p, cmp.Or(err, invalid)
}

func (f *Fake) ListDomains(ctx context.Context, q api.DomainQuery) (paging.Page[api.DomainInfo], error) {
	apps, err := f.visibleApps(ctx, "ListDomains")
	var all []api.DomainInfo
	for i := range apps {
		all = append(all, apps[i].Domains...)
	}
	p, invalid := paging.Slice("domains", q.Query, all, q.Filter())
	return p, cmp.Or(err, invalid)
}

// ListVolumes is recorded as "Volumes".
func (f *Fake) ListVolumes(ctx context.Context, q api.VolumeQuery) (paging.Page[api.VolumeInfo], error) {
	all, err := f.Volumes(ctx, q.App)
	p, invalid := paging.Slice("volumes", q.Query, all, q.Filter())
	return p, cmp.Or(err, invalid)
}

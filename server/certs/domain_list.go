package certs

import (
	"context"

	"paas/api"
	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
)

func (s *domainService) ListDomains(ctx context.Context, q api.DomainQuery) (p paging.Page[api.DomainInfo], err error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return p, err
	}
	rights, filter := rest.ActorFrom(ctx).EffectiveRights(), q.Filter()
	p, err = paging.Select("domains", q.Query, func(yield func(paging.Key, api.DomainInfo) bool) {
		var d api.DomainInfo
		offer := func() bool {
			key, ok := filter(&d)
			return !ok || rights.In(d.App) < cluster.RoleViewer || yield(key, d)
		}
		for app := range st.Apps() {
			if app.Service != nil || app.Destroying {
				continue
			}
			if d.Domain, d.Default = defaultDomain(st, app), true; !offer() {
				return
			}
		}
		for custom := range st.Domains() {
			if d.Domain, d.Default = *custom, false; !offer() {
				return
			}
		}
	})
	for i := range p.Items {
		p.Items[i].TLS = s.info(st, p.Items[i].Domain).TLS
	}
	return p, err
}

// defaultDomain returns the domain that an app has by its name.
func defaultDomain(st *cluster.State, app *cluster.App) cluster.Domain {
	return cluster.Domain{Host: st.Settings().Host(app.Name), App: app.Name, CreatedAt: app.CreatedAt, CreatedBy: app.CreatedBy}
}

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
			for _, own := range defaultDomains(st, app) {
				d.Domain, d.Default = own, true
				if !offer() {
					return
				}
			}
		}
		for custom := range st.Domains() {
			d.Domain, d.Default = *custom, false
			if !offer() {
				return
			}
		}
	})
	for i := range p.Items {
		p.Items[i].TLS = s.info(st, p.Items[i].Domain).TLS
	}
	return p, err
}

// defaultDomains returns the domains that an app has by its name, starting with the current one.
func defaultDomains(st *cluster.State, app *cluster.App) (all []cluster.Domain) {
	if st.PrivateChild(app) {
		return nil
	}
	for _, host := range st.Settings().Hosts(app.Name) {
		all = append(all, cluster.Domain{Host: host, App: app.Name, CreatedAt: app.CreatedAt, CreatedBy: app.CreatedBy})
	}
	return all
}

package domains

import (
	"context"

	"paas/api"
	"paas/ui/web"
)

type listPage struct {
	Domains []api.DomainInfo
	Kind    web.Choice
	Pager   web.Pager
}

// showList lists the domains of all apps that the user may see.
func showList(ctx context.Context, v *web.Visit) (*web.View, error) {
	p := &listPage{Kind: v.Choice("kind", "Kind", "custom", "default")}
	domains, err := v.API.ListDomains(ctx, api.DomainQuery{Query: v.Paging(), Kind: p.Kind.Selected})
	if err != nil {
		return nil, err
	}
	p.Domains, p.Pager = domains.Items, web.PagerOf(v, "domains", domains)
	page := v.ClusterView("all-domains", "Domains", "/domains").With("paas domains -a APP", p)
	page.Request = "/v1/domains"
	return page, nil
}

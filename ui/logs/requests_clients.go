package logs

import (
	"context"

	"paas/api"
	"paas/cluster/format"
	"paas/cluster/logline"
	"paas/ui/web"
)

const clientsShown = 10

// clientTable lists the busiest addresses or user agents.
type clientTable struct {
	By            api.ClientField
	Title, Column string
	Rows          []clientRow
}

type clientRow struct {
	api.BusyClient
	Sent string
}

// findClients sets p.Clients for the app and the time range of search.
func (p *requestsPage) findClients(ctx context.Context, v *web.Visit, search logline.Search) error {
	rules, err := v.API.Traffic(ctx, p.App.Name)
	if err != nil {
		return err
	}
	search.Query = p.filter()
	for i, t := range []clientTable{{By: api.ClientAddress, Title: "Busiest clients", Column: "Address"},
		{By: api.ClientAgent, Title: "Busiest user agents", Column: "User agent"}} {
		list, err := api.ClientQuery{Search: search, By: t.By, Limit: clientsShown, Rules: rules.TrafficRules}.Run(ctx, v.API)
		if err != nil {
			return err
		}
		for _, c := range list {
			t.Rows = append(t.Rows, clientRow{c, format.Bytes(c.SentBytes)})
		}
		p.Clients[i] = t
	}
	return nil
}

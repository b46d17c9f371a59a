package ui

import (
	"cmp"
	"context"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/ui/web"
)

type eventsPage struct {
	App    cluster.AppName
	Apps   []api.AppSummary
	Events []cluster.Event
	More   bool
}

const eventsListed, eventsAll = 100, 1000

func showEvents(ctx context.Context, v *web.Visit) (*web.View, error) {
	p := &eventsPage{App: cluster.AppName(v.Request.URL.Query().Get("app"))}
	limit := eventsListed
	if v.Request.URL.Query().Has("all") {
		limit = eventsAll
	}
	events, err := v.API.ListEvents(ctx, api.EventQuery{App: p.App, Limit: limit})
	if err != nil {
		return nil, err
	}
	if p.Apps, err = v.AppSummaries(ctx, api.AppQuery{}); err != nil {
		return nil, err
	}
	p.Events, p.More = events.Items, len(events.Items) == eventsListed
	slices.Reverse(p.Events)
	page := v.ClusterView("events", "Events", "/events")
	page.Command, page.Request, page.Body = "paas events", "/v1/events", p
	page.Watch = []string{cmp.Or(string(p.App), web.AnyApp)}
	if p.App != "" {
		page.Command, page.Request = page.Command+" -a "+string(p.App), page.Request+"?app="+string(p.App)
	}
	return page, nil
}

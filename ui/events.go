package ui

import (
	"cmp"
	"context"
	"slices"

	"paas/api"
	"paas/api/paging"
	"paas/cluster"
	"paas/ui/humanize"
	"paas/ui/web"
)

type eventsPage struct {
	App  cluster.AppName
	Apps web.Choice
	// Temporary is set if the list includes the events of temporary apps.
	Temporary bool
	Events    []cluster.Event
	Pager     web.Pager
	Kept      string // the number of events in the state
}

// The sizes of a page, by default and with the parameter "all".
const eventsListed, eventsAll = 100, 1000

func showEvents(ctx context.Context, v *web.Visit) (*web.View, error) {
	p := &eventsPage{Apps: v.Choice("app", "App"), Kept: humanize.Grouped(cluster.KeptEvents)}
	p.App = cluster.AppName(p.Apps.Selected)
	q := api.EventQuery{App: p.App, Limit: eventsListed, Cursor: v.Paging().Cursor, Search: v.Paging().Search}
	if v.Request.URL.Query().Has("all") {
		q.Limit = eventsAll
	}
	p.Temporary = v.Request.URL.Query().Get("temporary") != ""
	q.Permanent = !p.Temporary && p.App == ""
	events, err := listEvents(ctx, v, q)
	if err != nil {
		return nil, err
	}
	apps, err := v.AppSummaries(ctx, api.AppQuery{})
	if err != nil {
		return nil, err
	}
	for _, a := range apps {
		p.Apps.Values = append(p.Apps.Values, string(a.Name))
	}
	if p.App != "" && !slices.Contains(p.Apps.Values, p.Apps.Selected) { // a destroyed app still has events
		p.Apps.Values = append(p.Apps.Values, p.Apps.Selected)
	}
	slices.SortFunc(p.Apps.Values, cluster.CompareNames)
	p.Events, p.Pager = events.Items, web.PagerOf(v, "events", events)
	slices.Reverse(p.Events)
	page := v.ClusterView("events", "Events", "/events")
	page.Command, page.Request, page.Body = "paas events", "/v1/events", p
	page.Watch = []string{cmp.Or(string(p.App), web.AnyApp)}
	if p.App != "" {
		page.Command, page.Request = page.Command+" -a "+string(p.App), page.Request+"?app="+string(p.App)
	}
	return page, nil
}

// listEvents includes the events of temporary apps if an older leader cannot omit them.
func listEvents(ctx context.Context, v *web.Visit, q api.EventQuery) (paging.Page[cluster.Event], error) {
	events, err := v.API.ListEvents(ctx, q)
	if q.Permanent && cluster.KindOf(err) == cluster.KindInvalid {
		q.Permanent = false
		return v.API.ListEvents(ctx, q)
	}
	return events, err
}

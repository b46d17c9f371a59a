package projects

import (
	"cmp"
	"context"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/ui/chart"
	"paas/ui/health"
	"paas/ui/humanize"
	"paas/ui/web"
)

// cardRows limits the services, and the environments, of a card.
const cardRows = 8

// maxNamed limits the apps that one request names.
const maxNamed = 100

// Card is the data of the template "project-cards": a project with its services and environments.
type Card struct {
	Name            cluster.ProjectName
	Title           string
	Condition       health.Condition
	Protected, Held bool
	Services        []CardRow
	Environments    []web.Environment
	// URL and Host are those of its first public service, if it has one.
	URL, Host string
	// MoreServices and MoreEnvironments count those that the card omits.
	MoreServices, MoreEnvironments int
}

// CardRow is a service, or a review app that is nested below one.
type CardRow struct {
	App       cluster.AppName
	Name, Tag string
	Condition health.Condition
	Nested    bool
	// Kind, Release and Rate are set by Describe. Rate is in requests per second, and "" for a private service.
	Kind    string
	Release cluster.ReleaseVersion
	Rate    string
}

// Cards returns a card for each project, those that need attention first. An environment has its own only if the user
// cannot see its parent. apps has the review apps of the services, and may be nil.
func Cards(all []api.ProjectSummary, apps []api.AppSummary) (cards []Card) {
	visible, environments := map[cluster.ProjectName]bool{}, map[cluster.ProjectName][]web.Environment{}
	for i, p := range all {
		visible[p.Name] = true
		environments[p.Parent] = append(environments[p.Parent], web.EnvironmentOf(&all[i]))
	}
	children := map[cluster.AppName][]CardRow{}
	for _, a := range apps {
		if a.Parent != "" && a.Service == nil {
			children[a.Parent] = append(children[a.Parent], CardRow{App: a.Name, Name: string(a.Name),
				Condition: health.ConditionOf(a.Health), Nested: true})
		}
	}
	for _, p := range all {
		if !visible[p.Parent] {
			c := Card{Name: p.Name, Title: p.DisplayName(), Condition: health.ConditionOf(p.Health), Protected: p.Protected, Held: p.Held}
			c.Services, c.MoreServices = crop(rowsOf(p.Services, children))
			c.Environments, c.MoreEnvironments = crop(environments[p.Name])
			cards = append(cards, c)
		}
	}
	slices.SortStableFunc(cards, func(a, b Card) int { return cmp.Compare(a.rank(), b.rank()) })
	return cards
}

// Describe adds the URLs, the releases and the traffic to cards. They work without those, so it ignores errors.
func Describe(ctx context.Context, v *web.Visit, cards []Card) {
	names := AppsOf(cards)
	if names == nil {
		return
	}
	apps, rates := map[cluster.AppName]*api.AppInfo{}, map[cluster.AppName]float64{}
	for some := range slices.Chunk(names, maxNamed) {
		listed, _ := v.API.ListApps(ctx, api.AppQuery{Names: some})
		for i, a := range listed.Items {
			apps[a.Name] = &listed.Items[i]
		}
		now := v.Now.Truncate(metric.SampleInterval)
		all, _ := v.Metrics(ctx, api.MetricsQuery{Query: `sum by (app) (rate(paas_router_requests_total{` + selectorOf(some) + `}[2m]))`,
			Start: now, End: now, Step: metric.SampleInterval})
		for _, s := range all {
			rates[cluster.AppName(s.Labels["app"])] = chart.Newest(s)
		}
	}
	for i := range cards {
		for j, row := range cards[i].Services {
			if a := apps[row.App]; a != nil {
				cards[i].describe(j, a, rates[row.App])
			}
		}
	}
}

func (c *Card) describe(i int, a *api.AppInfo, rate float64) {
	row, host := &c.Services[i], publicHost(a)
	row.Kind = kindOf(a)
	if a.Service == nil {
		row.Release = a.Current
	}
	if host != "" {
		row.Rate = humanize.Rate(rate)
	}
	if c.URL == "" && host != "" && !row.Nested {
		c.Host, c.URL = health.Site(a)
	}
}

// kindOf returns the engine of a database, or how an app was built. It is "" if that is not known.
func kindOf(a *api.AppInfo) string {
	if a.Service != nil {
		return a.Service.Kind
	}
	return a.Method
}

// rank orders cards. A rollout does not count, so that cards stay in place during one.
func (c *Card) rank() int {
	switch {
	case c.Condition == health.Broken:
		return 0
	case c.Condition == health.Degraded, c.Held:
		return 1
	}
	return 2
}

// rowsOf lists the apps before the databases.
func rowsOf(services []api.ServiceSummary, children map[cluster.AppName][]CardRow) []CardRow {
	var apps, databases []CardRow
	for _, s := range services {
		row := CardRow{App: s.App.Name, Name: s.Service, Condition: health.ConditionOf(s.App.Health)}
		if s.App.Service != nil {
			row.Tag = s.App.Service.Kind
			databases = append(databases, row)
		} else {
			apps = append(append(apps, row), children[row.App]...)
		}
	}
	return append(apps, databases...)
}

func crop[T any](all []T) (shown []T, omitted int) {
	n := min(len(all), cardRows)
	return all[:n], len(all) - n
}

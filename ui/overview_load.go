package ui

import (
	"context"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/ui/health"
	"paas/ui/web"
)

const (
	// hour is the time that small charts show, in steps of sparkStep.
	hour, sparkStep = time.Hour, 150 * time.Second
	sparkPoints     = int(hour/sparkStep) + 1
	// activityShown is the number of rows of activity, for which eventsRead events are usually enough.
	activityShown, eventsRead = 8, 150
	// projectsShown limits the cards of projects, so that the other apps stay in reach.
	projectsShown = 6
	// attentionShown limits the apps, and the nodes, that are listed as needing attention.
	attentionShown = 10
	// problemsShown limits their problems, together with those of the cluster.
	problemsShown = 3 * attentionShown
	// nowWindow is the window of the current figures. Earlier failures appear only in the charts.
	nowWindow = "2m"
	// maxSelected is the number of apps up to which a query names them instead of asking for all.
	maxSelected = 100
)

// The queries for traffic. APPS stands for a label matcher.
const (
	rateQuery  = `sum by (app) (rate(paas_router_requests_total{APPS}[WINDOW]))`
	errorQuery = `sum by (app) (rate(paas_router_requests_total{APPS,code_class="5xx"}[WINDOW]))`
	delayQuery = `histogram_quantile(0.95, sum by (app, le) (rate(paas_router_request_duration_seconds_bucket{APPS}[WINDOW])))`
	// trafficQuery joins them, because each query has a fixed cost that grows with the number of apps.
	trafficQuery = `label_replace(` + rateQuery + `, "series", "rates", "", "") or ` +
		`label_replace(` + errorQuery + `, "series", "errors", "", "") or ` +
		`label_replace(` + delayQuery + `, "series", "delays", "", "")`
)

// clusterFacts holds the API responses for the overview, without the parts that the user may not see. It has a summary
// of every app, and details only of those that the page shows.
type clusterFacts struct {
	all    []api.AppSummary
	listed paging.Page[api.AppSummary]
	// below has the review apps and databases of each app. It is nil while a search or a filter lists all apps alike.
	below    map[cluster.AppName][]api.AppSummary
	projects []api.ProjectSummary
	urgent   []api.AppSummary // the first of those that need attention or are changing
	apps     map[cluster.AppName]*api.AppInfo
	status   *api.ClusterStatus // nil unless the user may see the cluster
	zones    []api.ZoneInfo
	down     paging.Page[api.NodeInfo]
	events   paging.Page[cluster.Event]
	start    time.Time
	past     trafficSeries // of the last hour
	now      trafficSeries // one value each, over nowWindow
}

// trafficSeries is the traffic of each app.
type trafficSeries struct{ rates, errors, delays []api.Series }

// add sorts the result of trafficQuery into t.
func (t *trafficSeries) add(all []api.Series) {
	lists := map[string]*[]api.Series{"rates": &t.rates, "errors": &t.errors, "delays": &t.delays}
	for _, s := range all {
		if list := lists[s.Labels["series"]]; list != nil {
			*list = append(*list, s)
		}
	}
}

func loadOverview(ctx context.Context, v *web.Visit) (*clusterFacts, error) {
	if err := rest.ValidateQuery(api.AppQuery{Health: v.Filter("health")}); err != nil {
		return nil, err
	}
	f := &clusterFacts{start: v.Now.Add(-hour).Truncate(sparkStep)}
	g, first := errgroup.WithContext(ctx)
	g.Go(func() (err error) { f.all, err = v.AppSummaries(first, api.AppQuery{}); return err })
	g.Go(func() (err error) {
		f.events, err = listEvents(first, v, api.EventQuery{Limit: eventsRead, Permanent: true})
		return err
	})
	g.Go(func() (err error) {
		f.projects, err = v.API.Projects(first)
		return web.IgnoreNotFound(err) // an older leader has no such route
	})
	if v.SeesCluster() {
		f.status = v.Status
		g.Go(func() error { return f.loadNodes(first, v) })
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	if err := f.choose(v.Paging(), v.Filter("health")); err != nil {
		return nil, err
	}
	return f, f.loadDetails(ctx, v)
}

func (f *clusterFacts) loadNodes(ctx context.Context, v *web.Visit) (err error) {
	if f.zones, err = v.API.Zones(ctx); err != nil || v.Status.NodesUp == v.Status.Nodes {
		return err
	}
	f.down, err = v.API.ListNodes(ctx, api.NodeQuery{Query: paging.Query{Limit: attentionShown}, State: []string{"down"}})
	return err
}

// choose selects the apps to show. Those that need attention come first.
func (f *clusterFacts) choose(q paging.Query, classes []string) (err error) {
	urgency := func(a *api.AppSummary) int64 { return int64(health.ConditionOf(a.Health).Urgency()) }
	urgent, _ := paging.Slice("apps", paging.Query{Limit: attentionShown}, f.all, func(a *api.AppSummary) (paging.Key, bool) {
		return paging.Key{Rank: urgency(a), Name: string(a.Name)}, a.Health != api.AppHealthy && a.Health != api.AppOff
	}) // only a cursor can be invalid
	f.urgent = urgent.Items
	matches, candidates := q.Matcher(), f.all
	f.below = nil
	if q.Search == "" && classes == nil {
		candidates, f.below = nest(f.all)
	}
	f.listed, err = paging.Slice("apps", q, candidates, func(a *api.AppSummary) (paging.Key, bool) {
		engine := ""
		if a.Service != nil {
			engine = a.Service.Kind
		}
		return paging.Key{Rank: min(2, urgency(a)), Name: string(a.Name)},
			matches(string(a.Name), engine) && (classes == nil || slices.Contains(classes, string(a.Health)))
	})
	return err
}

// loadDetails loads the records and the traffic of the apps that the page shows.
func (f *clusterFacts) loadDetails(ctx context.Context, v *web.Visit) error {
	names := f.shown()
	if len(names) == 0 {
		return nil
	}
	var apps paging.Page[api.AppInfo]
	var now, past []api.Series
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() (err error) { apps, err = v.API.ListApps(ctx, api.AppQuery{Names: names}); return err })
	g.Go(func() (err error) {
		now, err = v.Metrics(ctx, currentQuery(trafficQuery, names, v.Now))
		return web.IgnoreMetricsError(err)
	})
	g.Go(func() (err error) {
		past, err = v.Metrics(ctx, api.MetricsQuery{Query: expand(trafficQuery, names, "5m"), Start: f.start,
			End: f.start.Add(hour), Step: sparkStep})
		return web.IgnoreMetricsError(err)
	})
	err := g.Wait()
	f.now.add(now)
	f.past.add(past)
	f.apps = map[cluster.AppName]*api.AppInfo{}
	for i := range apps.Items {
		f.apps[apps.Items[i].Name] = &apps.Items[i]
	}
	return err
}

// rows returns the apps of the list, each followed by the first of those that belong to it.
func (f *clusterFacts) rows() (all []api.AppSummary) {
	for _, a := range f.listed.Items {
		below := f.below[a.Name]
		all = append(append(all, a), below[:min(len(below), nestedShown)]...)
	}
	return all
}

// shown returns the sorted names of the apps on the page. With a single app, the heading describes it.
func (f *clusterFacts) shown() (names []string) {
	for _, a := range slices.Concat(f.rows(), f.urgent) {
		names = append(names, string(a.Name))
	}
	if len(f.all) == 1 {
		names = append(names, string(f.all[0].Name))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func currentQuery(query string, apps []string, now time.Time) api.MetricsQuery {
	latest := now.Truncate(metric.SampleInterval)
	return api.MetricsQuery{Query: expand(query, apps, nowWindow), Start: latest, End: latest, Step: sparkStep}
}

// expand fills in a query. Names of apps have no characters that are special in a pattern.
func expand(query string, apps []string, window string) string {
	matcher := `app!=""`
	if len(apps) <= maxSelected {
		matcher = `app=~"` + strings.Join(apps, "|") + `"`
	}
	return strings.NewReplacer("APPS", matcher, "WINDOW", window).Replace(query)
}

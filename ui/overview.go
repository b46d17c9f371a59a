package ui

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/cluster"
	"paas/ui/chart"
	"paas/ui/health"
	"paas/ui/humanize"
	"paas/ui/web"
)

const (
	// hour is the time that small charts show, in steps of sparkStep.
	hour, sparkStep = time.Hour, 150 * time.Second
	sparkPoints     = int(hour/sparkStep) + 1
	eventsShown     = 8
	// nowWindow is the window of the current figures. Earlier failures appear only in the charts.
	nowWindow = "2m"
)

// clusterFacts holds the API responses for the overview, without the parts that the user may not see.
type clusterFacts struct {
	apps   []api.AppInfo
	usage  *api.Usage
	nodes  []api.NodeInfo
	events []cluster.Event
	start  time.Time
	past   trafficSeries // of the last hour
	now    trafficSeries // one value each, over nowWindow
}

// trafficSeries is the traffic of each app.
type trafficSeries struct{ rates, errors, delays []api.Series }

func overview(ctx context.Context, v *web.Visit) (*web.View, error) {
	f := clusterFacts{start: v.Now.Add(-hour).Truncate(sparkStep)}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() (err error) { f.apps, err = v.API.Apps(ctx); return err })
	g.Go(func() (err error) { f.nodes, err = v.API.Nodes(ctx); return web.IgnoreForbidden(err) })
	g.Go(func() (err error) { f.events, err = v.API.Events(ctx, "", eventsShown); return err })
	g.Go(func() (err error) { f.usage, err = v.API.Usage(ctx, ""); return web.IgnoreMetricsError(err) })
	latest := v.Now.Truncate(cluster.SampleInterval)
	for _, q := range []struct {
		past, now *[]api.Series
		query     string
	}{
		{&f.past.rates, &f.now.rates, `sum by (app) (rate(paas_router_requests_total[WINDOW]))`},
		{&f.past.errors, &f.now.errors, `sum by (app) (rate(paas_router_requests_total{code_class="5xx"}[WINDOW]))`},
		{&f.past.delays, &f.now.delays,
			`histogram_quantile(0.95, sum by (app, le) (rate(paas_router_request_duration_seconds_bucket[WINDOW])))`},
	} {
		g.Go(func() (err error) {
			*q.past, err = v.Metrics(ctx,
				api.MetricsQuery{Query: strings.ReplaceAll(q.query, "WINDOW", "5m"), Start: f.start,
					End: f.start.Add(hour), Step: sparkStep})
			return web.IgnoreMetricsError(err)
		})
		g.Go(func() (err error) {
			*q.now, err = v.Metrics(ctx,
				api.MetricsQuery{Query: strings.ReplaceAll(q.query, "WINDOW", nowWindow), Start: latest, End: latest,
					Step: sparkStep})
			return web.IgnoreMetricsError(err)
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	p := overviewOf(&f, v.Now)
	for i, item := range p.Attention {
		if item.requestsFail && v.May("read-logs", cluster.AppName(item.Name)) {
			p.Attention[i].Action, p.Attention[i].ActionAddress = "View failed requests", item.Address+"/requests?status=5xx"
		}
	}
	page := &web.View{Template: "overview", Title: "Overview", Here: "/", Rail: v.Rail(), Command: "paas status --cluster",
		Request: "/v1/status", Body: p}
	if len(f.apps) == 0 && v.SeesCluster() {
		page.Template, page.Title, page.Command = "empty", "Welcome", ""
	}
	return page, nil
}

// overviewPage is the first page of the dashboard.
type overviewPage struct {
	Heading, Line string
	Attention     []attentionItem
	Zones         []zone
	Apps          []appRow
	Events        []cluster.Event
}

// attentionItem is a problem that needs the user's attention.
type attentionItem struct {
	Condition     health.Condition
	Name, Address string
	Text, Action  string
	Since         time.Time
	// ActionAddress replaces Address for the button.
	ActionAddress string
	// requestsFail is set if the problem is the app's error rate.
	requestsFail bool
}

// zone is a row of nodes that fail together.
type zone struct {
	Name           string
	Up, Nodes      int
	Cells          health.Cells
	Used, Reserved int // percent of the memory
}

// appRow is an app in the list.
type appRow struct {
	Name                         cluster.AppName
	Condition                    health.Condition
	Word, Note                   string
	Cells                        health.Cells
	Rate, P95, Errors            string
	Rates, Latencies, ErrorRates chart.Spark
	Service                      *cluster.Service // nil unless it is a database
	HighErrorRate                bool
	Release                      cluster.ReleaseVersion
	At                           time.Time
	By                           string
}

func overviewOf(f *clusterFacts, now time.Time) *overviewPage {
	p := &overviewPage{Zones: zonesOf(f.nodes, f.usage), Events: slices.Clone(f.events)}
	slices.Reverse(p.Events)
	traffics := trafficOf(&f.now)
	rates, mishaps, delays := byApp(f.past.rates, f.start), byApp(f.past.errors, f.start), byApp(f.past.delays, f.start)
	for i := range f.apps {
		a := &f.apps[i]
		t := traffics[a.Name]
		j := health.Of(a, t)
		row := appRow{Name: a.Name, Service: a.Service, Condition: j.Condition, Word: j.Condition.Word(), Note: j.Note,
			Cells: health.CellsOf(a.Healthy, a.Wanted, j.Condition),
			Rate:  "–", P95: "–", Errors: "–", Release: a.Current, HighErrorRate: t.ErrorShare() >= health.LossShare}
		if values := rates[a.Name]; values != nil {
			row.Rate, row.Rates = humanize.Rate(t.Rate), chart.SparkOf(values, 0)
			row.Errors = humanize.Percent(t.ErrorShare())
			if t.P95 > 0 {
				row.P95 = humanize.Delay(t.P95)
			}
			row.Latencies = chart.SparkOf(delays[a.Name], 0)
			if slices.ContainsFunc(mishaps[a.Name], func(v float64) bool { return v > 0 }) {
				row.ErrorRates = chart.SparkOf(mishaps[a.Name], 0)
			}
		}
		if a.Release != nil {
			row.At, row.By = a.Release.CreatedAt, a.Release.CreatedBy
		}
		p.Apps = append(p.Apps, row)
		if j.Condition == health.Broken || j.Condition == health.Degraded || j.Condition == health.Changing && j.Sentence != "" {
			n := attentionItem{Condition: j.Condition, Name: string(a.Name), Address: "/apps/" + string(a.Name),
				Text: j.Sentence, Since: j.Since, requestsFail: j.Note == health.RequestsFailing,
				Action: map[health.Condition]string{health.Broken: "View details", health.Degraded: "View details", health.Changing: "Watch"}[j.Condition]}
			if a.Maintenance != nil {
				n.Action = "View app"
			}
			p.Attention = append(p.Attention, n)
		}
	}
	for i := range f.nodes {
		if n := &f.nodes[i]; n.State == cluster.NodeDown {
			p.Attention = append(p.Attention,
				attentionItem{Condition: health.Broken, Name: n.Name, Address: "/cluster#" + n.Name, Action: "View node",
					Since: n.StateAt,
					Text:  "Node down. Its replicas are rescheduled to other nodes."})
		}
	}
	slices.SortStableFunc(p.Attention, func(a, b attentionItem) int { return cmp.Compare(a.Condition.Urgency(), b.Condition.Urgency()) })
	slices.SortStableFunc(p.Apps, func(a, b appRow) int {
		return cmp.Or(cmp.Compare(min(2, a.Condition.Urgency()), min(2, b.Condition.Urgency())),
			cluster.CompareNames(string(a.Name), string(b.Name)))
	})
	p.Heading, p.Line = p.headline(f)
	return p
}

// count returns the numbers of apps and nodes that need attention, of apps without replicas, and of healthy apps.
func (p *overviewPage) count() (apps, nodes, idle, rest int) {
	for _, a := range p.Apps {
		switch a.Condition {
		case health.Off:
			idle++
		case health.Healthy:
			rest++
		}
	}
	for _, n := range p.Attention {
		switch {
		case n.Condition == health.Changing:
		case len(n.Address) > 6 && n.Address[:6] == "/apps/":
			apps++
		default:
			nodes++
		}
	}
	return apps, nodes, idle, rest
}

// headline returns the page's heading and the line below it.
func (p *overviewPage) headline(f *clusterFacts) (heading, line string) {
	apps, nodes, idle, rest := p.count()
	changing := len(p.Apps) - apps - idle - rest
	switch {
	case apps > 0 && nodes > 0:
		heading = fmt.Sprintf("%s and %s need attention", humanize.Capital(humanize.Count(apps, "app", "apps")), humanize.Count(nodes, "node", "nodes"))
	case apps > 0:
		heading = humanize.Capital(humanize.Count(apps, "app needs attention", "apps need attention"))
	case nodes > 0:
		heading = humanize.Capital(humanize.Count(nodes, "node needs attention", "nodes need attention"))
	case len(p.Apps) == 0:
		return "You have no apps yet", "Ask an owner for access to an app."
	case len(p.Apps) == 1:
		heading, line = string(p.Apps[0].Name)+" is healthy", "It is the only app so far."
		if rest == 0 {
			heading = fmt.Sprintf("%s: %s", p.Apps[0].Name, p.Apps[0].Note)
		}
		if len(f.nodes) == 0 { // the visitor may not see the cluster
			line = "It is the only app you have access to."
		}
		return heading, line
	case changing > 0:
		heading = humanize.Capital(humanize.Count(changing, "app is changing", "apps are changing"))
	case rest == 0:
		heading = "No apps are running"
	case idle > 0:
		heading = humanize.Capital(humanize.Count(rest, "app is healthy", "apps are healthy"))
	default:
		heading = fmt.Sprintf("All %d apps are healthy", len(p.Apps))
	}
	switch {
	case apps == 0 && rest > 0:
		line = humanize.Capital(humanize.Replicas(healthyOf(f.apps))) + " running."
	case rest > 0 && idle+changing > 0:
		line = humanize.Capital(humanize.Count(rest, "app is healthy", "apps are healthy")) + "."
	case rest == 1:
		line = "The other app is healthy."
	case rest > 1:
		line = fmt.Sprintf("The other %d apps are healthy.", rest)
	}
	if idle > 0 {
		line = strings.TrimSpace(line + " " + humanize.Capital(humanize.Count(idle, "app has no replicas", "apps have no replicas")) + ".")
	}
	return heading, line
}

func healthyOf(apps []api.AppInfo) (n int) {
	for i := range apps {
		n += apps[i].Healthy
	}
	return n
}

// trafficOf returns each app's newest values.
func trafficOf(f *trafficSeries) map[cluster.AppName]health.Traffic {
	out := map[cluster.AppName]health.Traffic{}
	for _, s := range f.rates {
		t := out[cluster.AppName(s.Labels["app"])]
		t.Rate = chart.Newest(s)
		out[cluster.AppName(s.Labels["app"])] = t
	}
	for _, s := range f.errors {
		t := out[cluster.AppName(s.Labels["app"])]
		t.Errors = chart.Newest(s)
		out[cluster.AppName(s.Labels["app"])] = t
	}
	for _, s := range f.delays {
		t := out[cluster.AppName(s.Labels["app"])]
		if v := chart.Newest(s); v > 0 && !math.IsNaN(v) {
			t.P95 = time.Duration(v * float64(time.Second))
		}
		out[cluster.AppName(s.Labels["app"])] = t
	}
	return out
}

// byApp returns the values of each app's small chart.
func byApp(all []api.Series, start time.Time) map[cluster.AppName][]float64 {
	out := map[cluster.AppName][]float64{}
	for _, s := range all {
		out[cluster.AppName(s.Labels["app"])] = chart.ValuesOf(s, start, sparkStep, sparkPoints)
	}
	return out
}

// zonesOf groups nodes by zone.
func zonesOf(nodes []api.NodeInfo, usage *api.Usage) []zone {
	type sum struct{ total, reserved, used int64 }
	sums, all := map[string]*sum{}, map[string]*zone{}
	used := map[string]float64{}
	if usage != nil {
		for _, h := range usage.Hosts {
			used[h.Name] = h.MemoryPercent / 100
		}
	}
	for i := range nodes {
		n := &nodes[i]
		z, s := all[n.Zone], sums[n.Zone]
		if z == nil {
			z, s = &zone{Name: n.Zone}, &sum{}
			all[n.Zone], sums[n.Zone] = z, s
		}
		z.Nodes++
		shape := health.Condition("")
		if n.State == cluster.NodeUp {
			z.Up++
			s.total, s.reserved = s.total+n.MemoryBytes, s.reserved+n.ReservedBytes
			s.used += int64(used[n.Name] * float64(n.MemoryBytes))
		} else {
			shape = health.Broken
		}
		z.Cells.Each = append(z.Cells.Each, shape)
	}
	var out []zone
	for name, z := range all { // sorted below
		z.Cells.Label = fmt.Sprintf("%d of %d nodes up", z.Up, z.Nodes)
		if z.Nodes >= 12 {
			z.Cells.Text, z.Cells.Each = fmt.Sprintf("%d of %d", z.Up, z.Nodes), nil
		}
		if s := sums[name]; s.total > 0 {
			z.Used, z.Reserved = int(s.used*100/s.total), int(s.reserved*100/s.total)
		}
		out = append(out, *z)
	}
	slices.SortFunc(out, func(a, b zone) int { return cluster.CompareNames(a.Name, b.Name) })
	return out
}

package apps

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
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
	"paas/ui/chart"
	"paas/ui/deploys"
	"paas/ui/health"
	"paas/ui/humanize"
	"paas/ui/logs"
	"paas/ui/web"
)

// appFacts holds the API responses for an app's main page.
type appFacts struct {
	app       *api.AppInfo
	processes *api.ProcessList
	releases  []cluster.Release
	usage     *api.Usage
	times     chart.Axis
	rates     []api.Series
	errors    []api.Series
	delays    []api.Series
	last      []logs.Row // of the newest release, if that failed
}

func showApp(ctx context.Context, v *web.Visit) (*web.View, error) {
	name := cluster.AppName(v.Request.PathValue("app"))
	f := appFacts{times: chart.AxisOf(v.Now, time.Hour)}
	g, each := errgroup.WithContext(ctx)
	g.Go(func() (err error) { f.app, err = v.API.App(each, name); return err })
	g.Go(func() (err error) { f.processes, err = v.API.Processes(each, name); return err })
	g.Go(func() (err error) { f.releases, err = v.API.Releases(each, name, 5); return err })
	g.Go(func() (err error) { f.usage, err = v.API.Usage(each, name); return web.IgnoreMetricsError(err) })
	for i, to := range []*[]api.Series{&f.rates, &f.delays, &f.errors} {
		g.Go(func() (err error) {
			*to, err = v.Metrics(each,
				api.MetricsQuery{Query: f.times.Window(appMetrics[i].query), App: name, Start: f.times.Start,
					End: f.times.End(), Step: f.times.Step})
			return web.IgnoreMetricsError(err)
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	if last := f.app.Last; health.NewestFailed(f.app) {
		q := cluster.LogSearch{Apps: []cluster.AppName{name}, Sources: []cluster.LogSource{cluster.LogSourceApp},
			Release: last.Release, Last: logs.LastLines}
		_ = web.IgnoreMetricsError(v.API.SearchOutput(ctx, q, func(l mesh.LogLine) error {
			f.last = append(f.last, logs.RowOf(l, ""))
			return nil
		}))
	}
	page := appPageOf(&f, v.Now)
	if f.app.Service != nil {
		service, err := loadService(ctx, v, name, f.times)
		if err != nil {
			return nil, err
		}
		page.Service, page.Charts = service, service.Charts
	}
	return &web.View{Template: "app", Title: string(name), App: name, Here: "/apps/" + string(name), Rail: v.AppRail(f.app),
		Command: "paas status -a " + string(name), Request: "/v1/apps/" + string(name), Body: page}, nil
}

// appPage is an app's main page.
type appPage struct {
	App           *api.AppInfo
	Heading, Line string
	Why           *failureNote
	First         bool // nothing was ever deployed
	Stopped       bool
	Paused        string // process types that were stopped while others run: "clock, worker"
	Charts        []chart.Chart
	Where         string
	Replicas      []replicaRow
	Releases      []deploys.ReleaseRow
	Service       *serviceFacts // nil for an app
}

// failureNote explains a failure, with its last log lines.
type failureNote struct {
	Title, Text string
	Deploy      cluster.DeploymentID
	Lines       []logs.Row
}

// replicaRow is a replica in the list.
type replicaRow struct {
	Name      string
	Condition health.Condition
	State     string
	Reason    string
	Node      string
	CPU       string
	Memory    string
	Limit     string
	Restarts  int
	Since     time.Time
}

func appPageOf(f *appFacts, now time.Time) *appPage {
	a := f.app
	t := health.Traffic{Rate: newestOf(f.rates), P95: time.Duration(newestOf(f.delays) * float64(time.Millisecond))}
	t.Errors = t.Rate * newestOf(f.errors) / 100
	j := health.Of(a, t)
	p := &appPage{App: a, Heading: string(a.Name) + " is healthy", Charts: appCharts(f), Releases: deploys.ReleaseRows(a, f.releases),
		Stopped: health.Stopped(a), Paused: strings.Join(Paused(a), ", ")}
	p.Replicas, p.Where = replicaRows(f.processes, f.usage)
	if a.Current != 0 {
		p.Heading += " on " + a.Current.String()
	}
	p.Line = fmt.Sprintf("%s. Serving %s requests per second.", humanize.Capital(health.CellsOf(a.Healthy, a.Wanted, j.Condition).Label),
		humanize.Rate(t.Rate))
	if a.Service != nil {
		p.Line = humanize.Capital(health.CellsOf(a.Healthy, a.Wanted, j.Condition).Label) + ". It has no standby."
	}
	if a.Pair != nil {
		p.Line = fmt.Sprintf("%s. %s.1 is the primary. Standby: %s.",
			humanize.Capital(health.CellsOf(a.Healthy, a.Wanted, j.Condition).Label), a.Service.Process(), format.Terms(a.Pair.String()))
	}
	if j.Condition == health.Degraded && health.NewestFailed(a) {
		p.Why = &failureNote{Title: fmt.Sprintf("%s failed %s ago", a.Last.Release, humanize.Ago(a.Last.FinishedAt, now)),
			Text: health.Failure(a), Deploy: a.Last.ID, Lines: f.last}
	}
	switch {
	case a.Maintenance != nil && !a.Destroying:
		p.Heading, p.Line = string(a.Name)+" is in maintenance mode",
			fmt.Sprintf("%s Turned on %s ago by %s.", j.Sentence, humanize.Ago(a.Maintenance.Since, now), a.Maintenance.By)
	case p.Why != nil && a.Current != 0:
		p.Heading += fmt.Sprintf(". %s %s", a.Last.Release, a.Last.FailureText())
	case p.Why != nil:
		p.Heading = fmt.Sprintf("%s failed to start", a.Name)
	case p.Stopped:
		p.Heading, p.Line = string(a.Name)+" is stopped", j.Sentence
	case j.Condition != health.Healthy:
		p.Heading = string(a.Name) + ": " + j.Note
		if j.Sentence != "" {
			p.Line = j.Sentence
		}
	}
	if a.Current == 0 && a.Deployment == nil && a.Last == nil {
		p.Heading, p.Line, p.First = string(a.Name)+" is waiting for its first push", "This page updates automatically.", true
	}
	return p
}

func newestOf(all []api.Series) float64 {
	if len(all) == 0 {
		return 0
	}
	if v := chart.Newest(all[0]); !math.IsNaN(v) {
		return v
	}
	return 0
}

// appCharts returns the first three charts of appMetrics.
func appCharts(f *appFacts) []chart.Chart {
	var out []chart.Chart
	marks := chart.MarksOf(f.releases, f.times)
	for i, all := range [][]api.Series{f.rates, f.delays, f.errors} {
		m := appMetrics[i]
		c := chart.Of(m.title, m.unit, m.class, all, f.times)
		c.Marks = marks
		out = append(out, c)
	}
	return out
}

// replicaRows returns the rows of the running and desired replicas, and a summary of their placement.
func replicaRows(l *api.ProcessList, u *api.Usage) (rows []replicaRow, where string) {
	uses := map[string]api.ReplicaUsageNow{}
	if u != nil {
		for _, r := range u.Replicas {
			uses[r.Instance] = r
		}
	}
	nodes, zones := map[string]bool{}, map[string]bool{}
	for i := range l.Allocations {
		a := &l.Allocations[i]
		if a.Desired != cluster.DesiredRun && !a.Live() {
			continue
		}
		nodes[a.NodeName], zones[a.Zone] = true, true
		r := replicaRow{Name: a.Instance, Condition: health.OfReplica(a), State: health.ReplicaState(a),
			Reason: api.PlainText(a.Observed.Reason), Node: a.NodeName, CPU: "–", Memory: "–",
			Restarts: a.Observed.Restarts, Since: a.Observed.StartedAt}
		if use, ok := uses[a.Instance]; ok {
			r.CPU, r.Memory = humanize.Percent(float64(use.CPUMilli)/1000), humanize.Bytes(use.MemoryBytes)
			if use.LimitBytes > 0 {
				r.Limit = humanize.Bytes(use.LimitBytes)
			}
		}
		rows = append(rows, r)
	}
	for _, u := range l.Unplaced {
		rows = append(rows, replicaRow{Name: fmt.Sprintf("%s.%d", u.Type, u.Slot), Condition: health.Broken,
			State: "unschedulable", Reason: strings.Join(u.Reasons, "; "), CPU: "–", Memory: "–"})
	}
	slices.SortFunc(rows, func(a, b replicaRow) int {
		urgent := 0
		if len(rows) > web.RowsShown { // list the unhealthy ones first
			urgent = cmp.Compare(a.Condition.Urgency(), b.Condition.Urgency())
		}
		return cmp.Or(urgent, cluster.CompareNames(a.Name, b.Name))
	})
	if len(nodes) > 0 {
		where = fmt.Sprintf("on %s in %s", humanize.Count(len(nodes), "node", "nodes"), humanize.Count(len(zones), "zone", "zones"))
	}
	return rows, where
}

// serviceFacts holds the parts of the main page that only a database service has.
type serviceFacts struct {
	// Backups is nil if there are none, or if Unknown holds the error that prevented loading them.
	Backups *api.ArchiveInfo
	Unknown string
	Linked  []cluster.AppName // only apps that the user may see
	Charts  []chart.Chart
}

// spansShown limits the restorable times on the page to the newest ones.
const spansShown = 3

func loadService(ctx context.Context, v *web.Visit, name cluster.AppName, t chart.Axis) (*serviceFacts, error) {
	metrics := []struct{ title, unit, class, query string }{
		{"Operations", "/s", "area", "sum(rate(paas_service_operations_total[WINDOW]))"},
		{"Connections", "", "hot", "max(paas_service_connections)"},
		{"Size", " MB", "area", "max(paas_service_size_bytes) / 2^20"},
	}
	f := &serviceFacts{Charts: make([]chart.Chart, len(metrics))}
	g, ctx := errgroup.WithContext(ctx)
	for i, m := range metrics {
		g.Go(func() error {
			all, err := v.Metrics(ctx,
				api.MetricsQuery{Query: t.Window(m.query), App: name, Start: t.Start, End: t.End(), Step: t.Step})
			f.Charts[i] = chart.Of(m.title, m.unit, m.class, all, t)
			return web.IgnoreMetricsError(err)
		})
	}
	g.Go(func() error {
		apps, err := v.API.Apps(ctx)
		for _, a := range apps {
			if _, linked := a.LinkTo(name); linked {
				f.Linked = append(f.Linked, a.Name)
			}
		}
		return err
	})
	archives, err := v.API.Archives(ctx, name)
	if err != nil { // the rest of the page is needed most while a server fails
		f.Unknown = err.Error()
	}
	if i := slices.IndexFunc(archives, func(a api.ArchiveInfo) bool { return a.EndedAt.IsZero() }); i >= 0 {
		f.Backups = &archives[i]
		f.Backups.Spans = f.Backups.Spans[max(0, len(f.Backups.Spans)-spansShown):]
	}
	return f, g.Wait()
}

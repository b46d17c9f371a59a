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
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
)

// appFacts holds the API responses for an app's main page.
type appFacts struct {
	app       *api.AppInfo
	processes *api.ProcessList
	releases  []cluster.Release
	usage     *api.Usage
	times     timeAxis
	rates     []api.Series
	errors    []api.Series
	delays    []api.Series
	last      []logRow // of the newest release, if that failed
}

// rowsShown limits the rows of a long list that a page shows at first. The style sheet and the
// template "rest" have the same number.
const rowsShown = 30

// lastLines is the number of log lines shown with a failure.
const lastLines = 6

func showApp(ctx context.Context, v *visit) (*view, error) {
	name := cluster.AppName(v.request.PathValue("app"))
	f := appFacts{times: timeAxisOf(v.now, hour)}
	g, each := errgroup.WithContext(ctx)
	g.Go(func() (err error) { f.app, err = v.api.App(each, name); return err })
	g.Go(func() (err error) { f.processes, err = v.api.Processes(each, name); return err })
	g.Go(func() (err error) { f.releases, err = v.api.Releases(each, name, 5); return err })
	g.Go(func() (err error) { f.usage, err = v.api.Usage(each, name); return ignoreMetricsError(err) })
	for i, to := range []*[]api.Series{&f.rates, &f.delays, &f.errors} {
		g.Go(func() (err error) {
			*to, err = v.metrics(each,
				api.MetricsQuery{Query: f.times.window(appMetrics[i].query), App: name, Start: f.times.start,
					End: f.times.end(), Step: f.times.step})
			return ignoreMetricsError(err)
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	if last := f.app.Last; newestFailed(f.app) {
		q := cluster.LogSearch{Apps: []cluster.AppName{name}, Sources: []cluster.LogSource{cluster.LogSourceApp},
			Release: last.Release, Last: lastLines}
		_ = ignoreMetricsError(v.api.SearchOutput(ctx, q, func(l mesh.LogLine) error {
			f.last = append(f.last, rowOfLine(l, ""))
			return nil
		}))
	}
	page := appPageOf(&f, v.now)
	if f.app.Service != nil {
		service, err := v.serviceFacts(ctx, name, f.times)
		if err != nil {
			return nil, err
		}
		page.Service, page.Charts = service, service.Charts
	}
	return &view{page: "app", Title: string(name), App: name, Here: "/apps/" + string(name), Rail: v.appRail(f.app),
		Command: "paas status -a " + string(name), Request: "/v1/apps/" + string(name), Body: page}, nil
}

// appRail lists the pages of an app that the user may see.
func (v *visit) appRail(a *api.AppInfo) []link {
	at := "/apps/" + string(a.Name)
	deploys := link{Address: at + "/deploys", Name: "Deployments"}
	switch {
	case a.Canary != nil:
		deploys.Note = fmt.Sprintf("%s at %d%%", a.Canary.Release, a.Canary.Percent)
	case a.Deployment != nil:
		deploys.Note = a.Deployment.Release.String() + " rolling out"
	case a.Last != nil && a.Last.State == cluster.DeploymentFailed:
		deploys.Note = a.Last.Release.String() + " failed"
	}
	releases := link{Address: at + "/releases", Name: "Releases"}
	if a.Current != 0 {
		releases.Note = a.Current.String()
	}
	domains := link{Address: at + "/domains", Name: "Domains"}
	if n := len(a.Domains); n > 1 {
		domains.Note = fmt.Sprint(n)
	}
	now := link{Address: at, Name: "Overview"}
	switch {
	case a.Maintenance != nil:
		now.Note = "maintenance"
	case stopped(a):
		now.Note = "stopped"
	}
	rail := []link{now, deploys}
	if v.may("read-logs", a.Name) {
		rail = append(rail, link{Address: at + "/logs", Name: "Logs"})
	}
	rail = append(rail, link{Address: at + "/metrics", Name: "Metrics"}, releases,
		link{Address: at + "/config", Name: "Config"},
		link{Address: at + "/scale", Name: "Scale", Note: fmt.Sprint(a.Wanted)}, link{},
		domains, link{Address: at + "/volumes", Name: "Volumes"}, link{Address: at + "/drains", Name: "Log drains"},
		link{Address: at + "/runs", Name: "One-off jobs"})
	if a.Service != nil {
		rail = serviceRail(rail)
	}
	if v.may("exec", a.Name) {
		rail = append(rail, link{Address: at + "/terminal", Name: "Terminal"})
	}
	return append(rail, link{Address: at + "/access", Name: "Access"}, link{Address: at + "/settings", Name: "Settings"})
}

// appPage is an app's main page.
type appPage struct {
	App           *api.AppInfo
	Heading, Line string
	Why           *failureNote
	First         bool // nothing was ever deployed
	Stopped       bool
	Paused        string // process types that were stopped while others run: "clock, worker"
	Charts        []chart
	Where         string
	Replicas      []replicaRow
	Releases      []releaseRow
	Service       *serviceFacts // nil for an app
}

// failureNote explains a failure, with its last log lines.
type failureNote struct {
	Title, Text string
	Deploy      cluster.DeploymentID
	Lines       []logRow
}

// replicaRow is a replica in the list.
type replicaRow struct {
	Name      string
	Condition condition
	State     string
	Reason    string
	Node      string
	CPU       string
	Memory    string
	Limit     string
	Restarts  int
	Since     time.Time
}

// releaseRow is a release in the list.
type releaseRow struct {
	Release   cluster.ReleaseVersion
	Condition condition // "" for former releases
	Word      string
	Text, By  string
	Commit    string
	At        time.Time
	// CanRollBack is set if the app can be rolled back to this release.
	CanRollBack bool
}

func appPageOf(f *appFacts, now time.Time) *appPage {
	a := f.app
	t := traffic{Rate: newestOf(f.rates), P95: time.Duration(newestOf(f.delays) * float64(time.Millisecond))}
	t.Errors = t.Rate * newestOf(f.errors) / 100
	j := healthOf(a, t)
	p := &appPage{App: a, Heading: string(a.Name) + " is healthy", Charts: appCharts(f), Releases: releaseRows(a, f.releases),
		Stopped: stopped(a), Paused: strings.Join(paused(a), ", ")}
	p.Replicas, p.Where = replicaRows(f.processes, f.usage)
	if a.Current != 0 {
		p.Heading += " on " + a.Current.String()
	}
	p.Line = fmt.Sprintf("%s. Serving %s requests per second.", capital(cellsOf(a.Healthy, a.Wanted, j.Condition).Label),
		rate(t.Rate))
	if a.Service != nil {
		p.Line = capital(cellsOf(a.Healthy, a.Wanted, j.Condition).Label) + ". It has no standby."
	}
	if a.Pair != nil {
		p.Line = fmt.Sprintf("%s. %s.1 is the primary. Standby: %s.",
			capital(cellsOf(a.Healthy, a.Wanted, j.Condition).Label), a.Service.Process(), format.Terms(a.Pair.String()))
	}
	if j.Condition == degraded && newestFailed(a) {
		p.Why = &failureNote{Title: fmt.Sprintf("%s failed %s ago", a.Last.Release, ago(a.Last.FinishedAt, now)),
			Text: failure(a), Deploy: a.Last.ID, Lines: f.last}
	}
	switch {
	case a.Maintenance != nil && !a.Destroying:
		p.Heading, p.Line = string(a.Name)+" is in maintenance mode",
			fmt.Sprintf("%s Turned on %s ago by %s.", j.Sentence, ago(a.Maintenance.Since, now), a.Maintenance.By)
	case p.Why != nil && a.Current != 0:
		p.Heading += fmt.Sprintf(". %s %s", a.Last.Release, a.Last.FailureText())
	case p.Why != nil:
		p.Heading = fmt.Sprintf("%s failed to start", a.Name)
	case p.Stopped:
		p.Heading, p.Line = string(a.Name)+" is stopped", j.Sentence
	case j.Condition != healthy:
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
	if v := newest(all[0]); !math.IsNaN(v) {
		return v
	}
	return 0
}

// appCharts returns the first three charts of appMetrics.
func appCharts(f *appFacts) []chart {
	var out []chart
	marks := marksOf(f.releases, f.times)
	for i, all := range [][]api.Series{f.rates, f.delays, f.errors} {
		m := appMetrics[i]
		c := chartOf(m.title, m.unit, m.class, all, f.times)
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
		r := replicaRow{Name: a.Instance, Condition: conditionOf(a), State: replicaState(a),
			Reason: api.PlainText(a.Observed.Reason), Node: a.NodeName, CPU: "–", Memory: "–",
			Restarts: a.Observed.Restarts, Since: a.Observed.StartedAt}
		if use, ok := uses[a.Instance]; ok {
			r.CPU, r.Memory = percent(float64(use.CPUMilli)/1000), size(use.MemoryBytes)
			if use.LimitBytes > 0 {
				r.Limit = size(use.LimitBytes)
			}
		}
		rows = append(rows, r)
	}
	for _, u := range l.Unplaced {
		rows = append(rows, replicaRow{Name: fmt.Sprintf("%s.%d", u.Type, u.Slot), Condition: broken,
			State: "unschedulable", Reason: strings.Join(u.Reasons, "; "), CPU: "–", Memory: "–"})
	}
	slices.SortFunc(rows, func(a, b replicaRow) int {
		urgent := 0
		if len(rows) > rowsShown { // list the unhealthy ones first
			urgent = cmp.Compare(a.Condition.urgency(), b.Condition.urgency())
		}
		return cmp.Or(urgent, cluster.CompareNames(a.Name, b.Name))
	})
	if len(nodes) > 0 {
		where = fmt.Sprintf("on %s in %s", count(len(nodes), "node", "nodes"), count(len(zones), "zone", "zones"))
	}
	return rows, where
}

// replicaState returns a replica's state for display.
func replicaState(a *api.AllocationInfo) string {
	return api.InstanceNews{State: a.Observed.State, Desired: a.Desired}.Word()
}

func conditionOf(a *api.AllocationInfo) condition {
	switch {
	case a.Desired != cluster.DesiredRun:
		return off
	case a.Observed.State == cluster.AllocationHealthy:
		return healthy
	case a.Observed.State < cluster.AllocationHealthy && a.Observed.ExitCode == 0: // otherwise it exited and is restarting
		return changing
	}
	return broken
}

func releaseRows(a *api.AppInfo, all []cluster.Release) []releaseRow {
	var rows []releaseRow
	for _, r := range all {
		row := releaseRow{Release: r.Version, Text: r.Description, By: r.CreatedBy, Commit: r.Commit, At: r.CreatedAt,
			CanRollBack: r.State == cluster.ReleaseSucceeded && r.Version != a.Current}
		if strings.Contains(r.Description, shortCommit(r.Commit)) {
			row.Commit = "" // the text names it
		}
		switch {
		case r.Version == a.Current:
			row.Condition, row.Word = healthy, "live"
		case r.State == cluster.ReleaseFailed:
			row.Condition, row.Word = broken, "failed"
		case r.State == cluster.ReleasePending:
			row.Condition, row.Word = changing, "rolling out"
		}
		rows = append(rows, row)
	}
	return rows
}

// serviceFacts holds the parts of the main page that only a database service has.
type serviceFacts struct {
	// Backups is nil if there are none, or if Unknown holds the error that prevented loading them.
	Backups *api.ArchiveInfo
	Unknown string
	Linked  []cluster.AppName // only apps that the user may see
	Charts  []chart
}

// spansShown limits the restorable times on the page to the newest ones.
const spansShown = 3

func (v *visit) serviceFacts(ctx context.Context, name cluster.AppName, t timeAxis) (*serviceFacts, error) {
	metrics := []struct{ title, unit, class, query string }{
		{"Operations", "/s", "area", "sum(rate(paas_service_operations_total[WINDOW]))"},
		{"Connections", "", "hot", "max(paas_service_connections)"},
		{"Size", " MB", "area", "max(paas_service_size_bytes) / 2^20"},
	}
	f := &serviceFacts{Charts: make([]chart, len(metrics))}
	g, ctx := errgroup.WithContext(ctx)
	for i, m := range metrics {
		g.Go(func() error {
			all, err := v.metrics(ctx,
				api.MetricsQuery{Query: t.window(m.query), App: name, Start: t.start, End: t.end(), Step: t.step})
			f.Charts[i] = chartOf(m.title, m.unit, m.class, all, t)
			return ignoreMetricsError(err)
		})
	}
	g.Go(func() error {
		apps, err := v.api.Apps(ctx)
		for _, a := range apps {
			if _, linked := a.LinkTo(name); linked {
				f.Linked = append(f.Linked, a.Name)
			}
		}
		return err
	})
	archives, err := v.api.Archives(ctx, name)
	if err != nil { // the rest of the page is needed most while a server fails
		f.Unknown = err.Error()
	}
	if i := slices.IndexFunc(archives, func(a api.ArchiveInfo) bool { return a.EndedAt.IsZero() }); i >= 0 {
		f.Backups = &archives[i]
		f.Backups.Spans = f.Backups.Spans[max(0, len(f.Backups.Spans)-spansShown):]
	}
	return f, g.Wait()
}

// serviceRail removes the pages whose changes do not apply to a service.
func serviceRail(rail []link) []link {
	return slices.DeleteFunc(rail, func(l link) bool { return l.Name == "Config" || l.Name == "Domains" || l.Name == "Scale" })
}

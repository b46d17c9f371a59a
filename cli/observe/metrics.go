package observe

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"paas/api"
	"paas/cli/command"
	"paas/cli/display"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/metric"
)

const (
	// chartWidth is the number of values in a chart.
	chartWidth = 60
	// minRateWindow is the shortest window of a rate. It holds four samples.
	minRateWindow = 4 * metric.SampleInterval
	// maxSince is the longest time that a chart shows.
	maxSince = 366 * 24 * time.Hour
)

// MetricsVerb returns the command "paas metrics".
func MetricsVerb() *command.Verb {
	return &command.Verb{Name: "metrics", Group: command.GroupLook, Summary: "chart metrics, or run a PromQL query",
		Args: "[QUERY]", Takes: command.UpToOne, Needs: command.NeedsServer, Run: metrics,
		About: "Without a query, shows an app's requests, errors, latency, CPU and memory. With --all, shows all\n" +
			"nodes and apps. Queries use PromQL. A gap in a chart means that there is no data for that time.",
		Flags: append(command.AppFlags(), &cli.BoolFlag{Name: "all", Usage: "show all nodes and apps, even in an app's directory"},
			&cli.StringFlag{Name: "since", Usage: "`TIME`: start of the time range, such as 24h, 7d or 2026-01-02", Value: "1h"}),
		Examples: []string{"paas metrics -a blog", "paas metrics --all --since 24h",
			"paas metrics 'sum(rate(paas_router_requests_total[1m]))by(app)'"}}
}

// chart is a query with its title and unit.
type chart struct {
	title string
	query string // $W stands for the window of rates, $A for the app
	by    string // the label that distinguishes its series; "" for a single series
	unit  func(float64) string
}

// appCharts returns the charts of one app. The error rate is 0 while there are no requests.
func appCharts() []chart {
	return []chart{
		{"requests/s", `sum(rate(paas_router_requests_total{app="$A"}[$W]))`, "", number},
		{"errors", `100 * sum(rate(paas_router_requests_total{app="$A",code_class="5xx"}[$W])) / (sum(rate(paas_router_requests_total{app="$A"}[$W])) > 0) or 0 * sum(rate(paas_router_requests_total{app="$A"}[$W]))`, "", percent},
		{"p95", `histogram_quantile(0.95, sum by (le) (rate(paas_router_request_duration_seconds_bucket{app="$A"}[$W])))`,
			"", latencySeconds},
		{"CPU", `sum by (process) (rate(paas_instance_cpu_seconds_total{app="$A"}[$W]))`, "process", cpusUsed},
		{"memory", `sum by (process) (paas_instance_memory_bytes{app="$A"})`, "process", display.BytesUsed},
		{"replicas", `sum by (process) (paas_app_instances{app="$A",state="healthy"})`, "process", number},
	}
}

func serviceCharts() []chart {
	return []chart{
		{"operations/s", `sum(rate(paas_service_operations_total{app="$A"}[$W]))`, "", number},
		{"connections", `max(paas_service_connections{app="$A"})`, "", number},
		{"size", `max(paas_service_size_bytes{app="$A"})`, "", display.BytesUsed},
	}
}

func clusterCharts() []chart {
	return []chart{
		{"host CPU", `100 * sum by (node) (rate(paas_node_cpu_seconds_total[$W])) / sum by (node) (paas_node_cpus)`,
			"node", percent},
		{"host memory", `100 * sum by (node) (paas_node_memory_used_bytes) / sum by (node) (paas_node_memory_bytes)`,
			"node", percent},
		{"requests/s", `sum by (app) (rate(paas_router_requests_total[$W]))`, "app", number},
		{"app CPU", `sum by (app) (rate(paas_instance_cpu_seconds_total[$W]))`, "app", cpusUsed},
		{"app memory", `sum by (app) (paas_instance_memory_bytes)`, "app", display.BytesUsed},
	}
}

// chartsOf returns the charts of an app or a database.
func chartsOf(ctx context.Context, c *api.Client, name cluster.AppName) []chart {
	if app, err := c.App(ctx, name); err == nil && app.Service != nil { // a destroyed app still has metrics
		return append(serviceCharts(), appCharts()...)
	}
	return appCharts()
}

// readCharts queries charts in the range of at. If at has a query, it is the user's, and is sent as it is.
func readCharts(ctx context.Context, client *api.Client, charts []chart, at api.MetricsQuery) (all []chartSeries, _ error) {
	fill := strings.NewReplacer("$W", fmt.Sprintf("%ds", int(max(minRateWindow, at.Step).Seconds())), "$A", string(at.App))
	for _, c := range charts {
		q := at
		q.Query = cmp.Or(at.Query, fill.Replace(c.query))
		series, err := client.Metrics(ctx, q)
		if err != nil {
			return nil, err
		}
		for _, s := range series {
			all = append(all, chartSeries{Chart: c.name(s.Labels), Series: s, unit: c.unit})
		}
	}
	return all, nil
}

func metrics(ctx context.Context, in *command.Invocation) error {
	end := time.Now().Truncate(time.Second)
	from, err := ParseTime("since", in.String("since"), end)
	if err != nil {
		return err
	}
	since := end.Sub(from)
	if since < time.Minute || since > maxSince {
		return cluster.Invalid("since", "--since %s is out of range", format.OneLine(in.String("since"))).
			Because("it must be between 1m and %dd", int(maxSince.Hours()/24))
	}
	at := LastValues(end, since, chartWidth)
	if err := selectApp(ctx, in); err != nil {
		return err
	}
	charts := clusterCharts()
	switch {
	case in.Arg(0) != "":
		charts = []chart{{query: in.Arg(0), unit: number}}
		at.Query = in.Arg(0)
		if in.IsSet("app") || in.IsSet("remote") {
			at.App = in.App
		}
	case in.App != "":
		at.App, charts = in.App, chartsOf(ctx, in.Client, in.App)
	}
	all, err := readCharts(ctx, in.Client, charts, at)
	if err != nil {
		return err
	}
	return in.Print(all, func(o *display.Output) {
		printCharts(o, all, at)
		if len(all) == 0 && in.Arg(0) != "" {
			suggestMetrics(ctx, in, at)
		}
	})
}

// suggestMetrics prints hints after a query without results: commands for the app that it names, or the names of the
// stored metrics.
func suggestMetrics(ctx context.Context, in *command.Invocation, at api.MetricsQuery) {
	if name := cluster.AppName(in.Arg(0)); name.Validate() == nil {
		if _, err := in.Client.App(ctx, name); err == nil {
			in.Out.Next("paas metrics -a "+string(name), "paas metrics --all")
			return
		}
	}
	at.Query = `count by (__name__) ({__name__=~"paas_.+",__name__!~".+_(bucket|sum)"})`
	series, err := in.Client.Metrics(ctx, at)
	if err != nil || len(series) == 0 {
		return // the hint is optional
	}
	var names []string
	for _, s := range series {
		names = append(names, s.Labels["__name__"])
	}
	slices.Sort(names)
	in.Out.Notef("Available metrics: %s\n", strings.Join(names, ", "))
	in.Out.Next("paas metrics " + names[0])
}

// chartSeries is one series of a chart.
type chartSeries struct {
	Chart string `json:"chart"`
	api.Series
	unit func(float64) string
}

// name returns the chart's title with the labels that identify a series.
func (c chart) name(labels map[string]string) string {
	if c.by != "" {
		return strings.TrimSpace(c.title + " " + labels[c.by])
	}
	if c.title != "" {
		return c.title
	}
	var parts []string
	for k, v := range labels {
		if k != "__name__" {
			parts = append(parts, k+"="+v)
		}
	}
	slices.Sort(parts)
	return cmp.Or(strings.TrimSpace(labels["__name__"]+" "+strings.Join(parts, " ")), "value")
}

// printCharts prints one line for each series: a chart on a terminal, and its newest, lowest and
// highest value.
func printCharts(o *display.Output, all []chartSeries, at api.MetricsQuery) {
	var rows [][]string
	head := []string{"METRIC", "NOW", "MIN", "MAX"}
	if o.OutTTY {
		head = append(head, "SINCE "+at.Start.Local().Format("15:04, 2 Jan"))
	}
	for _, d := range all {
		if len(d.Points) == 0 {
			continue
		}
		low, high, now := math.Inf(1), math.Inf(-1), "-"
		for _, p := range d.Points {
			low, high = min(low, p.Value), max(high, p.Value)
		}
		if last := d.Points[len(d.Points)-1]; at.End.Sub(last.At) < 2*at.Step {
			now = d.unit(last.Value)
		}
		row := []string{format.OneLine(d.Chart), now, d.unit(low), d.unit(high)}
		if o.OutTTY {
			row = append(row, sparkline(d.Points, at, high))
		}
		rows = append(rows, row)
	}
	if len(rows) == 0 {
		o.Notef("No data in this time range.\n")
		return
	}
	o.Table(head, rows)
}

// sparkline draws points as bars from 0 to high, and missing samples as blanks.
func sparkline(points []api.Point, at api.MetricsQuery, high float64) string {
	const bars = "▁▂▃▄▅▆▇█"
	line := []rune(strings.Repeat(" ", chartWidth))
	for _, p := range points {
		i := int(p.At.Sub(at.Start) / at.Step)
		if i < 0 || i >= chartWidth {
			continue
		}
		level := 0
		if high > 0 {
			level = int(math.Round(7 * max(0, p.Value) / high))
		}
		line[i] = []rune(bars)[level]
	}
	return string(line)
}

func number(v float64) string {
	switch {
	case v == math.Trunc(v) && math.Abs(v) < 1e15:
		return fmt.Sprintf("%.0f", v)
	case math.Abs(v) >= 100:
		return fmt.Sprintf("%.0f", v)
	}
	return fmt.Sprintf("%.3g", v)
}

func percent(v float64) string  { return fmt.Sprintf("%.1f%%", v) }
func cpusUsed(v float64) string { return CPUs(int64(math.Round(1000 * v))) }

func latencySeconds(v float64) string { return Latency(time.Duration(v * float64(time.Second))) }

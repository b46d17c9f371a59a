package nodes

import (
	"context"
	"fmt"

	"paas/api"
	"paas/ui/chart"
	"paas/ui/usage"
	"paas/ui/web"
)

// nodeMetrics are the charts of a node.
var nodeMetrics = []chart.Metric{
	{Title: "Memory", Unit: " MiB", Class: "area", Query: `max(paas_node_memory_used_bytes{SELECTOR}) / 2^20`},
	{Title: "CPU, of all cores", Unit: "%", Class: "hot",
		Query: `max(rate(paas_node_cpu_seconds_total{SELECTOR}[WINDOW])) / max(paas_node_cpus{SELECTOR}) * 100`},
	{Title: "Fullest disk", Unit: "%", Class: "area",
		Query: `max(1 - paas_node_filesystem_free_bytes{SELECTOR} / paas_node_filesystem_size_bytes{SELECTOR}) * 100`},
}

// history is the usage of a node over a period, in all and by app.
type history struct {
	Period chart.Period
	Charts []chart.Chart
	Usage  []usage.Row
}

func loadHistory(ctx context.Context, v *web.Visit, n *api.NodeInfo) history {
	h, selector := history{Period: v.Period()}, fmt.Sprintf("node=%q", n.Name)
	t := h.Period.AxisSince(n.CreatedAt)
	h.Charts = v.Charts(ctx, "", usage.Select(nodeMetrics, selector), t, v.Request.URL.EscapedPath())
	h.Usage = usage.Load(ctx, v, selector, t)
	return h
}

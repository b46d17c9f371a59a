package scale

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/chart"
	"paas/ui/web"
)

// processPage has the settings of one process type.
type processPage struct {
	App     *api.AppInfo
	Type    cluster.ProcessType
	Process api.ProcessInfo
	Size    sizeSection
	Auto    *api.AutoscaleInfo // nil if it is scaled manually
	Policy  cluster.Autoscale  // that of Auto, or a suggestion
	Period  chart.Period
	Charts  []chart.Chart
}

func showProcess(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	list, err := v.API.Processes(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	all, err := v.API.Autoscales(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	t := cluster.ProcessType(v.Request.PathValue("type"))
	info, exists := list.Processes[t]
	if !exists {
		return nil, cluster.NotFound("process", "%s has no process type %.60q", a.Name, t).WithHint("see the Scale page")
	}
	p := &processPage{App: a, Type: t, Process: info, Size: sizeOf(ctx, v, a, list, t), Period: v.Period(),
		Policy: cluster.Autoscale{Min: max(1, info.Quantity), Max: max(10, info.Quantity), CPUPercent: cluster.DefaultCPUPercent}}
	var active cluster.Autoscale
	if i := slices.IndexFunc(all, func(x api.AutoscaleInfo) bool { return x.Type == t }); i >= 0 {
		p.Auto, p.Policy, active = &all[i], all[i].Autoscale, all[i].Autoscale
	}
	if info.Job == nil {
		p.Charts = v.Charts(ctx, a.Name, loadMetrics(t, info.Process, active), p.Period.Axis(), v.AppPath("/scale/"+string(t)))
	}
	return v.AppView(a, "process", string(t), "/scale").With("paas autoscale -a "+string(a.Name), p), nil
}

// loadMetrics returns the replica count, CPU usage, and each other load for which policy has a target, in the target's
// unit. The CPU usage of nodes is not a metric of an app.
func loadMetrics(t cluster.ProcessType, p cluster.Process, policy cluster.Autoscale) []chart.Metric {
	of := fmt.Sprintf(`{process=%q}`, t)
	replicas := fmt.Sprintf(`sum(paas_app_instances{process=%q,state="healthy"})`, t)
	each := func(total string) string { return fmt.Sprintf("sum(%s) / (%s > 0)", total, replicas) }
	cores := float64(p.FullLoadMilli()) / 1000
	all := []chart.Metric{{Title: "Replicas", Class: "area", Query: replicas},
		{Title: "CPU per replica", Unit: "%", Class: "hot", Target: float64(policy.CPUPercent),
			Query: fmt.Sprintf("avg(rate(paas_instance_cpu_seconds_total%s[WINDOW])) * 100 / %g", of, cores)},
		{Title: "Memory per replica", Unit: "%", Class: "hot", Target: float64(policy.MemoryPercent),
			Query: fmt.Sprintf("sum(paas_instance_memory_bytes%s) / sum(paas_instance_memory_limit_bytes%[1]s) * 100", of)}}
	for _, m := range []chart.Metric{
		{Title: "Requests per replica", Unit: "/s", Target: float64(policy.Requests), Query: each("rate(paas_router_requests_total[WINDOW])")},
		{Title: "Concurrent requests per replica", Target: float64(policy.InFlight), Query: each("rate(paas_router_request_duration_seconds_sum[WINDOW])")},
		{Title: "Response time, p95", Unit: " ms", Target: float64(policy.P95.Milliseconds()),
			Query: "histogram_quantile(0.95, sum by (le) (rate(paas_router_request_duration_seconds_bucket[WINDOW]))) * 1000"},
		{Title: "Custom metric per replica", Target: policy.Target, Query: each(policy.Query)},
	} {
		m.Class = "hot"
		if m.Target > 0 {
			all = append(all, m)
		}
	}
	return all
}

// policyOf reads the autoscaling form.
func policyOf(f *web.Form) (cluster.Autoscale, error) {
	p := cluster.Autoscale{Min: f.Int("min", "Minimum"), Max: f.Int("max", "Maximum"), CPUPercent: f.Int("cpu", "CPU"),
		MemoryPercent: f.Int("memory", "Memory"), HostCPUPercent: f.Int("host-cpu", "Node CPU"), Requests: f.Int("rps", "Requests per second"),
		InFlight: f.Int("in-flight", "Concurrent requests"), P95: f.Duration("p95", "Response time"), Idle: f.Duration("idle", "Idle time"),
		DownWindow: f.Duration("down-window", "Scale-down delay"), Schedule: f.Lines("schedule"), Query: f.Text("query"),
		Target: f.Float("target", "Target")}
	return p, f.Err()
}

// nameFields replaces the CLI's flags in an error with the labels of the form.
func nameFields(err error) error {
	e, ok := errors.AsType[*cluster.Error](err)
	if !ok {
		return err
	}
	labels := strings.NewReplacer("--min", "Minimum", "--max", "Maximum", "--cpu", "CPU", "--memory", "Memory", "--host-cpu", "Node CPU",
		"--rps", "Requests per second", "--in-flight", "Concurrent requests", "--p95", "Response time", "--idle", "Idle time",
		"--down-window", "Scale-down delay", "--query", "Custom metric", "--target", "Target")
	named := *e
	named.Message, named.Reason = labels.Replace(e.Message), labels.Replace(e.Reason)
	return &named
}

// autoscale saves a policy, or removes it if the form lacks the field "on".
func autoscale(ctx context.Context, v *web.Visit) (string, error) {
	f := v.Form()
	t := cluster.ProcessType(f.Text("type"))
	if !f.Checked("on") { // a type that the release lacks has no page of its own
		return v.AppPath("/scale"), v.API.EndAutoscale(ctx, v.AppName(), t)
	}
	policy, err := policyOf(f)
	if err == nil {
		_, err = v.API.SetAutoscale(ctx, v.AppName(), t, policy)
	}
	return v.AppPath("/scale/"+url.PathEscape(string(t))) + "#auto-h", nameFields(err)
}

func askEndAutoscale(ctx context.Context, v *web.Visit) (*web.View, error) {
	a, err := v.App(ctx)
	if err != nil {
		return nil, err
	}
	t := v.Request.PathValue("type")
	return web.Confirm(v.AppView(a, "", "Autoscaling", "/scale"), &web.Confirmation{Question: "Turn off autoscaling of " + t + "?",
		Text:   []string{"Its limits, targets and schedule are deleted. The current number of replicas stays."},
		Action: v.AppPath("/autoscale"), Fields: map[string]string{"type": t}, Button: "Turn off", Keep: "Cancel",
		Back: v.AppPath("/scale"), Risky: true}, fmt.Sprintf("paas autoscale off %s -a %s", t, a.Name)), nil
}

package detect

import (
	"fmt"
	"time"

	"paas/builder/schema"
	"paas/cluster"
)

// readAutoscale reads the same keys as the flags of "paas autoscale set".
func readAutoscale(process tomlTable, of cluster.ProcessType) *cluster.Autoscale {
	t := process.table("autoscale")
	t.only(schema.Autoscale())
	a := cluster.Autoscale{
		Min: t.integer("min", 0, cluster.MaxReplicas), Max: t.integer("max", 1, cluster.MaxReplicas),
		CPUPercent: t.integer("cpu", 1, 100), MemoryPercent: t.integer("memory", 1, 100),
		HostCPUPercent: t.integer("host_cpu", 1, 100),
		Requests:       t.integer("rps", 1, 1e6), InFlight: t.integer("in_flight", 1, 1e6),
		P95: t.duration("p95", time.Minute), DownWindow: t.duration("down_window", time.Hour),
		Idle: t.duration("idle", 7*24*time.Hour), Schedule: t.lines("schedule", "0 8 * * mon-fri=5"),
		Query: t.text("query"), Target: t.number("target"),
	}
	if _, there := t.values["min"]; !there {
		a.Min = 1
	}
	if a.Min == 0 && a.Idle == 0 && of == cluster.ProcessWeb {
		a.Idle = cluster.DefaultIdle
	}
	if a.Max == 0 {
		a.Max = max(a.Min, cluster.DefaultMaxReplicas)
	}
	if !a.Targets() {
		a.CPUPercent = cluster.DefaultCPUPercent
	}
	if t.r.err == nil {
		process.check("autoscale", a.ValidateFor(of))
	}
	return &a
}

// lines returns a list of strings, or nil if the key is absent. example is used in the hint of an error. The caller
// validates the strings.
func (t tomlTable) lines(key, example string) (lines []string) {
	v, there := t.values[key]
	if !there {
		return nil
	}
	list, ok := v.([]any)
	for _, one := range list {
		line, text := one.(string)
		ok = ok && text
		lines = append(lines, line)
	}
	if !ok {
		t.failHint(key, fmt.Sprintf("write it as %s = [%q]", key, example), "%s must be a list of strings", join(t.path, key))
	}
	return lines
}

// number returns a positive number, or 0 if the key is absent.
func (t tomlTable) number(key string) float64 {
	n := 0.0
	switch v := t.values[key].(type) {
	case nil:
		return 0
	case int64:
		n = float64(v)
	case float64:
		n = v
	}
	if !(n > 0) {
		t.fail(key, "%s must be a number greater than 0", join(t.path, key))
	}
	return n
}

package releaseplan

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
)

// processChanges lists how the processes and the rollout of two releases differ. It names a changed command without
// showing it, because a command may contain a password.
func processChanges(was, now *cluster.Release) changes {
	var all changes
	for _, t := range keysOf(was.Processes, now.Processes) {
		old, had := was.Processes[t]
		switch next, has := now.Processes[t]; {
		case !had:
			all.record(api.OpAdd, "process", "%s: %s", t, summary(t, next))
		case !has:
			all.record(api.OpRemove, "process", "%s", t)
		default:
			all.compareSettings(t, old, next)
		}
	}
	if was.Version != 0 && rollout(was.Rollout, was.Declaration) != rollout(now.Rollout, now.Declaration) {
		all.record(api.OpChange, "rollout", "settings")
	}
	return all
}

// describedFields are the fields of cluster.Process that settingsOf covers, or that another change reports. Any other
// field is reported by its name, so a new one needs no entry.
const describedFields = `command keep_entrypoint port check memory_bytes cpu_milli stop_grace_ns cpu_reserved
	reserved_bytes dynamic protocol metrics constraints autoscale traffic stop_first manual job container`

func (all *changes) compareSettings(t cluster.ProcessType, old, next cluster.Process) {
	now := settingsOf(next)
	for i, a := range settingsOf(old) {
		switch b := now[i]; {
		case a.value == b.value:
		case a.name == "container":
			all.record(api.OpChange, a.name, "%s: %s", t, strings.Join(differingKeys(a.value, b.value), ", "))
		case a.hidden:
			all.record(api.OpChange, a.name, "%s", t)
		default:
			all.record(api.OpChange, a.name, "%s: %s → %s", t, a.value, b.value)
		}
	}
	for _, field := range differingKeys(text(old), text(next)) {
		if !slices.Contains(strings.Fields(describedFields), field) {
			all.record(api.OpChange, strings.ReplaceAll(field, "_", " "), "%s", t)
		}
	}
}

// rollout returns a text that is equal for equivalent settings.
func rollout(r cluster.Rollout, d *cluster.Declaration) string {
	r.MinHealthy, r.Drain = cmp.Or(r.MinHealthy, cluster.DefaultMinHealthy), cmp.Or(r.Drain, cluster.DefaultDrain)
	r.Deadline = cmp.Or(r.Deadline, cluster.DefaultProgress)
	d = cmp.Or(d, &cluster.Declaration{})
	return text(r) + text(d.Canary) + text(d.Once)
}

func summary(t cluster.ProcessType, p cluster.Process) string {
	text := fmt.Sprintf("up to %d MiB", p.MemoryBytes>>20)
	for _, limit := range (cluster.ManualSettings{CPULimitMilli: p.CPULimitMilli, SwapBytes: p.SwapBytes}).DescribeSizes() {
		text += ", " + limit
	}
	switch {
	case t == cluster.ProcessRelease:
		return "runs before each release"
	case p.Job != nil && p.Job.Cron != "":
		return text + ", schedule " + p.Job.Cron
	case p.Job != nil:
		return text + ", job"
	case t == cluster.ProcessWeb:
		text = fmt.Sprintf("port %d, %s", p.Port, text)
	}
	if p.Check.Kind == cluster.CheckImage {
		return text + ", the image's health check"
	}
	return text + ", check " + p.Check.Kind.String()
}

// setting is one property of a process. A plan shows its value unless it is hidden.
type setting struct {
	name, value string
	hidden      bool
}

// settingsOf returns the settings of p in a form in which a default equals its explicit value.
func settingsOf(p cluster.Process) []setting {
	mib := func(n int64) string { return fmt.Sprintf("%g MiB", float64(n)/(1<<20)) }
	check, container := p.Check, *cmp.Or(p.Container, &cluster.Container{})
	check.Boot, check.Interval = cmp.Or(check.Boot, cluster.DefaultBootLimit), cmp.Or(check.Interval, cluster.DefaultCheckInterval)
	check.Timeout, check.Failures = cmp.Or(check.Timeout, cluster.DefaultCheckTimeout), cmp.Or(check.Failures, cluster.DefaultCheckFailures)
	if check.Kind == cluster.CheckNone {
		check = cluster.Check{}
	}
	container.FirstRestarts = 0 // it only concerns the first release
	container.Restart = ""
	cpu := "none"
	if p.CPUReserved {
		cpu = fmt.Sprint(float64(p.CPUMilli) / 1000)
	}
	return []setting{
		{"command", fmt.Sprintf("%q %t", p.Command, p.KeepEntrypoint && len(p.Command) > 0), true},
		{"port", fmt.Sprint(p.Port), false},
		{"memory", mib(p.MemoryBytes), false},
		{"reservation", mib(cmp.Or(p.ReservedBytes, p.MemoryBytes)), false},
		{"swap", optional(p.SwapBytes, mib(p.SwapBytes)), false},
		{"restart above", optional(p.RestartBytes, mib(p.RestartBytes)), false},
		{"cpu", cpu, false},
		{"cpu limit", optional(p.CPULimitMilli, fmt.Sprint(float64(p.CPULimitMilli)/1000)), false},
		{"health check", text(check), true},
		{"stop grace", cmp.Or(p.StopGrace, cluster.DefaultStopGrace).String(), false},
		{"restart", string(cmp.Or(p.Container.RestartPolicy(), cluster.RestartAlways)), false},
		{"stop first", fmt.Sprint(p.StopFirst), false},
		{"protocol", p.Protocol.String(), false},
		{"metrics", cmp.Or(p.Metrics, "none"), false},
		{"constraints", fmt.Sprint(p.Constraints), false},
		{"traffic", text(p.Traffic), true},
		{"schedule", text(p.Job), true},
		{"container", text(container), true},
	}
}

// optional returns the text of a setting for which 0 means none.
func optional(value int64, text string) string {
	if value == 0 {
		return "none"
	}
	return text
}

// differingKeys compares two JSON objects.
func differingKeys(a, b string) []string {
	var x, y map[string]json.RawMessage
	_, _ = json.Unmarshal([]byte(a), &x), json.Unmarshal([]byte(b), &y) // both come from text
	return slices.DeleteFunc(keysOf(x, y), func(key string) bool { return string(x[key]) == string(y[key]) })
}

// text returns v as JSON, in which nil and empty lists are both omitted.
func text(v any) string {
	data, _ := json.Marshal(v) // records always encode
	return string(data)
}

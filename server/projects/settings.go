package projects

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
	"paas/store/command"
)

// compareProcesses records how the processes of the next release differ from those of the current one, which may be
// nil. It names a changed command without showing it, because a file may have a password in it.
func (s *service) compareProcesses(current *cluster.Release, next command.CreateRelease) {
	was := cmp.Or(current, &cluster.Release{})
	for _, t := range sorted(slices.Collect(maps.Keys(was.Processes)), slices.Collect(maps.Keys(next.Processes))) {
		old, had := was.Processes[t]
		switch now, has := next.Processes[t]; {
		case !had:
			s.record(add, "process", "%s: %s", t, summary(t, now))
		case !has:
			s.record(remove, "process", "%s", t)
		default:
			s.compareSettings(t, settingsOf(old), settingsOf(now))
		}
	}
	if current == nil {
		return
	}
	declared := cmp.Or(was.Declaration, &cluster.Declaration{})
	if rollout(was.Rollout, declared) != rollout(next.Rollout, s.Declaration) {
		s.record(change, "rollout", "settings")
	}
}

// rollout returns a text that is equal for equivalent settings.
func rollout(r cluster.Rollout, d *cluster.Declaration) string {
	r.MinHealthy, r.Drain = cmp.Or(r.MinHealthy, cluster.DefaultMinHealthy), cmp.Or(r.Drain, cluster.DefaultDrain)
	r.Deadline = cmp.Or(r.Deadline, cluster.DefaultProgress)
	return text(r) + text(d.Canary) + text(d.Once)
}

func summary(t cluster.ProcessType, p cluster.Process) string {
	text := fmt.Sprintf("up to %d MiB", p.MemoryBytes>>20)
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
	cpu := "none"
	if p.CPUReserved {
		cpu = fmt.Sprint(float64(p.CPUMilli) / 1000)
	}
	return []setting{
		{"command", fmt.Sprintf("%q %t", p.Command, p.KeepEntrypoint && len(p.Command) > 0), true},
		{"port", fmt.Sprint(p.Port), false},
		{"memory", mib(p.MemoryBytes), false},
		{"reservation", mib(cmp.Or(p.ReservedBytes, p.MemoryBytes)), false},
		{"cpu", cpu, false},
		{"health check", text(check), true},
		{"stop grace", cmp.Or(p.StopGrace, cluster.DefaultStopGrace).String(), false},
		{"stop first", fmt.Sprint(p.StopFirst), false},
		{"protocol", p.Protocol.String(), false},
		{"metrics", cmp.Or(p.Metrics, "none"), false},
		{"constraints", fmt.Sprint(p.Constraints), false},
		{"traffic", text(p.Traffic), true},
		{"schedule", text(p.Job), true},
		{"container", text(container), true},
	}
}

func (s *service) compareSettings(t cluster.ProcessType, old, now []setting) {
	for i, a := range old {
		switch b := now[i]; {
		case a.value == b.value:
		case a.name == "container":
			s.record(change, a.name, "%s: %s", t, strings.Join(differingKeys(a.value, b.value), ", "))
		case a.hidden:
			s.record(change, a.name, "%s", t)
		default:
			s.record(change, a.name, "%s: %s → %s", t, a.value, b.value)
		}
	}
}

// differingKeys compares two JSON objects.
func differingKeys(a, b string) []string {
	var x, y map[string]json.RawMessage
	_, _ = json.Unmarshal([]byte(a), &x), json.Unmarshal([]byte(b), &y) // both come from text
	return slices.DeleteFunc(sorted(slices.Collect(maps.Keys(x)), slices.Collect(maps.Keys(y))),
		func(key string) bool { return string(x[key]) == string(y[key]) })
}

// text returns v as JSON, in which nil and empty lists are both omitted.
func text(v any) string {
	data, _ := json.Marshal(v) // records always encode
	return string(data)
}

package releaseplan

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"paas/builder"
	"paas/cluster"
)

// applyManualSettings gives a build's processes the settings that were made with paas ps and paas jobs. It
// returns a warning for each that is dropped: the source takes precedence. d is nil unless the app is a Compose service.
func applyManualSettings(
	made *builder.Result, d *cluster.Declaration, manual map[cluster.ProcessType]cluster.ManualSettings,
) (warnings []string) {
	file := "paas.toml or app.json"
	if d != nil {
		file = "the Compose file"
	}
	made.Processes = cluster.CloneConfig(made.Processes)
	built := &cluster.Release{Processes: made.Processes, Declaration: d, Origin: &cluster.Origin{Declared: made.Declared}}
	types, jobs := []cluster.ProcessType{}, []cluster.ProcessType{}
	for _, t := range slices.Sorted(maps.Keys(manual)) {
		if manual[t].Job == nil {
			types = append(types, t)
		} else {
			jobs = append(jobs, t)
		}
	}
	for _, t := range append(types, jobs...) { // a job takes the size of the main process, which may be set by command
		p, exists := made.Processes[t]
		m, declared := manual[t], made.Declared[t]
		switch {
		case m.Job != nil && exists && p.ManualJob() == nil:
			warnings = append(warnings, fmt.Sprintf("the process type %s of the source replaces the job that was added with paas jobs", t))
			continue
		case m.Job != nil:
			p = (&cluster.Release{Processes: made.Processes}).JobProcess()
			made.Processes[t] = p
		case !exists:
			warnings = append(warnings, fmt.Sprintf("the settings of %s are dropped: the app has no such process type", t))
			continue
		}
		replaced := func(setting string) {
			warnings = append(warnings, fmt.Sprintf("the %s of %s in %s replaces the one that was set manually", setting, t, file))
		}
		for i, size := range m.Sizes() {
			if dropDeclared(size.Value, *declared.Sizes()[i].Value) {
				replaced(size.Name)
			}
		}
		if dropDeclared(&m.Port, declared.Port) {
			replaced("port")
		}
		if m.Check != nil && (declared.Check != nil || cmp.Or(m.Port, p.Port) == 0) {
			if !reflect.DeepEqual(*m.Check, p.Check) {
				replaced("health check")
			}
			m.Check = nil
		}
		made.Processes[t] = built.Adjusted(t, m)
	}
	return warnings
}

// dropDeclared clears a manual value if one is declared, and reports whether the two differed.
func dropDeclared[N int | int64](manual *N, declared N) (differed bool) {
	if declared == 0 {
		return false
	}
	differed, *manual = *manual != 0 && *manual != declared, 0
	return differed
}

package releaseplan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/builder"
	"paas/cluster"
	"paas/cluster/format"
)

// applyElasticDefaults replaces the builder's default size, which is that of the apps that are not cluster.App.Elastic.
func applyElasticDefaults(st *cluster.State, made *builder.Result) {
	for t, p := range made.Processes {
		if made.Declared[t].MemoryBytes == 0 && (p.Dynamic || p.ReservedBytes == 0 && p.MemoryBytes == cluster.DefaultMemoryBytes) {
			p.MemoryBytes = max(p.MemoryBytes, st.ElasticMemory())
			p.Reserve(cmp.Or(p.ReservedBytes, cluster.ElasticReservedBytes))
			made.Processes[t] = p
		}
	}
}

// sizeWarnings names the restart thresholds that have no effect.
func sizeWarnings(processes map[cluster.ProcessType]cluster.Process) (all []string) {
	for _, t := range slices.Sorted(maps.Keys(processes)) {
		if why := UnusedRestart(t, processes[t]); why != "" {
			all = append(all, fmt.Sprintf("restart_above of %s has no effect, because %s", t, why))
		}
	}
	return all
}

// UnusedRestart returns why the restart threshold of a process has no effect, or "".
func UnusedRestart(t cluster.ProcessType, p cluster.Process) string {
	switch {
	case p.RestartBytes == 0:
	case p.Job != nil || t == cluster.ProcessRelease:
		return "jobs and release commands are never restarted"
	case p.RestartBytes >= p.MemoryBytes:
		return "the restart threshold is not below the memory limit of " + format.Memory(p.MemoryBytes)
	}
	return ""
}

// KeptSizes names the process types whose size a rollback does not restore, because it was set by command.
func KeptSizes(old, next map[cluster.ProcessType]cluster.Process) (all []string) {
	for _, t := range slices.Sorted(maps.Keys(old)) {
		if p, exists := next[t]; exists && p.Manual != nil && p.Size() != old[t].Size() {
			all = append(all, fmt.Sprintf("%s keeps the size that was set by command: %s", t, strings.Join(p.Size().DescribeSizes(), ", ")))
		}
	}
	return all
}

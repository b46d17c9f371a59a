package detect

import (
	"paas/builder/schema"
	"paas/cluster"
)

// readAutoscale reads the same keys as the flags of "paas autoscale set".
func readAutoscale(process tomlTable, of cluster.ProcessType) *cluster.Autoscale {
	a := cluster.Autoscale{Min: 1}
	process.table("autoscale").decode(schema.Autoscale(), &a)
	if a.Min == 0 && a.Idle == 0 && of == cluster.ProcessWeb {
		a.Idle = cluster.DefaultIdle
	}
	if a.Max == 0 {
		a.Max = max(a.Min, cluster.DefaultMaxReplicas)
	}
	if !a.Targets() {
		a.CPUPercent = cluster.DefaultCPUPercent
	}
	if process.r.err == nil {
		process.check("autoscale", a.ValidateFor(of))
	}
	return &a
}

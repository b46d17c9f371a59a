package deploy

import (
	"strings"

	"paas/cluster"
	"paas/scheduler"
)

// lackOf returns what a deployment lacked that found no room, or whose replica was evicted.
func lackOf(st *cluster.State, x *cluster.Deployment, f *cluster.Failure) scheduler.Lack {
	if f.Symptom.Evicted {
		return scheduler.Lack{Memory: true}
	}
	t, _, _ := strings.Cut(f.Instance, ".")
	return scheduler.LackOf(st, x.App, x.Release, cluster.ProcessType(t))
}

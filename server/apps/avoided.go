package apps

import (
	"time"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
)

func avoidedNodes(st *cluster.State, app *cluster.App) (all []api.AvoidedNode) {
	for _, x := range scheduler.Avoided(st, app, time.Now()) {
		avoided := api.AvoidedNode{Node: x.Node.Name, Type: x.Type, Until: x.Until}
		if x.ZoneEmpty {
			avoided.EmptyZone = x.Node.Zone
		}
		all = append(all, avoided)
	}
	return all
}

package main

import (
	"context"
	"time"

	"paas/api"
	"paas/cluster"
)

func (m *fakeCluster) WhatIf(context.Context, api.WhatIfQuery) (*api.WhatIf, error) {
	data := []api.RecoveryForecast{{App: "shop", Volume: "uploads", Until: time.Now().Add(-20 * time.Minute), Bytes: 310 << 20,
		Text: "a restore loses the writes of the last 20 min"}}
	loss := api.LossForecast{Title: "node ams-1", Worst: cluster.LossNode, Summary: "1 database stops, 1 app stops", Data: data,
		Databases: []api.AppForecast{{Name: "db", Effect: api.LossStops, Reason: "its node is lost, and it has no standby"}},
		Apps:      []api.AppForecast{{Name: "shop", Effect: api.LossStops, Reason: "its database stops: db"}}}
	w := &api.WhatIf{Capacity: api.CapacityForecast{Nodes: len(m.Snapshot().Nodes)}, Losses: []api.LossForecast{loss}}
	if w.Capacity.Nodes == 1 {
		w.Bucket = &api.BucketForecast{Set: true, StateAt: time.Now().Add(-time.Minute), State: "backed up 1 min ago", Data: data}
		return w, nil
	}
	w.Losses[0].Roles = api.RolesForecast{Servers: 3, ServersLeft: 2, Quorum: true, Routers: 3, RoutersLeft: 2}
	w.Advice = []api.WhatIfAdvice{{ID: "standby", App: "db", Text: "add a standby to db"}}
	return w, nil
}

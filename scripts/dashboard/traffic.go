package main

import (
	"context"
	"time"

	"paas/api"
	"paas/cluster"
)

func (m *fakeCluster) Traffic(_ context.Context, app cluster.AppName) (*api.TrafficInfo, error) {
	if app != "shop" {
		return &api.TrafficInfo{}, nil
	}
	return &api.TrafficInfo{TrafficRules: cluster.TrafficRules{User: "staging", Deny: []string{"192.0.2.0/24", "2001:db8::/32"},
		Rate: cluster.Rate{Requests: 20, Per: time.Second}, Sticky: true}}, nil
}

func (m *fakeCluster) ChangeTraffic(ctx context.Context, app cluster.AppName, in api.ChangeTraffic) (*api.TrafficInfo, error) {
	if in.Allow != nil {
		if _, err := cluster.ParsePrefixes("allow", *in.Allow); err != nil {
			return nil, err
		}
	}
	info, err := m.Traffic(ctx, app)
	if err == nil && in.User != nil {
		info.User, info.Password = *in.User, "MADEUPMADEUPMADEUPMADEUP"
	}
	return info, err
}

package apps

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

func (s *trafficService) SetMaintenance(ctx context.Context, name cluster.AppName, in api.SetMaintenance) (*api.AppInfo, error) {
	if _, _, err := s.FindApp(ctx, name); err != nil {
		return nil, err
	}
	if in.Page != "" {
		if err := cluster.ValidatePage(in.Page); err != nil { // a Raft log entry can only hold valid text
			return nil, err
		}
	}
	if _, err := s.Store.Propose(ctx, command.SetMaintenance{By: s.By(ctx), App: name, On: in.On, Page: in.Page}); err != nil {
		return nil, err
	}
	return s.apps.App(ctx, name)
}

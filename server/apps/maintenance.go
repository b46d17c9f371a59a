package apps

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

// SetMaintenance implements api.TrafficService.
func (s *trafficService) SetMaintenance(ctx context.Context, name cluster.AppName, in api.SetMaintenance) (*api.AppInfo, error) {
	if _, _, err := s.FindApp(ctx, name); err != nil {
		return nil, err
	}
	if in.Page != "" {
		if err := cluster.ValidatePage(in.Page); err != nil { // a log entry holds no other text
			return nil, err
		}
	}
	if _, err := s.Store.Propose(ctx, command.SetMaintenance{By: s.By(ctx), App: name, On: in.On, Page: in.Page}); err != nil {
		return nil, err
	}
	return (&appService{Plane: s.Plane}).App(ctx, name)
}

package apps

import (
	"context"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

func (s *appService) RenameApp(ctx context.Context, name cluster.AppName, in api.RenameApp) (*api.AppInfo, error) {
	if err := in.Name.Validate(); err != nil {
		return nil, err
	}
	if _, _, err := s.FindApp(ctx, name); err != nil {
		return nil, err
	}
	busy := cluster.Conflict("app_busy", "app %s cannot be renamed now", name)
	leave, err := s.deployer.TryTurn(name, "a rename by "+s.By(ctx).Actor, busy)
	if err != nil {
		return nil, err
	}
	defer leave()
	if err := s.noRuns(ctx, name, busy); err != nil {
		return nil, err
	}
	if _, err := s.Store.Propose(ctx, command.RenameApp{By: s.By(ctx), Name: name, To: in.Name}); err != nil {
		return nil, err
	}
	s.Log.Info("app renamed", "app", string(in.Name), "before", string(name))
	return s.App(ctx, in.Name)
}

// noRuns returns busy with a reason if one-off commands run under the app's name.
func (s *appService) noRuns(ctx context.Context, name cluster.AppName, busy *cluster.Error) error {
	running, err := s.runs.Runs(ctx, name)
	if err != nil || len(running) == 0 {
		return err
	}
	var names []string
	for _, r := range running {
		names = append(names, r.Instance)
	}
	return busy.Because("one-off jobs are running: %s", strings.Join(names, ", ")).
		WithFix("wait for them, or stop them", "paas jobs cancel %s -a %s", names[0], name)
}

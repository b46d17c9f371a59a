package deploy

import (
	"cmp"
	"context"
	"fmt"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/datarefs"
	"paas/store/command"
)

func (s *releaseService) PlanRollback(ctx context.Context, app cluster.AppName, in api.Rollback) (*api.RollbackPlan, error) {
	plan, _, err := s.planRollback(ctx, app, in)
	return plan, err
}

// planRollback returns the preview of a rollback, and the command that carries it out.
func (s *releaseService) planRollback(
	ctx context.Context, name cluster.AppName, in api.Rollback,
) (*api.RollbackPlan, command.Rollback, error) {
	change := command.Rollback{By: s.By(ctx), App: name, To: in.To, Again: in.Again}
	st, app, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, change, err
	}
	old, err := change.Target(st)
	if err = cmp.Or(err, command.Authorize(st, change)); err != nil {
		return nil, change, err
	}
	relinked, _ := change.Relinked(st, *app)
	refs, err := datarefs.NewResolver(s.Plane, st, &relinked)
	if err != nil {
		return nil, change, err
	}
	plan := &api.RollbackPlan{}
	if plan.Kept, err = refs.Kept(old); err != nil {
		return nil, change, err
	}
	for _, kept := range plan.Kept {
		change.Keep = append(change.Keep, kept.Name)
	}
	next, err := change.Next(st)
	if err != nil {
		return nil, change, err
	}
	plan.Release, plan.Mounts = *old, datarefs.NewMounts(st, name, next.Mounts)
	plan.Release.Config, plan.Release.Processes = next.Config, next.Processes
	plan.Moves, err = refs.Moves(next)
	change.To, change.MovesData = old.Version, len(plan.Moves) > 0
	return plan, change, err
}

func (s *releaseService) Rollback(ctx context.Context, app cluster.AppName, in api.Rollback) (*api.DeployResult, error) {
	if _, _, err := s.FindApp(ctx, app); err != nil {
		return nil, err
	}
	leave, err := s.deployer.Turn(ctx, control.NewReport(nil), app, "a rollback by "+s.By(ctx).Actor)
	if err != nil {
		return nil, err
	}
	defer leave()
	plan, change, err := s.planRollback(ctx, app, in)
	if err != nil {
		return nil, err
	}
	if change.MovesData && !in.MoveData {
		again := map[bool]string{true: " --again"}[in.Again]
		return nil, datarefs.Unconfirmed(plan.Moves, fmt.Sprintf("paas rollback %s -a %s --confirm %[2]s", change.To, app)+again)
	}
	if err := s.findImage(ctx, change); err != nil {
		return nil, err
	}
	if err := roomForRollback(s.Store.State(), change); err != nil {
		return nil, err
	}
	out, err := s.Store.Propose(ctx, change)
	if err != nil {
		return nil, err
	}
	return &api.DeployResult{App: app, Release: out.Release, Deployment: out.Deployment, URL: s.AppURL(s.Store.State(), app)}, nil
}

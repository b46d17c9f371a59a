package deploy

import (
	"context"
	"io"
	"slices"

	"paas/cluster"
	"paas/store/command"
)

// buildService implements api.BuildService.
type buildService struct {
	*Deployer
	copies   *logCopier
	checkout CheckoutFunc
}

// Builds implements api.BuildService.
func (s *buildService) Builds(ctx context.Context, app cluster.AppName) ([]cluster.Build, error) {
	st, _, err := s.FindApp(ctx, app)
	if err != nil {
		return nil, err
	}
	out := []cluster.Build{}
	for b := range st.Builds(app) {
		out = append(out, *b)
	}
	slices.Reverse(out)
	return out, nil
}

// Build implements api.BuildService.
func (s *buildService) Build(ctx context.Context, app cluster.AppName, id cluster.BuildID) (*cluster.Build, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	return buildOf(st, app, id)
}

// BuildLog implements api.BuildService.
func (s *buildService) BuildLog(ctx context.Context, app cluster.AppName, id cluster.BuildID, w io.Writer) error {
	b, err := s.Build(ctx, app, id)
	if err != nil {
		return err
	}
	if b.State.Ended() { // else it is written here
		if err := s.copies.need(ctx, endedLog{BuildLogName(id), b.Node}, "build "+string(id)); err != nil {
			return err
		}
	}
	return s.logs.follow(ctx, BuildLogName(id), w, func() (bool, <-chan struct{}) {
		st := s.Store.State()
		b, err := st.Build(id)
		return err != nil || b.State.Ended(), s.Store.Changed(st.Index())
	})
}

// CancelBuild implements api.BuildService.
func (s *buildService) CancelBuild(ctx context.Context, app cluster.AppName, id cluster.BuildID) error {
	b, err := s.Build(ctx, app, id)
	if err != nil {
		return err
	}
	if b.State.Ended() {
		return cluster.Conflict("ended", "build %s cannot be cancelled", id).Because("its state is already %s", b.State)
	}
	if s.StopBuild(id) {
		return nil
	}
	_, err = s.Store.Propose(ctx, command.FinishBuild{By: s.By(ctx), ID: id, State: cluster.BuildCancelled, Failure: "cancelled"})
	return err
}

// buildOf returns an app's build; another app's is not found.
func buildOf(st *cluster.State, app cluster.AppName, id cluster.BuildID) (*cluster.Build, error) {
	b, err := st.Build(id)
	if err == nil && b.App != app {
		return nil, cluster.NotFound("build", "app %.60q has no build %.60q", app, id).WithHint("list them with: paas builds")
	}
	return b, err
}

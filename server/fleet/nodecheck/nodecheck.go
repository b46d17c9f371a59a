package nodecheck

import (
	"context"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/control"
)

// Config configures a Service.
type Config struct {
	// CheckHost is mesh.SessionServer.CheckHost.
	CheckHost func(context.Context, cluster.NodeID) ([]mesh.HostCheck, error)
}

// Service implements api.NodeCheckService.
type Service struct {
	*control.Plane
	config Config
}

// New returns a Service.
func New(p *control.Plane, c Config) *Service { return &Service{Plane: p, config: c} }

// Part returns the API service.
func (s *Service) Part() control.Part {
	return control.Part{API: func(all *api.Services) { all.NodeChecks = s }}
}

func (s *Service) CheckNode(ctx context.Context, node string) (*api.NodeChecks, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	n, err := st.FindNode(node)
	if err != nil {
		return nil, err
	}
	checks, err := s.config.CheckHost(ctx, n.ID)
	switch {
	case err == nil:
		return &api.NodeChecks{Node: n.Name, Checks: checks}, nil
	case cluster.KindOf(err) == cluster.KindNotFound:
		return nil, cluster.Conflict("upgrade", "cannot test node %s", n.Name).
			Because("its version %s has no such tests", n.Version).WithFix("upgrade it", "paas cluster upgrade")
	}
	return nil, cluster.Conflict("node", "cannot test node %s", n.Name).Because("%s", control.FailureText(err)).
		WithDetails("", "paas nodes info %s", n.Name)
}

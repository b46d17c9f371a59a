package checklist

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
)

// Config configures a Service.
type Config struct {
	// Uncertified returns the public domains that are served without a public certificate.
	Uncertified func(*cluster.State) []string
}

// Service implements api.ChecklistService.
type Service struct {
	*control.Plane
	config Config
}

// New returns a Service.
func New(p *control.Plane, c Config) *Service { return &Service{Plane: p, config: c} }

// Part returns the API service.
func (s *Service) Part() control.Part {
	return control.Part{API: func(all *api.Services) { all.Checklist = s }}
}

func (s *Service) Checklist(ctx context.Context) ([]api.ChecklistItem, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	return Evaluate(st, Certificates{ACME: s.EffectiveSettings(st).Directory() != "", Missing: s.config.Uncertified(st)}), nil
}

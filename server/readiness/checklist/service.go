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
	// Entry returns how visitors reach the routers, or nil if that is unknown.
	Entry func(*cluster.State) *api.Entry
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
	certs := Certificates{ACME: s.EffectiveSettings(st).Directory() != "", Missing: s.config.Uncertified(st)}
	return Evaluate(st, certs, s.config.Entry(st)), nil
}

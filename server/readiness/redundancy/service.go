package redundancy

import (
	"context"
	"sync/atomic"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/readiness/whatif"
	"paas/store"
)

// A prediction of the worst losses that took longer than slowPrediction is reused for reuseFactor times as long, even if
// the cluster changes. Open dashboards then take at most 2% of a core for it.
const (
	slowPrediction = 250 * time.Millisecond
	reuseFactor    = 50
)

// Config configures a Service.
type Config struct {
	Backups whatif.Backups
	// Entry returns how visitors reach the routers, or nil if that is unknown.
	Entry func(*cluster.State) *api.Entry
}

// Service implements api.WhatIfService.
type Service struct {
	*control.Plane
	config Config
	// turn is held during a prediction, so that requests cannot take more than one core from the leader.
	turn  chan struct{}
	worst atomic.Pointer[cached]
	// survives is the leader's latest result by kind. It is nil, or lacks a kind, until there is one.
	survives atomic.Pointer[map[cluster.LossKind]bool]
}

// cached is a prediction for the zero scenario.
type cached struct {
	*whatif.Prediction
	input whatif.Input
	until time.Time
}

// New returns a Service. It starts nothing.
func New(p *control.Plane, c Config) *Service {
	return &Service{Plane: p, config: c, turn: make(chan struct{}, 1)}
}

// Part returns the API service, and the loop and the metric of the alert.
func (s *Service) Part() control.Part {
	return control.Part{
		Leading: []control.Loop{{Name: "redundancy", Run: s.watch}},
		API:     func(all *api.Services) { all.WhatIf = s },
		Metrics: s.samples,
	}
}

func (s *Service) WhatIf(ctx context.Context, q api.WhatIfQuery) (*api.WhatIf, error) {
	scenario, err := whatif.Parse(q)
	if err != nil {
		return nil, err
	}
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	p, err := s.predict(ctx, s.input(st), scenario)
	if err != nil {
		return nil, err
	}
	return p.Report(whatif.View{State: st, Backups: s.config.Backups, Entry: s.config.Entry(st),
		Rights: rest.ActorFrom(ctx).EffectiveRights(), Now: time.Now()}), nil
}

func (s *Service) predict(ctx context.Context, in whatif.Input, scenario whatif.Scenario) (*whatif.Prediction, error) {
	if c := s.worst.Load(); scenario.IsZero() && c.holdsFor(in) { // the dashboard need not wait for other scenarios
		return c.Prediction, nil
	}
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if !scenario.IsZero() {
		return whatif.Predict(in, scenario)
	}
	if c := s.worst.Load(); c.holdsFor(in) {
		return c.Prediction, nil
	}
	began := time.Now()
	p, err := whatif.Predict(in, scenario)
	if err != nil {
		return nil, err
	}
	c := &cached{Prediction: p, input: in}
	if took := time.Since(began); took > slowPrediction && in.State.NodeCount() > smallCluster {
		c.until = time.Now().Add(reuseFactor * took)
	}
	s.worst.Store(c)
	return p, nil
}

// smallCluster is the number of nodes up to which only a stalled host makes a prediction slow.
const smallCluster = 100

// holdsFor accepts a nil c.
func (c *cached) holdsFor(in whatif.Input) bool {
	return c != nil && (time.Now().Before(c.until) || in.Same(c.input))
}

func (s *Service) input(st *cluster.State) whatif.Input {
	in, members := whatif.Input{State: st, Now: time.Now().UTC()}, s.Store.Servers()
	for n := range st.Servers() {
		if role, member := members[n.ID]; member && role != store.Voter {
			in.Learners = append(in.Learners, n.ID)
		}
	}
	return in
}

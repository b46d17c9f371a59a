package certs

import (
	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/cluster/routeset"
	"paas/identity"
	"paas/internal/issuance"
	"paas/server/control"
)

// Config configures a Manager.
type Config struct {
	// Asker checks where a domain points. Its zero value uses the system's resolver and network.
	Asker issuance.Prober
	// HTTPSPort is the routers' port.
	HTTPSPort int
	// Edge signs the certificates of private host names.
	Edge *identity.Authority
	// Routes returns the route table of a state.
	Routes func(*cluster.State) *routeset.Set
}

// Manager manages domains and their certificates.
type Manager struct {
	*control.Plane
	cfg Config
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager { return &Manager{p, c} }

// Part returns the loops, API services and metrics for domains and certificates.
func (m *Manager) Part() control.Part {
	expiries := m.newExpiryCache()
	return control.Part{
		Leading: []control.Loop{
			{Name: "wildcard certificate", Run: (&wildcardRenewer{Manager: m}).Run},
			{Name: "unused certificates", Run: newSweeper(m.Plane).Run},
		},
		API: func(s *api.Services) {
			s.Domains, s.DomainLists, s.Certificates = &domainService{m}, &domainService{m}, &certificateService{m}
		},
		Metrics: func(st *cluster.State) []metric.SampleSet {
			return append(expiries.samples(st), m.internalSamples(st, expiries)...)
		},
	}
}

// RouterCalls returns the certificate storage and the edge CA for the routers.
func (m *Manager) RouterCalls() mesh.ServerCalls {
	return &nodeCalls{Plane: m.Plane, edge: m.cfg.Edge, routes: m.cfg.Routes}
}

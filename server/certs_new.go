package server

import (
	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/issuance"
)

// certConfig configures a Manager.
type certConfig struct {
	// ACME names the public certificate authorities; its zero value means that there is none.
	ACME mesh.ACMESettings
	// Asker checks where a domain points. Its zero value uses the system's resolver and network.
	Asker issuance.Asker
	// HTTPSPort is the routers' port.
	HTTPSPort int
	// Edge signs the certificates of private host names.
	Edge *identity.Authority
	// Routes returns the route table of a state.
	Routes func(*cluster.State) *cluster.RouteTable
}

// certManager manages domains and their certificates.
type certManager struct {
	*control
	cfg certConfig
}

// newCertManager returns a Manager. It starts nothing.
func newCertManager(p *control, c certConfig) *certManager { return &certManager{p, c} }

// Part returns the loops, API services and metrics for domains and certificates.
func (m *certManager) Part() part {
	return part{
		leading: []layer{
			{name: "wildcard certificate", run: (&wildcards{certManager: m}).Run},
			{name: "unused certificates", run: newUnused(m.control).Run},
		},
		API:     func(s *api.Services) { s.Domains, s.Certificates = &domainService{m}, &certificateService{m} },
		Metrics: (&expiries{sealer: m.sealer, known: map[string]expiry{}}).readings,
	}
}

// RouterCalls returns the certificate storage and the edge CA for the routers.
func (m *certManager) RouterCalls() mesh.ServerCalls {
	return &nodeCalls{control: m.control, edge: m.cfg.Edge, routes: m.cfg.Routes}
}

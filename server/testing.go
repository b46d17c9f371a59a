package server

import (
	"net"
	"time"

	"paas/api/mesh"
	"paas/builder"
	"paas/internal/issuance"
	"paas/server/control"
	"paas/server/data/backups"
	"paas/server/data/databases"
	"paas/server/deploy"
	"paas/server/deploy/imageupdates"
	"paas/server/fleet"
	"paas/server/git/githost"
	"paas/server/observe"
	"paas/server/projects/catalogs"
	"paas/store"
	"paas/store/command"
)

// Overrides replaces the surroundings of a server in tests; see package servertest. A zero field keeps the real thing.
type Overrides struct {
	// Listen and Dial replace the network between hosts.
	Listen func(network, address string) (net.Listener, error)
	Dial   mesh.DialFunc
	// Channels replaces the network to notification channels that use HTTP.
	Channels mesh.DialFunc
	// Catalogs replaces the Git servers of catalogs.
	Catalogs catalogs.Repositories
	// Registries replaces the registries of image updates.
	Registries imageupdates.OpenFunc
	// Prober replaces the resolver and the network with which domains are checked.
	Prober issuance.Prober
	// RaftTimeout replaces Raft's timeouts and its lease.
	RaftTimeout time.Duration
	// HistoryTimeout is that of pipeline.Config.
	HistoryTimeout time.Duration
	// Proposing is that of store.Config.
	Proposing func(*store.Store, command.Command) error
	// Images replaces builder.New.
	Images func(builder.Config) (deploy.Images, error)
}

// Components are the parts of a server that tests use to cause or observe what the API cannot.
type Components struct {
	Peers     *control.Peering
	Sessions  *mesh.SessionServer
	Fleet     *fleet.Fleet
	Observer  *observe.Observer
	Images    deploy.Images
	Deployer  *deploy.Deployer
	Git       *githost.Host
	Databases *databases.Manager
	Backups   *backups.Manager
}

// Components is for tests. Features get each other through their Config instead.
func (s *Server) Components() Components {
	return Components{Peers: s.peers, Sessions: s.front.sessions, Fleet: s.fleet, Observer: s.observer,
		Images: s.images, Deployer: s.leader.deployer, Git: s.git,
		Databases: s.databases, Backups: s.backups}
}

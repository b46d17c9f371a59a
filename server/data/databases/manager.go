package databases

import (
	"sync"

	"paas/api"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/data/backups"
	"paas/server/data/nodeio"
	"paas/server/data/tables"
	"paas/server/data/volumes"
	"paas/server/data/writecheck"
	"paas/server/deploy"
)

// Config configures a Manager.
type Config struct {
	Deployer *deploy.Deployer
	Sessions nodeio.Sessions
	Backups  *backups.Manager
	Volumes  *volumes.Manager
	Spaces   scheduler.Spaces
}

// Manager manages databases and links. It is safe for concurrent use.
type Manager struct {
	*deploy.Deployer
	nodes       nodeio.Client
	backups     *backups.Manager
	volumes     *volumes.Manager
	spaces      scheduler.Spaces
	writeChecks writecheck.Results // while this server leads
	states      sync.Map           // *serviceState by the service's name
	// creations lets one request at a time create a service of a name, so that none undoes the work of another.
	creations *deploy.Queue
	watchers  sync.Map // *pairs.Watcher by the service's name
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager {
	return &Manager{Deployer: c.Deployer, nodes: nodeio.Client{Plane: p, Sessions: c.Sessions}, backups: c.Backups,
		volumes: c.Volumes, spaces: c.Spaces, creations: deploy.NewQueue()}
}

// Part returns the loops, API services and metrics for databases and links.
func (s *Manager) Part() control.Part {
	return control.Part{
		Leading: []control.Loop{
			{Name: "services", Run: s.Run},
			{Name: "standbys", Run: s.watchPairs},
			{Name: "interrupted restores", Run: s.undoInterrupted},
		},
		Operations: s.operations(),
		API: func(all *api.Services) {
			all.Databases, all.Tuning, all.Tables, all.Links = s, s, tables.New(s.nodes), linkService{s.Deployer, s.nodes}
		},
		Metrics: func(*cluster.State) []metric.SampleSet { return s.readings() },
	}
}

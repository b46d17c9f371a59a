package server

import (
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/archive"
)

// databaseConfig configures a Manager.
type databaseConfig struct {
	Deployer *deployer
	Sessions *mesh.SessionServer
	Peers    *peering
	OneOffs  *oneOffs
	Volumes  *volumeReports
	// Backups is the directory of this server's backups, and ServerName names that place for users.
	Backups    archive.Folder
	ServerName string
	// CopyPatience is how long a copy waits for a node or a backup; 0 means 2 minutes.
	CopyPatience time.Duration
}

// newDatabases returns a Manager. It starts nothing.
func newDatabases(p *control, c databaseConfig) *databaseService {
	run := scripts{control: p, sessions: c.Sessions, oneOffs: c.OneOffs}
	return &databaseService{deployer: c.Deployer, scripts: run, creations: newQueue(), archives: &archives{
		scripts: run, peers: c.Peers, local: c.Backups, serverName: c.ServerName, volumes: c.Volumes,
		copies: copyTracker{patience: c.CopyPatience}, keepers: map[cluster.ArchiveID]*archiveKeeper{},
	}}
}

// Part returns the loops, routes, API services and metrics for databases, links, volumes and their backups.
func (s *databaseService) Part() part {
	a := s.archives
	return part{
		leading: []layer{
			{name: "services", run: s.Run},
			{name: "standbys", run: s.watchPairs},
			{name: "copies", run: s.runCopies},
			{name: "interrupted restores", run: s.undoInterrupted},
			{name: "backups", run: a.Run},
			{name: "restore of volumes", run: a.refill},
			{name: "volumes", run: a.keepVolumes},
		},
		routes: []peerRoute{serverRoute(archive.Route, a.local.ServeHTTP)},
		API: func(all *api.Services) {
			all.Databases, all.Backups, all.Links = s, a, linkService{s.deployer}
			all.Volumes = &volumeService{s.control, a.volumes}
		},
		Metrics: func(*cluster.State) []cluster.Reading { return s.readings() },
	}
}

// Backups returns the backups of databases and volumes.
func (s *databaseService) Backups() *archives { return s.archives }

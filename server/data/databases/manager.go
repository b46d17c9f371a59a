package databases

import (
	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/metric"
	"paas/server/control"
	"paas/server/data/adoption"
	"paas/server/data/archive"
	"paas/server/data/offsite"
	"paas/server/deploy"
	"paas/server/fleet"
)

// Config configures a Manager.
type Config struct {
	Deployer *deploy.Deployer
	Sessions *mesh.SessionServer
	Peers    *control.Peering
	OneOffs  *fleet.OneOffs
	Volumes  *fleet.VolumeReports
	// Spaces returns the file systems of a node.
	Spaces func(cluster.NodeID) []cluster.Space
	// Backups is the directory of this server's backups, and ServerName names that place for users.
	Backups    archive.Folder
	ServerName string
	// Dial connects to the bucket; nil means TCP.
	Dial mesh.DialFunc
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager {
	run := scripts{Plane: p, sessions: c.Sessions, oneOffs: c.OneOffs}
	return &Manager{Deployer: c.Deployer, scripts: run, creations: deploy.NewQueue(), archives: &Backups{
		scripts: run, peers: c.Peers, local: c.Backups, serverName: c.ServerName, volumes: c.Volumes, dial: c.Dial,
		keepers: map[cluster.ArchiveID]*archiveKeeper{}, spaces: c.Spaces, turns: make(turns, scheduledAtOnce),
	}}
}

// Part returns the loops, routes, API services and metrics for databases, links, volumes and their backups.
func (s *Manager) Part() control.Part {
	a := s.archives
	return control.Part{
		Leading: []control.Loop{
			{Name: "services", Run: s.Run},
			{Name: "standbys", Run: s.watchPairs},
			{Name: "copies", Run: s.runCopies},
			{Name: "interrupted restores", Run: s.undoInterrupted},
			{Name: "backups", Run: a.Run},
			{Name: "former buckets", Run: a.releaseBuckets},
			{Name: "restore of volumes", Run: a.refill},
			{Name: "volumes", Run: a.keepVolumes},
			{Name: "resets of volumes", Run: a.watchResets},
			offsite.Loop(a.Plane),
		},
		Routes: []control.PeerRoute{control.ServerRoute(archive.Route, a.local.ServeHTTP)},
		API: func(all *api.Services) {
			all.Databases, all.Backups, all.Links = s, backupService{a, s}, linkService{s.Deployer, s.scripts}
			all.VolumeFiles = volumeFiles{a}
			all.Volumes = adoption.New(s.Plane, adoption.Config{Volumes: &volumeService{s.Plane, a.volumes}, Nodes: a.sessions,
				Filled: a.volumes.NoteFilled})
		},
		Metrics: func(st *cluster.State) []metric.SampleSet { return append(s.readings(), resetSamples(st)...) },
	}
}

// Backups returns the backups of databases and volumes.
func (s *Manager) Backups() *Backups { return s.archives }

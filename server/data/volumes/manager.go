package volumes

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/data/adoption"
	"paas/server/data/backups"
	"paas/server/data/nodeio"
	"paas/server/fleet"
)

// Config configures a Manager.
type Config struct {
	Backups  *backups.Manager
	Sessions nodeio.Sessions
	Reports  *fleet.VolumeReports
	// Spaces returns the file systems of a node.
	Spaces func(cluster.NodeID) []cluster.Space
}

// Databases does those steps of a restore that concern a database rather than its volume.
type Databases interface {
	// RestoreService makes one attempt at the copy of kind cluster.CopyService into v, from where the last one ended.
	RestoreService(ctx context.Context, r *control.Report, v *cluster.Volume) CopyResult
	// Reopen returns when apps can log in to a running database whose data was replaced.
	Reopen(ctx context.Context, name cluster.AppName) error
	// MeasuredBytes returns the size of a database's data; 0 means unknown.
	MeasuredBytes(name cluster.AppName) int64
}

// Manager copies, moves and restores volumes while this server leads. It is safe for concurrent use.
type Manager struct {
	*control.Plane
	nodes     nodeio.Client
	backups   *backups.Manager
	databases Databases
	reports   *fleet.VolumeReports
	spaces    func(cluster.NodeID) []cluster.Space
	copies    copyTracker
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager {
	return &Manager{Plane: p, nodes: nodeio.Client{Plane: p, Sessions: c.Sessions}, backups: c.Backups,
		reports: c.Reports, spaces: c.Spaces}
}

// RestoreDatabasesWith must be called before the Part runs. Config cannot hold d, because that is built from the Manager.
func (m *Manager) RestoreDatabasesWith(d Databases) { m.databases = d }

// Part returns the loops of volumes, and the API services for volumes, their files and their backups.
func (m *Manager) Part() control.Part {
	return control.Part{
		Leading: []control.Loop{
			{Name: "copies", Run: m.runCopies},
			{Name: "restore of volumes", Run: m.refill},
			{Name: "volumes", Run: m.keepVolumes},
		},
		Operations: []control.Operation{m.operation()},
		API: func(all *api.Services) {
			all.Backups, all.VolumeFiles = backupService{m.backups, m}, volumeFiles{m}
			all.Volumes = adoption.New(m.Plane, adoption.Config{Volumes: &volumeService{m.Plane, m.reports, m.nodes},
				Nodes: m.nodes.Sessions, Filled: m.reports.NoteFilled})
		},
	}
}

// backupService adds moves, clones and restores to the API of backups.
type backupService struct {
	*backups.Manager
	volumes *Manager
}

func (s backupService) CopyVolume(
	ctx context.Context, app cluster.AppName, name cluster.VolumeName, in api.CopyVolume, send func(api.Progress),
) (*api.DeployResult, error) {
	AwaitOffer(ctx, s.volumes.Plane, cluster.VolumeLocation{Disk: in.Disk})
	if !in.InPlace && in.From == "" && !in.Empty {
		return s.volumes.copyVolume(ctx, app, name, in, send)
	}
	return s.volumes.restoreInPlace(ctx, app, name, in, send)
}

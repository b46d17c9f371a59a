package environments

import (
	"context"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy/tempcopy"
	"paas/server/projects"
)

// Backups tells whether a volume or a database can be restored.
type Backups interface {
	CheckBackup(ctx context.Context, app cluster.AppName, volume cluster.VolumeName) error
}

// Config configures a Manager.
type Config struct {
	Projects *projects.Manager
	Backups  Backups
	Copies   *tempcopy.Maker
}

// Manager implements api.EnvironmentService.
type Manager struct {
	*control.Plane
	config   Config
	services *api.Services
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager { return &Manager{Plane: p, config: c} }

// Part returns the API service. It uses those of apps and releases.
func (m *Manager) Part() control.Part {
	return control.Part{Operations: m.operations(), API: func(all *api.Services) { all.Environments, m.services = m, all }}
}

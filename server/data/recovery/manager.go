package recovery

import (
	"paas/server/control"
	"paas/server/data/backups"
	"paas/server/deploy"
	"paas/server/git/githost"
)

// Config configures a Manager.
type Config struct {
	Backups *backups.Manager
	Images  deploy.ImageStore
	Git     *githost.Host
	// SealKey is the key of the state's secrets. Every backup contains it, encrypted like the rest.
	SealKey []byte
	// TempDir holds the parts of a scheduled backup on their way to the bucket.
	TempDir string
}

// Manager backs up the cluster state. It is safe for concurrent use.
type Manager struct {
	*control.Plane
	config Config
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager { return &Manager{Plane: p, config: c} }

// Part returns the loop of scheduled backups. Package server adds Backup to api.ClusterService.
func (m *Manager) Part() control.Part {
	return control.Part{Leading: []control.Loop{{Name: "backups of the state", Run: m.runSchedule}}}
}

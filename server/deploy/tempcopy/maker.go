package tempcopy

import (
	"context"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/store/command"
)

// Databases creates and restores databases.
type Databases interface {
	CreateService(ctx context.Context, in api.CreateService, send func(api.Progress)) (*api.DeployResult, error)
}

// Volumes restores and measures the backups of volumes.
type Volumes interface {
	RestoreElsewhere(ctx context.Context, from *cluster.Volume, to cluster.AppName, node cluster.NodeID, send func(api.Progress)) error
	RestoredBytes(ctx context.Context, id cluster.ArchiveID, moment time.Time) int64
	VolumeBytes(ctx context.Context, v *cluster.Volume) int64
}

// Config configures a Maker.
type Config struct {
	Databases Databases
	Volumes   Volumes
	Spaces    scheduler.Spaces
}

// Maker makes temporary copies. It is safe for concurrent use.
type Maker struct {
	*control.Plane
	config Config

	mu       sync.Mutex
	reserved map[cluster.AppName]bool // names that are about to be created; guarded by mu
}

// New returns a Maker.
func New(p *control.Plane, c Config) *Maker {
	return &Maker{Plane: p, config: c, reserved: map[cluster.AppName]bool{}}
}

// CreateApp creates a child app without variables or links, and names it after its parent and a suffix.
func (m *Maker) CreateApp(ctx context.Context, suffix string, child cluster.Child) (*cluster.App, error) {
	name, release := m.reserveName(child.Parent, suffix)
	defer release()
	if _, err := m.Store.Propose(ctx, command.CreateChild{By: m.By(ctx), Name: name, Child: child}); err != nil {
		return nil, err
	}
	return m.Store.State().App(name)
}

// reserveName returns an unused name that no other caller gets before release is called.
func (m *Maker) reserveName(parent cluster.AppName, suffix string) (name cluster.AppName, release func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	name = m.Store.State().ChildName(parent, suffix, func(n cluster.AppName) bool { return m.reserved[n] })
	m.reserved[name] = true
	return name, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.reserved, name)
	}
}

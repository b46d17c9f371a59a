package rehearsal

import (
	"context"
	"io"
	"sync"

	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/control/appcache"
	"paas/server/deploy"
	"paas/server/deploy/tempcopy"
	"paas/store/command"
)

// Databases observes databases, and opens their copies. *databases.Manager is the implementation.
type Databases interface {
	SizeOf(ctx context.Context, name cluster.AppName) (int64, error)
	ReplaceLogins(ctx context.Context, name cluster.AppName, logins []cluster.Login) error
	TableRows(ctx context.Context, name cluster.AppName, out io.Writer) error
	WatchLocks(ctx context.Context, name cluster.AppName, until io.Reader, out io.Writer) error
}

// Config configures a Manager.
type Config struct {
	Deployer  *deploy.Deployer
	Databases Databases
	Copies    *tempcopy.Maker
	// Spaces returns the file systems of a node, and Connected whether it has a session with this server.
	Spaces    func(cluster.NodeID) []cluster.Space
	Connected func(cluster.NodeID) bool
	// LogWriter returns a writer to the searchable logs.
	LogWriter func(labels []string) *mesh.Lines
}

// Manager runs rehearsals, and removes what they leave. It is safe for concurrent use.
type Manager struct {
	*control.Plane
	config Config
	inUse  sync.Map      // has the cluster.RehearsalRun.ID of each running request
	ended  chan struct{} // capacity 1: an ID has left inUse
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager {
	return &Manager{Plane: p, config: c, ended: make(chan struct{}, 1)}
}

// Part returns the loop that removes rehearsal apps.
func (m *Manager) Part() control.Part {
	return control.Part{Leading: []control.Loop{{Name: "rehearsals", Run: m.removeUnused}}}
}

// use keeps the app of a rehearsal until end is called.
func (m *Manager) use(id string) (end func()) {
	m.inUse.Store(id, true)
	return func() {
		m.inUse.Delete(id)
		wait.Notify(m.ended)
	}
}

// uses reports whether a running request has a rehearsal app.
func (m *Manager) uses(app *cluster.App) bool {
	_, used := m.inUse.Load(app.Rehearsal().ID)
	return used
}

func (m *Manager) removeUnused(ctx context.Context) error {
	apps := appcache.New(func(_ *cluster.State, app *cluster.App) (*cluster.App, bool) {
		return app, app.Rehearsal() != nil && !app.Destroying
	})
	wait.Loop(ctx, func() error {
		st := m.Store.State()
		for app := range apps.Values(st) {
			if m.uses(app) {
				continue
			}
			if _, err := m.Store.Propose(ctx, command.DestroyApp{By: control.Platform(), Name: app.Name}); err != nil {
				return err
			}
		}
		select {
		case <-m.Store.Changed(st.Index()):
		case <-m.ended:
		case <-ctx.Done():
		}
		return nil
	}, func(err error) { m.Log.Warn("failed to remove a rehearsal; will retry", "err", err) })
	return nil
}

package sources

import (
	"context"
	"os"
	"sync"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/deploy/pipeline"
	"paas/server/git"
	"paas/server/git/forge"
)

// maxChecks limits the git processes that list branches at one time.
const maxChecks = 16

// Deployer runs deploys; see deploy.Deployer.
type Deployer interface {
	Deploy(context.Context, *control.Report, pipeline.Request) (*api.DeployResult, error)
	Watch(context.Context, *control.Report, cluster.AppName, cluster.DeploymentID) error
}

// GitHubApp is the cluster's GitHub App; see githubapp.Manager.
type GitHubApp interface {
	Token(ctx context.Context, url string) (cluster.Redacted, error)
	HookSecret() (cluster.Redacted, error)
}

// Config configures a Manager.
type Config struct {
	Deployer Deployer
	Projects Projects
	GitHub   GitHubApp
	// TempDir holds the cache of fetched commits.
	TempDir string
	// Checked is called at once for each webhook delivery or poll of a source, also if the branch has not moved,
	// the source is paused or a deploy is running. It must not block. It may be nil.
	Checked func(cluster.Unit)
}

// Manager follows the sources of all apps and projects, and implements their API services.
type Manager struct {
	*control.Plane
	config Config
	repos  *git.Repositories
	checks chan struct{} // a semaphore
	quota  forge.Quota

	mu       sync.Mutex
	trackers map[string]*tracker // by source ID
	// offered has the deploy keys that users were asked to add, by app or project.
	offered map[cluster.Unit]offeredKey
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager {
	if c.Checked == nil {
		c.Checked = func(cluster.Unit) {}
	}
	return &Manager{Plane: p, config: c, repos: git.New(c.TempDir, os.DevNull, p.Log), checks: make(chan struct{}, maxChecks),
		trackers: map[string]*tracker{}, offered: map[cluster.Unit]offeredKey{}}
}

// Part returns the leader's loop, the metrics and the API service.
func (m *Manager) Part() control.Part {
	return control.Part{
		Leading:    []control.Loop{{Name: "sources", Run: m.run}},
		Metrics:    m.samples,
		Operations: m.operations(),
		API:        func(s *api.Services) { s.Sources, s.ProjectSources, s.Inspections = m, m, m },
	}
}

func newID() string { return identity.NewSecret().Reveal()[:32] }

// tracker holds what the leader knows about a source besides the state.
type tracker struct {
	cache *cache
	// wake asks for a check. It has capacity 1.
	wake chan struct{}

	mu       sync.Mutex
	activity api.SourceActivity
	// hooked is set while webhook deliveries announce the commits.
	hooked bool
}

func (t *tracker) update(change func(*api.SourceActivity)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change(&t.activity)
}

func (t *tracker) snapshot() (_ api.SourceActivity, hooked bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.activity, t.hooked
}

func (m *Manager) trackerOf(id string) *tracker {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.trackers[id] == nil {
		m.trackers[id] = &tracker{cache: m.newCache(id), wake: make(chan struct{}, 1)}
	}
	return m.trackers[id]
}

// forget drops the tracker and the cache of a source.
func (m *Manager) forget(id string) {
	m.removeCache(m.trackerOf(id).cache)
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.trackers, id)
}

func (m *Manager) removeCache(c *cache) {
	if err := control.RemoveTree(c.dir); err != nil {
		m.Log.Warn("failed to remove a source's cache; will retry at the next start", "err", err)
	}
}

// run keeps one follower running for each source.
func (m *Manager) run(ctx context.Context) error {
	var all sync.WaitGroup
	defer all.Wait()
	type worker struct {
		owner *owner // its latest record
		stop  context.CancelFunc
	}
	workers := map[string]*worker{}
	for ctx.Err() == nil {
		st := m.Store.State()
		owners := ownersBySource(st)
		for id, o := range owners {
			w := workers[id]
			if w == nil {
				own, stop := context.WithCancel(ctx)
				w = &worker{o, stop}
				workers[id] = w
				all.Go(func() {
					m.follow(own, id)
					m.forget(id)
				})
			}
			if needsPass(w.owner, o) {
				wait.Notify(m.trackerOf(id).wake)
			}
			w.owner = o
		}
		for id, w := range workers {
			if owners[id] == nil {
				w.stop()
				delete(workers, id)
				all.Go(func() { m.deleteHook(ctx, w.owner) })
			}
		}
		m.awaitSourceChange(ctx, st)
		_ = wait.Sleep(ctx, 50*time.Millisecond) // the loop checks ctx
	}
	return nil
}

// awaitSourceChange waits until a project or an app with a source differs from seen, or ctx ends.
func (m *Manager) awaitSourceChange(ctx context.Context, seen *cluster.State) {
	_ = m.Until(ctx, func(st *cluster.State) (bool, error) { // it fails only when ctx ends
		for app := range cluster.Versions(st.Since(seen).Apps()) {
			if app.Source != nil {
				return true, nil
			}
		}
		changed := st.Since(seen).ProjectsChanged()
		seen = st
		return changed, nil
	})
}

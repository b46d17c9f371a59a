package reviews

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/cluster"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/deploy/pipeline"
	"paas/server/git/forge"
)

// Commits reads the branches and commits of a repository.
type Commits interface {
	// Refs maps full ref names to hashes.
	Refs(ctx context.Context) (map[string]string, error)
	// Fetch fails unless ref has exactly that commit.
	Fetch(ctx context.Context, ref, commit string) error
	Unpack(ctx context.Context, commit, dir string) error
	// UnpackUntrusted gives no credentials to submodules.
	UnpackUntrusted(ctx context.Context, commit, dir string) error
}

// Repository is the source of an app. *sources.Remote is the implementation.
type Repository interface {
	Commits
	// PullRequests returns all open ones, or errors.ErrUnsupported for a plain Git server.
	PullRequests(ctx context.Context) ([]forge.PullRequest, error)
	// AuthorAccess returns the access of a pull request's author to the repository.
	AuthorAccess(ctx context.Context, pr forge.PullRequest) (forge.Access, error)
	// Touches reports whether a pull request changes watched files of the app.
	Touches(ctx context.Context, pr forge.PullRequest) (bool, error)
	PostStatus(ctx context.Context, commit string, s forge.Status) error
}

// Config configures a Manager.
type Config struct {
	// Open returns the source of a project, or of an app that has one. Other apps use their own repository through Checkout.
	Open     func(cluster.Unit) (Repository, error)
	Checkout pipeline.CheckoutFunc
	// Prepare returns the app of a review, with its databases and config.
	Prepare func(ctx context.Context, parent cluster.AppName, r cluster.Review) (*cluster.App, error)
	Deploy  func(ctx context.Context, r *control.Report, j pipeline.Request) (*api.DeployResult, error)
	// Apply applies a commit to the environment of a project's review, which it creates if necessary.
	Apply func(ctx context.Context, parent cluster.ProjectName, r cluster.Review, commit pipeline.Source) error
}

// Manager keeps the review apps of all apps, and the review environments of all projects, in line with their repositories.
// It implements their API services.
type Manager struct {
	*control.Plane
	config Config

	mu       sync.Mutex
	watchers map[cluster.Unit]*watcher // while this server leads; guarded by mu
	verified map[authorship]time.Time  // when the forge confirmed write access; guarded by mu
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager {
	return &Manager{Plane: p, config: c, watchers: map[cluster.Unit]*watcher{}, verified: map[authorship]time.Time{}}
}

// Part returns the leader's loop and the API service.
func (m *Manager) Part() control.Part {
	return control.Part{
		Leading: []control.Loop{{Name: "review apps", Run: m.Run}},
		API:     func(s *api.Services) { s.Reviews, s.ProjectReviews = m, m },
	}
}

// Check makes the leader read a repository soon. It does not block.
func (m *Manager) Check(u cluster.Unit) {
	if w := m.watcher(u); w != nil {
		wait.Notify(w.check)
	}
}

func (m *Manager) watcher(u cluster.Unit) *watcher {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.watchers[u]
}

// Run keeps one watcher running for each app and project with reviews, until ctx ends.
func (m *Manager) Run(ctx context.Context) error {
	var g errgroup.Group
	var seen *cluster.State
	defer func() {
		m.adjust(ctx, &g, new(cluster.State).Since(seen))
		_ = g.Wait() // watchers return no errors
	}()
	for {
		st := m.Store.State()
		m.adjust(ctx, &g, st.Since(seen))
		seen = st
		if m.AwaitChange(ctx, st, time.Hour) != nil {
			return nil
		}
	}
}

// adjust starts and stops watchers to match the newer state of d, and wakes those whose app has changed.
func (m *Manager) adjust(ctx context.Context, g *errgroup.Group, d cluster.Diff) {
	changed := map[cluster.Unit]bool{}
	for app := range cluster.Versions(d.Apps()) {
		changed[cluster.Unit{App: app.Name}] = true
		if app.Child != nil {
			changed[cluster.Unit{App: app.Child.Parent}] = true
		}
	}
	for r := range cluster.Versions(d.Repositories()) {
		changed[cluster.Unit{App: r.App}] = true
	}
	for p := range cluster.Versions(d.Projects()) {
		changed[cluster.Unit{Project: p.Root()}] = true
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for u := range changed {
		p, w := parentOf(d.New, u), m.watchers[u]
		if w != nil && (p.Reviews == nil || p.app.Born() != w.born) {
			w.stop()
			delete(m.watchers, u)
			w = nil
		}
		if p.Reviews == nil {
			continue
		}
		if w == nil {
			w = newWatcher(m, p)
			running, stop := context.WithCancel(control.AsPlatform(ctx))
			w.stop, m.watchers[u] = stop, w
			g.Go(func() error { w.run(running); return nil })
		}
		w.notice(d.New, p)
	}
}

// repository returns the source of p, or an app's own repository if it has none.
func (m *Manager) repository(p *parent) (Repository, error) {
	if p.Source != nil || p.app == nil {
		return m.config.Open(p.Unit)
	}
	return ownRepository{m, p.app}, nil
}

// ownRepository is the repository that receives an app's pushes. It has branches only.
type ownRepository struct {
	m   *Manager
	app *cluster.App
}

func (o ownRepository) Refs(context.Context) (map[string]string, error) {
	refs := map[string]string{}
	if repo := o.m.Store.State().Repository(o.app.Name); repo != nil {
		for _, ref := range repo.Refs {
			refs[ref.Name] = ref.Hash
		}
	}
	return refs, nil
}

func (o ownRepository) Unpack(ctx context.Context, commit, dir string) error {
	return o.m.config.Checkout(ctx, o.app, commit, dir)
}

func (ownRepository) UnpackUntrusted(context.Context, string, string) error {
	return errors.ErrUnsupported
}

func (ownRepository) PullRequests(context.Context) ([]forge.PullRequest, error) {
	return nil, errors.ErrUnsupported
}

func (ownRepository) AuthorAccess(context.Context, forge.PullRequest) (forge.Access, error) {
	return forge.AccessUnknown, errors.ErrUnsupported
}

func (ownRepository) Fetch(context.Context, string, string) error { return nil }

func (ownRepository) Touches(context.Context, forge.PullRequest) (bool, error) { return true, nil }

func (ownRepository) PostStatus(context.Context, string, forge.Status) error { return nil }

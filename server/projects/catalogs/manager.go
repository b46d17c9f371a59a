package catalogs

import (
	"context"
	"errors"
	"sync"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/internal/wait"
	"paas/project/catalog"
	"paas/server/control"
)

const (
	// firstFetchWait is how long after the start of a fetch requests wait for it. Clients give up after 30 s.
	firstFetchWait = 20 * time.Second
	// firstRetry and lastRetry are the shortest and the longest delay after a failed fetch.
	firstRetry, lastRetry = 5 * time.Second, 5 * time.Minute
)

// Repositories reads the repositories of catalogs; see sources.Manager.
type Repositories interface {
	CatalogHead(context.Context, *cluster.Catalog) (commit string, err error)
	ReadCatalog(_ context.Context, _ *cluster.Catalog, choose func(sizes map[string]int64) ([]string, error)) (map[string][]byte, error)
}

// Config configures a Manager.
type Config struct{ Repositories Repositories }

// Manager implements api.CatalogService.
type Manager struct {
	*control.Plane
	config  Config
	builtIn func() []api.Template

	mu      sync.Mutex
	entries map[pin]*entry
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane, c Config) *Manager {
	return &Manager{Plane: p, config: c, builtIn: sync.OnceValue(catalog.BuiltIn), entries: map[pin]*entry{}}
}

// Part returns the leader's loop and the API service.
func (m *Manager) Part() control.Part {
	return control.Part{Leading: []control.Loop{{Name: "catalogs", Run: m.run}}, API: func(s *api.Services) { s.Catalogs = m }}
}

// pin identifies the content of a catalog.
type pin struct {
	name        cluster.CatalogName
	url, commit string
}

func pinOf(c *cluster.Catalog) pin { return pin{c.Name, c.URL, c.Commit} }

// entry is what this server has of a commit. Manager.mu guards its fields.
type entry struct {
	content *catalog.Catalog
	// err is the failure of the last fetch. settled is closed once content or err has been set.
	err     error
	settled chan struct{}
	since   time.Time
	// holds counts the requests that are about to put the commit into the state.
	holds int
}

// entryOf requires m.mu.
func (m *Manager) entryOf(p pin) *entry {
	if m.entries[p] == nil {
		m.entries[p] = &entry{settled: make(chan struct{}), since: time.Now()}
	}
	return m.entries[p]
}

// settle records the result of a fetch. A failure does not replace content.
func (e *entry) settle(content *catalog.Catalog, err error) {
	if e.content == nil && e.err == nil {
		close(e.settled)
	}
	if e.content == nil {
		e.content, e.err = content, err
	}
}

func (m *Manager) cached(c *cluster.Catalog) *catalog.Catalog {
	m.mu.Lock()
	defer m.mu.Unlock()
	if e := m.entries[pinOf(c)]; e != nil {
		return e.content
	}
	return nil
}

// hold stores content, and keeps it until release even if the state does not name it.
func (m *Manager) hold(c *cluster.Catalog, content *catalog.Catalog) (release func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e := m.entryOf(pinOf(c))
	e.settle(content, nil)
	e.holds++
	return func() {
		m.mu.Lock()
		e.holds--
		m.mu.Unlock()
		m.prune()
	}
}

// prune drops the commits that no catalog has.
func (m *Manager) prune() {
	m.mu.Lock()
	defer m.mu.Unlock()
	st := m.Store.State()
	for p, e := range m.entries {
		if c, err := st.Catalog(p.name); e.holds == 0 && (err != nil || pinOf(c) != p) {
			delete(m.entries, p)
		}
	}
}

// fetch returns the templates of a catalog's commit.
func (m *Manager) fetch(ctx context.Context, c *cluster.Catalog) (*catalog.Catalog, error) {
	if content := m.cached(c); content != nil {
		return content, nil
	}
	var index *catalog.Index
	files, err := m.config.Repositories.ReadCatalog(ctx, c, func(sizes map[string]int64) (_ []string, err error) {
		if index, err = catalog.Scan(sizes); err != nil {
			return nil, err
		}
		return index.Paths(), nil
	})
	if err != nil {
		return nil, err
	}
	return index.Read(ctx, c.Name, files)
}

// run fetches the commit of each catalog that this server lacks.
func (m *Manager) run(ctx context.Context) error {
	var all sync.WaitGroup
	defer all.Wait()
	workers := map[pin]context.CancelFunc{}
	for ctx.Err() == nil {
		pinned := pinsOf(m.Store.State())
		for p, c := range pinned {
			if workers[p] == nil {
				own, stop := context.WithCancel(ctx)
				workers[p] = stop
				all.Go(func() { m.restore(own, c) })
			}
		}
		for p, stop := range workers {
			if pinned[p] == nil {
				stop()
				delete(workers, p)
			}
		}
		m.prune()
		_ = m.Until(ctx, func(st *cluster.State) (bool, error) { // it fails only when ctx ends
			n := 0
			for c := range st.Catalogs() {
				n++
				if pinned[pinOf(c)] == nil {
					return true, nil
				}
			}
			return n != len(pinned), nil
		})
	}
	return nil
}

func pinsOf(st *cluster.State) map[pin]*cluster.Catalog {
	all := map[pin]*cluster.Catalog{}
	for c := range st.Catalogs() {
		all[pinOf(c)] = c
	}
	return all
}

// restore fetches a catalog's commit until that succeeds.
func (m *Manager) restore(ctx context.Context, c *cluster.Catalog) {
	for backoff := (wait.Backoff{First: firstRetry, Limit: lastRetry}); ; {
		content, err := m.fetch(ctx, c)
		if ctx.Err() != nil {
			return
		}
		m.mu.Lock()
		m.entryOf(pinOf(c)).settle(content, err)
		m.mu.Unlock()
		if err == nil {
			return
		}
		m.Log.Warn("failed to fetch a catalog; will retry", "catalog", c.Name, "err", err)
		if wait.Sleep(ctx, backoff.Next()) != nil {
			return
		}
	}
}

// contentOf returns the templates of a catalog. It waits for a new leader's first fetch, but not beyond deadline.
func (m *Manager) contentOf(ctx context.Context, c *cluster.Catalog, deadline time.Time) (*catalog.Catalog, *cluster.Error) {
	m.mu.Lock()
	e := m.entryOf(pinOf(c))
	m.mu.Unlock()
	if !rest.Stale(ctx) { // only a leader fetches
		timer := time.NewTimer(min(time.Until(deadline), firstFetchWait-time.Since(e.since)))
		defer timer.Stop()
		select {
		case <-e.settled:
		case <-timer.C:
		case <-ctx.Done():
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if e.content != nil {
		return e.content, nil
	}
	unavailable := cluster.Conflict("catalog_unavailable", "catalog %s is not available", c.Name)
	if e.err == nil {
		return nil, unavailable.Because("the leader has not finished fetching it").WithHint("try again in a minute")
	}
	reason := e.err.Error()
	if cause, ok := errors.AsType[*cluster.Error](e.err); ok && cause.Reason != "" {
		reason = cause.Message + ": " + cause.Reason
	}
	return nil, unavailable.Because("%s", reason).
		WithFix("the leader keeps trying; if the commit is gone, fetch the newest", "paas templates update %s", c.Name)
}

package children

import (
	"context"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/server/control"
	"paas/server/deploy/datarefs"
	"paas/server/deploy/tempcopy"
	"paas/store/command"
)

// Databases returns the URLs of databases. *databases.Manager is the implementation.
type Databases interface {
	LinkVariables(ctx context.Context, l cluster.Link) (map[string]cluster.Redacted, error)
}

// Manager creates child apps. It is safe for concurrent use.
type Manager struct {
	*control.Plane
	databases Databases
	copies    *tempcopy.Maker
}

// New returns a Manager.
func New(p *control.Plane, databases Databases, copies *tempcopy.Maker) *Manager {
	return &Manager{Plane: p, databases: databases, copies: copies}
}

// TestApp is a deploy.TestAppFunc. The app gets no variable or link of its parent.
func (m *Manager) TestApp(ctx context.Context, parent *cluster.App, build cluster.BuildID, services []string) (*cluster.App, error) {
	ctx = control.AsPlatform(ctx)
	wanted, err := testDatabases(m.Store.State(), parent, services)
	if err == nil {
		err = m.place(ctx, "the tests", wanted)
	}
	if err != nil {
		return nil, err
	}
	app, err := m.copies.CreateApp(ctx, "test", cluster.Child{Parent: parent.Name, Build: build})
	if err != nil {
		return nil, err
	}
	s := setup{config: map[string]cluster.Redacted{}}
	if err := m.addDatabases(ctx, &s, app, wanted); err != nil {
		return nil, err
	}
	return m.configure(ctx, app, s)
}

// setup collects the links and variables of a child.
type setup struct {
	command.ChildSetup
	config map[string]cluster.Redacted
	// inherited has the variables of the parent. They still refer to its databases.
	inherited datarefs.Values
	// restored is set if a new database had a backup.
	restored bool
}

// addDatabases starts the missing databases of a child at the same time, and adds them all to s.
func (m *Manager) addDatabases(ctx context.Context, s *setup, app *cluster.App, wanted []*database) error {
	links, urls := make([]cluster.Link, len(wanted)), make([]map[string]cluster.Redacted, len(wanted))
	restored := make([]bool, len(wanted))
	g, ctx := errgroup.WithContext(ctx)
	for i, d := range wanted {
		g.Go(func() (err error) {
			links[i] = d.link
			links[i].Pool, links[i].Retired = false, false
			if links[i].To, restored[i], err = m.ensureDatabase(ctx, app, d); err == nil {
				urls[i], err = m.databases.LinkVariables(ctx, links[i])
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	for _, variables := range urls {
		maps.Copy(s.config, variables)
		maps.DeleteFunc(s.inherited, func(key string, _ datarefs.Value) bool { return variables[key] != "" })
	}
	s.Links, s.restored = append(s.Links, links...), slices.Contains(restored, true)
	return nil
}

// configure stores s in a child, and returns its new record.
func (m *Manager) configure(ctx context.Context, app *cluster.App, s setup) (*cluster.App, error) {
	linked := *app
	linked.Links = s.Links
	refs, err := datarefs.NewResolver(m.Plane, m.Store.State(), &linked)
	if err != nil {
		return nil, err
	}
	for _, l := range s.Links {
		maps.Copy(s.inherited, refs.Move(s.inherited, l.Host, l.Host))
	}
	values := datarefs.Literals(s.config)
	maps.Copy(values, s.inherited)
	sealed, err := refs.Seal(values)
	if err != nil {
		return nil, err
	}
	change := command.ConfigureChild{By: m.By(ctx), App: app.Name, Set: sealed, Setup: &s.ChildSetup, Seeded: s.restored}
	if _, err := m.Store.Propose(ctx, change); err != nil {
		return nil, err
	}
	return m.Store.State().App(app.Name)
}

// destroyUnlinked destroys the databases of a child that it has no link to: those of an interrupted attempt, and those
// that the parent no longer uses.
func (m *Manager) destroyUnlinked(ctx context.Context, app *cluster.App) error {
	for _, child := range m.Store.State().Children(app.Name) {
		if child.Service != nil && !slices.ContainsFunc(app.Links, func(l cluster.Link) bool { return l.To == child.Name }) {
			if _, err := m.Store.Propose(ctx, command.DestroyApp{By: m.By(ctx), Name: child.Name}); err != nil {
				return err
			}
		}
	}
	return nil
}

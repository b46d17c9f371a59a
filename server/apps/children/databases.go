package children

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"paas/cluster"
	"paas/scheduler"
	"paas/server/deploy/datarefs"
	"paas/server/deploy/tempcopy"
	"paas/services"
)

// database describes a temporary database.
type database struct {
	// link is the child's link to it, without To. It has the host and variables of the parent's link.
	link cluster.Link
	tempcopy.Copy
}

// newDatabase describes an empty database with the smallest plan. l.To is "" if the parent has none of this kind.
func newDatabase(l cluster.Link, s cluster.Service) *database {
	return &database{l, tempcopy.Copy{Of: l.To, Service: &s, Plan: services.SmallestPlan(s.Kind)}}
}

// linkedDatabases returns one database for each that an app is linked to. A child is not part of the app's project,
// so links that only the project made do not count, unless an inherited variable refers to them.
func linkedDatabases(st *cluster.State, app *cluster.App, inherited datarefs.Values) []*database {
	var all []*database
	for _, l := range app.Links {
		if to, err := st.App(l.To); err == nil && to.Service != nil && (!app.ProjectLink(l, to) || inherited.Uses(l.Host)) {
			all = append(all, newDatabase(l, *to.Service))
		}
	}
	return all
}

// testDatabases returns the databases for the services of [test]. A kind stands for all linked databases of that kind,
// or else for one with its usual variable.
func testDatabases(st *cluster.State, app *cluster.App, names []string) ([]*database, error) {
	linked := linkedDatabases(st, app, nil)
	if names == nil {
		return linked, nil
	}
	var all []*database
	for _, name := range names {
		kind, version, _ := strings.Cut(name, ":")
		recipe, err := services.Find(kind)
		if err != nil {
			return nil, cluster.Invalid("service_kind", "unknown database kind %.40q in the services of [test]", kind).
				WithHint("use one of: " + strings.Join(services.Kinds(), ", "))
		}
		service, err := recipe.Service(version)
		if err != nil {
			return nil, err
		}
		found := slices.DeleteFunc(slices.Clone(linked), func(d *database) bool { return d.Service.Kind != kind })
		if len(found) == 0 {
			host := cluster.AppName(kind).PrivateHost()
			found = []*database{newDatabase(cluster.Link{Host: host, Variable: recipe.Variable}, service)}
		}
		for _, d := range found {
			d = newDatabase(d.link, *d.Service) // a kind may be named twice
			d.Service.Version = cmp.Or(version, d.Service.Version)
			if i := slices.IndexFunc(all, func(x *database) bool { return x.link.Variable == d.link.Variable }); i >= 0 && d.link.Variable != "" {
				return nil, cluster.Invalid("service_kind", "%s and %s both need the variable %s", all[i].Service, d.Service, d.link.Variable).
					WithHint("remove one of them from the services of [test]")
			}
			d.link.Number = len(all)
			all = append(all, d)
		}
	}
	return all, nil
}

// place checks that new databases fit, and chooses the nodes of those with data.
func (m *Manager) place(ctx context.Context, purpose string, all []*database) error {
	var copies []*tempcopy.Copy
	var needs []scheduler.Need
	for _, d := range all {
		copies, needs = append(copies, &d.Copy), append(needs, m.copies.Need(ctx, &d.Copy))
	}
	return m.copies.Place(purpose, copies, needs)
}

// existing returns the database that a child has for d already, or "".
func (d *database) existing(st *cluster.State, child *cluster.App) cluster.AppName {
	if l, linked := linkAt(child, d.link.Host); linked {
		if to, err := st.App(l.To); err == nil && !to.Destroying && to.Service != nil && to.Service.Kind == d.Service.Kind {
			return l.To
		}
	}
	return ""
}

// ensureDatabase returns the name of a child's running database, and whether it was restored just now.
func (m *Manager) ensureDatabase(ctx context.Context, child *cluster.App, d *database) (name cluster.AppName, restored bool, err error) {
	if name := d.existing(m.Store.State(), child); name != "" {
		return name, false, nil
	}
	return m.copies.Create(ctx, &d.Copy, tempcopy.Owner{App: child.Name, Host: d.link.Host}, nil)
}

func linkAt(app *cluster.App, host cluster.Hostname) (cluster.Link, bool) {
	if i := slices.IndexFunc(app.Links, func(l cluster.Link) bool { return l.Host == host }); i >= 0 {
		return app.Links[i], true
	}
	return cluster.Link{}, false
}

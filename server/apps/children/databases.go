package children

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/deploy/datarefs"
	"paas/services"
)

// database describes a temporary database.
type database struct {
	// link is the child's link to it, without To. It has the host and variables of the parent's link.
	link    cluster.Link
	service cluster.Service
	// original is the parent's database, or "" if the parent has none of this kind.
	original cluster.AppName
}

// linkedDatabases returns one database for each that an app is linked to. A child is not part of the app's project,
// so links that only the project made do not count, unless an inherited variable refers to them.
func linkedDatabases(st *cluster.State, app *cluster.App, inherited datarefs.Values) []database {
	var all []database
	for _, l := range app.Links {
		if to, err := st.App(l.To); err == nil && to.Service != nil && (!app.ProjectLink(l, to) || inherited.Uses(l.Host)) {
			all = append(all, database{link: l, service: *to.Service, original: l.To})
		}
	}
	return all
}

// testDatabases returns the databases for the services of [test]. A kind stands for all linked databases of that kind,
// or else for one with its usual variable.
func testDatabases(st *cluster.State, app *cluster.App, names []string) ([]database, error) {
	linked := linkedDatabases(st, app, nil)
	if names == nil {
		return linked, nil
	}
	var all []database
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
		found := slices.DeleteFunc(slices.Clone(linked), func(d database) bool { return d.service.Kind != kind })
		if len(found) == 0 {
			host := cluster.AppName(kind).PrivateHost()
			found = []database{{link: cluster.Link{Host: host, Variable: recipe.Variable}, service: service}}
		}
		for _, d := range found {
			d.service.Version = cmp.Or(version, d.service.Version)
			if i := slices.IndexFunc(all, func(x database) bool { return x.link.Variable == d.link.Variable }); i >= 0 && d.link.Variable != "" {
				return nil, cluster.Invalid("service_kind", "%s and %s both need the variable %s", all[i].service, d.service, d.link.Variable).
					WithHint("remove one of them from the services of [test]")
			}
			d.link.Number = len(all)
			all = append(all, d)
		}
	}
	return all, nil
}

// ensureDatabase returns the name of a child's running database. With copyData, a new one is restored from the backups
// of the original, if there are any.
func (m *Manager) ensureDatabase(
	ctx context.Context, child *cluster.App, d database, copyData bool,
) (name cluster.AppName, restored bool, err error) {
	st := m.Store.State()
	if l, linked := linkAt(child, d.link.Host); linked {
		if to, err := st.App(l.To); err == nil && !to.Destroying && to.Service != nil && to.Service.Kind == d.service.Kind {
			return l.To, false, nil
		}
	}
	in := api.CreateService{Parent: child.Name, Kind: d.service.Kind, Version: d.service.Version,
		Plan: services.SmallestPlan(d.service.Kind), Cache: d.service.Cache, Extensions: d.service.Extensions}
	if copyData && st.ArchiveOf(d.original, d.service.Volume()) != nil {
		in.From = d.original
	}
	var release func()
	in.Name, release = m.reserveName(child.Name, strings.TrimSuffix(string(d.link.Host), ".internal"))
	defer release()
	_, err = m.databases.CreateService(ctx, in, nil)
	return in.Name, in.From != "", err
}

func linkAt(app *cluster.App, host cluster.Hostname) (cluster.Link, bool) {
	if i := slices.IndexFunc(app.Links, func(l cluster.Link) bool { return l.Host == host }); i >= 0 {
		return app.Links[i], true
	}
	return cluster.Link{}, false
}

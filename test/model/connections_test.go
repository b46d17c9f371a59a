//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
)

// connection is what a program makes of one URL, or of separate variables for the parts of one.
type connection struct{ variable, host, user, password string }

// outsideVariable belongs to a second link. All other connections of a replica are meant for one database.
const outsideVariable = "OUTSIDE_URL"

func connectionsOf(replica mesh.Assignment) (all []connection) {
	for _, key := range slices.Sorted(maps.Keys(replica.Env)) {
		value := replica.Env[key].Reveal()
		if prefix, found := strings.CutSuffix(key, "DB_HOST"); found {
			user := cmp.Or(replica.Env[prefix+"DB_USERNAME"], replica.Env[prefix+"DB_USER"])
			all = append(all, connection{key, value, user.Reveal(), replica.Env[prefix+"DB_PASSWORD"].Reveal()})
		} else if key == "PGHOST" {
			all = append(all, connection{key, value, replica.Env["PGUSER"].Reveal(), replica.Env["PGPASSWORD"].Reveal()})
		} else if u, err := url.Parse(value); err == nil && u.User != nil {
			password, _ := u.User.Password()
			all = append(all, connection{key, u.Hostname(), u.User.Username(), password})
		}
	}
	return all
}

// resolve returns the app that a replica reaches at a host name, or "".
func resolve(replica mesh.Assignment, host string) cluster.AppName {
	for _, l := range replica.Links {
		if string(l.Host) == host || slices.Contains(l.Aliases, host) {
			return l.To
		}
	}
	return ""
}

// logIn returns the database that accepts a connection of a replica.
func (m *model) logIn(replica mesh.Assignment, c connection) (cluster.AppName, error) {
	db := resolve(replica, c.host)
	v, err := m.mounted(db)
	if db == "" || err != nil {
		return "", fmt.Errorf("%s of %s leads to %q, which it cannot reach", c.variable, replica.App, c.host)
	}
	if c.password != "" && !slices.Contains(m.programs.LoginsOf(v.ID), cmp.Or(c.user, "default")+" "+c.password) {
		return db, fmt.Errorf("%s refuses the login of %q in %s of %s", db, c.user, c.variable, replica.App)
	}
	return db, nil
}

// observeConnections follows the variables of each replica to the data. Each login must work, and the same URL must mean the
// same data in all apps, unless the database names its successor.
func (m *model) observeConnections() error {
	var errs []error
	st, meanings := m.state(), map[string]cluster.AppName{}
	for app := range st.Apps() {
		for _, replica := range m.replicas(app.Name) {
			used := map[string]cluster.AppName{}
			for _, c := range connectionsOf(replica) {
				db, err := m.logIn(replica, c)
				used[c.variable] = db
				if db == "" && m.warnsOf(app.Name, c.variable) { // an unlink keeps the variables of users
					continue
				}
				other := meanings[c.host+c.password]
				if err == nil && other != "" && other != db && !m.warnsOf(db, string(other)) && !m.warnsOf(other, string(db)) {
					err = fmt.Errorf("the URL of %s leads to %s, but in %s of %s to %s", c.host, other, c.variable, app.Name, db)
				}
				errs, meanings[c.host+c.password] = append(errs, err), db
			}
			errs = append(errs, checkShownLinks(m.views[m.label(app.Name)].app, used), m.observeDatabase(app, used))
		}
	}
	return errors.Join(errs...)
}

// observeDatabase records the database of an app's link, and requires that its other variables lead there too. Those that
// have outlived a link need not follow the next one, which replaces nothing.
func (m *model) observeDatabase(app *cluster.App, used map[string]cluster.AppName) (err error) {
	label, linked := m.label(app.Name), cmp.Or(used["DATABASE_URL"], used["REDIS_URL"])
	for variable, db := range used {
		switch key := label + " " + variable; {
		case variable == outsideVariable:
		case linked == "" || db == linked:
			m.outlived[key] = linked == ""
		case db != "" && !m.outlived[key]:
			err = fmt.Errorf("%s uses %s, but its %s leads to %s", app.Name, linked, variable, db)
		}
	}
	if linked != "" {
		delete(m.unlinked, label)
	}
	if !m.state().Temporary(app) {
		m.facts[label+" database in use"], m.facts[label+" database outside"] = m.label(linked), m.label(used[outsideVariable])
	}
	return err
}

// inheritOutlived expects that the variables that have outlived a link of an app have also outlived that of its clone.
func (m *model) inheritOutlived(clone, source string) {
	for key, outlived := range maps.Clone(m.outlived) {
		if variable, found := strings.CutPrefix(key, source+" "); found {
			m.outlived[clone+" "+variable] = outlived
		}
	}
}

func checkShownLinks(app *api.AppInfo, used map[string]cluster.AppName) error {
	for _, variable := range []string{"REDIS_URL", "DATABASE_URL"} {
		var shown cluster.AppName
		if i := slices.IndexFunc(app.Links, func(l cluster.Link) bool { return l.Variable == variable }); i >= 0 {
			shown = app.Links[i].To
		}
		if shown != used[variable] {
			return fmt.Errorf("the links of %s show %q, but its replica uses %q", app.Name, shown, used[variable])
		}
	}
	return nil
}

// warnsOf reports whether "paas status" of an app has a warning with a text.
func (m *model) warnsOf(app cluster.AppName, text string) bool {
	info, err := m.client().App(m.ctx(), app)
	return err == nil && strings.Contains(fmt.Sprint(info.Warnings), text)
}

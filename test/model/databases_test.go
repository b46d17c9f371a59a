//go:build slow

package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// outsideDatabase returns a database that is in no project, of the kind that the step's place uses. It creates the first.
func (m *model) outsideDatabase(name cluster.AppName) (cluster.AppName, error) {
	if app := m.state().LookupApp(cmp.Or(m.state().CurrentName(name), name)); app != nil {
		return app.Name, nil
	}
	in := api.CreateService{Kind: m.step.place.databaseKind(), Name: name, Plan: "tiny", Reuse: m.state().HasData(name)}
	return name, m.prepare(func() error { return servertest.ErrorOf(m.client().CreateService(m.ctx(), in, nil)) })
}

// anyDatabase chooses among the databases of all projects and environments that suit the step's place. 0 is one outside them.
func (m *model) anyDatabase(n int) (cluster.AppName, error) {
	st, kind, all := m.state(), m.step.place.databaseKind(), []cluster.AppName{""}
	for app := range st.Apps() {
		if app.Service != nil && app.Service.Kind == kind && !st.Temporary(app) && app.Name != fileDatabase {
			all = append(all, app.Name)
		}
	}
	if db := servertest.Pick(all, n); db != "" {
		return db, nil
	}
	return m.outsideDatabase(map[string]cluster.AppName{"valkey": "db", "postgres": "pg"}[kind])
}

// databaseOf returns the database of an app. It links one if there is none.
func (m *model) databaseOf(app cluster.AppName) (cluster.AppName, error) {
	for _, l := range m.views[m.label(app)].app.Links {
		if l.Variable == "REDIS_URL" || l.Variable == "DATABASE_URL" {
			return l.To, nil
		}
	}
	db, err := m.anyDatabase(m.step.n)
	if err != nil {
		return "", err
	}
	return db, m.prepare(func() error { m.ask(app, "database", toCross); return m.linkTo(app, db) })
}

// askFirstDatabase lets an app get a database where it has none.
func (m *model) askFirstDatabase(app cluster.AppName) {
	for _, subject := range []string{"database in use", "database outside"} {
		if m.facts[m.label(app)+" "+subject] == "" {
			m.ask(app, subject)
		}
	}
}

func (m *model) linkRequest(to cluster.AppName) api.CreateLink {
	m.title += " to " + string(to)
	if m.state().LookupApp(to).Service.Kind == "postgres" {
		return api.CreateLink{To: to, Variable: "DATABASE_URL", Replace: true}
	}
	return api.CreateLink{To: to, Variable: "REDIS_URL", Replace: true}
}

func (m *model) linkTo(app, to cluster.AppName) error {
	return servertest.ErrorOf(m.client().Link(m.ctx(), app, m.linkRequest(to)))
}

// link replaces the database of an app. With Postgres, it may ask for an additional database.
func (m *model) link(app cluster.AppName, n int) error {
	db, err := m.anyDatabase(n)
	if err != nil {
		return err
	}
	m.ask(app, "database", toCross)
	in := m.linkRequest(db)
	if in.Variable == "DATABASE_URL" && n%5 > 2 {
		in.Databases = []string{"queue"}
	}
	return m.previewed(app, api.PreviewRequest{Link: &in}, func() error { return servertest.ErrorOf(m.client().Link(m.ctx(), app, in)) })
}

// crashNextRelease lets the replicas of an app's next release crash, until the result is called.
func (m *model) crashNextRelease(app cluster.AppName) (end func()) {
	crash := func(releases ...string) {
		for _, h := range m.servers {
			h.Agent.Mu.Lock()
			h.Agent.Crashing = releases
			h.Agent.Mu.Unlock()
		}
	}
	crash(fmt.Sprintf("%s %s", app, m.state().LookupApp(app).Latest+1))
	return func() { crash() }
}

// linkAndCrash replaces the database of an app in a release that fails.
func (m *model) linkAndCrash(app cluster.AppName, n int) error {
	db, err := m.anyDatabase(n)
	if err != nil {
		return err
	}
	m.ask(app, toCross)
	defer m.crashNextRelease(app)()
	return cmp.Or(m.linkTo(app, db), m.settle())
}

// unlink removes any link to a database, also one whose variable another link has taken over.
func (m *model) unlink(app cluster.AppName, n int) error {
	st := m.state()
	links := slices.DeleteFunc(slices.Clone(st.LookupApp(app).Links), func(l cluster.Link) bool { return st.LookupApp(l.To).Service == nil })
	db := cmp.Or(servertest.Pick(links, n).To, "db")
	m.title += " from " + string(db)
	for _, subject := range []string{"database in use", "database outside"} {
		if m.facts[m.label(app)+" "+subject] == m.label(db) {
			m.ask(app, subject)
		}
	}
	err := m.previewed(app, api.PreviewRequest{Unlink: db}, func() error { return servertest.ErrorOf(m.client().Unlink(m.ctx(), app, db)) })
	if err == nil && m.facts[m.label(app)+" database in use"] == m.label(db) {
		m.unlinked[m.label(app)] = true
	}
	return err
}

// copyURL sets a variable to the URL that "paas databases info" shows.
func (m *model) copyURL(app cluster.AppName, _ int) error {
	db, err := m.databaseOf(app)
	if err != nil {
		return err
	}
	shown, err := m.leader().Client.ServiceURL(m.ctx(), db)
	m.checked = m.state()
	if err != nil {
		return err
	}
	return m.set(app, "DIRECT_URL", shown.URL)
}

// refer sets variables to the parts of a link.
func (m *model) refer(app cluster.AppName, n int) error {
	db, err := m.databaseOf(app)
	if err != nil {
		return err
	}
	text := servertest.Pick([]string{"OWN_URL=${%[1]s.direct_url}", "OWN_DB_HOST=${%[1]s.host} OWN_DB_USER=${%[1]s.user} OWN_DB_PASSWORD=${%[1]s.password}"}, n)
	in := servertest.Assignments(strings.Fields(fmt.Sprintf(text, db))...)
	in.Templates = slices.Sorted(maps.Keys(in.Set))
	return m.changeConfig(app, in)
}

// rotate requires that the output names exactly the apps that get a release.
func (m *model) rotate(db cluster.AppName, _ int) error {
	before, output := m.state(), &servertest.Progress{}
	if _, err := m.client().RotatePassword(m.ctx(), db, output.Add); err != nil {
		return err
	}
	for _, app := range before.LinkedTo(db) {
		released := m.state().LookupApp(app).Latest > before.LookupApp(app).Latest
		if strings.Contains(output.String(), "Updating "+string(app)+" ") != released {
			return fmt.Errorf("%s has a new release: %t, but the output is:\n%s", app, released, output)
		}
	}
	return nil
}

func (m *model) restoreAndLink(app cluster.AppName, _ int) error {
	from, err := m.databaseOf(app)
	if err != nil {
		return err
	}
	to := cluster.AppName(fmt.Sprint("restored-", m.next()))
	_, good, at, err := m.backUpAndDamage(from)
	if err == nil {
		_, err = m.client().CreateService(m.ctx(), api.CreateService{From: from, Name: to, To: at}, nil)
	}
	if err != nil {
		return err
	}
	m.checkpoint()
	m.ask(app, "database", toCross)
	return cmp.Or(m.wantOperator(m.label(from)), m.wantContent(to, good), m.wantSameTuning(from, to), m.linkTo(app, to))
}

// resetDatabase empties a database as a repeated import does, and then brings its data back as a failed one does.
func (m *model) resetDatabase(app cluster.AppName, _ int) error {
	v, err := m.mounted(app)
	if err != nil {
		return err
	}
	data := m.write(v)
	m.ask(app, "volume")
	if _, err := m.client().CopyVolume(m.ctx(), app, v.Name, api.CopyVolume{Action: api.CopyRestore, InPlace: true, Empty: true}, nil); err != nil {
		return err
	}
	if now, err := m.mounted(app); err != nil || now.ID == v.ID || m.diskOf(now).Read(now.ID) == data {
		return fmt.Errorf("%s still has its data; %v", app, err)
	}
	undo := api.CopyVolume{Action: api.CopyRestore, InPlace: true, From: m.state().VolumeByID(app, v.ID).Name}
	return cmp.Or(servertest.ErrorOf(m.client().CopyVolume(m.ctx(), app, v.Name, undo, nil)), m.wantContent(app, data))
}

// hasLog reports whether a database can be restored to any moment, and not only to that of a backup.
func (m *model) hasLog(db cluster.AppName) bool {
	return m.state().LookupApp(db).Service.Kind == "postgres"
}

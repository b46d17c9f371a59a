//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/server/git/forge/forgetest"
	"paas/server/servertest"
)

// modelProject is what users have made of a project or an environment. It ends when that is destroyed.
type modelProject struct {
	// file was last applied, and pushed last committed to repository.
	file, pushed modelFile
	repository   *forgetest.Project
	protected    bool
	// shared has all values that its shared variable has had.
	shared []string
}

func (m *model) project(name cluster.ProjectName) *modelProject {
	if m.projects[name] == nil {
		m.projects[name] = &modelProject{}
	}
	return m.projects[name]
}

func projectOf(app *cluster.App) cluster.ProjectName {
	return cmp.Or(app.Project, &cluster.ProjectMember{}).Name
}

func serviceOf(app *cluster.App) string { return cmp.Or(app.Project, &cluster.ProjectMember{}).Service }

// isProtected takes the label of an app or the ID of a volume.
func (m *model) isProtected(part string) bool { return m.homes[part] != nil && m.homes[part].protected }

// protect protects the step's project, or ends its protection.
func (m *model) protect(cluster.AppName, int) error {
	name := m.step.place.project()
	p := m.project(name)
	_, err := m.client().UpdateProject(m.ctx(), name, api.UpdateProject{Protected: new(!p.protected)})
	m.frozen = true
	if err == nil {
		p.protected = !p.protected
	}
	return err
}

// renameProject changes the display name, and so no fact.
func (m *model) renameProject(_ cluster.AppName, n int) error {
	m.frozen = true
	return servertest.ErrorOf(m.client().UpdateProject(m.ctx(), m.step.place.project(), api.UpdateProject{Title: new(fmt.Sprint("Shop ", n%3))}))
}

// adopt adds the single app near the step's place to the project, or takes it out again.
func (m *model) adopt(cluster.AppName, int) error {
	root := m.step.place.root()
	_, missing := m.populate(placesAround(root)[0])
	app, err := m.populate(placesAround(root)[4])
	if err = cmp.Or(missing, err); err != nil {
		return err
	}
	in := api.UpdateProject{Add: []cluster.AppName{app}}
	if m.state().LookupApp(app).Project != nil {
		in = api.UpdateProject{Remove: app}
	}
	m.ask(app, "shared variable")
	return servertest.ErrorOf(m.client().UpdateProject(m.ctx(), root, in))
}

// addDatabase creates a database in the step's project, or restores one into it, and moves the app there.
func (m *model) addDatabase(app cluster.AppName, n int) (err error) {
	name := m.step.place.project()
	in := api.CreateService{Kind: m.step.place.databaseKind(), Name: cluster.AppName(fmt.Sprint(name, "-added-", m.next())), Plan: "tiny", InProject: name}
	if n%2 == 1 {
		if in.From, err = m.databaseOf(app); err == nil {
			_, _, in.To, err = m.backUpAndDamage(in.From)
		}
	}
	if err == nil {
		_, err = m.client().CreateService(m.ctx(), in, nil)
	}
	if err != nil {
		return err
	}
	if got := projectOf(m.state().LookupApp(in.Name)); got != name {
		return fmt.Errorf("%s is in the project %q", in.Name, got)
	}
	m.checkpoint()
	m.ask(app, "database", toCross)
	return m.linkTo(app, in.Name)
}

// addWorker adds an app without a web process to the step's project. Neither it nor its clones may ever get one.
func (m *model) addWorker(cluster.AppName, int) error {
	name := m.step.place.project()
	in := api.CreateApp{Name: cluster.AppName(fmt.Sprint(name, "-worker-", m.next())), Project: name}
	if _, err := m.client().CreateApp(m.ctx(), in); err != nil {
		return err
	}
	m.checkpoint()
	m.ask(in.Name, "")
	_, err := m.client().DeploySource(m.ctx(), in.Name, api.DeploySource{Archive: servertest.SourceArchive(m.t, servertest.Procfile("web: ok\nworker: ok\n")),
		Settings: api.DeploySettings{BuildChange: api.BuildChange{Worker: new(true)}}}, nil)
	return err
}

// share sets a shared variable. Each app must get it in one release, and a commit that uses it may add another.
func (m *model) share(_ cluster.AppName, n int) error {
	name, value := m.step.place.project(), fmt.Sprintf("shared-%d-x", m.next())
	before, p, most := m.state(), m.project(name), cluster.ReleaseVersion(1)
	for _, app := range before.Members(name) {
		m.ask(app.Name, "shared variable")
	}
	if p.repository != nil {
		m.askCommit(name)
		most++
	}
	kept := m.rolledBackVariables(name)
	lacks := func(app *cluster.App) bool {
		if slices.Contains(m.state().FileKeys(app), "SHARED") && m.lastCommit(name).State != cluster.CommitDeployed {
			return false // the value that a commit has copied into a service changes with the next one that is deployed
		}
		if own, set := app.Config["SHARED"]; set && own.Shared == 0 && app.Project.Adopted {
			return false // it has kept that value when it left a project
		}
		replicas := m.replicas(app.Name)
		return app.Service == nil && len(replicas) > 0 && replicas[0].Env["SHARED"].Reveal() != value
	}
	if err := m.interrupt(n/2, func() error {
		return m.client().ChangeProjectConfig(m.ctx(), name, servertest.Assignments("SHARED="+value))
	},
		func() bool { return !slices.ContainsFunc(m.state().MembersInOrder(name), lacks) && m.busy() == nil }); err != nil {
		return err
	}
	p.shared = append(p.shared, value)
	for _, app := range before.Members(name) {
		if n := cmp.Or(m.state().LookupApp(app.Name), app).Latest - app.Latest; n > most || app.Service != nil && n != 0 {
			return fmt.Errorf("%s has got %d releases", app.Name, n)
		}
	}
	for app, had := range kept {
		if _, has := m.current(app).Config["FROM_FILE"]; has != had {
			return fmt.Errorf("the shared variable has undone the rollback of %s", app)
		}
	}
	return nil
}

// rolledBackVariables returns the services in which a rollback since the last commit has added or removed FROM_FILE, and
// whether they have it now.
func (m *model) rolledBackVariables(name cluster.ProjectName) map[cluster.AppName]bool {
	all, last := map[cluster.AppName]bool{}, m.lastCommit(name)
	for _, app := range m.state().Members(name) {
		now, err := m.state().Release(app.Name, app.Current)
		was, missing := m.state().Release(app.Name, app.Current-1)
		if err != nil || missing != nil || last.Commit == "" || now.RollbackOf == 0 || now.CreatedAt.Before(last.At) ||
			was.RollbackOf != 0 || was.State != cluster.ReleaseSucceeded {
			continue
		}
		_, had := was.Config["FROM_FILE"]
		if _, has := now.Config["FROM_FILE"]; has != had {
			all[app.Name] = has
		}
	}
	return all
}

// recreateProject destroys the step's project, and keeps its volumes if n is odd. Unless it was an environment, it then
// applies the same file again.
func (m *model) recreateProject(_ cluster.AppName, n int) error {
	name, root := m.step.place.project(), m.step.place.root()
	if name != root {
		return m.destroyWithData(name)
	}
	if len(m.state().Members(root+"-qa")) > 0 {
		if err := m.prepare(func() error { return m.destroyWithData(root + "-qa") }); err != nil {
			return err
		}
	}
	f := m.project(name).file
	if err := servertest.Pick([]func(cluster.ProjectName) error{m.destroyWithData, m.destroyKeepingData}, n)(name); err != nil {
		return err
	}
	m.user = nil
	if err := m.freeNames(name); err != nil {
		return err
	}
	return m.applyFile(name, f, m.confirm)
}

func (m *model) destroyKeepingData(name cluster.ProjectName) error {
	return m.endProject(name, func() error { return m.client().DestroyProject(m.ctx(), name, name, false) })
}

func (m *model) destroyWithData(name cluster.ProjectName) error {
	for v := range m.state().Volumes() {
		if m.homes[string(v.ID)] == m.project(name) {
			m.asked = append(m.asked, string(v.ID)+" data")
		}
	}
	return m.endProject(name, func() error {
		return m.interrupt(0, func() error { return m.client().DestroyProject(m.ctx(), name, name, true) },
			func() bool { left, _ := m.state().Project(name); return len(left.Doomed) == 0 })
	})
}

func (m *model) endProject(name cluster.ProjectName, destroy func() error) error {
	for _, app := range m.state().Members(name) {
		m.ask(app.Name, "")
	}
	if err := destroy(); err != nil {
		return err
	}
	maps.DeleteFunc(m.secrets, func(key, _ string) bool { return strings.HasPrefix(key, string(name)+" ") })
	m.checkpoint()
	delete(m.projects, name)
	return nil
}

// freeNames destroys what keeps a project from being created again: a database that an upgrade has replaced, and for an
// environment the volumes of its predecessor.
func (m *model) freeNames(name cluster.ProjectName) (err error) {
	st := m.state()
	if len(st.Members(name)) > 0 {
		return nil
	}
	return m.prepare(func() error {
		if db := cluster.AppName(name + "-db"); st.LookupApp(db) != nil {
			err = cmp.Or(m.destroy(db, 0), m.settle())
		}
		left, _ := st.Project(name)
		for v := range m.state().Volumes() {
			if name != m.step.place.root() && (slices.Contains(left.Former, v.App) || strings.HasPrefix(string(v.App), string(name))) &&
				m.label(v.App) == "" && !v.Destroyed {
				m.asked = append(m.asked, string(v.ID)+" data")
				destroyErr := m.client().DestroyVolume(m.ctx(), v.App, v.Name, v.Name)
				err = cmp.Or(err, destroyErr)
			}
		}
		return err
	})
}

// environmentOf returns the environment or review app to which an app belongs, or "" for production.
func (m *model) environmentOf(app *cluster.App) string {
	if app.Successor != "" && m.state().AppWithID(app.Successor) != nil {
		return m.environmentOf(m.state().AppWithID(app.Successor))
	}
	if p, _ := m.state().Project(projectOf(app)); p.Parent != "" {
		return string(p.Name)
	} else if app.Child != nil {
		return "a review of " + string(m.state().RootOf(app).Name)
	}
	return ""
}

// observeProjects records the shared variable of each service, which must be one that its own project was given. It requires
// that environments share no secret and no volume, and are linked only on request.
func (m *model) observeProjects(before map[string]string) error {
	var errs []error
	st, holders := m.state(), map[string]*cluster.App{}
	for app := range st.Apps() {
		label := m.label(app.Name)
		m.recordHome(app)
		for _, l := range app.Links {
			if key := label + " link to " + m.label(l.To); m.environmentOf(app) != m.environmentOf(st.LookupApp(l.To)) {
				m.recordOptional(key, "crosses")
				if before[key] == "" && !m.allows(app.Name, toCross) && !m.allows(app.Name, toExtend) {
					errs = append(errs, fmt.Errorf("%s was linked to %s, in another environment", app.Name, l.To))
				}
			}
		}
		for _, replica := range m.replicas(app.Name) {
			value := replica.Env["SHARED"].Reveal()
			if value != "" && (app.Service != nil || serviceOf(app) != "" && !app.Project.Adopted && !slices.Contains(m.homes[label].shared, value)) {
				errs = append(errs, fmt.Errorf("%s has the shared variable %s, which is not meant for it", app.Name, value))
			}
			if !st.Temporary(app) {
				m.facts[label+" shared variable"] = value
			}
			for _, thing := range m.belongings(replica) {
				if other := holders[thing]; other != nil && m.environmentOf(other) != m.environmentOf(app) {
					errs = append(errs, fmt.Errorf("%s and %s share %s", app.Name, other.Name, thing))
				}
				holders[thing] = app
			}
		}
	}
	return errors.Join(errs...)
}

// recordHome records the project of an app and of its volumes, and the roles that users have in the app through it.
func (m *model) recordHome(app *cluster.App) {
	label := m.label(app.Name)
	m.homes[label] = nil
	if app.Project != nil {
		m.homes[label] = m.project(app.Project.Name)
	}
	for v := range m.state().VolumesOf(app.Name) {
		m.homes[string(v.ID)] = m.homes[label]
	}
	p, _ := m.state().Project(projectOf(app))
	for _, u := range m.users {
		if u.joined[m.homes[label]] || u.joined[m.projects[p.Parent]] {
			u.granted[label] = true
		}
	}
}

// belongings returns the secrets and volumes of a replica.
func (m *model) belongings(replica mesh.Assignment) (all []string) {
	for key, value := range replica.Env {
		if strings.HasPrefix(key, "GENERATED_") || key == "SHARED" || key == "MARKER" {
			all = append(all, value.Reveal())
		}
	}
	for _, file := range replica.Files {
		if strings.Contains(string(file.Content), "password-of-") {
			all = append(all, string(file.Content))
		}
	}
	for _, mount := range replica.Mounts {
		all = append(append(all, "volume "+string(mount.Volume)), m.programs.LoginsOf(mount.Volume)...)
	}
	return all
}

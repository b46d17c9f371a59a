package effect

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"paas/cluster"
)

// Of returns the risky effects of a change. It compares the current releases, so the caller must first end the deployments
// that it expects to succeed. Temporary apps have no effects: they follow the restrictions of their originals, and their data
// is disposable. Its only errors are those of databases, which may be nil.
func Of(d cluster.Diff, databases Databases) (List, error) {
	if renames(d) {
		return nil, nil
	}
	f := &finder{Diff: d, databases: databases}
	for _, name := range Apps(d) {
		c := appChange{f, name, sideOf(d.Old, name), sideOf(d.New, name)}
		switch {
		case c.was.temporary() || c.now.temporary():
		case c.now.exists:
			c.compareAccess()
			c.compareBorders()
			c.compareData()
			c.compareSize()
			c.compareCode()
			c.compareSettings()
		case c.was.exists && isUnfinishedRestore(d.Old, c.was.app): // ending it loses nothing
		case c.was.exists && c.was.app.Project != nil:
			c.add(Destroys, "", "destroys service %s", c.was.app.Project.Service)
		case c.was.exists:
			c.add(Destroys, "", "destroys app %s", name)
		}
	}
	f.compareVolumes()
	f.compareBackups()
	f.compareSecrets()
	slices.SortStableFunc(f.found, func(a, b Effect) int { return cmp.Compare(a.App, b.App) })
	return f.found, f.err
}

// isUnfinishedRestore reports whether app is a database that is being restored into a project, and has never run.
func isUnfinishedRestore(st *cluster.State, app *cluster.App) bool {
	if app.Service == nil || app.Current != 0 || app.Project == nil || !app.Project.Adopted || !st.Supports(cluster.LevelProjectServices) {
		return false
	}
	v, err := st.Volume(app.Name, app.Service.Volume())
	return err == nil && v.Copy != nil && v.Copy.Kind == cluster.CopyService
}

// Apps returns the apps on which a change can have effects, sorted. They include those that will get other shared variables.
func Apps(d cluster.Diff) []cluster.AppName {
	names := d.ChangedApps()
	for old, now := range d.Projects() {
		if old != nil && now != nil && old.Revision != now.Revision {
			for _, app := range d.New.Members(now.Name) {
				names[app.Name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// renames reports whether an app has another name. That rewrites all that refers to the app, and changes nothing else.
func renames(d cluster.Diff) bool {
	names := map[cluster.AppID]cluster.AppName{}
	for app := range cluster.Versions(d.Apps()) {
		if other, seen := names[app.Identity()]; seen && other != app.Name {
			return true
		}
		names[app.Identity()] = app.Name
	}
	return false
}

// finder is one call of Of.
type finder struct {
	cluster.Diff
	databases Databases
	found     List
	err       error
}

func (f *finder) record(e Effect, format string, args ...any) {
	e.Text = fmt.Sprintf(format, args...)
	if !slices.Contains(f.found, e) {
		f.found = append(f.found, e)
	}
}

// side is an app before or after the change. Records that do not exist are empty.
type side struct {
	state   *cluster.State
	app     *cluster.App
	release *cluster.Release
	exists  bool
}

func sideOf(s *cluster.State, name cluster.AppName) side {
	app := s.LookupApp(name)
	if app == nil || app.Destroying {
		return side{state: s, app: &cluster.App{Name: name}, release: &cluster.Release{}}
	}
	r, _ := s.Release(name, app.Current)
	return side{s, app, cmp.Or(r, &cluster.Release{}), true}
}

func (s side) temporary() bool { return s.exists && s.state.Temporary(s.app) }

// revision returns that of the project's shared variables, or 0.
func (s side) revision() uint64 { return cmp.Or(s.state.ProjectOf(s.app), &cluster.Project{}).Revision }

// appChange compares one app.
type appChange struct {
	*finder
	name     cluster.AppName
	was, now side
}

func (c appChange) add(k Kind, subject, format string, args ...any) {
	c.record(Effect{Kind: k, App: c.name, Subject: subject}, format, args...)
}

// released reports whether another release serves.
func (c appChange) released() bool { return c.was.app.Current != c.now.app.Current }

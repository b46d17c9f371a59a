//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"paas/cluster"
	"paas/server/servertest"
)

// claimProject lets the user of one app try to get the secrets of a project, or of a future project.
func (m *model) claimProject(_ cluster.AppName, n int) error {
	root := m.step.place.root()
	app, err := m.populate(placesAround(root)[4])
	m.frozen = true
	if err != nil {
		return err
	}
	file := m.leader().Translate(fmt.Sprintf("name: %s\nservices: {tool: {x-paas: {app: %s, code: push}, environment: {P: $SERVICE_PASSWORD_KEY}}}",
		servertest.Pick([]cluster.ProjectName{root, "future"}, n), app))
	u := m.users[slices.Index(modelProjects(), root)]
	if _, err = u.clientOf(m.leader()).PrepareProject(m.ctx(), file, nil); !isRefusal(err) {
		return fmt.Errorf("joining a project with the role of an app returns %v", err)
	}
	return m.checkSeen(u, "a refusal", err.Error())
}

// A marker is a secret of the app with the label owner: a variable, a database's password or a volume's data.
type marker struct {
	owner string
	// shareable is set if a developer of the owner can give it to another app, with a link or a mount.
	shareable bool
}

// contents returns what a shell in each app can read, by the label of the app whose roles apply. It records new markers.
func (m *model) contents() map[string]string {
	all, st := map[string]string{}, m.state()
	record := func(value string, app cluster.AppName, shareable bool) {
		if _, known := m.markers[value]; !known {
			m.markers[value] = marker{m.label(st.RootOf(st.LookupApp(app)).Name), shareable}
		}
	}
	for app := range st.Apps() {
		label := m.label(st.RootOf(app).Name)
		for _, replica := range m.replicas(app.Name) {
			for key, value := range replica.Env {
				all[label] += value.Reveal() + "\n"
				if key == "MARKER" || key == "SHARED" || strings.HasPrefix(key, "GENERATED_") { // a pruned service passes its secret to the next
					record(value.Reveal(), app.Name, key != "MARKER")
				}
			}
			for _, l := range replica.Links {
				if u, err := url.Parse(replica.Env[l.Variable].Reveal()); err == nil && u.User != nil {
					password, _ := u.User.Password()
					record(password, l.To, true)
				}
			}
			for _, mount := range replica.Mounts {
				data := fmt.Sprintf("(the data of %s)", mount.Volume)
				all[label] += data
				record(data, app.Name, true)
			}
		}
	}
	return all
}

// checkReach requires that an app holds another app's marker only after a developer of that other app has shared it,
// or within a project.
func (m *model) checkReach() (err error) {
	for label, content := range m.contents() {
		for value, x := range m.markers {
			holding := label + " " + value
			if !strings.Contains(content, value) || x.owner == label || m.shared[holding] {
				continue
			}
			if m.shared[holding] = x.shareable && (m.actor.has(cluster.RoleDeveloper, x.owner) || m.homes[label] != nil && m.homes[label] == m.homes[x.owner]); !m.shared[holding] {
				err = errors.Join(err, fmt.Errorf("%s has %s of %s", label, value, x.owner))
			}
		}
	}
	return err
}

// mayRead reports whether a user may know the secrets of the app with a label.
func (m *model) mayRead(u *modelUser, label string) bool {
	return !u.isAgent() && u.has(cluster.RoleDeveloper, label) && (!m.isProtected(label) || u.has(cluster.RoleOperator, label))
}

// checkSeen requires that a text has only markers of the user's apps, or those that were shared with them.
func (m *model) checkSeen(u *modelUser, where, text string) error {
	labels := slices.Collect(maps.Values(m.labels))
	for value, x := range m.markers {
		if strings.Contains(text, value) && !m.mayRead(u, x.owner) &&
			!slices.ContainsFunc(labels, func(label string) bool { return m.shared[label+" "+value] && m.mayRead(u, label) }) {
			return fmt.Errorf("%s sees %s of %s in %s", u.title, value, x.owner, where)
		}
	}
	return nil
}

// readablePaths returns the path of each route that reads and ends, and the main pages of the dashboard, for each app.
func (m *model) readablePaths(apps []*cluster.App) ([]string, error) {
	routes, err := m.client().Routes(m.ctx())
	patterns := []string{"/", "/events", "/v1/projects/export?project={project}", "/apps/{app}", "/apps/{app}/config", "/apps/{app}/releases",
		"/apps/{app}/scale", "/apps/{app}/databases", "/apps/{app}/connect"}
	for _, r := range routes {
		if r.Method == http.MethodGet && strings.HasPrefix(r.Path, "/v1/") &&
			!slices.Contains([]string{"follow-changes", "follow-events", "settle", "get-openapi"}, r.Name) {
			patterns = append(patterns, r.Path)
		}
	}
	var all []string
	st := m.state()
	for _, app := range apps {
		build := cmp.Or(servertest.Pick(slices.Collect(st.Builds(app.Name)), 0), &cluster.Build{ID: "b-0"})
		fill := strings.NewReplacer("{app}", string(app.Name), "{version}", fmt.Sprintf("%d", app.Current), "{key}", "MARKER",
			"{project}", string(cmp.Or(projectOf(app), "shop")),
			"{id}", string(build.ID), "{volume}", "data", "{job}", "report", "{node}", m.leader().Name)
		for _, pattern := range patterns {
			all = append(all, fill.Replace(pattern))
		}
	}
	slices.Sort(all)
	return slices.Compact(all), err
}

// lookAround lets a user read all that they can about an app and one of its links. A developer must find a marker, which
// shows that the search works.
func (m *model) lookAround(name cluster.AppName, n int) error {
	h, u, app := m.leader(), servertest.Pick(m.users, n), m.state().LookupApp(name)
	m.title, m.frozen = " as "+u.title, true
	paths, err := m.readablePaths([]*cluster.App{app, cmp.Or(m.state().LookupApp(servertest.Pick(app.Links, n/len(m.users)).To), app)})
	web := &http.Client{Transport: h.Transport()}
	if u.isAgent() || len(m.servers) == 1 && n%4 != 0 { // loading the dashboard costs as much as 10 steps
		paths = slices.DeleteFunc(paths, func(path string) bool { return !strings.HasPrefix(path, "/v1/") })
	} else {
		web = h.SignInAs(u.clientOf(h), "").Web
	}
	defer web.CloseIdleConnections()
	env, found := servertest.Pick(m.replicas(name), 0).Env, false
	own := cmp.Or(env["MARKER"], env["GENERATED_KEY"]).Reveal()
	for _, path := range paths {
		text, unread := servertest.ReadPage(web, "https://"+h.Server.Addr().String()+path, u.token)
		leaked := m.checkSeen(u, path, text)
		err = cmp.Or(err, unread, leaked)
		found = found || strings.Contains(text, own)
	}
	if err == nil && !found && u.everywhere() && m.mayRead(u, m.label(name)) {
		return fmt.Errorf("%s does not see the marker of %s", u.title, name)
	}
	return err
}

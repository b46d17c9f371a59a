//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

// modelUser has a role in the cluster, in the apps that the function apps selects, or in projects.
type modelUser struct {
	title    string
	role     cluster.Role
	apps     func(m *model, app *cluster.App) bool
	projects []cluster.ProjectName
	// restriction makes it an agent token of the cluster's owner.
	restriction cluster.Restriction

	token   string
	clients map[*servertest.Host]*api.Client
	// granted has the labels of the apps in which the test has given the role, and joined the projects.
	granted map[string]bool
	joined  map[*modelProject]bool
	// issued has the credentials that the user has created, and nobody has used.
	issued []string
}

func modelUsers() []*modelUser {
	return []*modelUser{
		{title: "blog's developer", role: cluster.RoleDeveloper, apps: func(m *model, a *cluster.App) bool { return a.Name == m.names[0] }},
		{title: "staging's owner", role: cluster.RoleOwner, apps: func(m *model, a *cluster.App) bool { return a.Name == m.names[1] }},
		{title: "viewer", role: cluster.RoleViewer},
		{title: "contractor", role: cluster.RoleDeveloper, apps: func(_ *model, a *cluster.App) bool { return a.Project != nil }},
		{title: "developer", role: cluster.RoleDeveloper},
		{title: "operator", role: cluster.RoleOperator},
		{title: "partner", role: cluster.RoleOwner},
		{title: "team", role: cluster.RoleDeveloper, projects: modelProjects()},
		{title: "qa's owner", role: cluster.RoleOwner, projects: []cluster.ProjectName{"shop-qa", "site-qa"}},
		{title: "agent", role: cluster.RoleDeveloper, restriction: cluster.RestrictionAgent},
		{title: "reading agent", role: cluster.RoleViewer, restriction: cluster.RestrictionAgentRead},
	}
}

// userTitled returns nil for "".
func (m *model) userTitled(title string) *modelUser {
	if title == "" {
		return nil
	}
	return m.users[slices.IndexFunc(m.users, func(u *modelUser) bool { return u.title == title })]
}

func (u *modelUser) name() cluster.UserName {
	return cluster.UserName(strings.Replace(u.title, "'s ", "-", 1))
}

func (u *modelUser) clientOf(h *servertest.Host) *api.Client {
	if u.clients[h] == nil {
		u.clients[h] = h.As(u.token)
	}
	return u.clients[h]
}

func (u *modelUser) everywhere() bool { return u.apps == nil && u.projects == nil }

func (u *modelUser) isAgent() bool { return u != nil && u.restriction != "" }

// has reports whether the user was given at least a role in the app with a label. A nil user is the cluster's owner.
func (u *modelUser) has(role cluster.Role, label string) bool {
	return u == nil || u.role >= role && (u.everywhere() || u.granted[label])
}

// createUsers makes the users without a cluster-wide role viewers of an app, because a new user needs some role.
func (m *model) createUsers(app cluster.AppName) (err error) {
	m.users = modelUsers()
	for _, u := range m.users {
		err = errors.Join(err, m.createUser(u, app))
	}
	if err != nil {
		return err
	}
	return m.grantRoles("", 0)
}

func (m *model) createUser(u *modelUser, app cluster.AppName) error {
	h := m.leader()
	u.clients, u.granted, u.joined, u.issued = map[*servertest.Host]*api.Client{}, map[string]bool{}, map[*modelProject]bool{}, nil
	if u.isAgent() {
		u.token = h.AgentToken(h.Client, u.restriction)
		return nil
	}
	in := api.CreateUser{Name: u.name(), Role: u.role}
	if !u.everywhere() {
		in.Role, in.Apps = cluster.RoleNone, map[cluster.AppName]cluster.Role{app: cluster.RoleViewer}
	}
	link, err := h.Invite(in).CreateLoginLink(m.ctx())
	if err != nil {
		return err
	}
	login, err := h.As(tokenOfLink(link)).Login(m.ctx(), api.Login{Name: "laptop"})
	if err == nil {
		u.token = login.Text
	}
	return err
}

func tokenOfLink(link *api.LoginLink) string {
	_, token, _ := strings.Cut(link.URL, "token=")
	return token
}

// grantRoles gives the users their roles in the apps and projects that exist now.
func (m *model) grantRoles(cluster.AppName, int) (err error) {
	st := m.state()
	for _, u := range m.users {
		in := api.SetAccess{Role: u.role}
		for app := range st.Apps() {
			if label := m.label(app.Name); u.apps != nil && u.apps(m, app) && !u.granted[label] && !st.Temporary(app) {
				u.granted[label] = true
				err = errors.Join(err, servertest.ErrorOf(m.client().SetAccess(m.ctx(), app.Name, u.name(), in)))
			}
		}
		for _, name := range u.projects {
			if p := m.projects[name]; p != nil && len(st.Members(name)) > 0 && !u.joined[p] {
				u.joined[p] = true
				err = errors.Join(err, servertest.ErrorOf(m.client().SetProjectAccess(m.ctx(), name, u.name(), in)))
			}
		}
	}
	return err
}

// changedParts names the tables that two states do not share, and the events between them. It omits alerts and
// scheduled backups of the state, which happen whenever their time has come.
func changedParts(was, now *cluster.State) (names []string) {
	a, b := reflect.ValueOf(was).Elem(), reflect.ValueOf(now).Elem()
	for _, f := range reflect.VisibleFields(a.Type()) {
		if !f.Anonymous && !slices.Contains([]string{"index", "events", "alerts", "settings", "tasks"}, f.Name) &&
			!a.FieldByIndex(f.Index).Equal(b.FieldByIndex(f.Index)) {
			names = append(names, f.Name)
		}
	}
	// A task that is refused is removed again, which leaves another table with the same records.
	if !slices.Equal(slices.Collect(was.Tasks()), slices.Collect(now.Tasks())) {
		names = append(names, "tasks")
	}
	settings := *now.Settings()
	settings.BackedUpAt = was.Settings().BackedUpAt
	if !reflect.DeepEqual(was.Settings(), &settings) {
		names = append(names, "settings")
	}
	for e := range now.EventsSince(was.Index()) {
		if !strings.HasPrefix(e.Action, "alert.") && (e.Action != "backup.created" || e.Actor != "paas") {
			names = append(names, e.Actor+": "+e.Action)
		}
	}
	return names
}

// letLeaderFinish waits for the writes that follow a change, such as the check of an image. They would otherwise count as
// those of a refused operation.
func (m *model) letLeaderFinish() { servertest.PassTime(2 * time.Second) }

// as runs an operation with a user's token. It may only succeed with a role, and must not write if it is forbidden.
func (m *model) as(u *modelUser, op modelOperation, app cluster.AppName) error {
	if u == nil {
		return op.run(m, app, m.step.n)
	}
	m.letLeaderFinish()
	m.user, m.actor, m.checked = u, u, m.state()
	defer func() { m.user = nil }()
	label := m.label(app)
	lacksOperator := m.wantOperator(label)
	switch err := op.run(m, app, m.step.n); {
	case cluster.KindOf(err) == cluster.KindForbidden && changedParts(m.checked, m.state()) != nil && !u.isAgent() && !m.isProtected(label):
		return fmt.Errorf("%s of the state have changed, although the operation was refused: %v", changedParts(m.checked, m.state()), err)
	case err != nil:
		return cmp.Or(m.checkSeen(u, "a refusal", err.Error()), err)
	case !u.has(cluster.RoleDeveloper, label):
		return fmt.Errorf("%s has no role for that in %s", u.title, label)
	case op.is(guarded):
		return lacksOperator
	}
	return nil
}

// wantOperator returns an error if the app with a label is protected, and the step's user is no operator of it.
func (m *model) wantOperator(label string) error {
	if m.isProtected(label) && !m.user.has(cluster.RoleOperator, label) {
		return fmt.Errorf("%s is protected, and %s is no operator", label, m.user.title)
	}
	return nil
}

func (m *model) people() []*modelUser {
	return slices.DeleteFunc(slices.Clone(m.users), (*modelUser).isAgent)
}

// person chooses a user who is no agent. For an even n, that is the second owner of the cluster.
func (m *model) person(n int) *modelUser {
	u := servertest.Pick([]*modelUser{m.userTitled("partner"), servertest.Pick(m.people(), n/2)}, n)
	m.title, m.frozen = " ("+u.title+")", true
	return u
}

// issueCredentials lets a user create what they can: a login link, a token, and the invitation of a new owner.
func (m *model) issueCredentials(_ cluster.AppName, n int) error {
	u, guest := m.person(n), cluster.UserName(fmt.Sprint("guest", m.next()))
	c := u.clientOf(m.leader())
	link, err := c.CreateLoginLink(m.ctx())
	if err != nil {
		return err
	}
	u.issued = append(u.issued, tokenOfLink(link))
	if token, err := c.CreateToken(m.ctx(), api.CreateToken{Name: string(guest), Scope: cluster.ScopeRead}); err == nil {
		u.issued = append(u.issued, token.Text)
	}
	if _, err := c.CreateUser(m.ctx(), api.CreateUser{Name: guest, Role: cluster.RoleOwner}); (err == nil) != u.has(cluster.RoleOwner, "") {
		return fmt.Errorf("the creation of an owner returns %v", err)
	}
	if link, err := c.InviteUser(m.ctx(), guest); err == nil {
		u.issued = append(u.issued, tokenOfLink(link))
	}
	return nil
}

// removeUser replaces a user with a new one of the same name. No credential of the first may work afterwards.
func (m *model) removeUser(_ cluster.AppName, n int) error {
	u := m.person(n)
	credentials := append(u.issued, u.token)
	if err := cmp.Or(m.client().RemoveUser(m.ctx(), u.name()), m.createUser(u, "lobby")); err != nil {
		return err
	}
	for _, token := range credentials {
		c := m.leader().As(token)
		if servertest.ErrorOf(c.Whoami(m.ctx())) == nil || servertest.ErrorOf(c.Login(m.ctx(), api.Login{Name: "Firefox", Session: true})) == nil {
			return fmt.Errorf("a credential that %s has created still works", u.title)
		}
	}
	return nil
}

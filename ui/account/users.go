package account

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/ui/humanize"
	"paas/ui/web"
)

// roles returns the roles that a form offers, the lowest first.
func roles() []cluster.Role {
	return []cluster.Role{cluster.RoleVisitor, cluster.RoleViewer, cluster.RoleDeveloper, cluster.RoleOperator, cluster.RoleOwner}
}

type usersPage struct {
	Heading, Line string
	Users         []userRow
	Roles         []cluster.Role
	Apps          []cluster.AppName
	Projects      []cluster.ProjectName
	Scope         cluster.ProjectName // selected in the form at first
	Link          *api.LoginLink      // of a user that was just invited
	Name          cluster.UserName
}

// userRow is a row in the list of users.
type userRow struct {
	api.UserInfo
	Title string // the full name, or the name
	For   string
	Me    bool
}

// rightsScope describes where rights apply: "whole cluster", "blog, shop".
func rightsScope(r cluster.Rights) string {
	var parts []string
	if r.Role != cluster.RoleNone {
		parts = append(parts, "whole cluster")
	}
	for _, project := range slices.Sorted(maps.Keys(r.Projects)) {
		parts = append(parts, fmt.Sprintf("project %s as %s", project, r.Projects[project]))
	}
	for _, app := range slices.Sorted(maps.Keys(r.Apps)) {
		parts = append(parts, fmt.Sprintf("%s as %s", app, r.Apps[app]))
	}
	return strings.Join(parts, ", ")
}

func showUsers(ctx context.Context, v *web.Visit) (*web.View, error) {
	p, err := loadUsers(ctx, v)
	if cluster.KindOf(err) == cluster.KindForbidden {
		return showAccount(ctx, v) // only owners manage users
	}
	if err != nil {
		return nil, err
	}
	return usersView(v, p)
}

// invite creates a user if needed, and shows the invitation link once.
func invite(ctx context.Context, v *web.Visit) (*web.View, error) {
	name := cluster.UserName(strings.ToLower(strings.TrimSpace(v.Request.PostFormValue("name"))))
	if v.Request.PostFormValue("role") != "" { // otherwise the user exists already
		in, err := readUser(v, name)
		if err == nil {
			_, err = v.API.CreateUser(ctx, in)
		}
		if err != nil {
			return nil, err
		}
	}
	link, err := v.API.InviteUser(ctx, name)
	if err != nil {
		return nil, err
	}
	return linkView(ctx, v, name, link)
}

func changeUser(ctx context.Context, v *web.Visit) (string, error) {
	var role cluster.Role
	if err := role.UnmarshalText([]byte(v.Request.PostFormValue("role"))); err != nil {
		return "", err
	}
	_, err := v.API.UpdateUser(ctx, cluster.UserName(v.Request.PathValue("user")), api.UpdateUser{Role: &role})
	return "/people", err
}

func askRemoveUser(ctx context.Context, v *web.Visit) (*web.View, error) {
	name := v.Request.PathValue("user")
	users, err := v.API.Users(ctx)
	if err != nil {
		return nil, err
	}
	text := []string{"This revokes all of the user's sessions and tokens, and the unused invitations and join tokens that they " +
		"created. Other resources they created are kept."}
	for _, a := range api.AutomationsOf(users, cluster.UserName(name)) {
		text = append(text, "Their "+a.Kind+" "+a.Name+" keeps working. To remove it: "+a.Remove)
	}
	return web.Confirm(v.ClusterView("", "Users", "/people"),
		&web.Confirmation{Question: "Remove " + name + "?",
			Text:   text,
			Action: "/people/" + name + "/remove", Button: "Remove", Keep: "Cancel", Back: "/people", Risky: true},
		"paas users remove "+name), nil
}

func removeUser(ctx context.Context, v *web.Visit) (string, error) {
	return "/people", v.API.RemoveUser(ctx, cluster.UserName(v.Request.PathValue("user")))
}

func askResetLogin(_ context.Context, v *web.Visit) (*web.View, error) {
	name := v.Request.PathValue("user")
	return web.Confirm(v.ClusterView("", "Users", "/people"), &web.Confirmation{Question: "Reset the credentials of " + name + "?",
		Text: []string{"This removes the user's password, two-factor authentication and passkeys, and signs them " +
			"out of all browsers. You get a link to send them, so that they can choose a new password."},
		Action: "/people/" + name + "/reset", Button: "Reset credentials", Keep: "Cancel", Back: "/people", Risky: true},
		"paas users reset-login "+name), nil
}

func resetLogin(ctx context.Context, v *web.Visit) (*web.View, error) {
	name := cluster.UserName(v.Request.PathValue("user"))
	link, err := v.API.ResetLogin(ctx, name)
	if err != nil {
		return nil, err
	}
	return linkView(ctx, v, name, link)
}

func usersView(v *web.Visit, p *usersPage) (*web.View, error) {
	page := v.ClusterView("people", "Users", "/people")
	page.Command, page.Request, page.Body = "paas users", "/v1/users", p
	return page, nil
}

// loadUsers fetches the users and apps.
func loadUsers(ctx context.Context, v *web.Visit) (*usersPage, error) {
	p := &usersPage{Roles: roles(), Heading: "No other users yet",
		Line: "Invite your team. Each user gets a role for the whole cluster or for specific apps."}
	users, err := v.API.Users(ctx)
	if err != nil {
		return nil, err
	}
	for i := range users {
		u := &users[i]
		x := userRow{UserInfo: *u, Title: u.FullName, For: rightsScope(u.Rights), Me: u.Name == v.Actor.User}
		if x.Title == "" {
			x.Title = string(u.Name)
		}
		p.Users = append(p.Users, x)
	}
	apps, err := v.AppSummaries(ctx, api.AppQuery{})
	if err != nil {
		return nil, err
	}
	for i := range apps {
		p.Apps = append(p.Apps, apps[i].Name)
	}
	p.Scope = cluster.ProjectName(v.Request.URL.Query().Get("project"))
	projects, err := v.API.Projects(ctx)
	if web.IgnoreNotFound(err) != nil { // an older leader has no such route
		return nil, err
	}
	for _, x := range projects {
		if x.Review == nil {
			p.Projects = append(p.Projects, x.Name)
		}
	}
	if n := len(p.Users); n > 0 {
		p.Heading = humanize.Capital(humanize.Count(n, "user", "users"))
		p.Line = "Role changes take effect immediately, including for users who are signed in."
	}
	return p, nil
}

// readUser reads a new user from a form. The role is for one app, one project or everything.
func readUser(v *web.Visit, name cluster.UserName) (api.CreateUser, error) {
	in := api.CreateUser{Name: name, FullName: v.Request.PostFormValue("full")}
	var role cluster.Role
	err := role.UnmarshalText([]byte(v.Request.PostFormValue("role")))
	switch unit := cluster.UnitOfRepository(cluster.AppName(v.Request.PostFormValue("app"))); {
	case unit.Project != "":
		in.Projects = map[cluster.ProjectName]cluster.Role{unit.Project: role}
	case unit.App != "":
		in.Apps = map[cluster.AppName]cluster.Role{unit.App: role}
	default:
		in.Role = role
	}
	return in, err
}

// linkView returns the list of users with the invitation link of one.
func linkView(ctx context.Context, v *web.Visit, name cluster.UserName, link *api.LoginLink) (*web.View, error) {
	p, err := loadUsers(ctx, v)
	if err != nil {
		return nil, err
	}
	p.Link, p.Name = link, name
	return usersView(v, p)
}

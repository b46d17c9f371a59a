package ui

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
)

// roles returns the roles that a form offers, the lowest first.
func roles() []cluster.Role {
	return []cluster.Role{cluster.RoleViewer, cluster.RoleDeveloper, cluster.RoleOperator, cluster.RoleOwner}
}

type usersPage struct {
	Heading, Line string
	Users         []userRow
	Tokens        []tokenRow
	Roles         []cluster.Role
	Apps          []cluster.AppName
	Link          *api.LoginLink // of a user that was just invited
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
	apps := slices.Sorted(maps.Keys(r.Apps))
	if r.Role != cluster.RoleNone && len(apps) == 0 {
		return "whole cluster"
	}
	var parts []string
	if r.Role != cluster.RoleNone {
		parts = append(parts, "whole cluster")
	}
	for _, app := range apps {
		parts = append(parts, fmt.Sprintf("%s as %s", app, r.Apps[app]))
	}
	return strings.Join(parts, ", ")
}

func showUsers(ctx context.Context, v *visit) (*view, error) {
	p, err := v.usersPage(ctx)
	if cluster.KindOf(err) == cluster.KindForbidden {
		return showAccount(ctx, v) // only owners manage users
	}
	if err != nil {
		return nil, err
	}
	return v.usersView(p)
}

func (v *visit) usersView(p *usersPage) (*view, error) {
	page := v.clusterView("people", "Users", "/people")
	page.Command, page.Request, page.Body = "paas users", "/v1/users", p
	return page, nil
}

// usersPage fetches the users and tokens.
func (v *visit) usersPage(ctx context.Context) (*usersPage, error) {
	p := &usersPage{Roles: roles(), Heading: "No other users yet",
		Line: "Invite your team. Each user gets a role for the whole cluster or for specific apps."}
	users, err := v.api.Users(ctx)
	if err != nil {
		return nil, err
	}
	for i := range users {
		u := &users[i]
		x := userRow{UserInfo: *u, Title: u.FullName, For: rightsScope(u.Rights), Me: u.Name == v.actor.User}
		if x.Title == "" {
			x.Title = string(u.Name)
		}
		p.Users = append(p.Users, x)
	}
	tokens, err := v.api.Tokens(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range tokens {
		p.Tokens = append(p.Tokens, tokenRow{t, t.ID == v.actor.Token})
	}
	apps, err := v.api.Apps(ctx)
	if err != nil {
		return nil, err
	}
	for i := range apps {
		p.Apps = append(p.Apps, apps[i].Name)
	}
	if n := len(p.Users); n > 0 {
		p.Heading = capital(count(n, "user", "users")) + ", " + count(len(p.Tokens), "token", "tokens")
		p.Line = "Role changes take effect immediately, including for users who are signed in."
	}
	return p, nil
}

// rightsOf reads a role from a form, for one app or for everything.
func (v *visit) rightsOf() (cluster.Role, map[cluster.AppName]cluster.Role, error) {
	var role cluster.Role
	if err := role.UnmarshalText([]byte(v.request.PostFormValue("role"))); err != nil {
		return 0, nil, err
	}
	if app := cluster.AppName(v.request.PostFormValue("app")); app != "" {
		return cluster.RoleNone, map[cluster.AppName]cluster.Role{app: role}, nil
	}
	return role, nil, nil
}

// invite creates a user if needed, and shows the invitation link once.
func invite(ctx context.Context, v *visit) (*view, error) {
	name := cluster.UserName(strings.ToLower(strings.TrimSpace(v.request.PostFormValue("name"))))
	if v.request.PostFormValue("role") != "" { // otherwise the user exists already
		role, apps, err := v.rightsOf()
		if err != nil {
			return nil, err
		}
		if _, err := v.api.CreateUser(ctx,
			api.CreateUser{Name: name, FullName: v.request.PostFormValue("full"), Role: role, Apps: apps}); err != nil {
			return nil, err
		}
	}
	link, err := v.api.InviteUser(ctx, name)
	if err != nil {
		return nil, err
	}
	return v.linkView(ctx, name, link)
}

// linkView returns the list of users with the invitation link of one.
func (v *visit) linkView(ctx context.Context, name cluster.UserName, link *api.LoginLink) (*view, error) {
	p, err := v.usersPage(ctx)
	if err != nil {
		return nil, err
	}
	p.Link, p.Name = link, name
	return v.usersView(p)
}

func changeUser(ctx context.Context, v *visit) (string, error) {
	var role cluster.Role
	if err := role.UnmarshalText([]byte(v.request.PostFormValue("role"))); err != nil {
		return "", err
	}
	_, err := v.api.UpdateUser(ctx, cluster.UserName(v.request.PathValue("user")), api.UpdateUser{Role: &role})
	return "/people", err
}

func askRemoveUser(_ context.Context, v *visit) (*view, error) {
	name := v.request.PathValue("user")
	return confirm(v.clusterView("", "Users", "/people"),
		&confirmation{Question: "Remove " + name + "?",
			Text:   []string{"This revokes all of the user's sessions and tokens. Resources they created are kept."},
			Action: "/people/" + name + "/remove", Button: "Remove", Keep: "Cancel", Back: "/people", Risky: true},
		"paas users remove "+name), nil
}

func removeUser(ctx context.Context, v *visit) (string, error) {
	return "/people", v.api.RemoveUser(ctx, cluster.UserName(v.request.PathValue("user")))
}

type accessPage struct {
	App    *api.AppInfo
	Access []api.Access
	Roles  []cluster.Role
}

func showAccess(ctx context.Context, v *visit) (*view, error) {
	a, err := v.appOf(ctx)
	if err != nil {
		return nil, err
	}
	all, err := v.api.Access(ctx, a.Name)
	if err != nil {
		return nil, err
	}
	page := v.appView(a, "access", "Access", "/access")
	page.Command, page.Request, page.Body = "paas access -a "+string(a.Name), "/v1/apps/"+string(a.Name)+"/access",
		&accessPage{a, all, roles()}
	return page, nil
}

func setAccess(ctx context.Context, v *visit) (string, error) {
	app, name := cluster.AppName(v.request.PathValue("app")),
		cluster.UserName(strings.ToLower(strings.TrimSpace(v.request.PostFormValue("name"))))
	to := fmt.Sprintf("/apps/%s/access", app)
	if v.request.PostFormValue("remove") != "" {
		return to, v.api.RemoveAccess(ctx, app, name)
	}
	var role cluster.Role
	if err := role.UnmarshalText([]byte(v.request.PostFormValue("role"))); err != nil {
		return "", err
	}
	_, err := v.api.SetAccess(ctx, app, name, api.SetAccess{Role: role})
	return to, err
}

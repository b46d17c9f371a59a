package auth

import (
	"cmp"
	"context"
	"slices"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

func (s *userService) Access(ctx context.Context, name cluster.AppName) ([]api.Access, error) {
	st, _, err := s.FindApp(ctx, name)
	if err != nil {
		return nil, err
	}
	return accessTo(st, name, time.Now()), nil
}

// accessTo lists the users with access to app, then the tokens without a user, each sorted by name. It omits browser
// sessions, one-time links and the tokens of CI jobs, which are logins.
func accessTo(st *cluster.State, app cluster.AppName, now time.Time) []api.Access {
	var people, tokens []api.Access
	for u := range st.Users() {
		if role := st.RoleOf(u, st.LookupApp(app)); role > cluster.RoleNone {
			a := api.Access{User: u.Name, Name: cmp.Or(u.FullName, string(u.Name)), Role: role, Everywhere: role == u.Role}
			if role > u.In(app) {
				a.Project = st.ProjectOf(st.LookupApp(app)).Name
			}
			people = append(people, a)
		}
	}
	for t := range st.Tokens() {
		rights := st.RightsOf(t)
		if role := rights.In(app); role > cluster.RoleNone && t.User == "" && !t.Once && !t.Session &&
			t.Rule == "" && !t.Expired(now) {
			tokens = append(tokens, api.Access{Name: t.Name, Role: role, Everywhere: role == rights.Role})
		}
	}
	slices.SortStableFunc(tokens, func(a, b api.Access) int { return cmp.Compare(a.Name, b.Name) })
	return append(people, tokens...)
}

func (s *userService) SetAccess(ctx context.Context, app cluster.AppName, name cluster.UserName, in api.SetAccess) (*api.Access, error) {
	if in.Role == cluster.RoleNone {
		return nil, cluster.Invalid("role", "access to app %s was not changed", app).Because("no role was given").
			WithFix("to remove access", "paas access remove %s -a %s", name, app)
	}
	u, err := s.setRole(ctx, app, name, in.Role)
	if err != nil {
		return nil, err
	}
	return &api.Access{User: name, Name: cmp.Or(u.FullName, string(name)), Role: u.In(app), Everywhere: u.In(app) == u.Role}, nil
}

func (s *userService) RemoveAccess(ctx context.Context, app cluster.AppName, name cluster.UserName) error {
	st := s.Store.State()
	if u, err := st.User(name); err == nil && u.Apps[app] == cluster.RoleNone {
		if p := st.ProjectOf(st.LookupApp(app)); p != nil && st.RoleInProject(name, *p) > u.Role {
			return cluster.Conflict("role_covered", "%s keeps access to app %s", name, app).Because("they have a role in project %s", p.Name).
				WithFix("revoke that role", "paas access remove %s -p %s", name, p.Name)
		}
	}
	_, err := s.setRole(ctx, app, name, cluster.RoleNone)
	return err
}

func (s *userService) setRole(ctx context.Context, app cluster.AppName, name cluster.UserName, role cluster.Role) (*api.UserInfo, error) {
	if err := name.Validate(); err != nil {
		return nil, err
	}
	return s.change(ctx, name, command.UpdateUser{By: s.By(ctx), Name: name, Apps: map[cluster.AppName]cluster.Role{app: role}})
}

package integration

import (
	"slices"
	"strings"
	"testing"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/servertest"
)

func TestPasswordLogin(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		maria := h.Invite(api.CreateUser{Name: "maria@example.com", Role: cluster.RoleDeveloper})
		who, err := maria.Whoami(ctx)
		if err != nil || who.Name != "maria@example.com" || !who.Invited || !who.Personal ||
			who.Scope != cluster.ScopeDeploy || who.EffectiveRights().Role != cluster.RoleDeveloper {
			t.Fatalf("whoami: %+v %v", who, err)
		}
		const first, second cluster.Redacted = "correct horse battery", "another good password"
		servertest.WantKind(t, maria.ChangePassword(ctx, api.ChangePassword{New: "short"}), cluster.KindInvalid, "password")
		if err := maria.ChangePassword(ctx, api.ChangePassword{New: first}); err != nil {
			t.Fatal(err)
		}
		servertest.WantKind(t, maria.ChangePassword(ctx, api.ChangePassword{New: second}), cluster.KindForbidden, rest.CodeWrongPassword)

		logIn := func(name cluster.UserName, password cluster.Redacted) (*api.Client, error) {
			made, err := h.As("").CreateSession(ctx, api.CreateSession{User: name, Password: password, Name: "Safari"})
			if err != nil {
				return nil, err
			}
			return h.As(made.Text), nil
		}
		other, err := logIn("Maria@Example.com", first)
		if err != nil {
			t.Fatal(err)
		}
		_, wrong := logIn("maria@example.com", second)
		_, unknown := logIn("sam@example.com", second)
		servertest.WantKind(t, wrong, cluster.KindUnauthenticated, rest.CodeWrongPassword)
		if wrong.Error() != unknown.Error() {
			t.Errorf("a wrong password is told as %q, an unknown name as %q", wrong, unknown)
		}
		if err := maria.ChangePassword(ctx, api.ChangePassword{Old: first, New: second}); err != nil {
			t.Fatal(err)
		}
		_, err = other.Whoami(ctx) // logged out by the new password
		servertest.WantKind(t, err, cluster.KindUnauthenticated, "")
		if _, err := logIn("maria@example.com", second); err != nil {
			t.Error(err)
		}
		if err := maria.Logout(ctx); err != nil {
			t.Error(err)
		}
		_, err = maria.Whoami(ctx)
		servertest.WantKind(t, err, cluster.KindUnauthenticated, "")
		servertest.WantKind(t, h.Client.ChangePassword(ctx, api.ChangePassword{New: first}), cluster.KindForbidden, "no_person")
		if strings.Contains(h.Log.String(), first.Reveal()) {
			t.Error("the log holds a password")
		}
	})
}

// An event records the actor, the user, the old and new values, the source address and the request ID.
func TestUserEvents(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		maria := h.Invite(api.CreateUser{Name: "maria", Role: cluster.RoleViewer})
		operator := cluster.RoleOperator
		if _, err := h.Client.UpdateUser(t.Context(), "maria", api.UpdateUser{Role: &operator}); err != nil {
			t.Fatal(err)
		}
		last := func(c *api.Client) cluster.Event {
			list, err := c.Events(t.Context(), "", 1)
			if err != nil || len(list) != 1 {
				t.Fatalf("events: %v %v", list, err)
			}
			return list[0]
		}
		e := last(h.Client)
		if e.Actor != "tester" || e.Target != "maria" || e.Before != "viewer" || e.After != "operator" ||
			e.Source != "127.0.0.1" || len(e.Request) != 16 {
			t.Errorf("event is %+v", e)
		}
		viewer := cluster.RoleViewer
		if _, err := h.Client.UpdateUser(t.Context(), "maria", api.UpdateUser{Role: &viewer}); err != nil {
			t.Fatal(err)
		}
		if e := last(maria); e.Source != "" || e.After != "viewer" {
			t.Errorf("a viewer sees %+v", e)
		}
	})
}

func TestUsersManageTheirOwnTokens(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		h.CreateApp("blog")
		h.CreateApp("shop")
		maria := h.Invite(api.CreateUser{Name: "maria", Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleDeveloper}})
		for _, in := range []api.CreateToken{{Name: "x", Scope: cluster.ScopeRead},
			{Name: "x", Scope: cluster.ScopeAdmin, Apps: []cluster.AppName{"blog"}},
			{Name: "x", Scope: cluster.ScopeRead, Apps: []cluster.AppName{"shop"}}} {
			_, err := maria.CreateToken(ctx, in)
			servertest.WantKind(t, err, cluster.KindForbidden, "scope")
		}
		made, err := maria.CreateToken(ctx, api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"blog"}})
		if err != nil || made.User != "maria" {
			t.Fatalf("%+v %v", made, err)
		}
		ci := h.As(made.Text)
		if _, err := ci.App(ctx, "blog"); err != nil {
			t.Error(err)
		}
		_, err = ci.Tokens(ctx) // it is a deploy token
		servertest.WantKind(t, err, cluster.KindForbidden, "role")
		if list, err := maria.Tokens(ctx); err != nil || len(list) != 2 || list[0].User != "maria" || list[1].User != "maria" {
			t.Errorf("tokens of maria: %+v %v", list, err)
		}
		all, err := h.Client.Tokens(ctx)
		if err != nil || len(all) != 3 {
			t.Fatalf("all tokens: %+v %v", all, err)
		}
		for _, tok := range all {
			if tok.User == "" {
				servertest.WantKind(t, maria.RevokeToken(ctx, tok.ID), cluster.KindNotFound, "token")
			}
		}
		if err := h.Client.RemoveAccess(ctx, "blog", "maria"); err != nil {
			t.Fatal(err)
		}
		_, err = ci.App(ctx, "blog")
		servertest.WantKind(t, err, cluster.KindForbidden, "role")
		if who, err := maria.Whoami(ctx); err != nil || who.EffectiveRights().Highest() != cluster.RoleNone {
			t.Errorf("a person without any role: %+v %v", who, err)
		}
		if err := maria.RevokeToken(ctx, made.ID); err != nil {
			t.Error(err)
		}
	})
}

func TestAccess(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		h.CreateApp("blog")
		h.CreateApp("shop")
		boss := h.Invite(api.CreateUser{Name: "boss", FullName: "The Boss", Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleOwner}})
		h.Invite(api.CreateUser{Name: "maria", Role: cluster.RoleViewer})
		if a, err := boss.SetAccess(ctx, "blog", "maria", api.SetAccess{Role: cluster.RoleOperator}); err != nil ||
			a.Role != cluster.RoleOperator || a.Everywhere {
			t.Errorf("%+v %v", a, err)
		}
		_, err := boss.SetAccess(ctx, "shop", "maria", api.SetAccess{Role: cluster.RoleOperator})
		servertest.WantKind(t, err, cluster.KindForbidden, "role")
		_, err = boss.SetAccess(ctx, "blog", "maria", api.SetAccess{Role: cluster.RoleViewer})
		servertest.WantKind(t, err, cluster.KindConflict, "role_covered")
		list, err := boss.Access(ctx, "blog")
		want := []api.Access{{User: "boss", Name: "The Boss", Role: cluster.RoleOwner},
			{User: "maria", Name: "maria", Role: cluster.RoleOperator}, {Name: "tester", Role: cluster.RoleOwner, Everywhere: true}}
		if err != nil || !slices.Equal(list, want) {
			t.Errorf("access: %+v %v, want %+v", list, err, want)
		}
		if err := boss.RemoveAccess(ctx, "blog", "maria"); err != nil {
			t.Error(err)
		}
		servertest.WantKind(t, boss.RemoveAccess(ctx, "blog", "maria"), cluster.KindConflict, "role_covered")
	})
}

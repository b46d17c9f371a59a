package command

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

// with creates a user with a role.
func with(name cluster.UserName, role cluster.Role) CreateUser {
	return CreateUser{By: by(1), User: cluster.User{Name: name, Rights: cluster.Rights{Role: role}}}
}

func setRole(n int, name cluster.UserName, role cluster.Role) UpdateUser {
	return UpdateUser{By: by(n), Name: name, Role: &role}
}

func inApp(n int, name cluster.UserName, app cluster.AppName, role cluster.Role) UpdateUser {
	return UpdateUser{By: by(n), Name: name, Apps: map[cluster.AppName]cluster.Role{app: role}}
}

// of returns a token of a user.
func of(name cluster.UserName, id cluster.TokenID) cluster.Token {
	t := token(id, cluster.ScopeAdmin)
	t.User = name
	return t
}

func TestUsers(t *testing.T) {
	r := withApp(t)
	r.must(with("ann", cluster.RoleOwner), with("maria", cluster.RoleViewer))
	r.refuse(with("maria", cluster.RoleViewer), cluster.KindConflict, "user_exists")
	r.refuse(with("Maria", cluster.RoleViewer), cluster.KindInvalid, "user_name")
	r.refuse(with("scheduler", cluster.RoleViewer), cluster.KindInvalid, "user_name")
	r.refuse(with("sam", 9), cluster.KindInvalid, "role")
	r.refuse(setRole(2, "sam", cluster.RoleViewer), cluster.KindNotFound, "user")
	r.refuse(setRole(2, "maria", 9), cluster.KindInvalid, "role")
	r.refuse(inApp(2, "maria", "none", cluster.RoleOwner), cluster.KindNotFound, "app")
	r.refuse(inApp(2, "maria", "blog", cluster.RoleViewer), cluster.KindConflict, "role_covered")
	r.refuse(inApp(2, "maria", "blog", cluster.RoleNone), cluster.KindConflict, "role_covered")
	r.same(setRole(2, "maria", cluster.RoleViewer))

	r.must(inApp(3, "maria", "blog", cluster.RoleDeveloper))
	if e := r.lastEvent(); e.App != "blog" || e.Action != "user.role" || e.Target != "maria" || e.Before != "viewer" ||
		e.After != "developer" || e.Actor != "ann" {
		t.Errorf("event is %+v", e)
	}
	r.must(setRole(4, "maria", cluster.RoleOperator)) // which includes developer
	if u, err := r.state.User("maria"); err != nil || u.Rights.String() != "operator" {
		t.Errorf("maria is %+v %v", u, err)
	}
	r.must(setRole(5, "maria", cluster.RoleNone))
	r.refuse(inApp(5, "maria", "blog", cluster.RoleNone), cluster.KindNotFound, "access")
	r.must(RemoveUser{By: by(6), Name: "maria"})
	r.refuse(RemoveUser{By: by(6), Name: "maria"}, cluster.KindNotFound, "user")
}

func TestEventsRecordTheirRequest(t *testing.T) {
	for level, want := range map[int]string{cluster.LevelUsers - 1: "", cluster.LevelUsers: "192.0.2.7"} {
		r := newReplica(t)
		first := bootstrapCommand()
		first.Settings.FeatureLevel = level
		c := CreateApp{By: by(1), Name: "blog"}
		c.Source, c.Request = "192.0.2.7", "0a"
		r.must(first, c)
		if e := r.lastEvent(); e.Source != want || (e.Request == "") != (want == "") {
			t.Errorf("level %d: event is %+v", level, e)
		}
	}
}

func TestTokensEndWithTheirUser(t *testing.T) {
	r := withApp(t)
	r.must(with("ann", cluster.RoleOwner), with("maria", cluster.RoleDeveloper))
	r.refuse(CreateToken{By: by(2), Token: of("sam", "000000000001")}, cluster.KindNotFound, "user")
	r.must(CreateToken{By: by(2), Token: of("maria", "000000000001")},
		CreateToken{By: by(2), Token: token("000000000002", cluster.ScopeRead)})
	rights := func(id cluster.TokenID) string {
		tok, err := r.state.Token(id)
		if err != nil {
			return ""
		}
		return r.state.RightsOf(tok).String()
	}
	if got := rights("000000000001"); got != "developer" {
		t.Errorf("maria's token may do: %s", got)
	}
	r.must(setRole(3, "maria", cluster.RoleViewer))
	if got := rights("000000000001"); got != "viewer" {
		t.Errorf("after maria is viewer, her token may do: %s", got)
	}
	r.must(RemoveUser{By: by(4), Name: "maria"})
	if rights("000000000001") != "" || rights("000000000002") != "viewer" {
		t.Errorf("tokens: %q %q", rights("000000000001"), rights("000000000002"))
	}
}

// An invitation becomes a session in which the user may choose a password. A new invitation revokes it, and a new
// password ends the other sessions.
func TestInvitationsAndPasswords(t *testing.T) {
	r := withApp(t)
	r.must(with("ann", cluster.RoleOwner))
	invite := func(n int, id cluster.TokenID) CreateToken {
		tok := of("ann", id)
		tok.Once, tok.Invited, tok.ExpiresAt = true, true, by(1000).At
		return CreateToken{By: by(n), Token: tok}
	}
	enter := func(n int, once, id cluster.TokenID, session bool) ExchangeToken {
		tok := token(id, cluster.ScopeRead)
		tok.Session = session
		return ExchangeToken{By: by(n), Once: once, Token: tok}
	}
	r.must(invite(1, "000000000001"), invite(2, "000000000002"))
	r.refuse(enter(3, "000000000001", "00000000000a", true), cluster.KindUnauthenticated, "token")
	r.must(enter(3, "000000000002", "00000000000a", true), invite(4, "000000000003"),
		enter(5, "000000000003", "00000000000b", false), invite(6, "000000000004"), enter(7, "000000000004", "00000000000c", true))
	got := map[cluster.TokenID]bool{}
	for x := range r.state.Tokens() {
		if x.User != "ann" || x.Scope != cluster.ScopeAdmin || x.Once {
			t.Errorf("token %+v", x)
		}
		got[x.ID] = x.Invited
	}
	if len(got) != 3 || !got["00000000000a"] || got["00000000000b"] || !got["00000000000c"] {
		t.Errorf("who may choose a password: %v", got)
	}
	r.refuse(SetPassword{By: by(8), Name: "ann"}, cluster.KindInvalid, "password")
	r.must(SetPassword{By: by(8), Name: "ann", Hash: "$argon2id$x", Keep: "00000000000c"})
	left := slices.Collect(r.state.Tokens())
	if len(left) != 2 || left[0].ID != "00000000000b" || left[1].ID != "00000000000c" || left[1].Invited ||
		r.state.PasswordOf("ann") != "$argon2id$x" {
		t.Errorf("tokens: %+v %+v", left[0], left[len(left)-1])
	}
	if e := r.lastEvent(); e.Action != "user.password" || strings.Contains(e.Text+e.After, "$") {
		t.Errorf("event is %+v", e)
	}
}

func TestOldestSessionIsEvicted(t *testing.T) {
	r := withApp(t)
	r.must(with("ann", cluster.RoleOwner))
	for i := range maxSessions + 2 {
		tok := of("ann", cluster.TokenID(strings.Repeat("0", 10)+string("0123456789abcdef"[i/16])+string("0123456789abcdef"[i%16])))
		tok.Session = true
		r.must(CreateToken{By: by(i + 1), Token: tok})
	}
	all := slices.Collect(r.state.Tokens())
	if len(all) != maxSessions || !all[0].CreatedAt.Equal(by(3).At) {
		t.Errorf("%d sessions since %s, want the newest %d", len(all), all[0].CreatedAt, maxSessions)
	}
}

func TestExpiredTokensAreForgotten(t *testing.T) {
	r := withApp(t)
	short, long := token("000000000001", cluster.ScopeRead), token("000000000002", cluster.ScopeRead)
	short.ExpiresAt, long.ExpiresAt = by(10).At, by(100).At
	r.must(CreateToken{By: by(1), Token: short}, CreateToken{By: by(1), Token: long})
	all := []cluster.TokenID{short.ID, long.ID, "00000000000f"}
	r.same(ForgetTokens{By: by(9), IDs: all})
	r.must(ForgetTokens{By: by(10), IDs: all})
	if left := slices.Collect(r.state.Tokens()); len(left) != 1 || left[0].ID != long.ID {
		t.Errorf("%d tokens are left", len(left))
	}
}

func TestTheLastOwnerStays(t *testing.T) {
	r := withApp(t)
	r.must(with("ann", cluster.RoleOwner), with("maria", cluster.RoleOperator))
	r.refuse(setRole(2, "ann", cluster.RoleOperator), cluster.KindConflict, "last_owner")
	r.refuse(RemoveUser{By: by(2), Name: "ann"}, cluster.KindConflict, "last_owner")
	admin := token("000000000001", cluster.ScopeAdmin)
	r.must(CreateToken{By: by(3), Token: admin}, RemoveUser{By: by(4), Name: "ann"})
	r.refuse(RevokeToken{By: by(5), ID: admin.ID}, cluster.KindConflict, "last_owner")
	r.must(setRole(6, "maria", cluster.RoleOwner), RevokeToken{By: by(7), ID: admin.ID})
}

// drawUser draws a command about users.
func (g *commands) drawUser() Command {
	name := pick[cluster.UserName](g.t, "user", "ann", "maria", "sam@example.com", "Bad")
	role := func() cluster.Role { return cluster.Role(rapid.IntRange(0, 5).Draw(g.t, "role")) }
	switch rapid.IntRange(0, 9).Draw(g.t, "user command") {
	case 0, 1:
		return CreateUser{By: g.by(), User: cluster.User{Name: name,
			Rights: cluster.Rights{Role: role(), Apps: map[cluster.AppName]cluster.Role{g.app(): role()}}}}
	case 2:
		r := role()
		return UpdateUser{By: g.by(), Name: name, Role: &r}
	case 3:
		return UpdateUser{By: g.by(), Name: name, Apps: map[cluster.AppName]cluster.Role{g.app(): role()}}
	case 4:
		return RemoveUser{By: g.by(), Name: name}
	case 5:
		return SetPassword{By: g.by(), Name: name, Hash: "hash", Keep: "000000000001"}
	case 6, 7, 8:
		return g.drawFactor(name)
	}
	tok := of(name, pick[cluster.TokenID](g.t, "token", "000000000001", "000000000002", "000000000003"))
	tok.Once, tok.Invited, tok.Session = rapid.Bool().Draw(g.t, "once"), rapid.Bool().Draw(g.t, "invited"),
		rapid.Bool().Draw(g.t, "session")
	if rapid.Bool().Draw(g.t, "machine") {
		tok.User, tok.Invited = "", false
	}
	if rapid.Bool().Draw(g.t, "ends") {
		tok.ExpiresAt = by(g.now + rapid.IntRange(1, 100).Draw(g.t, "after")).At
	}
	return CreateToken{By: g.by(), Token: tok}
}

// A cluster may lose its last owner when a token expires, but never through a command.
func TestNoCommandTakesTheLastOwnerAway(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		r := withApp(t)
		g := &commands{t: rt, now: 10}
		for range rapid.IntRange(1, 60).Draw(rt, "commands") {
			c := rapid.SampledFrom([]func() Command{g.drawUser, g.drawUser, g.drawUser, g.drawToken, g.drawApp,
				func() Command {
					return ForgetTokens{By: g.by(), IDs: []cluster.TokenID{"000000000001", "000000000002", "000000000003"}}
				}}).Draw(rt, "kind")()
			before := r.state
			_, err := r.try(c)
			if at := c.by().At; before.Owned(at) && !r.state.Owned(at) {
				rt.Fatalf("%T %+v took the last owner away: %v", c, c, err)
			}
			for x := range r.state.Tokens() {
				if _, err := r.state.User(x.User); x.User != "" && err != nil {
					rt.Fatalf("token %s outlived %s", x.ID, x.User)
				}
			}
		}
	})
}

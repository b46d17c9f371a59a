package command

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
)

const testIssuer = "https://id.example.com"

func provider(groups ...cluster.GroupRole) SetProvider {
	return SetProvider{By: by(1), Provider: cluster.Provider{Issuer: testIssuer, Name: "Example", ClientID: "paas",
		ClientSecret: sealed("s"), GroupsClaim: "groups",
		Groups: groups, Session: cluster.DefaultProviderSession}}
}

func sessionID(n int) cluster.TokenID { return cluster.TokenID(fmt.Sprintf("%012x", n)) }

// signIn makes the command for a subject; each has a token of its own.
func signIn(n int, name cluster.UserName, subject string, r cluster.Rights) SignIn {
	t := of(name, sessionID(n))
	t.Session, t.ExpiresAt = true, by(n+100).At
	return SignIn{By: by(n), Name: name, FullName: "Maria Silva",
		Account: cluster.ProviderAccount{Issuer: testIssuer, Subject: subject}, Rights: r, Groups: []string{"devs"}, Token: t}
}

func TestProviderCommands(t *testing.T) {
	r := withApp(t)
	r.same(RemoveProvider{By: by(1)})
	r.refuse(signIn(1, "maria@example.com", "1", cluster.Rights{Role: cluster.RoleViewer}), cluster.KindConflict, "provider")
	bad := provider()
	bad.Provider.Issuer = "http://id.example.com"
	r.refuse(bad, cluster.KindInvalid, "issuer")
	r.must(provider(cluster.GroupRole{Group: "ops", Role: cluster.RoleOperator}))
	if e := r.lastEvent(); e.Action != "provider.set" || !strings.Contains(e.Text, "ops=operator") {
		t.Errorf("event is %+v", e)
	}
	if p := r.state.Provider(); p == nil || p.CreatedBy != "ann" || !p.CreatedAt.Equal(by(1).At) {
		t.Errorf("provider is %+v", p)
	}
	r.must(RemoveProvider{By: by(2)})
	if r.state.Provider() != nil {
		t.Error("it is still there")
	}
}

func TestSignInCreatesUsers(t *testing.T) {
	r := withApp(t)
	developer, none := cluster.Rights{Role: cluster.RoleDeveloper}, cluster.Rights{}
	r.must(provider(), with("ann@example.com", cluster.RoleOwner), signIn(2, "maria@example.com", "1", developer))
	u, err := r.state.User("maria@example.com")
	if err != nil || u.Role != cluster.RoleDeveloper || u.FullName != "Maria Silva" || u.Account.Subject != "1" {
		t.Fatalf("maria is %+v, %v", u, err)
	}
	if _, err := r.state.Token(sessionID(2)); err != nil {
		t.Error(err)
	}
	r.refuse(signIn(3, "maria@example.com", "2", developer), cluster.KindConflict, "account")
	r.refuse(signIn(3, "other@example.com", "1", developer), cluster.KindConflict, "account")
	r.must(UpdateUser{By: by(4), Name: "maria@example.com", Unlink: true},
		signIn(5, "maria@example.com", "2", cluster.Rights{Role: cluster.RoleViewer}.With("gone",
			cluster.RoleOwner).With("blog", cluster.RoleOperator)))
	if u, err := r.state.User("maria@example.com"); err != nil || u.Rights.String() != "viewer; operator in blog" {
		t.Errorf("maria is %+v, %v", u, err)
	}
	told := ""
	for e := range r.state.EventsSince(0) {
		if e.Target == "maria@example.com" {
			told += e.Text + "\n"
		}
	}
	for _, want := range []string{"created: developer by Example, groups devs",
		"developer → viewer by Example, groups devs", "signed in through Example", "linked to an account at Example"} {
		if !strings.Contains(told, want) {
			t.Errorf("no event says %q:\n%s", want, told)
		}
	}
	r.must(signIn(6, "maria@example.com", "2", none)) // a user without a role is not logged in
	if _, err := r.state.Token(sessionID(6)); err == nil {
		t.Error("a person without a role has a session")
	}
}

func TestSignInKeepsTheLastOwner(t *testing.T) {
	r := withApp(t)
	viewer := cluster.Rights{Role: cluster.RoleViewer}
	r.must(provider(), with("ann@example.com", cluster.RoleOwner), with("bob@example.com", cluster.RoleOwner))
	r.must(CreateToken{By: by(1), Token: token("00000000000a", cluster.ScopeAdmin)}) // it may be lost
	r.must(signIn(2, "ann@example.com", "1", viewer), signIn(3, "bob@example.com", "2", viewer))
	for name, want := range map[cluster.UserName]cluster.Role{"ann@example.com": cluster.RoleViewer, "bob@example.com": cluster.RoleOwner} {
		if u, err := r.state.User(name); err != nil || u.Role != want {
			t.Errorf("%s is %v, want %s", name, u.Rights, want)
		}
	}
}

func (g *commands) drawProvider() Command {
	switch rapid.IntRange(0, 4).Draw(g.t, "provider command") {
	case 0:
		c := provider()
		c.By, c.Provider.Issuer = g.by(), pick(g.t, "issuer", testIssuer, "https://other.example.com", "x")
		return c
	case 1:
		return RemoveProvider{By: g.by()}
	}
	role := cluster.Role(rapid.IntRange(0, 4).Draw(g.t, "role"))
	c := signIn(g.now, pick[cluster.UserName](g.t, "who", "ann", "maria", "sam"), pick(g.t, "subject", "1", "2"),
		cluster.Rights{Role: role}.With(g.app(), cluster.RoleOwner))
	c.By = g.by()
	return c
}

func TestGroupRoleEndsWithItsApp(t *testing.T) {
	r := withApp(t)
	r.must(provider(cluster.GroupRole{Group: "blog-team", Role: cluster.RoleDeveloper, App: "blog"}),
		DestroyApp{By: by(2), Name: "blog"})
	if _, err := r.state.App("blog"); err == nil {
		r.must(ApplyPlan{By: by(3), Plan: cluster.Plan{RemoveApps: []cluster.AppName{"blog"}}})
	}
	r.must(CreateApp{By: by(4), Name: "blog"}) // of another team
	rights := r.state.RightsAtSignIn(r.state.Provider(), cluster.Rights{}, []string{"blog-team"}, "maria@example.com")
	if role := rights.In("blog"); role != cluster.RoleNone {
		t.Errorf("a member of the destroyed app's group is %s in the new app", role)
	}
}

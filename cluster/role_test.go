package cluster

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// For a token without a user, the scope determines the role.
func TestScopesAndRoles(t *testing.T) {
	for scope, role := range map[Scope]Role{ScopeNone: RoleNone, ScopeRead: RoleViewer, ScopeDeploy: RoleDeveloper,
		ScopeAdmin: RoleOwner, 9: RoleNone} {
		if got := scope.Role(); got != role {
			t.Errorf("scope %s is role %s, want %s", scope, got, role)
		}
	}
	for role, scope := range map[Role]Scope{RoleNone: ScopeNone, RoleViewer: ScopeRead, RoleDeveloper: ScopeDeploy,
		RoleOperator: ScopeDeploy, RoleOwner: ScopeAdmin} {
		if got := role.Scope(); got != scope {
			t.Errorf("role %s is scope %s, want %s", role, got, scope)
		}
	}
}

func TestRights(t *testing.T) {
	mixed := Rights{Role: RoleViewer, Apps: map[AppName]Role{"blog": RoleOwner, "shop": RoleDeveloper}}
	apps := Rights{Apps: map[AppName]Role{"blog": RoleOperator, "shop": RoleViewer}}
	for _, c := range []struct {
		rights      Rights
		text        string
		blog, other Role
		highest     Role
		developer   []AppName
		everywhere  bool
		scope       Scope
		scoped      []AppName
	}{
		{Rights{}, "none", RoleNone, RoleNone, RoleNone, nil, false, ScopeNone, nil},
		{Rights{Role: RoleOperator}, "operator", RoleOperator, RoleOperator, RoleOperator, nil, true, ScopeDeploy, nil},
		{mixed, "viewer; owner in blog; developer in shop", RoleOwner, RoleViewer, RoleOwner, []AppName{"blog", "shop"},
			false, ScopeRead, nil},
		{apps, "operator in blog; viewer in shop", RoleOperator, RoleNone, RoleOperator, []AppName{"blog"}, false, ScopeRead,
			[]AppName{"blog", "shop"}},
		{ScopeRights(ScopeDeploy, []AppName{"blog"}), "developer in blog", RoleDeveloper, RoleNone, RoleDeveloper,
			[]AppName{"blog"}, false, ScopeDeploy, []AppName{"blog"}},
		{ScopeRights(ScopeAdmin, nil), "owner", RoleOwner, RoleOwner, RoleOwner, nil, true, ScopeAdmin, nil},
	} {
		if got := c.rights.String(); got != c.text {
			t.Errorf("%+v is told as %q, want %q", c.rights, got, c.text)
		}
		if c.rights.In("blog") != c.blog || c.rights.In("other") != c.other || c.rights.In("") != c.rights.Role ||
			c.rights.Highest() != c.highest {
			t.Errorf("%s: %s in blog, %s in other apps, %s at most", c.text, c.rights.In("blog"), c.rights.In("other"), c.rights.Highest())
		}
		if where, everywhere := c.rights.Where(RoleDeveloper); !slices.Equal(where, c.developer) || everywhere != c.everywhere {
			t.Errorf("%s: developer in %v, everywhere: %t", c.text, where, everywhere)
		}
		if scope, scoped := c.rights.Scope(); scope != c.scope || !slices.Equal(scoped, c.scoped) {
			t.Errorf("%s: scope %s for %v", c.text, scope, scoped)
		}
	}
}

func drawRights(t *rapid.T, label string) Rights {
	role := rapid.Custom(func(t *rapid.T) Role { return Role(rapid.IntRange(0, int(RoleOwner)).Draw(t, "role")) })
	r := Rights{Role: role.Draw(t, label)}
	for _, app := range []AppName{"blog", "shop"} {
		r = r.With(app, role.Draw(t, label+" in "+string(app)))
	}
	return r
}

// The intersection of two rights allows exactly the roles that both allow, app by app.
func TestRightsIntersection(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		a, b := drawRights(rt, "a"), drawRights(rt, "b")
		both := a.Within(b)
		covers := true
		for _, app := range []AppName{"", "blog", "shop", "other"} {
			if got, want := both.In(app), min(a.In(app), b.In(app)); got != want {
				rt.Fatalf("(%s) within (%s): %s in %q, want %s", a, b, got, app, want)
			}
			covers = covers && a.In(app) >= b.In(app)
		}
		if a.Covers(b) != covers {
			rt.Fatalf("(%s) covers (%s): %t", a, b, !covers)
		}
		if !a.Covers(both) || !b.Covers(both) || !reflect.DeepEqual(both, b.Within(a)) {
			rt.Fatalf("(%s) within (%s) is (%s), and the other way round (%s)", a, b, both, b.Within(a))
		}
		if scope, apps := a.Scope(); !a.Covers(ScopeRights(scope, apps)) {
			rt.Fatalf("(%s) is told as scope %s for %v, which is more", a, scope, apps)
		}
	})
}

func TestScopeSkipsVisitorRoles(t *testing.T) {
	developer := Rights{}.With("blog", RoleDeveloper)
	for _, r := range []Rights{developer.With("shop", RoleVisitor), {Role: RoleVisitor, Apps: developer.Apps}} {
		if scope, apps := r.Scope(); scope != ScopeDeploy || !slices.Equal(apps, []AppName{"blog"}) {
			t.Errorf("%s: scope %s for %v", r, scope, apps)
		}
	}
}

package cluster

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestUserNames(t *testing.T) {
	for _, good := range []UserName{"a", "maria", "maria@example.com", "maria+paas@mail.example.com", "m.r-2_x",
		"root@localhost", "paas2"} {
		if err := good.Validate(); err != nil {
			t.Errorf("%s: %v", good, err)
		}
	}
	for _, bad := range []UserName{"", "Maria", "maria@", "@example.com", "a b", "a/b", "..", ".a", "a.", "a@b@c", "a@-b",
		"maria@example..com", "mаria", "paas", "scheduler",
		"agent one", "a\n", UserName(strings.Repeat("a", 65)), UserName("a@" + strings.Repeat("a.", 80) + "com")} {
		if err := bad.Validate(); KindOf(err) != KindInvalid {
			t.Errorf("%q: %v", bad, err)
		}
	}
	var e *Error
	if err := UserName("Maria@Example.com").Validate(); !errors.As(err, &e) || e.Hint != "write it as maria@example.com" {
		t.Errorf("a name in capitals: %#v", e)
	}
}

func TestPasswords(t *testing.T) {
	for _, good := range []Redacted{"correct horse battery", "übermäßig lang", Redacted(strings.Repeat("abcde", 40))} {
		if err := ValidatePassword("maria", good); err != nil {
			t.Errorf("%s: %v", good.Reveal(), err)
		}
	}
	for _, bad := range []Redacted{"", "short", "aaaaaaaaaaaaaaaa", "abababababab", "maria@example.com",
		"Maria@Example.com", "tab\tin the middle", "bad\xff utf-8 text", Redacted(strings.Repeat("abcde", 41))} {
		err := ValidatePassword("maria@example.com", bad)
		if KindOf(err) != KindInvalid {
			t.Errorf("%q: %v", bad.Reveal(), err)
		} else if bad != "" && strings.Contains(err.Error(), bad.Reveal()) {
			t.Errorf("the error repeats %q", bad.Reveal())
		}
	}
}

func TestOwners(t *testing.T) {
	now := time.Unix(1e9, 0)
	admin := Token{ID: "a", Scope: ScopeAdmin}
	change := func(f func(*Token)) Token {
		x := admin
		f(&x)
		return x
	}
	for name, c := range map[string]struct {
		token Token
		owned bool
	}{
		"an admin token":   {admin, true},
		"a good one":       {change(func(x *Token) { x.ExpiresAt = now.Add(1) }), true},
		"an expired one":   {change(func(x *Token) { x.ExpiresAt = now }), false},
		"one of one app":   {change(func(x *Token) { x.Apps = []AppName{"blog"} }), false},
		"one to deploy":    {change(func(x *Token) { x.Scope = ScopeDeploy }), false},
		"a one-time login": {change(func(x *Token) { x.Once = true }), false},
		"a browser":        {change(func(x *Token) { x.Session = true }), false},
		"a person's":       {change(func(x *Token) { x.User = "maria" }), false},
	} {
		d := (&State{}).Draft(1)
		d.PutUser(User{Name: "maria", Rights: Rights{Role: RoleOperator}})
		d.PutToken(c.token)
		if got := d.State().Owned(now); got != c.owned {
			t.Errorf("%s: owned: %t", name, got)
		}
	}
	d := (&State{}).Draft(1)
	d.PutUser(User{Name: "maria", Rights: Rights{Role: RoleOwner}})
	if !d.State().Owned(now) {
		t.Error("a person who owns the cluster is no owner")
	}
}

// Another app of the same name inherits nothing.
func TestRolesEndWithTheirApp(t *testing.T) {
	d := (&State{}).Draft(1)
	d.PutApp(App{Name: "blog"})
	d.PutUser(User{Name: "maria", Rights: Rights{Role: RoleViewer, Apps: map[AppName]Role{"blog": RoleOwner, "shop": RoleOwner}}})
	before := d.State()
	d.RemoveApp("blog")
	for s, want := range map[*State]string{before: "viewer; owner in blog, shop", d.State(): "viewer; owner in shop"} {
		if u, err := s.User("maria"); err != nil || u.Rights.String() != want {
			t.Errorf("maria is %v, %v, want %s", u.Rights, err, want)
		}
	}
}

package registries

import (
	"bytes"
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"paas/api"
	"paas/api/rest"
	"paas/builder"
	"paas/cluster"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestAppsGetTheirOwnLoginsFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		m := New(p, Config{Lookup: noAddresses, Check: func(_ context.Context, l builder.Login) error {
			if l.Password != "secret" {
				return cluster.Conflict("registry_login", "rejected")
			}
			return nil
		}})
		as := func(apps ...cluster.AppName) context.Context {
			return rest.WithActor(t.Context(), rest.Actor{Name: "ci", Scope: cluster.ScopeAdmin, Apps: apps})
		}
		for _, name := range []cluster.AppName{"blog", "shop"} {
			if _, err := p.Store.Propose(as(), command.CreateApp{By: p.By(as()), Name: name}); err != nil {
				t.Fatal(err)
			}
		}
		for _, c := range []struct {
			ctx      context.Context
			registry string
			app      cluster.AppName
			password cluster.Redacted
			saved    bool
		}{
			{as(), "example.com/team/app", "", "secret", true},
			{as("blog"), "example.com", "blog", "secret", true},
			{as("blog"), "https://example.com/team/", "blog", "secret", true},
			{as(), "example.net", "shop", "secret", true},
			{as(), "example.org", "blog", "wrong", false},
			{as("blog"), "example.org", "shop", "secret", false},
			{as("blog"), "example.org", "", "secret", false},
		} {
			_, err := m.LogInToRegistry(c.ctx, api.RegistryCredentials{Registry: c.registry, App: c.app, Username: "ci", Password: c.password})
			if (err == nil) != c.saved {
				t.Errorf("%s for %q: %v", c.registry, c.app, err)
			}
		}
		logins, err := LoginsFor(p, p.Store.State(), "blog")
		want := []cluster.Registry{"example.com/team", "example.com", "example.com/team/app"}
		if err != nil || !slices.EqualFunc(logins, want, func(l builder.Login, r cluster.Registry) bool { return l.Registry == r && l.Password == "secret" }) {
			t.Errorf("got %v, %v", logins, err)
		}
		if stored := p.Store.State().RegistryLogin("shop", "example.net"); bytes.Contains(stored.Password.Box, []byte("secret")) {
			t.Error("the password is not encrypted")
		}
		visible, _ := m.RegistryLogins(as("shop"))
		if len(visible) != 1 || visible[0].Password.Box != nil || m.LogOutOfRegistry(as("shop"), "example.com", "blog") == nil {
			t.Errorf("a token for shop sees %+v, or can log blog out", visible)
		}
	})
}

func TestALoginCanPrecedeItsApp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		m := New(p, Config{Lookup: noAddresses, Check: func(context.Context, builder.Login) error { return nil }})
		admin := rest.WithActor(t.Context(), rest.Actor{Name: "admin", Scope: cluster.ScopeAdmin})
		limited := rest.WithActor(t.Context(), rest.Actor{Name: "ci", Scope: cluster.ScopeAdmin, Apps: []cluster.AppName{"shop"}})
		in := api.RegistryCredentials{Registry: "example.com", App: "shop", Username: "ci", Password: "secret"}
		if _, err := m.LogInToRegistry(limited, in); cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("a token that cannot create the app: %v", err)
		}
		if _, err := m.LogInToRegistry(admin, in); err != nil {
			t.Fatal(err)
		}
		if visible, _ := m.RegistryLogins(limited); len(visible) > 0 {
			t.Errorf("a token of an earlier app sees %v", visible)
		}
		by := p.By(admin)
		for i, c := range []command.Command{command.CreateApp{By: by, Name: "blog"}, command.RenameApp{By: by, Name: "blog", To: "shop"},
			command.CreateApp{By: by, Name: "shop"}} {
			if _, err := p.Store.Propose(admin, c); (err != nil) != (i == 1) {
				t.Errorf("%T: %v", c, err)
			}
		}
		if logins, err := LoginsFor(p, p.Store.State(), "shop"); err != nil || len(logins) != 1 {
			t.Errorf("the new app has %v, %v", logins, err)
		}
	})
}

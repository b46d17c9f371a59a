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

package integration

import (
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestTokens(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		ctx := t.Context()
		h.CreateApp("blog")
		h.CreateApp("shop")
		made, err := h.Client.CreateToken(ctx, api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"blog"}})
		if err != nil {
			t.Fatal(err)
		}
		ci := h.As(made.Text)
		if apps, err := ci.Apps(ctx); err != nil || len(apps) != 1 || apps[0].Name != "blog" {
			t.Errorf("apps: %+v %v", apps, err)
		}
		_, err = ci.App(ctx, "shop")
		servertest.WantKind(t, err, cluster.KindForbidden, "")
		_, err = ci.Tokens(ctx)
		servertest.WantKind(t, err, cluster.KindForbidden, "")
		events, err := ci.Events(ctx, "", 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range events {
			if e.App != "blog" {
				t.Errorf("a token of blog sees %+v", e)
			}
		}
		if err := h.Client.RevokeToken(ctx, made.ID); err != nil {
			t.Fatal(err)
		}
		_, err = ci.Apps(ctx)
		servertest.WantKind(t, err, cluster.KindUnauthenticated, "")
	})
}

func TestOneTimeLogin(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewOpenHost(t, nil)
		ctx := t.Context()
		void, err := h.Server.OneTimeToken(ctx)
		if err != nil || void == "" {
			t.Fatalf("%q %v", void, err)
		}
		once, err := h.Server.OneTimeToken(ctx)
		if err != nil || once == "" || once == void {
			t.Fatalf("%q %v", once, err)
		}
		_, err = h.As(void).Login(ctx, api.Login{Name: "maria"})
		servertest.WantKind(t, err, cluster.KindUnauthenticated, "")
		first := h.As(once)
		_, err = first.Apps(ctx)
		servertest.WantKind(t, err, cluster.KindForbidden, "")
		admin, err := first.Login(ctx, api.Login{Name: "maria"})
		if err != nil {
			t.Fatal(err)
		}
		_, err = first.Login(ctx, api.Login{Name: "eve"})
		servertest.WantKind(t, err, cluster.KindUnauthenticated, "")
		who, err := h.As(admin.Text).Whoami(ctx)
		if err != nil || who.Name != "maria" || who.Scope != cluster.ScopeAdmin {
			t.Errorf("whoami: %+v %v", who, err)
		}
		if text, err := h.Server.OneTimeToken(ctx); err != nil || text != "" {
			t.Errorf("a second first login: %q %v", text, err)
		}
	})
}

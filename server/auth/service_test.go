package auth

import (
	"testing"
	"testing/synctest"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

func TestCallerGrantsNoMoreThanItHas(t *testing.T) {
	s := &tokenService{Plane: controltest.New(t)}
	controltest.CreateApp(t, s.Plane, "blog")
	controltest.CreateApp(t, s.Plane, "shop")
	caller := rest.Actor{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"blog"}}
	ctx := rest.WithActor(t.Context(), caller)
	for _, in := range []api.CreateToken{
		{Name: "x", Scope: cluster.ScopeAdmin},
		{Name: "x", Scope: cluster.ScopeDeploy},
		{Name: "x", Scope: cluster.ScopeRead, Apps: []cluster.AppName{"blog", "shop"}},
		{Name: "x", Scope: cluster.ScopeRead, Apps: []cluster.AppName{"missing"}},
	} {
		_, err := s.CreateToken(ctx, in)
		controltest.WantError(t, err, cluster.KindForbidden, "scope")
	}
	if _, err := s.CreateToken(ctx, api.CreateToken{Name: "x", Scope: cluster.ScopeRead, Apps: caller.Apps}); err != nil {
		t.Error(err)
	}
}

func TestNoTokenIsCheckedBeforeTheServerHasCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		caughtUp := make(chan struct{})
		s := New(controltest.NewWith(t, control.Config{CaughtUp: caughtUp}), Config{})
		token, err := s.NewAdminToken(t.Context(), "tester")
		if err != nil {
			t.Fatal(err)
		}
		for _, bearer := range []string{token, "paas_000000000000_wrong"} {
			_, err := s.Authenticate(t.Context(), bearer)
			controltest.WantError(t, err, cluster.KindUnavailable, "starting")
		}
		close(caughtUp)
		if actor, err := s.Authenticate(t.Context(), token); err != nil || actor.Name != "tester" {
			t.Errorf("Authenticate = %+v, %v", actor, err)
		}
	})
}

func TestExpiredTokensAreListedForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := controltest.New(t)
		token := cluster.Token{ID: "000000000001", Name: "old", Hash: make([]byte, 32), Scope: cluster.ScopeRead,
			ExpiresAt: time.Now().Add(-expiredRetention + 2*time.Hour)}
		controltest.Propose(t, p, command.CreateToken{By: command.By{Actor: "tester", At: token.ExpiresAt.Add(-time.Hour)}, Token: token})
		controltest.Run(t, New(p, Config{}).Part().Leading...)
		synctest.Wait()
		if _, err := p.Store.State().Token(token.ID); err != nil {
			t.Errorf("the token was removed too early: %v", err)
		}
		time.Sleep(4 * time.Hour)
		if _, err := p.Store.State().Token(token.ID); err == nil {
			t.Error("the token was not removed")
		}
	})
}

func TestWaitingLoginsAreBounded(t *testing.T) {
	t.Parallel()
	d := &deviceService{tokenService: &tokenService{Plane: controltest.New(t)}, all: map[string]*device{}}
	var first string
	for i := range maxDevices + 10 {
		x, err := d.StartDevice(t.Context(), api.StartDevice{Name: "x"})
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			first = x.Code
		}
	}
	if _, err := d.Device(t.Context(), first); len(d.all) != maxDevices || err == nil {
		t.Errorf("%d logins wait, the oldest too: %t", len(d.all), err == nil)
	}
}

func TestPasskeysNeedAName(t *testing.T) {
	for origin, want := range map[string]string{
		"https://apps.example.com": "apps.example.com", "https://Apps.Example.com:7443": "apps.example.com",
		"http://localhost:8080": "localhost", "http://paas.localhost": "paas.localhost",
		"https://192.0.2.10:7443": "", "https://[2001:db8::1]": "", "http://apps.example.com": "", "http://127.0.0.1:8080": "",
		"": "", "null": "", "apps.example.com": "", "https://apps.example.com/": "", "https://a@apps.example.com": "",
		"ftp://localhost": "", "https://": "",
	} {
		party, host, err := relyingParty(origin)
		if host != want || (err == nil) != (want != "") {
			t.Errorf("%q: host %q, %v, want %q", origin, host, err, want)
		}
		if err != nil {
			controltest.WantError(t, err, cluster.KindInvalid, "origin")
		} else if party.Config.RPID != want || len(party.Config.RPOrigins) != 1 || party.Config.RPOrigins[0] != origin {
			t.Errorf("%q: %+v", origin, party.Config)
		}
	}
}

func TestProvidersWithOpenSignup(t *testing.T) {
	for issuer, want := range map[string]bool{
		"https://gitlab.com":         true,
		"https://gitlab.example.com": false,
		"https://login.microsoftonline.com/9188040d-6c67-4c5b-b112-36a304b66dad/v2.0": true,
		"https://login.microsoftonline.com/0f1e2d3c-0000-4000-8000-000000000000/v2.0": false,
	} {
		if hasOpenSignup(issuer) != want {
			t.Errorf("%s gives accounts to anybody: %t", issuer, !want)
		}
	}
}

func TestTokensOfAUserAreLimited(t *testing.T) {
	f := newFixture(t)
	ann := f.user("ann", cluster.Rights{Role: cluster.RoleVisitor})
	for range maxUserTokens - 1 {
		if _, err := f.users.CreateLoginLink(ann); err != nil {
			t.Fatal(err)
		}
	}
	_, err := f.users.CreateLoginLink(ann)
	controltest.WantError(t, err, cluster.KindConflict, "token_limit")
	for range 3 {
		made, err := f.users.startSession(t.Context(), "ann", "browser", func(by command.By, t cluster.Token) command.Command {
			return command.CreateToken{By: by, Token: t}
		})
		if n := len(tokensOf(f.p.Store.State(), "ann")); err != nil || n != maxUserTokens+1 {
			t.Fatalf("%d tokens after a sign-in: %v", n, err)
		}
		f.as(made.Text)
	}
}

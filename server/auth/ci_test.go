package auth

import (
	"context"
	"encoding/base64"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/auth/idtoken/idtokentest"
	"paas/server/control"
	"paas/server/control/controltest"
	"paas/store/command"
)

const testAudience = "https://apps.example.com"

// noSSH is a cluster whose servers do not listen for SSH.
type noSSH struct{ SSHServer }

func (noSSH) EnsureHostKey(context.Context) error { return nil }

// fixture is a cluster with the apps blog and shop, an owner's token, and a fake issuer.
type fixture struct {
	*Service
	api.CredentialService
	t      *testing.T
	p      *control.Plane
	owner  context.Context
	issuer *idtokentest.Issuer
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{t: t, p: controltest.New(t), issuer: idtokentest.Start(t, "/api/actions")}
	f.Service = New(f.p, Config{})
	var services api.Services
	f.CredentialPart(noSSH{}).API(&services)
	f.CredentialService = services.Credentials
	controltest.CreateApp(t, f.p, "blog")
	controltest.CreateApp(t, f.p, "shop")
	token, err := f.NewAdminToken(t.Context(), "owner")
	if err != nil {
		t.Fatal(err)
	}
	f.owner = f.as(token)
	return f
}

func (f *fixture) as(bearer string) context.Context {
	f.t.Helper()
	actor, err := f.Authenticate(f.t.Context(), bearer)
	if err != nil {
		f.t.Fatal(err)
	}
	return rest.WithActor(f.t.Context(), actor)
}

// user creates a user and returns their own login.
func (f *fixture) user(name cluster.UserName, rights cluster.Rights) context.Context {
	f.t.Helper()
	controltest.Propose(f.t, f.p, command.CreateUser{By: control.Platform(), User: cluster.User{Name: name, Rights: rights}})
	made, err := f.users.create(f.owner, cluster.Token{Name: "login", Scope: cluster.ScopeAdmin, User: name})
	if err != nil {
		f.t.Fatal(err)
	}
	return f.as(made.Text)
}

// request returns a rule for the app shop. claims are words of the form NAME=VALUE.
func (f *fixture) request(name, claims string) api.CreateCIRule {
	in := api.CreateCIRule{Name: name, Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop"}, Issuer: f.issuer.URL,
		Claims: map[string]string{}}
	for _, word := range strings.Fields(claims) {
		name, value, _ := strings.Cut(word, "=")
		in.Claims[name] = value
	}
	return in
}

func (f *fixture) allow(ctx context.Context, in api.CreateCIRule) *api.NewCIRule {
	f.t.Helper()
	rule, err := f.CreateCIRule(ctx, in)
	if err != nil {
		f.t.Fatal(err)
	}
	return rule
}

func (f *fixture) exchange(c idtokentest.Claims, rule string) (*api.NewToken, error) {
	return f.ExchangeIDToken(f.t.Context(), api.IDTokenExchange{IDToken: cluster.Redacted(f.issuer.Sign(testAudience, c)), Rule: rule})
}

func (f *fixture) mustExchange() *api.NewToken {
	f.t.Helper()
	made, err := f.exchange(idtokentest.GitHub(), "")
	if err != nil {
		f.t.Fatal(err)
	}
	return made
}

func wantText(t *testing.T, what string, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %v, want %q", what, err, want)
	}
}

func TestIDTokenMustMatchEveryClaim(t *testing.T) {
	f := newFixture(t)
	f.allow(f.owner, f.request("hub", "repository_id=456789 ref=refs/heads/main"))
	f.allow(f.owner, f.request("tags", "repository_id=1 ref=refs/tags/v*"))
	f.allow(f.owner, f.request("forks", "repository_id=2 event_name=pull_request_target"))
	f.allow(f.owner, f.request("any", "repository_id=3 event_name=*"))
	f.allow(f.owner, f.request("lab", "project_id=20 ref=main ref_type=branch runner_id=1"))
	hub, lab, now := idtokentest.GitHub(), idtokentest.GitLab(), time.Now().Unix()
	for name, c := range map[string]struct {
		claims idtokentest.Claims
		want   string
	}{
		"GitHub":                   {hub, ""},
		"GitLab":                   {lab, ""},
		"renamed repository":       {hub.With("repository", "acme/store").With("sub", "repo:acme@65/store@456789"), ""},
		"several audiences":        {hub.With("aud", []string{"other", testAudience}), ""},
		"prefix":                   {hub.With("repository_id", "1").With("ref", "refs/tags/v1.2"), ""},
		"named fork event":         {hub.With("repository_id", "2").With("event_name", "pull_request_target"), ""},
		"other prefix":             {hub.With("repository_id", "1").With("ref", "refs/tags/x"), "does not allow ref=refs/tags/x"},
		"name taken by a stranger": {hub.With("repository_id", "999"), "no CI rule for repository_id 999"},
		"other branch":             {hub.With("ref", "refs/heads/main2"), "rule hub does not allow ref=refs/heads/main2"},
		"missing claim":            {hub.With("ref", nil), "requires the claim ref"},
		"pull_request_target":      {hub.With("event_name", "pull_request_target"), "code of a fork"},
		"fork event by wildcard":   {hub.With("repository_id", "3").With("event_name", "pull_request_target"), "code of a fork"},
		"tag named like a branch":  {lab.With("ref_type", "tag"), "does not allow ref_type=tag"},
		"merge request":            {lab.With("pipeline_source", "merge_request_event"), "code of a fork"},
		"other audience":           {hub.With("aud", "https://github.com/acme"), "audience is not " + testAudience},
		"expired":                  {hub.With("exp", now-90), "has expired"},
		"no expiry":                {hub.With("exp", "never"), "has expired"},
		"not valid yet":            {hub.With("nbf", now+600), "not valid yet"},
	} {
		before := f.p.Store.State().Index()
		_, err := f.exchange(c.claims, "")
		wantText(t, name, err, c.want)
		if err != nil && (cluster.KindOf(err) != cluster.KindUnauthenticated || f.p.Store.State().Index() != before) {
			t.Errorf("%s: %v has the wrong kind, or changed the state", name, err)
		}
	}
}

func TestOnlyTheRulesIssuerIsTrustedOrContacted(t *testing.T) {
	f := newFixture(t)
	f.allow(f.owner, f.request("ci", "repository_id=456789"))
	other := idtokentest.Start(t, "")
	good := strings.Split(f.issuer.Sign(testAudience, idtokentest.GitHub()), ".")
	header := func(alg string) string { return base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"` + alg + `"}`)) }
	for text, want := range map[string]string{
		other.Sign(testAudience, idtokentest.GitHub()):                           "no CI rule",
		other.Sign(testAudience, idtokentest.GitHub().With("iss", f.issuer.URL)): "matches no key",
		header("none") + "." + good[1] + ".":                                     "not a JWT",
		header("HS256") + "." + good[1] + "." + good[2]:                          "not a JWT",
		"paas_000000000000_secret":                                               "not a JWT",
	} {
		_, err := f.ExchangeIDToken(t.Context(), api.IDTokenExchange{IDToken: cluster.Redacted(text)})
		wantText(t, text, err, want)
	}
	if n := other.Requests(); n > 0 {
		t.Errorf("an issuer without a rule got %d requests", n)
	}
}

func TestInvalidRulesChangeNothing(t *testing.T) {
	f := newFixture(t)
	f.allow(f.owner, f.request("taken", "repository_id=1"))
	developer := f.user("maria", cluster.Rights{Apps: map[cluster.AppName]cluster.Role{"blog": cluster.RoleDeveloper}})
	before := f.p.Store.State().Index()
	for claims, want := range map[string]string{
		"repository=acme/shop":                              "numeric ID",
		"repository_id=45*":                                 "numeric ID",
		"repository_id=1 project_id=1":                      "both",
		"repository_id=1 sub=repo:acme/shop":                "format changes",
		"repository_id=1 aud=x":                             "standard claims",
		"repository_id=1 ref=main":                          "start with refs/",
		"repository_id=1 ref=refs/*/main":                   "only at the end",
		"repository_id=1 environment=":                      "one line",
		"project_id=20 ref=main":                            "ref_type",
		"project_id=20 ref=refs/heads/main ref_type=branch": "short name",
	} {
		_, err := f.CreateCIRule(f.owner, f.request("ci", claims))
		wantText(t, claims, err, want)
	}
	in := f.request("ci", "repository_id=1")
	_, err := f.CreateCIRule(developer, in)
	wantText(t, "another app", err, "more permissions than you")
	in.Apps = []cluster.AppName{"blog"}
	_, err = f.CreateCIRule(developer, in)
	wantText(t, "a developer's issuer on the server itself", err, "only destinations added by an owner")
	in.Issuer += "/"
	_, err = f.CreateCIRule(f.owner, in)
	wantText(t, "a misspelled issuer", err, "names the issuer")
	if f.p.Store.State().Index() != before {
		t.Error("the state has changed")
	}
	_, err = f.CreateCIRule(f.owner, f.request("taken", "repository_id=2"))
	controltest.WantError(t, err, cluster.KindConflict, "token_exists")
}

func TestJobTokenHasTheRulesRightsAndEndsWithIt(t *testing.T) {
	f := newFixture(t)
	maria := f.user("maria", cluster.Rights{Role: cluster.RoleOwner})
	rule := f.allow(maria, f.request("ci", "repository_id=456789"))
	made := f.mustExchange()
	job := f.as(made.Text)
	actor := rest.ActorFrom(job)
	if actor.Name != "maria via ci (commit 4f2c9e1, run 9001)" || actor.EffectiveRights().String() != "developer in shop" ||
		time.Until(made.ExpiresAt).Round(time.Minute) != time.Hour {
		t.Errorf("the job is %+v with %s until %s", actor, actor.EffectiveRights(), made.ExpiresAt)
	}
	once, err := f.users.createOneTimeForCaller(job, linkLife)
	if err != nil {
		t.Fatal(err)
	}
	session, err := f.users.Login(f.as(once.Text), api.Login{Name: "Firefox", Session: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := f.users.RevokeToken(maria, rule.ID); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{made.Text, session.Text} {
		_, err := f.Authenticate(t.Context(), text)
		controltest.WantError(t, err, cluster.KindUnauthenticated, "token")
	}
	_, err = f.exchange(idtokentest.GitHub(), "")
	wantText(t, "after the revocation", err, "no CI rule")
}

func TestAdminRuleIsNoOwnerAndCannotExtendItself(t *testing.T) {
	f := newFixture(t)
	in := f.request("ci", "repository_id=456789")
	in.Scope, in.Apps, in.TTL = cluster.ScopeAdmin, nil, 10*time.Minute
	rule := f.allow(f.owner, in)
	made := f.mustExchange()
	if !made.ExpiresAt.Equal(rule.ExpiresAt) {
		t.Errorf("the token expires at %s, its rule at %s", made.ExpiresAt, rule.ExpiresAt)
	}
	_, err := f.CreateCIRule(f.as(made.Text), f.request("more", "repository_id=1"))
	controltest.WantError(t, err, cluster.KindForbidden, "scope")
	if child, err := f.users.CreateToken(f.as(made.Text), api.CreateToken{Name: "x", Scope: cluster.ScopeAdmin}); err != nil || child.Rule != rule.ID {
		t.Errorf("a token that the job created: %+v, %v", child, err)
	}
	controltest.WantError(t, f.users.Logout(f.owner), cluster.KindConflict, "last_owner")
}

func TestSeveralMatchingRulesNeedAName(t *testing.T) {
	f := newFixture(t)
	f.allow(f.owner, f.request("production", "repository_id=456789"))
	staging := f.allow(f.owner, f.request("staging", "repository_id=456789"))
	_, err := f.exchange(idtokentest.GitHub(), "")
	wantText(t, "no name", err, "production, staging")
	if made, err := f.exchange(idtokentest.GitHub(), "staging"); err != nil || made.Rule != staging.ID {
		t.Errorf("got %+v, %v", made, err)
	}
}

func TestJobTokensDoNotPileUp(t *testing.T) {
	f := newFixture(t)
	rule := f.allow(f.owner, f.request("ci", "repository_id=456789"))
	count := func() int {
		return len(slices.DeleteFunc(slices.Collect(f.p.Store.State().Tokens()), func(t *cluster.Token) bool { return t.Rule == "" }))
	}
	for range 105 {
		f.mustExchange()
	}
	later := time.Now().Add(jobTokenLife + time.Minute)
	if due := expiredTokens(f.p.Store.State(), later); count() != 100 || len(due) != 100 {
		t.Errorf("%d tokens are stored, and %d are due for deletion after they expire; want 100", count(), len(due))
	}
	controltest.Propose(t, f.p, command.CreateToken{By: command.By{Actor: "ci", At: later},
		Token: cluster.Token{ID: "000000000001", Name: "ci", Hash: make([]byte, 32), Scope: rule.Scope,
			Apps: rule.Apps, Rule: rule.ID}})
	if count() != 1 {
		t.Errorf("%d tokens remain after the next exchange", count())
	}
}

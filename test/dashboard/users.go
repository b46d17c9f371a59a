package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
)

// me owns the cluster and is the default user. sam is a viewer without a second factor. kim develops one app, and signs
// in only through the identity provider.
const me, sam, kim cluster.UserName = "maria@example.com", "sam", "kim"

// tokenOf returns a user's session token.
func tokenOf(name cluster.UserName) string {
	return fmt.Sprintf("paas_000000000000_%043x", []byte(name))
}

// rightsOf returns a user's rights. Each role's name is also a user with that role.
func rightsOf(name cluster.UserName) cluster.Rights {
	var role cluster.Role
	switch err := role.UnmarshalText([]byte(name)); {
	case err == nil:
		return cluster.Rights{Role: role}
	case name == sam:
		return cluster.Rights{Role: cluster.RoleViewer}
	case name == kim:
		return cluster.Rights{Apps: map[cluster.AppName]cluster.Role{"shop": cluster.RoleDeveloper}}
	}
	return cluster.Rights{Role: cluster.RoleOwner}
}

// authenticate accepts the tokens of all these users.
func authenticate(_ context.Context, bearer string) (rest.Actor, error) {
	for _, who := range []cluster.UserName{me, sam, kim, "viewer", "developer", "operator", "owner"} {
		if bearer == tokenOf(who) {
			rights := rightsOf(who)
			a := rest.Actor{Token: "000000000000", Name: string(who), User: who, Personal: true, Rights: &rights}
			a.Scope, a.Apps = rights.Scope()
			return a, nil
		}
	}
	return rest.Actor{}, cluster.Errorf(cluster.KindUnauthenticated, "token", "the token is not valid")
}

// addUsers adds one user of each kind (with a password and TOTP, invited, limited to one app), two tokens and an
// identity provider. Every login with a password asks for the second factor.
func (m *fakeCluster) addUsers() {
	user := func(name cluster.UserName, full string, r cluster.Rights) api.UserInfo {
		return api.UserInfo{User: cluster.User{Name: name, FullName: full, Rights: r, CreatedAt: m.now,
			CreatedBy: "console"}, HasPassword: true, Browsers: 1}
	}
	d, maria, invited := m.Data, user(me, "Maria Silva", rightsOf(me)), user(sam, "", rightsOf(sam))
	maria.SecondFactor, maria.Passkeys = true, 2
	invited.HasPassword, invited.InvitedUntil = false, m.now.Add(70*time.Hour)
	d.Users = []api.UserInfo{maria, invited,
		user("a.very.long.name.of.a.person@partner.example.com", "Maximiliane Oberhuber-Schönfelder", rightsOf(kim))}
	d.Tokens = []cluster.Token{{ID: "000000000000", Name: "Firefox on Linux", Scope: cluster.ScopeAdmin, Session: true,
		CreatedBy: "console", ExpiresAt: m.now.Add(20 * 24 * time.Hour)},
		{ID: "000000000001", Name: "ci", User: me, Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"shop"},
			CreatedBy: "console", ExpiresAt: m.now.Add(80 * 24 * time.Hour)}}
	d.SecondFactor = &api.SecondFactor{Ticket: "ticket", User: me, ExpiresAt: m.now.Add(5 * time.Minute)}
	d.Factors = map[cluster.UserName]api.Factors{kim: {ProviderOnly: true},
		me: {Password: true, CodesSince: m.now.Add(-50 * time.Hour), RecoveryCodes: 9, Passkeys: []api.PasskeyInfo{
			{ID: "AAAA", Name: "Phone", Host: "apps.example.com", CreatedAt: m.now.Add(-90 * time.Hour),
				UsedAt: m.now.Add(-3 * time.Hour)},
			{ID: "BBBB", Name: "the old notebook that stays at home", Host: "localhost",
				CreatedAt: m.now.Add(-60 * time.Hour)}}}}
	key := cluster.Redacted(strings.Repeat("JBSWY3DP", 4))
	d.StartedCodes = api.StartedCodes{Key: key, Ticket: "ticket",
		URL: "otpauth://totp/paas%20apps.example.com:maria@example.com?issuer=paas%20apps.example.com&secret=" + key}
	d.RecoveryCodes.Codes = slices.Repeat([]cluster.Redacted{"abcd-efgh-ijkl-mnop"}, 10)
	d.Provider = api.ProviderInfo{HasSecret: true,
		Redirects: []string{"https://apps.example.com" + api.SignInPath, "https://192.0.2.10:7443" + api.SignInPath},
		Provider: cluster.Provider{Issuer: "https://id.example.com/realms/main", Name: "Example ID", ClientID: "paas",
			GroupsClaim: "groups", Session: cluster.DefaultProviderSession,
			Groups: []cluster.GroupRole{{Group: "ops", Role: cluster.RoleOperator},
				{Group: "shop-team", Role: cluster.RoleDeveloper, App: "shop"}}, Default: cluster.RoleViewer,
			Domains: []string{"example.com"}}}
}

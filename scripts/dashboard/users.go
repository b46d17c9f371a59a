package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"paas/api"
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
func authenticate(_ context.Context, bearer string) (api.Actor, error) {
	for _, who := range []cluster.UserName{me, sam, kim, "viewer", "developer", "operator", "owner"} {
		if bearer == tokenOf(who) {
			rights := rightsOf(who)
			a := api.Actor{Token: "000000000000", Name: string(who), User: who, Personal: true, Rights: &rights}
			a.Scope, a.Apps = rights.Scope()
			return a, nil
		}
	}
	return api.Actor{}, cluster.Errorf(cluster.KindUnauthenticated, "token", "the token is not valid")
}

// Users returns one user of each kind: with a password and TOTP, invited, and limited to one app.
func (m *fakeCluster) Users(context.Context) ([]api.UserInfo, error) {
	person := func(name cluster.UserName, full string, r cluster.Rights) api.UserInfo {
		return api.UserInfo{User: cluster.User{Name: name, FullName: full, Rights: r, CreatedAt: m.now,
			CreatedBy: "console"}, HasPassword: true, Browsers: 1}
	}
	maria, invited := person(me, "Maria Silva", cluster.Rights{Role: cluster.RoleOwner}),
		person(sam, "", cluster.Rights{Role: cluster.RoleViewer})
	maria.SecondFactor, maria.Passkeys = true, 2
	invited.HasPassword, invited.InvitedUntil = false, m.now.Add(70*time.Hour)
	return []api.UserInfo{maria, invited,
		person("a.very.long.name.of.a.person@partner.example.com", "Maximiliane Oberhuber-Schönfelder",
			cluster.Rights{Apps: map[cluster.AppName]cluster.Role{"shop": cluster.RoleDeveloper}})}, nil
}

func (m *fakeCluster) Access(context.Context, cluster.AppName) ([]api.Access, error) {
	return []api.Access{{User: me, Name: "Maria Silva", Role: cluster.RoleOwner, Everywhere: true},
		{User: sam, Name: "sam", Role: cluster.RoleDeveloper}, {Name: "ci", Role: cluster.RoleDeveloper}}, nil
}

func (m *fakeCluster) Whoami(ctx context.Context) (*api.Actor, error) {
	a := api.ActorFrom(ctx)
	return &a, nil
}

// CreateSession always asks for the second factor.
func (m *fakeCluster) CreateSession(context.Context, api.CreateSession) (*api.NewSession, error) {
	return &api.NewSession{SecondFactor: &api.SecondFactor{Ticket: "ticket", User: me,
		ExpiresAt: m.now.Add(5 * time.Minute)}}, nil
}

func (m *fakeCluster) Factors(ctx context.Context) (*api.Factors, error) {
	f := &api.Factors{Password: true}
	if api.ActorFrom(ctx).User == kim {
		return &api.Factors{ProviderOnly: true}, nil
	}
	if api.ActorFrom(ctx).User == me {
		f.CodesSince, f.RecoveryCodes = m.now.Add(-50*time.Hour), 9
		f.Passkeys = []api.PasskeyInfo{{ID: "AAAA", Name: "Phone", Host: "apps.example.com",
			CreatedAt: m.now.Add(-90 * time.Hour), UsedAt: m.now.Add(-3 * time.Hour)},
			{ID: "BBBB", Name: "the old notebook that stays at home", Host: "localhost", CreatedAt: m.now.Add(-60 * time.Hour)}}
	}
	return f, nil
}

func (m *fakeCluster) StartCodes(context.Context) (*api.StartedCodes, error) {
	key := strings.Repeat("JBSWY3DP", 4)
	return &api.StartedCodes{Key: cluster.Redacted(key),
		URL: cluster.Redacted("otpauth://totp/paas%20apps.example.com:maria@example.com?issuer=paas%20apps.example.com&secret=" + key), Ticket: "ticket"}, nil
}

func (m *fakeCluster) RenewRecoveryCodes(context.Context, api.Code) (*api.RecoveryCodes, error) {
	all := &api.RecoveryCodes{}
	for range 10 {
		all.Codes = append(all.Codes, "abcd-efgh-ijkl-mnop")
	}
	return all, nil
}

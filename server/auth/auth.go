package auth

import (
	"cmp"
	"context"
	"crypto/sha256"
	"time"

	"paas/api/rest"
	"paas/cluster"
	"paas/identity"
)

// dummyToken is checked in place of an unknown token, so that known and unknown IDs take the same time.
var dummyToken = &cluster.Token{Hash: make([]byte, sha256.Size)}

// authenticate returns the actor of a bearer token. All invalid tokens get the same error. It first waits for the
// server to catch up, because a stale state lacks new tokens and still has revoked tokens.
func (s *tokenService) authenticate(ctx context.Context, bearer string) (rest.Actor, error) {
	if err := s.AwaitCaughtUp(ctx); err != nil {
		return rest.Actor{}, err
	}
	refused := cluster.Errorf(cluster.KindUnauthenticated, "token", "the token is not valid").
		Because("it is unknown, revoked or expired").WithFix("log in", "paas login URL")
	if t := s.keyOfTicket(bearer); t != nil {
		a := ActorOf(s.Store.State(), t)
		a.GitOnly = true
		return a, nil
	}
	id, secret, err := identity.ParseToken(bearer)
	if err != nil {
		return rest.Actor{}, refused
	}
	st := s.Store.State()
	t, err := st.Token(id)
	if err != nil {
		t = dummyToken
	}
	if !identity.TokenMatches(t, secret) || t.Expired(time.Now()) {
		return rest.Actor{}, refused
	}
	return ActorOf(st, t), nil
}

// ActorOf returns the holder of t with its rights in st, including the roles that child apps inherit.
func ActorOf(st *cluster.State, t *cluster.Token) rest.Actor {
	a := actorOf(st, t)
	if apps := a.EffectiveRights().Apps; len(apps) > 0 {
		a.Parents, a.AppNames = parents(st), map[cluster.AppID]cluster.AppName{}
		for name := range apps {
			if id := st.IdentityOf(name); id != "" {
				a.AppNames[id] = name
			}
		}
	}
	for name := range a.EffectiveRights().Projects {
		if a.ProjectIDs == nil {
			a.ProjectIDs = map[cluster.ProjectName]cluster.ProjectID{}
		}
		p, _ := st.Project(name)
		a.ProjectIDs[name] = p.ID
	}
	if a.EffectiveRights().Role < cluster.RoleOperator {
		a.Protected = protectedApps(st)
	}
	return a
}

// protectedApps returns the value for rest.Actor.Protected.
func protectedApps(st *cluster.State) (all map[cluster.AppName]bool) {
	for p := range st.Projects() {
		if !p.Protected {
			continue
		}
		if all == nil {
			all = map[cluster.AppName]bool{}
		}
		for _, name := range p.Former {
			if st.HasLeftovers(name) {
				all[name] = true
			}
		}
	}
	if all == nil {
		return nil
	}
	for app := range st.Apps() {
		if st.Protected(app) {
			all[app.Name] = true
		}
	}
	return all
}

// parents returns the value for rest.Actor.Parents.
func parents(st *cluster.State) (all map[cluster.AppName]cluster.AppName) {
	for app := range st.Apps() {
		if root := st.RootOf(app); root != nil && root != app && !st.IsRehearsalCopy(app) {
			if all == nil {
				all = map[cluster.AppName]cluster.AppName{}
			}
			all[app.Name] = root.Name
		}
	}
	return all
}

// creditedName returns the name under which a token without a user acts. A session is named after its browser, which
// does not identify a user, so it takes the name of the creator of its login link.
func creditedName(t *cluster.Token) string {
	if t.Session && t.User == "" {
		return cmp.Or(t.CreatedBy, t.Name)
	}
	return t.Name
}

// actorOf returns the actor of t with its rights in st.
func actorOf(st *cluster.State, t *cluster.Token) rest.Actor {
	if t.User == "" {
		scope, apps := st.ScopeOf(t)
		a := rest.Actor{Token: t.ID, Name: creditedName(t), Scope: scope, Apps: apps, Once: t.Once, Restriction: t.Restriction}
		if t.Restriction != "" {
			a.Name = t.CreatedBy + " via " + t.Name
		}
		return a
	}
	rights := st.RightsOf(t)
	a := rest.Actor{Token: t.ID, Name: string(t.User), Once: t.Once, User: t.User, Rights: &rights, Personal: t.Whole(),
		Invited: t.Invited, Restriction: t.Restriction}
	a.Scope, a.Apps = rights.Scope()
	if t.Rule != "" || t.Restriction != "" {
		a.Name += " via " + t.Name
	}
	return a
}

package auth

import (
	"context"
	"crypto/sha256"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/identity"
)

// nobody's token is compared with when the ID is unknown, so that known and
// unknown IDs take the same time.
var nobody = &cluster.Token{Hash: make([]byte, sha256.Size)}

// authenticate returns whom a bearer token stands for. Every way to be wrong gives
// the same answer. A server that has just started asks callers to come back: in a
// state without the newest commands good tokens are unknown and revoked ones good.
func (c *tokenService) authenticate(ctx context.Context, bearer string) (api.Actor, error) {
	if err := c.AwaitCaughtUp(ctx); err != nil {
		return api.Actor{}, err
	}
	refused := cluster.Errorf(cluster.KindUnauthenticated, "token", "the token is not valid").
		Because("it is unknown, revoked or expired").WithHint("log in with: paas login")
	id, secret, err := identity.ParseToken(bearer)
	if err != nil {
		return api.Actor{}, refused
	}
	st := c.Store.State()
	t, err := st.Token(id)
	if err != nil {
		t = nobody
	}
	if !identity.TokenMatches(t, secret) || t.Expired(time.Now()) {
		return api.Actor{}, refused
	}
	return actorOf(st, t), nil
}

// actorOf is whom a token stands for, with what they may do in st.
func actorOf(st *cluster.State, t *cluster.Token) api.Actor {
	if t.User == "" {
		return api.Actor{Token: t.ID, Name: t.Name, Scope: t.Scope, Apps: t.Apps, Once: t.Once}
	}
	rights := st.RightsOf(t)
	a := api.Actor{Token: t.ID, Name: string(t.User), Once: t.Once, User: t.User, Rights: &rights, Personal: t.Whole(), Invited: t.Invited}
	a.Scope, a.Apps = rights.Scope()
	return a
}

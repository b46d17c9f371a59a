package control

import (
	"cmp"
	"context"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// Issuer returns the actor of ctx as the creator of an invitation or a join token. It shortens the credential's life to
// that of an issuer that expires.
func (p *Plane) Issuer(ctx context.Context, life time.Duration) (cluster.Issuer, time.Duration) {
	actor, st := rest.ActorFrom(ctx), p.Store.State()
	if actor.User != "" {
		return cluster.Issuer{User: actor.User}, life
	}
	id := actor.Token
	if t, err := st.Token(id); err == nil {
		id = cmp.Or(t.Rule, id)
	}
	if t, err := st.Token(id); err == nil && !t.ExpiresAt.IsZero() {
		life = min(life, time.Until(t.ExpiresAt))
	}
	return cluster.Issuer{Token: id}, life
}

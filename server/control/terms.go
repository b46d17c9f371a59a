package control

import (
	"context"

	"paas/cluster/effect"
)

type termsKey struct{}

func termsOf(ctx context.Context) effect.Terms {
	t, _ := ctx.Value(termsKey{}).(effect.Terms)
	return t
}

// Unattended returns ctx for work whose risky effects need an approval, because no user has reviewed it.
func Unattended(ctx context.Context) context.Context {
	t := termsOf(ctx)
	t.Unattended = true
	return context.WithValue(ctx, termsKey{}, t)
}

// WithConsent returns ctx for a change of which a user has confirmed or approved some effects.
func WithConsent(ctx context.Context, consent effect.Consent) context.Context {
	t := termsOf(ctx)
	t.Consent = consent
	return context.WithValue(ctx, termsKey{}, t)
}

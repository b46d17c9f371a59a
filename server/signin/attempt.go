package signin

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"paas/cluster"
	"paas/server/outgoing"
)

// AttemptLifetime limits how long a user may take to log in at the provider. Callers must not keep an Attempt longer.
const AttemptLifetime = 10 * time.Minute

// Attempt is the state of a login in progress, which verifies the provider's response. It is secret: together with the
// response, it is enough to log in.
type Attempt struct {
	Issuer   string `json:"issuer"`
	Redirect string `json:"redirect"`
	State    string `json:"state"`
	Nonce    string `json:"nonce"`
	Verifier string `json:"verifier"`
}

// loginError returns the error for a failed login.
func loginError(format string, args ...any) *cluster.Error {
	return cluster.Errorf(cluster.KindUnauthenticated, "sign_in", "sign-in failed").Because(format, args...)
}

// Begin starts a login and returns the URL of p's login page, which sends the browser back to redirect.
func (c *Client) Begin(ctx context.Context, p *cluster.Provider, redirect string) (address string, q *Attempt, err error) {
	x, err := c.cachedDiscovery(ctx, p, discoveryInterval)
	if err != nil {
		return "", nil, err
	}
	q = &Attempt{Issuer: p.Issuer, Redirect: redirect, State: rand.Text(), Nonce: rand.Text(),
		Verifier: oauth2.GenerateVerifier()}
	return x.oauthConfig(p, "", redirect).AuthCodeURL(q.State, oidc.Nonce(q.Nonce), oauth2.S256ChallengeOption(q.Verifier)), q, nil
}

// Check returns an error unless a response with the given state belongs to this attempt at p.
func (a *Attempt) Check(p *cluster.Provider, state string) error {
	switch {
	case subtle.ConstantTimeCompare([]byte(state), []byte(a.State)) != 1:
		return loginError("the response belongs to another sign-in; start again")
	case a.Issuer != p.Issuer:
		return loginError("the identity provider changed during sign-in; start again")
	}
	return nil
}

// Finish exchanges the authorization code of an attempt for the user's identity.
func (c *Client) Finish(ctx context.Context, p *cluster.Provider, secret string, q *Attempt, code string) (*User, error) {
	x, err := c.cachedDiscovery(ctx, p, discoveryMaxAge)
	if err != nil {
		return nil, err
	}
	ctx = oidc.ClientContext(ctx, x.client)
	token, err := x.exchange(ctx, p, secret, q, code)
	var no *oauth2.RetrieveError
	if errors.As(err, &no) && no.ErrorCode != "" {
		e := loginError("%s returned %s", p.Name, outgoing.Excerpt(no.ErrorCode+" "+no.ErrorDescription)).
			Wrap(errors.New(no.ErrorCode))
		if no.ErrorCode == unknownClient {
			e = e.WithHint("ask an owner of this cluster to set its client ID and secret again")
		}
		return nil, e
	}
	if err != nil {
		return nil, providerError(ctx, p.Name, err)
	}
	raw, _ := token.Extra("id_token").(string) // Verify rejects an empty token
	id, err := x.provider.Verifier(&oidc.Config{ClientID: p.ClientID}).Verify(ctx, raw)
	if err != nil {
		return nil, loginError("the ID token from %s cannot be verified", p.Name).Wrap(err)
	}
	if subtle.ConstantTimeCompare([]byte(id.Nonce), []byte(q.Nonce)) != 1 {
		return nil, loginError("the response from %s belongs to another sign-in; start again", p.Name)
	}
	said, err := x.claims(ctx, p, id, token)
	if err != nil {
		return nil, err
	}
	return said.user(p, id.Subject)
}

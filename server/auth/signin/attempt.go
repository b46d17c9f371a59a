package signin

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"paas/cluster"
	"paas/server/control/outgoing"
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
	q = &Attempt{Issuer: p.Issuer, Redirect: redirect, State: rand.Text(), Nonce: rand.Text(),
		Verifier: oauth2.GenerateVerifier()}
	if p.GitHub {
		return gitHubConfig(p, "", redirect).AuthCodeURL(q.State, oauth2.S256ChallengeOption(q.Verifier)), q, nil
	}
	x, err := c.cachedDiscovery(ctx, p, discoveryInterval)
	if err != nil {
		return "", nil, err
	}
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
	if p.GitHub {
		return c.finishAtGitHub(ctx, p, secret, q, code)
	}
	x, err := c.cachedDiscovery(ctx, p, discoveryMaxAge)
	if err != nil {
		return nil, err
	}
	ctx = oidc.ClientContext(ctx, x.client)
	token, err := x.exchange(ctx, p, secret, q, code)
	if err != nil {
		return nil, exchangeError(ctx, p, err)
	}
	raw, _ := token.Extra("id_token").(string) // Verify rejects an empty token
	id, err := x.provider.Verifier(&oidc.Config{ClientID: p.ClientID}).Verify(ctx, raw)
	if err != nil {
		return nil, tokenError(p, raw, err)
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

// exchangeError returns the error for an authorization code that was not exchanged for a token.
func exchangeError(ctx context.Context, p *cluster.Provider, err error) error {
	no, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok || no.ErrorCode == "" {
		return providerError(ctx, p.Name, err)
	}
	e := loginError("%s returned %s", p.Name, outgoing.Excerpt(no.ErrorCode+" "+no.ErrorDescription)).
		Wrap(errors.New(no.ErrorCode))
	if no.ErrorCode == unknownClient || no.ErrorCode == gitHubUnknownClient {
		return e.WithHint("ask an owner of this cluster to set its client ID and secret again")
	}
	return e
}

// tokenError returns the error for an ID token that cannot be verified.
func tokenError(p *cluster.Provider, token string, err error) error {
	var header struct{ Alg string }
	first, _, _ := strings.Cut(token, ".")
	text, _ := base64.RawURLEncoding.DecodeString(first) // Unmarshal rejects a damaged header
	if json.Unmarshal(text, &header) == nil && !isPublicKeyAlgorithm(header.Alg) {
		return loginError("the ID token from %s cannot be verified, because its algorithm is %s", p.Name,
			outgoing.Excerpt(header.Alg)).WithHint(signingKeyHint).Wrap(err)
	}
	return loginError("the ID token from %s cannot be verified", p.Name).Wrap(err)
}

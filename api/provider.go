package api

import (
	"context"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// ProviderService configures the identity provider through which users sign in.
type ProviderService interface {
	// Provider returns the provider without its secret. If there is none, Issuer is "" but the redirect URLs are set.
	Provider(ctx context.Context) (*ProviderInfo, error)
	// SetProvider replaces the provider after checking that it responds.
	SetProvider(ctx context.Context, in SetProvider) (*ProviderInfo, error)
	// RemoveProvider ends sign-in through the provider. Browsers stay logged in until
	// their session ends.
	RemoveProvider(ctx context.Context) error
}

// SignInService signs users in through the identity provider. Its caller is the dashboard, which redirects the browser
// to the provider and receives the callback.
type SignInService interface {
	// SignInWays returns the sign-in methods other than passwords.
	SignInWays(ctx context.Context) (*SignInWays, error)
	// BeginSignIn starts a sign-in at the provider. It returns KindUnavailable if the provider does not respond.
	BeginSignIn(ctx context.Context, in BeginSignIn) (*BegunSignIn, error)
	// FinishSignIn verifies the provider's callback. It returns CodeNoRole if the user has no role in this cluster.
	FinishSignIn(ctx context.Context, in FinishSignIn) (*NewToken, error)
}

// CodeNoRole is the error code for a user that the provider authenticated but that has no role in this cluster.
const CodeNoRole = "no_role"

// SignInPath is the path of the provider's callback, on every address of the dashboard.
const SignInPath = "/login/provider/answer"

// SetProvider describes an identity provider; see cluster.Provider.
type SetProvider struct {
	Issuer string `json:"issuer"`
	// GitHub marks Issuer as a GitHub Enterprise server. It is implied for github.com.
	GitHub bool `json:"github,omitempty"`
	// Scopes replaces the scopes that are requested in addition to "openid".
	Scopes []string `json:"scopes,omitempty"`
	// Name is the display name. It defaults to the issuer's host name.
	Name     string `json:"name,omitempty"`
	ClientID string `json:"client_id"`
	// ClientSecret stays as it is if it is left out and issuer and client ID are the same.
	ClientSecret cluster.Redacted    `json:"client_secret,omitempty"`
	CA           string              `json:"ca,omitempty"`
	Groups       []cluster.GroupRole `json:"groups,omitempty"`
	// GroupsClaim is "groups" if it is left out.
	GroupsClaim string       `json:"groups_claim,omitempty"`
	Default     cluster.Role `json:"default,omitempty"`
	Domains     []string     `json:"domains,omitempty"`
	TrustEmail  bool         `json:"trust_email,omitempty"`
	// Session limits how long a browser stays logged in; 24 hours if it is left out.
	Session time.Duration `json:"session_ns,omitempty"`
}

// ProviderInfo is the identity provider without its secret.
type ProviderInfo struct {
	cluster.Provider
	HasSecret bool `json:"has_secret"`
	// Redirects are the redirect URLs to register at the provider, one for each address of the dashboard.
	Redirects []string `json:"redirects"`
}

// SignInWays lists the sign-in methods other than passwords.
type SignInWays struct {
	// Provider is the identity provider's name; "" without one.
	Provider string `json:"provider,omitempty"`
}

// BeginSignIn holds the URL to which the provider redirects the browser.
type BeginSignIn struct {
	Redirect string `json:"redirect"`
}

// BegunSignIn is a pending authorization request.
type BegunSignIn struct {
	// URL is the provider's page to redirect the browser to.
	URL string `json:"url"`
	// Ticket is the encrypted state of the request, to be passed to FinishSignIn. Only the servers can read it.
	Ticket    cluster.Redacted `json:"question"`
	ExpiresAt time.Time        `json:"expires_at"`
}

// FinishSignIn holds the provider's callback parameters and the state of the request.
type FinishSignIn struct {
	Ticket cluster.Redacted `json:"question"`
	Code   cluster.Redacted `json:"code"`
	State  string           `json:"state"`
	// Name labels the session in lists, such as the browser's name.
	Name string `json:"name"`
}

var (
	showProviderRoute = rest.Declare[noInput, *ProviderInfo]("GET /v1/provider", "show-provider",
		"Show the SSO identity provider", rest.OnCluster(cluster.RoleOwner))
	setProviderRoute = rest.Declare[withBody[SetProvider], *ProviderInfo]("PUT /v1/provider", "set-provider",
		"Set the SSO identity provider", rest.OnCluster(cluster.RoleOwner))
	removeProviderRoute = rest.Declare[noInput, rest.NoContent]("DELETE /v1/provider", "remove-provider",
		"Remove the identity provider and disable SSO", rest.OnCluster(cluster.RoleOwner))
)

func addProviderRoutes(t *rest.Table, s ProviderService) {
	rest.Handle(t, showProviderRoute, s.Provider)
	rest.Handle(t, setProviderRoute, s.SetProvider)
	rest.Perform(t, removeProviderRoute, s.RemoveProvider)
}

var (
	listSignInWaysRoute = rest.Declare[noInput, *SignInWays]("GET /v1/sign-in", "list-sign-in-ways",
		"List the sign-in methods other than passwords", rest.Public("the user has no token yet"))
	beginSignInRoute = rest.Declare[withBody[BeginSignIn], *BegunSignIn]("POST /v1/sign-in", "begin-sign-in",
		"Start an SSO sign-in", rest.Public("the user has no token yet"))
	finishSignInRoute = rest.Declare[withBody[FinishSignIn], *NewToken]("POST /v1/sign-in/answer", "finish-sign-in",
		"Complete an SSO sign-in with the identity provider's response", rest.Public("the user has no token yet"))
)

func addSignInRoutes(t *rest.Table, s SignInService) {
	rest.Handle(t, listSignInWaysRoute, s.SignInWays)
	rest.Handle(t, beginSignInRoute, s.BeginSignIn)
	rest.Handle(t, finishSignInRoute, func(ctx context.Context, in *withBody[FinishSignIn]) (*NewToken, error) {
		made, err := s.FinishSignIn(ctx, in.Body)
		return made, t.Throttle().Guessed(ctx, err)
	})
}

func (c *Client) Provider(ctx context.Context) (*ProviderInfo, error) {
	return showProviderRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) SetProvider(ctx context.Context, in SetProvider) (*ProviderInfo, error) {
	return setProviderRoute.Call(ctx, c.rest, withBody[SetProvider]{in})
}

func (c *Client) RemoveProvider(ctx context.Context) error {
	return removeProviderRoute.Send(ctx, c.rest, noInput{})
}

func (c *Client) SignInWays(ctx context.Context) (*SignInWays, error) {
	return listSignInWaysRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) BeginSignIn(ctx context.Context, in BeginSignIn) (*BegunSignIn, error) {
	return beginSignInRoute.Call(ctx, c.rest, withBody[BeginSignIn]{in})
}

func (c *Client) FinishSignIn(ctx context.Context, in FinishSignIn) (*NewToken, error) {
	return finishSignInRoute.Call(ctx, c.rest, withBody[FinishSignIn]{in})
}

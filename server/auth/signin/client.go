package signin

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"paas/cluster"
	"paas/server/control/outgoing"
)

const (
	// wellKnown is the path of a provider's discovery document.
	wellKnown = "/.well-known/openid-configuration"
	// Anyone can begin a login, so that step repeats discovery at most every discoveryInterval. Finishing a login
	// reuses a discovery document of up to discoveryMaxAge.
	discoveryInterval, discoveryMaxAge = 2 * time.Second, AttemptLifetime
	// unknownClient is the OAuth error code for a wrong client ID or secret.
	unknownClient = "invalid_client"
)

// Client signs users in at identity providers. It is safe for concurrent use.
type Client struct {
	guard outgoing.Guard
	mu    sync.Mutex
	last  *discovery // guarded by mu, which is held during discovery so that callers share the result
}

// New returns a Client that connects only to addresses that guard allows.
func New(guard outgoing.Guard) *Client { return &Client{guard: guard} }

// discovery holds a provider's discovery document, or the error from fetching it.
type discovery struct {
	issuer, ca string
	provider   *oidc.Provider
	client     *http.Client
	endpoint   oauth2.Endpoint
	inBody     bool // the provider supports client_secret_post, at least for some clients
	hasGroups  bool // the provider has the scope "groups", at least for some clients
	err        error
	at         time.Time
}

// Discover checks that address is an identity provider, and returns the issuer URL as the provider spells it. address
// may also be the URL of the discovery document.
func (c *Client) Discover(ctx context.Context, address, ca string) (issuer string, err error) {
	issuer = strings.TrimSuffix(address, wellKnown)
	x := c.fetchDiscovery(ctx, issuer, issuer, ca)
	var other *oidc.IssuerMismatchError
	if errors.As(x.err, &other) && strings.TrimSuffix(other.Discovered, "/") == strings.TrimSuffix(issuer, "/") {
		issuer = other.Discovered // a trailing slash is part of the issuer
		x = c.fetchDiscovery(ctx, issuer, issuer, ca)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = x
	var bad *cluster.Error
	if errors.As(x.err, &bad) && bad.Kind == cluster.KindUnavailable && !errors.As(x.err, new(*url.Error)) {
		return issuer, bad.WithHint("use the full issuer URL: Keycloak's ends with /realms/NAME, Authentik's with " +
			"/application/o/NAME/")
	}
	return issuer, x.err
}

// cachedDiscovery returns p's discovery document, and fetches it again if it is older than most. A failure is cached
// for discoveryInterval.
func (c *Client) cachedDiscovery(ctx context.Context, p *cluster.Provider, most time.Duration) (*discovery, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if x := c.last; x != nil && x.err != nil {
		most = discoveryInterval
	}
	if x := c.last; x == nil || x.issuer != p.Issuer || x.ca != p.CA || time.Since(x.at) > most {
		c.last = c.fetchDiscovery(context.WithoutCancel(ctx), p.Name, p.Issuer, p.CA) // other callers share the result
	}
	return c.last, c.last.err
}

func (c *Client) fetchDiscovery(ctx context.Context, name, issuer, ca string) *discovery {
	x := &discovery{issuer: issuer, ca: ca}
	x.err = x.fetch(ctx, name, c.guard)
	x.at = time.Now()
	return x
}

func (d *discovery) fetch(ctx context.Context, name string, guard outgoing.Guard) (err error) {
	if d.client, err = NewHTTPClient(d.ca, guard); err != nil {
		return err
	}
	d.provider, err = oidc.NewProvider(oidc.ClientContext(ctx, d.client), d.issuer)
	if other, ok := errors.AsType[*oidc.IssuerMismatchError](err); ok {
		return issuerMismatch(d.issuer, other.Discovered).Wrap(err)
	}
	if err != nil {
		return providerError(ctx, name, err)
	}
	var more struct {
		Scopes     []string `json:"scopes_supported"`
		Methods    []string `json:"token_endpoint_auth_methods_supported"`
		Algorithms []string `json:"id_token_signing_alg_values_supported"`
	}
	if err := d.provider.Claims(&more); err != nil {
		return providerError(ctx, name, err)
	}
	d.endpoint, d.hasGroups = d.provider.Endpoint(), slices.Contains(more.Scopes, "groups")
	d.endpoint.AuthStyle = oauth2.AuthStyleInHeader // the default of the specification
	d.inBody = slices.Contains(more.Methods, "client_secret_post")
	if len(more.Methods) > 0 && !slices.Contains(more.Methods, "client_secret_basic") {
		d.endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	if len(more.Algorithms) > 0 && !slices.ContainsFunc(more.Algorithms, isPublicKeyAlgorithm) {
		return cluster.Invalid("issuer", "%s cannot be used", name).
			Because("it signs ID tokens only with %s", outgoing.Excerpt(strings.Join(more.Algorithms, ", "))).
			WithHint(signingKeyHint)
	}
	if u, err := url.Parse(d.endpoint.AuthURL); err != nil || !cluster.SecureURL(u) || u.Host == "" {
		return cluster.Invalid("issuer", "%s cannot be used", name).Because("its authorization endpoint does not use HTTPS")
	}
	return nil
}

const signingKeyHint = "give the provider an RSA or EC signing key; in Authentik, select a Signing Key"

// isPublicKeyAlgorithm reports whether a token with this JWS algorithm can be verified with the provider's public keys.
func isPublicKeyAlgorithm(name string) bool { return name != "none" && !strings.HasPrefix(name, "HS") }

// scopes returns the scopes to request. Keycloak lists the scopes of all clients, and refuses one that this client
// lacks, so "groups" is requested only if it is needed.
func (d *discovery) scopes(p *cluster.Provider) []string {
	all := []string{oidc.ScopeOpenID}
	if len(p.Scopes) > 0 {
		return append(all, slices.DeleteFunc(slices.Clone(p.Scopes), func(s string) bool { return s == oidc.ScopeOpenID })...)
	}
	all = append(all, oidc.ScopeEmail, oidc.ScopeProfile)
	if d.hasGroups && len(p.Groups) > 0 {
		all = append(all, "groups")
	}
	return all
}

// issuerMismatch returns the error for an address whose provider reports a different issuer.
func issuerMismatch(address, other string) *cluster.Error {
	e := cluster.Invalid("issuer", "%s is not the identity provider's issuer URL", outgoing.Excerpt(address))
	switch {
	case strings.Contains(other, "{"): // Microsoft's common and organizations
		return e.Because("it is the multi-tenant URL for all organizations").
			WithHint("use your tenant's URL: https://login.microsoftonline.com/TENANT_ID/v2.0")
	case strings.HasPrefix(other, "https://sts.windows.net/"):
		return e.Because("it is Microsoft's legacy v1.0 endpoint").
			WithHint("append /v2.0: https://login.microsoftonline.com/TENANT_ID/v2.0")
	}
	return e.Because("its issuer is %s", outgoing.Excerpt(other)).WithHint("use that URL if it is the intended provider")
}

// oauthConfig returns the OAuth configuration of p for a redirect URL.
func (d *discovery) oauthConfig(p *cluster.Provider, secret, redirect string) *oauth2.Config {
	f := &oauth2.Config{ClientID: p.ClientID, ClientSecret: secret, Endpoint: d.endpoint, RedirectURL: redirect,
		Scopes: d.scopes(p)}
	if secret == "" { // basic authentication needs a secret
		f.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return f
}

// exchange trades an authorization code for tokens. Some providers accept a client's secret only in the header or only
// in the body without saying which, so a rejected header is retried in the body. The code is still valid then, because
// only an authenticated client consumes it.
func (d *discovery) exchange(ctx context.Context, p *cluster.Provider, secret string, q *Attempt, code string) (*oauth2.Token, error) {
	f := d.oauthConfig(p, secret, q.Redirect)
	token, err := f.Exchange(ctx, code, oauth2.VerifierOption(q.Verifier))
	var no *oauth2.RetrieveError
	if !d.inBody || f.Endpoint.AuthStyle == oauth2.AuthStyleInParams || !errors.As(err, &no) || no.ErrorCode != unknownClient {
		return token, err
	}
	f.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	if token, again := f.Exchange(ctx, code, oauth2.VerifierOption(q.Verifier)); again == nil {
		return token, nil
	}
	return nil, err
}

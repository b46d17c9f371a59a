package auth

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

// ProviderPurpose returns the encryption purpose that binds a client secret to its identity provider.
func ProviderPurpose(issuer string) string { return "provider/" + issuer }

func (s *userService) Provider(ctx context.Context) (*api.ProviderInfo, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	in := &api.ProviderInfo{Redirects: s.redirects(st)}
	if p := st.Provider(); p != nil {
		in.Provider, in.HasSecret = *p, len(p.ClientSecret.Box) > 0
		in.ClientSecret = cluster.Secret{}
	}
	return in, nil
}

func providerOf(st *cluster.State) (*cluster.Provider, error) {
	if p := st.Provider(); p != nil {
		return p, nil
	}
	return nil, cluster.NotFound("provider", "the cluster has no identity provider").
		WithFix("set one", "paas users provider set URL --client-id ID --client-secret SECRET --default viewer")
}

// redirects returns the OIDC redirect URLs, one for each address of the dashboard.
func (s *userService) redirects(st *cluster.State) []string {
	var all []string
	add := func(base string) {
		if address := base + api.SignInPath; !slices.Contains(all, address) {
			all = append(all, address)
		}
	}
	for _, domain := range st.Settings().BaseDomains() {
		if _, err := st.Domain(domain); err != nil && domain != "localhost" { // without an app on it, the domain serves the dashboard
			add(s.WebPorts().SecureURL(domain))
		}
	}
	add(s.DashboardURL())
	for _, address := range s.ServerAddresses() {
		add("https://" + address)
	}
	return all
}

func (s *userService) SetProvider(ctx context.Context, in api.SetProvider) (*api.ProviderInfo, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	p := newProvider(in)
	if err := p.Validate(); err != nil {
		return nil, err
	}
	if err := cluster.ValidateClientSecret(in.ClientSecret); err != nil {
		return nil, err
	}
	for _, g := range p.Groups {
		if _, err := st.App(g.App); g.App != "" && err != nil {
			return nil, err
		}
	}
	if (p.GitHub || len(p.Scopes) > 0) && !st.Supports(cluster.LevelProviderOptions) {
		return nil, cluster.Conflict("upgrade", "the identity provider was not set").
			Because("not all servers support GitHub and --scopes yet").WithHint("upgrade all servers, then try again")
	}
	if !p.GitHub {
		if p.Issuer, err = s.provider.Discover(ctx, p.Issuer, p.CA); err != nil {
			return nil, err
		}
	}
	if p.Default > cluster.RoleNone && len(p.Domains) == 0 && hasOpenSignup(p.Issuer) {
		return nil, cluster.Invalid("domains", "the default role requires an email domain").
			Because("anyone can create an account at %s", p.Name).
			WithFlags("for example", "default=viewer", "domain=example.com")
	}
	old := st.Provider()
	switch {
	case in.ClientSecret != "":
		if p.ClientSecret, err = s.Sealer.Seal([]byte(in.ClientSecret.Reveal()), ProviderPurpose(p.Issuer)); err != nil {
			return nil, err
		}
	case old != nil && old.Issuer == p.Issuer && old.ClientID == p.ClientID:
		p.ClientSecret = old.ClientSecret
	}
	if err := s.checkGitHub(ctx, &p); err != nil {
		return nil, err
	}
	if _, err := s.Store.Propose(ctx, command.SetProvider{By: s.By(ctx), Provider: p}); err != nil {
		return nil, err
	}
	return s.Provider(ctx)
}

// newProvider returns the settings of in with their defaults, and without the secret.
func newProvider(in api.SetProvider) cluster.Provider {
	p := cluster.Provider{Issuer: in.Issuer, ClientID: in.ClientID, CA: in.CA, Groups: slices.Clone(in.Groups),
		GroupsClaim: cmp.Or(in.GroupsClaim, "groups"), Scopes: in.Scopes, Default: in.Default, Domains: in.Domains,
		TrustEmail: in.TrustEmail, Session: cmp.Or(in.Session, cluster.DefaultProviderSession)}
	// GitHub's names are not case-sensitive.
	if address := strings.ToLower(strings.TrimRight(in.Issuer, "/")); in.GitHub || address == cluster.GitHubURL {
		p.GitHub, p.Issuer, p.Name = true, address, "GitHub"
		for i := range p.Groups {
			p.Groups[i].Group = strings.ToLower(p.Groups[i].Group)
		}
	}
	p.Name = cmp.Or(in.Name, p.Name, providerName(in.Issuer))
	return p
}

// checkGitHub tests the credentials of p if it is a GitHub server.
func (s *userService) checkGitHub(ctx context.Context, p *cluster.Provider) error {
	if !p.GitHub {
		return nil
	}
	secret, err := s.clientSecret(p)
	if err != nil {
		return err
	}
	if secret == "" {
		return cluster.Invalid("client_secret", "GitHub requires a client secret").
			WithFlags("generate one on the OAuth app's page, and pass it", "client-secret=-")
	}
	return s.provider.CheckGitHub(ctx, p, secret)
}

// clientSecret decrypts p's client secret; "" if it has none.
func (s *userService) clientSecret(p *cluster.Provider) (string, error) {
	if len(p.ClientSecret.Box) == 0 {
		return "", nil
	}
	plain, err := s.Sealer.Open(p.ClientSecret, ProviderPurpose(p.Issuer))
	return string(plain), err
}

// hasOpenSignup reports whether anyone can create an account at a provider. cluster.Provider checks for Google itself,
// because commands in the Raft log depend on that check.
func hasOpenSignup(issuer string) bool {
	return issuer == "https://gitlab.com" || issuer == cluster.GitHubURL ||
		issuer == "https://login.microsoftonline.com/9188040d-6c67-4c5b-b112-36a304b66dad/v2.0" // personal Microsoft accounts
}

// providerName returns the default display name of an issuer.
func providerName(issuer string) string {
	u, err := url.Parse(issuer)
	switch {
	case err != nil:
		return ""
	case u.Host == "accounts.google.com":
		return "Google"
	case u.Host == "login.microsoftonline.com":
		return "Microsoft"
	}
	return u.Hostname()
}

func (s *userService) RemoveProvider(ctx context.Context) error {
	st, err := s.ReadState(ctx)
	if err != nil {
		return err
	}
	if _, err := providerOf(st); err != nil {
		return err
	}
	_, err = s.Store.Propose(ctx, command.RemoveProvider{By: s.By(ctx)})
	return err
}

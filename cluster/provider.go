package cluster

import (
	"crypto/x509"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"paas/cluster/radix"
)

const (
	// maxGroupRoles and maxProviderDomains limit the work of each login.
	maxGroupRoles, maxProviderDomains = 200, 50
	maxScopes                         = 20
	// maxProviderText bounds an address, an ID and a group's name, in bytes.
	maxProviderText = 500
	// DefaultProviderSession is the default length of a browser session through the provider. A user who is removed at
	// the provider loses access after this time at the latest.
	DefaultProviderSession = 24 * time.Hour
	// The limits of Provider.Session. The maximum is also the length of a password session.
	minProviderSession, maxProviderSession = 5 * time.Minute, 30 * 24 * time.Hour
)

// GoogleIssuer is the issuer of Google accounts. Anyone can open such an account, even with an email address that used
// to belong to someone else.
const GoogleIssuer = "https://accounts.google.com"

// GitHubURL is the address of GitHub's public service.
const GitHubURL = "https://github.com"

// Provider is the identity provider through which users sign in.
type Provider struct {
	// GitHub is set for GitHub and GitHub Enterprise, which use OAuth 2.0 and a REST API instead of OpenID Connect.
	// Their groups are organizations and teams in lower case: "acme" and "acme/ops".
	GitHub bool `json:"github,omitempty"`
	// Issuer is the provider's URL, exactly as the provider reports it. Name is its display name.
	Issuer string `json:"issuer"`
	Name   string `json:"name"`
	// ClientID and ClientSecret are the cluster's credentials at the provider. Some providers need no secret.
	ClientID     string `json:"client_id"`
	ClientSecret Secret `json:"client_secret,omitzero"`
	// CA holds the trusted CA certificates as PEM. If empty, the host's roots are used.
	CA string `json:"ca,omitempty"`
	// Groups maps the provider's groups to roles. GroupsClaim names the claim that lists a user's groups.
	Groups      []GroupRole `json:"groups,omitempty"`
	GroupsClaim string      `json:"groups_claim"`
	// Scopes replaces the OpenID Connect scopes that are requested in addition to "openid".
	Scopes []string `json:"scopes,omitempty"`
	// Default is the minimum cluster-wide role of a user who signs in. If Domains is set, it applies only to email
	// addresses in those domains.
	Default Role     `json:"default,omitempty,omitzero"` // CBOR ignores omitempty for a type that encodes itself
	Domains []string `json:"domains,omitempty"`
	// TrustEmail treats email addresses as verified even if the provider does not mark them so.
	TrustEmail bool `json:"trust_email,omitempty"`
	// Session limits how long a browser stays logged in.
	Session   time.Duration `json:"session_ns"`
	CreatedAt time.Time     `json:"created_at"`
	CreatedBy string        `json:"created_by"`
}

// GroupRole gives a role to the members of one of the provider's groups. The role applies to App, or to the whole
// cluster if App is empty.
type GroupRole struct {
	Group string  `json:"group"`
	Role  Role    `json:"role"`
	App   AppName `json:"app,omitempty"`
}

// ProviderAccount identifies a user at an identity provider. Unlike an email address, a subject is never reassigned.
type ProviderAccount struct {
	Issuer  string `json:"issuer"`
	Subject string `json:"subject"`
}

// String formats g as ops=operator, or blog-team=developer@blog.
func (g GroupRole) String() string {
	text := g.Group + "=" + g.Role.String()
	if g.App != "" {
		text += "@" + string(g.App)
	}
	return text
}

// ParseGroupRole parses the format of GroupRole.String. A group's name may contain "=".
func ParseGroupRole(text string) (GroupRole, error) {
	var g GroupRole
	bad := Invalid("group", "group mapping %s is not valid", Quote(text)).
		WithHint("for example: ops=operator, or blog-team=developer@blog for one app")
	i := strings.LastIndex(text, "=")
	if i < 0 {
		return g, bad.Because("it has no =")
	}
	role, app, inApp := strings.Cut(text[i+1:], "@")
	if err := g.Role.UnmarshalText([]byte(role)); err != nil {
		return g, err
	}
	g.Group, g.App = text[:i], AppName(app)
	if inApp && app == "" {
		return g, bad.Because("the app name after @ is missing")
	}
	return g, g.Validate()
}

// Validate checks the group's name, role and app.
func (g GroupRole) Validate() error {
	if len(g.Group) > maxProviderText || ValidateLine("group", g.Group) != nil {
		return Invalid("group", "group %s is not valid", Quote(g.Group)).
			Because("the name must be one line of 1 to %d printable characters", maxLine)
	}
	if g.Role == RoleNone || g.Role >= rolesEnd {
		return Invalid("role", "group %s has no role", g.Group).Because("valid roles: %s", strings.Join(roleNames[1:], ", "))
	}
	if g.App == "" {
		return nil
	}
	return g.App.Validate()
}

// Validate checks the provider's settings. It does not contact the provider.
func (p *Provider) Validate() error {
	if err := ValidateIssuer(p.Issuer); err != nil {
		return err
	}
	if err := ValidateLine("name", p.Name); err != nil {
		return err
	}
	if p.ClientID == "" || len(p.ClientID) > maxProviderText ||
		strings.ContainsFunc(p.ClientID, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return Invalid("client_id", "the client ID %s is not valid", Quote(p.ClientID)).
			Because("it must be 1 to %d printable ASCII characters without spaces", maxProviderText).
			WithFlags("register paas as a client at the identity provider, and pass its ID", "client-id=ID")
	}
	if err := ValidateLine("groups claim", p.GroupsClaim); err != nil {
		return err
	}
	if len(p.CA) > maxDrainCA || p.CA != "" && !x509.NewCertPool().AppendCertsFromPEM([]byte(p.CA)) {
		return Invalid("ca", "the identity provider's CA certificate is not valid").
			Because("it must be a PEM certificate of at most 256 KiB")
	}
	if p.Session < minProviderSession || p.Session > maxProviderSession {
		return Invalid("session", "session length %s is out of range", p.Session).Because("it must be 5 minutes to 30 days").
			WithFlags("for example", "session=12h")
	}
	if err := p.validateProtocol(); err != nil {
		return err
	}
	return p.validateRoles()
}

var (
	// scopeRE matches a scope (RFC 6749, 3.3).
	scopeRE       = Pattern(`^[!#-\[\]-~]{1,200}$`)
	gitHubGroupRE = Pattern(`^[a-z0-9_-]+(/[^A-Z /]+)?$`)
)

// validateProtocol checks the settings that depend on the provider's protocol.
func (p *Provider) validateProtocol() error {
	if len(p.Scopes) > maxScopes || slices.ContainsFunc(p.Scopes, func(s string) bool { return !scopeRE().MatchString(s) }) {
		return Invalid("scopes", "the scopes are not valid").
			Because("they must be at most %d words of printable ASCII characters", maxScopes).
			WithFlags("for example", "scopes=email,profile")
	}
	if !p.GitHub {
		return nil
	}
	if len(p.Scopes) > 0 || p.GroupsClaim != "groups" {
		return Invalid("scopes", "GitHub does not use scopes or a groups claim").
			Because("it is not an OpenID Connect provider").WithHint("omit both flags")
	}
	if p.TrustEmail && p.Issuer == GitHubURL {
		return Invalid("provider", "--trust-email cannot be used with github.com").
			Because("anyone can enter another person's address there").WithHint("omit the flag")
	}
	for _, g := range p.Groups {
		if !gitHubGroupRE().MatchString(g.Group) {
			return Invalid("group", "%s is not a GitHub organization or team", Quote(g.Group)).
				WithFlags("use the names in their URLs", "group=acme=viewer", "group=acme/ops=operator")
		}
	}
	return nil
}

func (p *Provider) validateRoles() error {
	if len(p.Groups) > maxGroupRoles || len(p.Domains) > maxProviderDomains {
		return Invalid("group", "the identity provider has too many groups or domains").
			Because("the limits are %d and %d", maxGroupRoles, maxProviderDomains)
	}
	for _, g := range p.Groups {
		if err := g.Validate(); err != nil {
			return err
		}
	}
	for _, d := range p.Domains {
		if err := Hostname(d).Validate(); err != nil {
			return err
		}
	}
	switch {
	case p.Default == RoleNone && len(p.Domains) > 0:
		return Invalid("domains", "email domains require a default role").
			Because("they only select which users get the default role").
			WithFlags("for example", "default=viewer", "domain=example.com")
	case p.Default > RoleNone && len(p.Domains) == 0 && p.Issuer == GoogleIssuer:
		return Invalid("domains", "the default role requires an email domain").
			Because("anyone can create an account at Google").WithFlags("for example", "default=viewer", "domain=example.com")
	}
	return p.Default.validate()
}

// ValidateIssuer checks that text is a valid issuer URL.
func ValidateIssuer(text string) error {
	bad := Invalid("issuer", "%s is not a valid identity provider URL", Quote(text)).
		WithHint("for example: https://id.example.com/realms/main")
	if len(text) > maxProviderText || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return bad.Because("it must be at most %d printable ASCII characters without spaces", maxProviderText)
	}
	u, err := url.Parse(text)
	switch {
	case err != nil || !validHost(u.Hostname()) || u.Opaque != "":
		return bad.Because("it has no host")
	case !SecureURL(u):
		return bad.Because("it must start with https://, unless it is a loopback address")
	case u.User != nil || u.RawQuery != "" || u.ForceQuery || u.Fragment != "":
		return bad.Because("it must contain only a host and a path")
	}
	return nil
}

// ValidateClientSecret checks the length and characters of a client secret. The error does not repeat the secret.
func ValidateClientSecret(secret Redacted) error {
	if len(secret) > maxProviderText || strings.ContainsFunc(secret.Reveal(), func(r rune) bool { return r <= ' ' || r > '~' }) {
		return Invalid("client_secret", "the client secret is not valid").
			Because("it must be at most %d printable ASCII characters without spaces", maxProviderText)
	}
	return nil
}

// SecureURL reports whether requests to u are safe from eavesdropping: they use TLS or stay on the host.
func SecureURL(u *url.URL) bool {
	ip, err := netip.ParseAddr(u.Hostname())
	return u.Scheme == "https" || u.Scheme == "http" && (u.Hostname() == "localhost" || err == nil && ip.Unmap().IsLoopback())
}

// RightsOf returns the rights of a user at sign-in, given their previous rights and their groups. In an app, or in the
// whole cluster, for which any group has a role, only the groups decide and the highest role wins. Elsewhere the user
// keeps the role that an owner gave.
func (p *Provider) RightsOf(had Rights, groups []string, email string) Rights {
	decided, given := map[AppName]bool{}, map[AppName]Role{}
	for _, g := range p.Groups {
		decided[g.App] = true
		if slices.ContainsFunc(groups, func(in string) bool { return groupPath(in) == groupPath(g.Group) }) {
			given[g.App] = max(given[g.App], g.Role)
		}
	}
	everywhere := had.Role
	if decided[""] {
		everywhere = given[""]
	}
	if p.defaultAppliesTo(email) {
		everywhere = max(everywhere, p.Default)
	}
	r := Rights{Role: everywhere}
	for _, app := range slices.Sorted(maps.Keys(had.Apps)) {
		if !decided[app] {
			r = r.With(app, had.Apps[app])
		}
	}
	delete(given, "")
	for _, app := range slices.Sorted(maps.Keys(given)) {
		r = r.With(app, given[app])
	}
	return r
}

// groupPath strips the leading slash that Keycloak adds to a group's name.
func groupPath(group string) string { return strings.TrimPrefix(group, "/") }

// defaultAppliesTo reports whether the default role applies to an email address.
func (p *Provider) defaultAppliesTo(email string) bool {
	_, domain, _ := strings.Cut(email, "@")
	return len(p.Domains) == 0 || slices.ContainsFunc(p.Domains, func(d string) bool { return strings.EqualFold(d, domain) })
}

// Provider returns the cluster's identity provider, or nil.
func (s *State) Provider() *Provider { return s.provider }

// UserAt returns the user linked to an account at an identity provider, or nil.
func (s *State) UserAt(a ProviderAccount) *User {
	for u := range radix.Values(s.users) {
		if u.Account != nil && *u.Account == a {
			return u
		}
	}
	return nil
}

// PutProvider replaces the identity provider. Nil removes it.
func (d *Draft) PutProvider(p *Provider) { d.s.provider = p }

package api

import (
	"context"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// CredentialService manages CI rules and SSH keys. Both are tokens without a secret, so TokenService lists and revokes
// them, and its limits on rights and lifetime apply.
type CredentialService interface {
	// CreateCIRule stores a rule. It returns KindInvalid if the issuer's keys cannot be fetched.
	CreateCIRule(ctx context.Context, in CreateCIRule) (*NewCIRule, error)
	// ExchangeIDToken returns a token for 1 hour if the ID token matches exactly one rule. It returns
	// KindUnauthenticated if the ID token is invalid or matches none.
	ExchangeIDToken(ctx context.Context, in IDTokenExchange) (*NewToken, error)
	// AddSSHKey stores a public key. It returns KindConflict if the key is in use.
	AddSSHKey(ctx context.Context, in AddSSHKey) (*cluster.Token, error)
	// SSHAccess returns the host key, and the addresses at which servers accept SSH.
	SSHAccess(ctx context.Context) (*SSHAccess, error)
}

// CreateCIRule describes the CI jobs that may log in, and their rights.
type CreateCIRule struct {
	Name     string            `json:"name"`
	Scope    cluster.Scope     `json:"scope"`
	Apps     []cluster.AppName `json:"apps,omitempty" minItems:"1" doc:"By default all apps"`
	TTL      time.Duration     `json:"ttl_ns,omitempty" doc:"The rule's lifetime; by default and at most 366 days"`
	Issuer   string            `json:"issuer"`
	Claims   map[string]string `json:"claims" doc:"Required values, including repository_id or project_id; a final * matches any suffix"`
	CA       string            `json:"ca,omitempty" doc:"The issuer's CA certificates (PEM); by default the server's roots"`
	Password cluster.Redacted  `json:"password,omitempty" doc:"The caller's password; with it, the result may outlive the caller's session"`
}

// NewCIRule is a stored rule, with the audience that its ID tokens must have.
type NewCIRule struct {
	cluster.Token
	Audience string `json:"audience"`
}

// IDTokenExchange is a CI job's request for a token.
type IDTokenExchange struct {
	IDToken cluster.Redacted `json:"id_token" doc:"An OpenID Connect ID token with the audience https://DOMAIN"`
	Rule    string           `json:"rule,omitempty" doc:"The rule's name; required if several rules match"`
}

// AddSSHKey describes a public key and its rights.
type AddSSHKey struct {
	PublicKey string            `json:"public_key" doc:"One line in the format of authorized_keys"`
	Name      string            `json:"name,omitempty" doc:"By default the key's comment"`
	ReadOnly  bool              `json:"read_only,omitempty" doc:"Allows fetching, but not pushing"`
	Apps      []cluster.AppName `json:"apps,omitempty" minItems:"1" doc:"By default all apps of the caller"`
	TTL       time.Duration     `json:"ttl_ns,omitempty" doc:"By default and at most 366 days"`
	Password  cluster.Redacted  `json:"password,omitempty" doc:"The caller's password; with it, the result may outlive the caller's session"`
}

// SSHAccess describes how to reach the repositories over SSH, at ssh://git@ADDRESS/git/APP.git.
type SSHAccess struct {
	// Servers lists the servers that responded, by name.
	Servers []SSHServer `json:"servers"`
	// HostKey is in the format of known_hosts. It and Fingerprint are empty until SSH is first used.
	HostKey     string `json:"host_key,omitempty"`
	Fingerprint string `json:"fingerprint,omitempty"`
}

// SSHServer is one server's SSH listener.
type SSHServer struct {
	Name string `json:"name"`
	// Address is a host:port, or empty if the server runs without --ssh.
	Address string `json:"address,omitempty"`
}

// tokenExchangePath is the route that CI jobs call, usually at the cluster's domain.
const tokenExchangePath = "/v1/token-exchange"

var (
	createCIRuleRoute = rest.Declare[withBody[CreateCIRule], *NewCIRule]("POST /v1/ci-rules", "create-ci-rule",
		"Allow CI jobs to log in with an OpenID Connect ID token", rest.Own(rest.OnCluster(cluster.RoleOwner)))
	exchangeIDTokenRoute = rest.Declare[withBody[IDTokenExchange], *NewToken]("POST "+tokenExchangePath,
		"exchange-id-token", "Exchange a CI job's ID token for a token that lasts 1 hour",
		rest.Public("the job has no token yet; the body contains a signed ID token"))
	addSSHKeyRoute = rest.Declare[withBody[AddSSHKey], *cluster.Token]("POST /v1/ssh-keys", "add-ssh-key",
		"Add an SSH public key for git", rest.Own(rest.OnCluster(cluster.RoleOwner)))
	showSSHRoute = rest.Declare[noInput, *SSHAccess]("GET /v1/ssh", "show-ssh",
		"Show the SSH addresses and the host key", rest.Own(rest.Filtered(cluster.RoleViewer)))
)

func addCredentialRoutes(t *rest.Table, s CredentialService) {
	rest.Handle(t, createCIRuleRoute, func(ctx context.Context, in *withBody[CreateCIRule]) (*NewCIRule, error) {
		return rest.GuessPassword(ctx, t.Throttle(), in.Body.Password, func() (*NewCIRule, error) { return s.CreateCIRule(ctx, in.Body) })
	})
	rest.Handle(t, exchangeIDTokenRoute, func(ctx context.Context, in *withBody[IDTokenExchange]) (*NewToken, error) {
		made, err := s.ExchangeIDToken(ctx, in.Body)
		return made, t.Throttle().Guessed(ctx, err)
	})
	rest.Handle(t, addSSHKeyRoute, func(ctx context.Context, in *withBody[AddSSHKey]) (*cluster.Token, error) {
		return rest.GuessPassword(ctx, t.Throttle(), in.Body.Password, func() (*cluster.Token, error) { return s.AddSSHKey(ctx, in.Body) })
	})
	rest.Handle(t, showSSHRoute, s.SSHAccess)
}

func (c *Client) CreateCIRule(ctx context.Context, in CreateCIRule) (*NewCIRule, error) {
	return createCIRuleRoute.Call(ctx, c.rest, withBody[CreateCIRule]{in})
}

func (c *Client) ExchangeIDToken(ctx context.Context, in IDTokenExchange) (*NewToken, error) {
	return exchangeIDTokenRoute.Call(ctx, c.rest, withBody[IDTokenExchange]{in})
}

func (c *Client) AddSSHKey(ctx context.Context, in AddSSHKey) (*cluster.Token, error) {
	return addSSHKeyRoute.Call(ctx, c.rest, withBody[AddSSHKey]{in})
}

func (c *Client) SSHAccess(ctx context.Context) (*SSHAccess, error) {
	return showSSHRoute.Call(ctx, c.rest, noInput{})
}

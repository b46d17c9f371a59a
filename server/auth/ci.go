package auth

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/auth/idtoken"
	"paas/server/control"
)

// jobTokenLife is the lifetime of the token that a CI job gets.
const jobTokenLife = time.Hour

// SSHServer is what the API needs of package gitssh.
type SSHServer interface {
	// EnsureHostKey creates the cluster's host key if there is none.
	EnsureHostKey(ctx context.Context) error
	// Access returns the host key and the servers' addresses.
	Access(ctx context.Context) (*api.SSHAccess, error)
}

// credentialService manages CI rules and SSH keys.
type credentialService struct {
	*tokenService
	verifier *idtoken.Verifier
	ssh      SSHServer
}

// CredentialPart returns the API service for CI rules and SSH keys.
func (a *Service) CredentialPart(ssh SSHServer) control.Part {
	s := &credentialService{tokenService: a.users.tokenService, verifier: idtoken.NewVerifier(a.users.Guard), ssh: ssh}
	return control.Part{API: func(all *api.Services) { all.Credentials = s }}
}

// audience returns the audience that ID tokens must have.
func audience(st *cluster.State) string { return "https://" + string(st.Settings().Domain) }

// checkValidity also accepts the audience of an old base domain, which existing CI jobs still request.
func checkValidity(st *cluster.State, id *idtoken.Token, now time.Time) error {
	for _, domain := range st.Settings().OldDomains {
		if id.CheckValidity("https://"+string(domain), now) == nil {
			return nil
		}
	}
	return id.CheckValidity(audience(st), now)
}

// grantDelegated is grant for a CI rule or an SSH key. They have no secret that could leak, so their default lifetime
// is the maximum.
func (s *credentialService) grantDelegated(ctx context.Context, in api.CreateToken) (cluster.Token, error) {
	in.TTL = cmp.Or(in.TTL, maxTokenLife)
	t, err := s.grant(ctx, in)
	if err == nil && t.Rule != "" {
		return t, cluster.Errorf(cluster.KindForbidden, "scope", "permission denied for this token").
			Because("a CI job cannot create CI rules or SSH keys").WithFix("log in", "paas login URL")
	}
	return t, err
}

func (s *credentialService) CreateCIRule(ctx context.Context, in api.CreateCIRule) (*api.NewCIRule, error) {
	rule := &cluster.CIRule{Issuer: in.Issuer, Claims: in.Claims, CA: in.CA,
		Inside: rest.ActorFrom(ctx).May(cluster.RoleOwner, "")}
	if err := rule.Validate(); err != nil {
		return nil, err
	}
	t, err := s.grantDelegated(ctx, api.CreateToken{Name: in.Name, Scope: in.Scope, Apps: in.Apps, TTL: in.TTL, Password: in.Password})
	if err != nil {
		return nil, err
	}
	if err := s.verifier.CheckIssuer(ctx, rule); err != nil {
		return nil, err
	}
	t.CI = rule
	made, err := s.create(ctx, t)
	if err != nil {
		return nil, err
	}
	return &api.NewCIRule{Token: made.Token, Audience: audience(s.Store.State())}, nil
}

func (s *credentialService) ExchangeIDToken(ctx context.Context, in api.IDTokenExchange) (*api.NewToken, error) {
	id, err := idtoken.Parse(in.IDToken)
	if err != nil {
		return nil, err
	}
	st, err := s.Store.Read(ctx)
	if err != nil {
		return nil, err
	}
	rules, err := s.verifiedRules(ctx, st, id, in.Rule)
	if err != nil {
		return nil, err
	}
	now := time.Now().UTC()
	if err := checkValidity(st, id, now); err != nil {
		return nil, err
	}
	rule, err := selectRule(st, rules, id, now)
	if err != nil {
		return nil, err
	}
	t := cluster.Token{Name: fmt.Sprintf("%.30s (%s)", rule.Name, id.Job()), Scope: rule.Scope, Apps: rule.Apps,
		User: rule.User, Rule: rule.ID, ExpiresAt: now.Add(jobTokenLife)}
	made, err := s.create(rest.WithActor(ctx, actorOf(st, &t)), t)
	if err != nil {
		return nil, err
	}
	st = s.Store.State()
	stored, err := st.Token(made.ID) // the rule may have shortened its lifetime
	if err != nil {
		return nil, err
	}
	return &api.NewToken{Token: effectiveToken(st, stored), Text: made.Text}, nil
}

// verifiedRules returns the rules for id's repository whose issuer has signed id, or an error if there are none. Only
// the issuers of such rules are contacted. name selects one rule; "" means all.
func (s *credentialService) verifiedRules(ctx context.Context, st *cluster.State, id *idtoken.Token, name string) ([]*cluster.Token, error) {
	var rules []*cluster.Token
	missing := "CI rule"
	if name != "" {
		missing += " named " + format.Excerpt(name, 64)
	}
	var failure error = idtoken.Rejected("there is no %s for %s", missing, id.Repository()).
		WithFix("see how to create one", "paas help token allow")
	for t := range st.Tokens() {
		if t.CI == nil || !id.Concerns(t.CI) || name != "" && name != t.Name {
			continue
		}
		if err := s.verifier.Verify(ctx, t.CI, id); err != nil {
			failure = err
			continue
		}
		rules = append(rules, t)
	}
	if len(rules) == 0 {
		return nil, failure
	}
	return rules, nil
}

// selectRule returns the only one of rules that allows id.
func selectRule(st *cluster.State, rules []*cluster.Token, id *idtoken.Token, now time.Time) (*cluster.Token, error) {
	var match *cluster.Token
	var names, reasons []string
	for _, rule := range rules {
		why := id.Mismatch(rule.CI)
		switch {
		case rule.Expired(now):
			why = "expired on " + rule.ExpiresAt.Format(time.DateOnly)
		case st.RightsOf(rule).Highest() < cluster.RoleViewer:
			why = "belongs to a user who no longer has access"
		}
		if why != "" {
			reasons = append(reasons, "rule "+rule.Name+" "+why)
			continue
		}
		match, names = rule, append(names, rule.Name)
	}
	slices.Sort(names)
	slices.Sort(reasons)
	switch len(names) {
	case 0:
		return nil, idtoken.Rejected("%s", strings.Join(reasons, "; ")).WithFix("list the rules", "paas token list --json")
	case 1:
		return match, nil
	}
	return nil, cluster.Conflict("ci_rule", "the ID token matches %d CI rules", len(names)).
		Because("their names are %s", strings.Join(names, ", ")).WithHint("select one with --rule NAME")
}

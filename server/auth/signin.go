package auth

import (
	"context"
	"net/url"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/identity"
	"paas/server/auth/signin"
	"paas/store/command"
)

// ticketProvider is the purpose of tickets that hold a signin.Attempt while the browser visits the provider.
const ticketProvider = "sign-in"

func (s *userService) SignInWays(ctx context.Context) (*api.SignInWays, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	ways := &api.SignInWays{}
	if p := st.Provider(); p != nil {
		ways.Provider = p.Name
	}
	return ways, nil
}

func (s *userService) BeginSignIn(ctx context.Context, in api.BeginSignIn) (*api.BegunSignIn, error) {
	u, err := url.Parse(in.Redirect)
	if err != nil || u.Host == "" || u.Path != api.SignInPath || u.RawQuery != "" || len(in.Redirect) > 500 || !cluster.SecureURL(u) {
		return nil, cluster.Invalid("redirect", "cannot start the sign-in").
			Because("the redirect back to the dashboard must use HTTPS").
			WithHint("open the dashboard with https://")
	}
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	p, err := providerOf(st)
	if err != nil {
		return nil, err
	}
	address, q, err := s.provider.Begin(ctx, p, in.Redirect)
	if err != nil {
		return nil, err
	}
	until := time.Now().UTC().Add(signin.AttemptLifetime)
	ticket, err := s.issue(ticketProvider, q, until)
	if err != nil {
		return nil, err
	}
	return &api.BegunSignIn{URL: address, Ticket: ticket, ExpiresAt: until}, nil
}

func (s *userService) FinishSignIn(ctx context.Context, in api.FinishSignIn) (*api.NewToken, error) {
	if err := checkTokenName(in.Name); err != nil {
		return nil, err
	}
	var q signin.Attempt
	if err := s.redeem(ticketProvider, in.Ticket, &q); err != nil {
		return nil, cluster.Errorf(cluster.KindUnauthenticated, "sign_in", "sign-in failed").
			Because("it was not started here, or took longer than %d minutes; start again",
				signin.AttemptLifetime/time.Minute).Wrap(err)
	}
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	p, err := providerOf(st)
	if err != nil {
		return nil, err
	}
	if err := q.Check(p, in.State); err != nil {
		return nil, err
	}
	secret, err := s.clientSecret(p)
	if err != nil {
		return nil, err
	}
	who, err := s.provider.Finish(ctx, p, secret, &q, in.Code.Reveal())
	if err != nil {
		return nil, err
	}
	return s.admit(ctx, st, p, who, in.Name)
}

// admit logs a user in with the rights of their current groups.
func (s *userService) admit(
	ctx context.Context, st *cluster.State, p *cluster.Provider, who *signin.User, browser string,
) (*api.NewToken, error) {
	account := cluster.ProviderAccount{Issuer: p.Issuer, Subject: who.Subject}
	if email := chooseEmail(st, p, who); email != "" {
		who.Email, who.Claimed = email, email
	}
	name, had, err := matchUser(st, p, account, who)
	if err != nil {
		return nil, err
	}
	rights := st.RightsAtSignIn(p, had, who.Groups, who.Email)
	if rights.Highest() == cluster.RoleNone && had.Highest() == cluster.RoleNone && st.ProjectRoles(name) == nil {
		return nil, noRoleError(st, p, who)
	}
	ctx = rest.WithActor(ctx, rest.Actor{Name: string(name), User: name})
	text, id, hash := identity.NewToken()
	now := time.Now().UTC()
	c := command.SignIn{By: s.By(ctx), Name: name, Account: account, Rights: rights, Groups: who.Groups,
		Token: cluster.Token{ID: id, Hash: hash, Name: browser, Scope: cluster.ScopeAdmin, User: name, Session: true,
			CreatedAt: now, CreatedBy: string(name), ExpiresAt: now.Add(p.Session)}}
	if cluster.ValidateLine("full name", who.Name) == nil {
		c.FullName = who.Name
	}
	if _, err := s.Store.Propose(ctx, c); err != nil {
		return nil, err
	}
	s.trimSessions(ctx, &c.Token)
	st = s.Store.State()
	made, err := st.Token(id)
	if err != nil { // the command removed the user's last role
		return nil, noRoleError(st, p, who)
	}
	return &api.NewToken{Token: effectiveToken(st, made), Text: text}, nil
}

// chooseEmail returns the verified address that identifies who, or "". The primary address of a GitHub account is often
// private, so that of an existing user is preferred, and then one in p's domains.
func chooseEmail(st *cluster.State, p *cluster.Provider, who *signin.User) string {
	best, bestRank := "", -1
	for _, email := range append([]string{who.Email}, who.OtherEmails...) {
		rank := 0
		if _, err := st.User(cluster.UserName(email)); err == nil {
			rank += 2
		}
		if _, domain, _ := strings.Cut(email, "@"); slices.Contains(p.Domains, domain) {
			rank++
		}
		if email != "" && rank > bestRank {
			best, bestRank = email, rank
		}
	}
	return best
}

// matchUser returns the name and previous rights of the user of a provider account. It matches by account, then by
// email address, which the provider must have verified.
func matchUser(
	st *cluster.State, p *cluster.Provider, account cluster.ProviderAccount, who *signin.User,
) (cluster.UserName, cluster.Rights, error) {
	if u := st.UserAt(account); u != nil {
		return u.Name, u.Rights, nil
	}
	no := cluster.Errorf(cluster.KindForbidden, "email", "sign-in failed")
	if who.Claimed == "" {
		return "", cluster.Rights{}, no.Because("%s did not provide your email address, which paas uses to identify "+
			"users", p.Name).
			WithHint("your account there needs an email address, and the provider must share it with this cluster")
	}
	if who.Email == "" {
		return "", cluster.Rights{}, no.Because("%s did not report the email address %s as verified", p.Name, who.Claimed).
			WithHint("verify the address there, or ask an owner of this cluster to trust the provider's addresses")
	}
	name := cluster.UserName(who.Email)
	if err := name.Validate(); err != nil {
		return "", cluster.Rights{}, err
	}
	if u, err := st.User(name); err == nil {
		return name, u.Rights, nil
	}
	return name, cluster.Rights{}, nil
}

// maxOwnersNamed limits the owners that noRoleError names.
const maxOwnersNamed = 3

// noRoleError returns the error for a user without a role. It lists the user's groups and the owners to contact. Only
// owners in the user's email domain are named, so that outsiders do not learn who owns the cluster.
func noRoleError(st *cluster.State, p *cluster.Provider, who *signin.User) error {
	groups := "with no groups"
	if n := len(who.Groups); n > 0 {
		groups = "in the groups " + strings.Join(who.Groups[:min(n, 20)], ", ")
	}
	_, domain, _ := strings.Cut(who.Email, "@")
	var owners []string
	for u := range st.Users() {
		if u.Role == cluster.RoleOwner && domain != "" && strings.HasSuffix(string(u.Name), "@"+domain) {
			owners = append(owners, string(u.Name))
		}
	}
	ask := "an owner of this cluster"
	if len(owners) > 0 {
		ask = strings.Join(owners[:min(len(owners), maxOwnersNamed)], " or ")
	}
	return cluster.Errorf(cluster.KindForbidden, api.CodeNoRole, "you have no role in this cluster").
		Because("%s identified you as %s %s. Ask %s for a role", p.Name, who.Claimed, groups, ask)
}

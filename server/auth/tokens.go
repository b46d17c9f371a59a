package auth

import (
	"cmp"
	"context"
	"strings"
	"time"
	"unicode/utf8"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
	"paas/internal/wait"
	"paas/server/control"
	"paas/store/command"
)

const (
	defaultTokenLife = 90 * 24 * time.Hour
	maxTokenLife     = 366 * 24 * time.Hour
	// OneTimeLifetime is the lifetime of a one-time login that is printed on the console.
	OneTimeLifetime = 24 * time.Hour
	// linkLife is the lifetime of a one-time dashboard link, and sessionLife that of a browser session.
	linkLife, sessionLife = 10 * time.Minute, 30 * 24 * time.Hour
	// An expired token stays listed for expiredRetention, because it explains why a script is rejected. Older tokens
	// are deleted every purgeInterval.
	expiredRetention, purgeInterval = 7 * 24 * time.Hour, time.Hour
	// purgeBatch limits the tokens that one command deletes.
	purgeBatch = 1000
)

// tokenService manages API tokens, and the sessions that need no password.
type tokenService struct {
	*control.Plane
	passwords *identity.Passwords
}

func (s *tokenService) CreateToken(ctx context.Context, in api.CreateToken) (*api.NewToken, error) {
	t, err := s.grant(ctx, in)
	if err != nil {
		return nil, err
	}
	return s.create(ctx, t)
}

// grant validates a request for a token, and returns a record that has no more rights than the caller.
func (s *tokenService) grant(ctx context.Context, in api.CreateToken) (t cluster.Token, err error) {
	if err := checkTokenName(in.Name); err != nil {
		return t, err
	}
	if in.Scope == cluster.ScopeNone || in.Scope > cluster.ScopeAdmin {
		return t, cluster.Invalid("scope", "the token requires a scope").Because("valid values: read, deploy, admin")
	}
	in.TTL = cmp.Or(in.TTL, defaultTokenLife)
	if in.TTL < time.Minute || in.TTL > maxTokenLife {
		return t, cluster.Invalid("ttl", "token lifetime %s is out of range", format.Days(in.TTL)).Because("it must be 1 minute to 366 days").
			WithFix("choose a lifetime in that range", "paas token create NAME --ttl 366d")
	}
	st, err := s.ReadState(ctx)
	if err != nil {
		return t, err
	}
	actor := rest.ActorFrom(ctx)
	if !actor.EffectiveRights().Covers(cluster.ScopeRights(in.Scope, in.Apps)) {
		return t, cluster.Errorf(cluster.KindForbidden, "scope", "the token was not created").
			Because("it would have more permissions than you").
			WithFix("request a narrower scope", "paas token create NAME --scope SCOPE --app APP")
	}
	// Only a caller with rights in an app may learn whether it exists.
	for _, app := range in.Apps {
		if _, err := st.App(app); err != nil {
			return t, err
		}
	}
	now := time.Now().UTC()
	t = cluster.Token{Name: in.Name, Scope: in.Scope, Restriction: in.Restriction, Apps: in.Apps, User: actor.User,
		CreatedAt: now, CreatedBy: actor.Name, ExpiresAt: now.Add(in.TTL)}
	if in.Password != "" {
		return t, s.confirmCaller(ctx, st, in.Password)
	}
	// A token must not outlive the token that created it, or the caller could extend its own access.
	if own, err := st.Token(actor.Token); err == nil {
		t.Rule = own.Rule
		if own.Expired(t.ExpiresAt) {
			t.ExpiresAt = own.ExpiresAt
		}
	}
	return t, nil
}

// confirmCaller returns an error unless the caller is a user's own login, and password is theirs.
func (s *tokenService) confirmCaller(ctx context.Context, st *cluster.State, password cluster.Redacted) error {
	const message = "nothing was created"
	actor := rest.ActorFrom(ctx)
	u, err := st.User(actor.User)
	if err != nil || !actor.Personal || u.Password == "" {
		return cluster.Errorf(cluster.KindForbidden, "scope", message).Because("this login has no password").WithHint("omit the password")
	}
	return s.checkPassword(ctx, u, password, message)
}

func checkTokenName(name string) error {
	if name == "" || utf8.RuneCountInString(name) > 64 || control.PlainLine(name) != name ||
		strings.ContainsRune(name, utf8.RuneError) {
		return cluster.Invalid("token_name", "the token name is not valid").Because("a name must be 1 to 64 printable characters").
			WithFix("name it after its purpose", "paas token create --name ci")
	}
	return nil
}

// create generates a token's secret and stores its hash.
func (s *tokenService) create(ctx context.Context, t cluster.Token) (*api.NewToken, error) {
	if err := checkTokenLimit(s.Store.State(), &t); err != nil {
		return nil, err
	}
	text, id, hash := identity.NewToken()
	t.ID, t.Hash = id, hash
	if _, err := s.Store.Propose(ctx, command.CreateToken{By: s.By(ctx), Token: t}); err != nil {
		return nil, err
	}
	return &api.NewToken{Token: t, Text: text}, nil
}

func (s *tokenService) Tokens(ctx context.Context) ([]cluster.Token, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	out := []cluster.Token{}
	for t := range st.Tokens() {
		if mayManage(ctx, t) {
			out = append(out, effectiveToken(st, t))
		}
	}
	return out, nil
}

// mayManage reports whether the caller may list and revoke t. Owners may manage all tokens.
func mayManage(ctx context.Context, t *cluster.Token) bool {
	actor := rest.ActorFrom(ctx)
	return actor.May(cluster.RoleOwner, "") || actor.Personal && t.User == actor.User
}

// effectiveToken returns t with its scope and apps reduced to the current rights of its user.
func effectiveToken(st *cluster.State, t *cluster.Token) cluster.Token {
	out := *t
	if t.User != "" {
		out.Scope, out.Apps = st.RightsOf(t).Scope()
	}
	return out
}

func (s *tokenService) RevokeToken(ctx context.Context, id cluster.TokenID) error {
	st, err := s.ReadState(ctx)
	if err != nil {
		return err
	}
	t, err := st.Token(id)
	if err != nil {
		return err
	}
	if !mayManage(ctx, t) {
		return cluster.NotFound("token", "you have no token %s", id).WithFix("list yours", "paas token list")
	}
	_, err = s.Store.Propose(ctx, command.RevokeToken{By: s.By(ctx), ID: id})
	return err
}

// createAdmin creates an admin token with the maximum lifetime, for the CLI on the same host.
func (s *tokenService) createAdmin(ctx context.Context, name string) (string, error) {
	if err := checkTokenName(name); err != nil {
		return "", err
	}
	now := time.Now().UTC()
	t, err := s.create(ctx, cluster.Token{Name: name, Scope: cluster.ScopeAdmin, CreatedAt: now, CreatedBy: "paas",
		ExpiresAt: now.Add(maxTokenLife)})
	if err != nil {
		return "", err
	}
	return t.Text, nil
}

// createFirstLogin creates the first admin's one-time token and revokes earlier unused ones. It returns "" if an admin
// exists, unless the cluster was just restored.
func (s *tokenService) createFirstLogin(ctx context.Context) (string, error) {
	st, err := s.Store.Read(ctx)
	if err != nil {
		return "", err
	}
	now := time.Now().UTC()
	name := "first login"
	if awaitsRestoreLogin(st) {
		name = RestoreLogin
	} else if ownerCanLogIn(st, now) {
		return "", nil
	}
	t, err := s.create(ctx, cluster.Token{Name: name, Scope: cluster.ScopeAdmin, Once: true,
		CreatedAt: now, CreatedBy: "paas", ExpiresAt: now.Add(OneTimeLifetime)})
	if err != nil {
		return "", err
	}
	for t := range st.Tokens() {
		if t.Once && t.User == "" {
			if _, err := s.Store.Propose(ctx, command.RevokeToken{By: s.By(ctx), ID: t.ID}); err != nil {
				return "", err
			}
		}
	}
	return t.Text, nil
}

// ownerCanLogIn reports whether any owner has a valid token, a password or a passkey.
func ownerCanLogIn(st *cluster.State, now time.Time) bool {
	for t := range st.Tokens() {
		if !t.Once && !t.Delegated() && !t.Expired(now) && st.RightsOf(t).Role == cluster.RoleOwner {
			return true
		}
	}
	for u := range st.Users() {
		if u.Role == cluster.RoleOwner && (u.Password != "" || len(u.Passkeys) > 0) {
			return true
		}
	}
	return false
}

// purgeExpired periodically deletes tokens that are past expiredRetention. It runs on the leader.
func (s *tokenService) purgeExpired(ctx context.Context) error {
	for {
		st := s.Store.State()
		ids := expiredTokens(st, time.Now())
		if len(ids) > 0 && st.Supports(cluster.LevelUsers) {
			if _, err := s.Store.Propose(ctx, command.ForgetTokens{By: control.Platform(), IDs: ids}); err != nil && ctx.Err() == nil {
				s.Log.Warn("failed to delete expired tokens; retrying in 1h", "err", err)
			}
		}
		if wait.Sleep(ctx, purgeInterval) != nil {
			return nil
		}
	}
}

// expiredTokens returns up to purgeBatch tokens that are due for deletion. The tokens of CI jobs are not retained.
func expiredTokens(st *cluster.State, now time.Time) (ids []cluster.TokenID) {
	for t := range st.Tokens() {
		if (t.Expired(now.Add(-expiredRetention)) || t.Rule != "" && t.Expired(now)) && len(ids) < purgeBatch {
			ids = append(ids, t.ID)
		}
	}
	return ids
}

// RestoreLogin names the one-time token of a restored cluster. Until it is used, each start prints a new one.
const RestoreLogin = "login after restore"

// awaitsRestoreLogin reports whether the login of a restored cluster is still unused.
func awaitsRestoreLogin(st *cluster.State) bool {
	for t := range st.Tokens() {
		if t.Once && t.User == "" && t.Name == RestoreLogin && t.CreatedBy == "paas" {
			return true
		}
	}
	return false
}

package auth

import (
	"context"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"paas/api"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
	"paas/store/command"
	"paas/wait"
)

const (
	defaultTokenLife = 90 * 24 * time.Hour
	maxTokenLife     = 366 * 24 * time.Hour
	// OneTimeLifetime is how long a one-time login on the console is good for.
	OneTimeLifetime = 24 * time.Hour
	// A link to the dashboard works once within linkLife. A browser stays logged in for
	// sessionLife.
	linkLife, sessionLife = 10 * time.Minute, 30 * 24 * time.Hour
	// Lists show an expired token for expiredKept, because it explains why a script is refused.
	// Older ones are deleted every forgetEvery.
	expiredKept, forgetEvery = 7 * 24 * time.Hour, time.Hour
	// forgottenAtOnce bounds a command.
	forgottenAtOnce = 1000
)

// tokenService implements api.TokenService, and what of api.SessionService needs no password.
type tokenService struct{ *control.Plane }

// CreateToken implements api.TokenService.
func (s *tokenService) CreateToken(ctx context.Context, in api.CreateToken) (*api.NewToken, error) {
	if err := tokenName(in.Name); err != nil {
		return nil, err
	}
	if in.Scope == cluster.ScopeNone || in.Scope > cluster.ScopeAdmin {
		return nil, cluster.Invalid("scope", "the token needs a scope").Because("read, deploy or admin")
	}
	if in.TTL == 0 {
		in.TTL = defaultTokenLife
	}
	if in.TTL < time.Minute || in.TTL > maxTokenLife {
		return nil, cluster.Invalid("ttl", "a token cannot last %s", InDays(in.TTL)).Because("it lasts 1 minute to 366 days").
			WithHint("name a shorter time: paas token create NAME --ttl 366d")
	}
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	for _, app := range in.Apps {
		if _, err := st.App(app); err != nil {
			return nil, err
		}
	}
	actor := api.ActorFrom(ctx)
	if !actor.Held().Covers(cluster.ScopeRights(in.Scope, in.Apps)) {
		return nil, cluster.Errorf(cluster.KindForbidden, "scope", "no token is made").Because("it would have more rights than you").
			WithHint("ask for less: paas token create NAME --scope SCOPE --app APP")
	}
	now := time.Now().UTC()
	t := cluster.Token{Name: in.Name, Scope: in.Scope, Apps: in.Apps, User: actor.User, CreatedAt: now, CreatedBy: actor.Name, ExpiresAt: now.Add(in.TTL)}
	// A successor that lives longer than its maker would be more than it has.
	if own, err := st.Token(actor.Token); err == nil && !own.ExpiresAt.IsZero() && own.ExpiresAt.Before(t.ExpiresAt) {
		t.ExpiresAt = own.ExpiresAt
	}
	return s.create(ctx, t)
}

// InDays is a duration as people ask for it: in whole days where it is some.
func InDays(d time.Duration) string {
	const day = 24 * time.Hour
	if d < day || d%day != 0 {
		return d.String()
	}
	return fmt.Sprintf("%d days", d/day)
}

func tokenName(name string) error {
	if name == "" || utf8.RuneCountInString(name) > 64 || control.PlainLine(name) != name || strings.ContainsRune(name, utf8.RuneError) {
		return cluster.Invalid("token_name", "the token's name is not valid").Because("a name is 1 to 64 printable characters").
			WithHint("name it after who uses it: paas token create --name ci")
	}
	return nil
}

// create draws a token's secret and stores its hash.
func (s *tokenService) create(ctx context.Context, t cluster.Token) (*api.NewToken, error) {
	text, id, hash := identity.NewToken()
	t.ID, t.Hash = id, hash
	if _, err := s.Store.Propose(ctx, command.CreateToken{By: s.By(ctx), Token: t}); err != nil {
		return nil, err
	}
	return &api.NewToken{Token: t, Text: text}, nil
}

// Tokens implements api.TokenService.
func (s *tokenService) Tokens(ctx context.Context) ([]cluster.Token, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	out := []cluster.Token{}
	for t := range st.Tokens() {
		if mayHandle(ctx, t) {
			out = append(out, inEffect(st, t))
		}
	}
	return out, nil
}

// mayHandle reports whether a token is the caller's business: all are an owner's.
func mayHandle(ctx context.Context, t *cluster.Token) bool {
	actor := api.ActorFrom(ctx)
	return actor.May(cluster.RoleOwner, "") || actor.Personal && t.User == actor.User
}

// inEffect is t with the scope and apps that its person leaves it.
func inEffect(st *cluster.State, t *cluster.Token) cluster.Token {
	out := *t
	if t.User != "" {
		out.Scope, out.Apps = st.RightsOf(t).Scope()
	}
	return out
}

// RevokeToken implements api.TokenService.
func (s *tokenService) RevokeToken(ctx context.Context, id cluster.TokenID) error {
	st, err := s.ReadState(ctx)
	if err != nil {
		return err
	}
	t, err := st.Token(id)
	if err != nil {
		return err
	}
	if !mayHandle(ctx, t) {
		return cluster.NotFound("token", "you have no token %s", id).WithHint("list yours with: paas token list")
	}
	return s.revoke(ctx, id)
}

func (s *tokenService) revoke(ctx context.Context, id cluster.TokenID) error {
	_, err := s.Store.Propose(ctx, command.RevokeToken{By: s.By(ctx), ID: id})
	return err
}

// admin makes a lasting admin token for the command line of the same host.
func (s *tokenService) admin(ctx context.Context, name string) (string, error) {
	if err := tokenName(name); err != nil {
		return "", err
	}
	now := time.Now().UTC()
	t, err := s.create(ctx, cluster.Token{Name: name, Scope: cluster.ScopeAdmin, CreatedAt: now, CreatedBy: "paas", ExpiresAt: now.Add(maxTokenLife)})
	if err != nil {
		return "", err
	}
	return t.Text, nil
}

// once makes the first admin's one-time login; "" when there is an admin already, unless the cluster was just restored.
// A login that was shown before and never used is void from then on.
func (s *tokenService) once(ctx context.Context) (string, error) {
	st, err := s.Store.Read(ctx)
	if err != nil {
		return "", err
	}
	now := time.Now().UTC()
	name := "first login"
	if awaitsRestoreLogin(st) {
		name = RestoreLogin
	} else if reachable(st, now) {
		return "", nil
	}
	t, err := s.create(ctx, cluster.Token{Name: name, Scope: cluster.ScopeAdmin, Once: true,
		CreatedAt: now, CreatedBy: "paas", ExpiresAt: now.Add(OneTimeLifetime)})
	if err != nil {
		return "", err
	}
	for t := range st.Tokens() {
		if t.Once && t.User == "" {
			if err := s.revoke(ctx, t.ID); err != nil {
				return "", err
			}
		}
	}
	return t.Text, nil
}

// reachable reports whether an owner can get in: with a token, a password or a passkey.
func reachable(st *cluster.State, now time.Time) bool {
	for t := range st.Tokens() {
		if !t.Once && !t.Expired(now) && st.RightsOf(t).Role == cluster.RoleOwner {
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

// forget drops tokens that expired long ago, while this server leads.
func (s *tokenService) forget(ctx context.Context) error {
	for {
		st := s.Store.State()
		ids := forgettable(st, time.Now().Add(-expiredKept))
		if len(ids) > 0 && st.Settings().FeatureLevel >= cluster.LevelPeople {
			if _, err := s.Store.Propose(ctx, command.ForgetTokens{By: control.Platform(), IDs: ids}); err != nil && ctx.Err() == nil {
				s.Log.Warn("expired tokens stay for another hour", "err", err)
			}
		}
		if wait.Sleep(ctx, forgetEvery) != nil {
			return nil
		}
	}
}

// forgettable are tokens that had expired at a moment.
func forgettable(st *cluster.State, at time.Time) (ids []cluster.TokenID) {
	for t := range st.Tokens() {
		if t.Expired(at) && len(ids) < forgottenAtOnce {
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

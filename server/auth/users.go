package auth

import (
	"context"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/identity"
	"paas/server/auth/signin"
	"paas/store/command"
)

// inviteLife is the lifetime of an invitation, which can be used once.
const inviteLife = 7 * 24 * time.Hour

// userService implements the API services for users, access, second factors, passkeys and single sign-on. Together with
// tokenService, it implements api.SessionService.
type userService struct {
	*tokenService
	provider *signin.Client
}

func (s *userService) Users(ctx context.Context) ([]api.UserInfo, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	var out []api.UserInfo
	automations := automationsByUser(st)
	for u := range st.Users() {
		info := userInfo(st, u, time.Now())
		info.Automations = automations[u.Name]
		out = append(out, *info)
	}
	return out, nil
}

// userInfo returns a user with a summary of their credentials and sessions.
func userInfo(st *cluster.State, u *cluster.User, now time.Time) *api.UserInfo {
	in := &api.UserInfo{User: *u, HasPassword: u.Password != "", SecondFactor: u.Codes != nil, Passkeys: len(u.Passkeys)}
	in.Projects = st.ProjectRoles(u.Name)
	if p := st.Provider(); p != nil && u.Account != nil && u.Account.Issuer == p.Issuer {
		in.Provider = p.Name
	}
	for t := range st.Tokens() {
		switch {
		case t.User != u.Name || t.Expired(now):
		case t.Once && t.Invited:
			in.InvitedUntil = t.ExpiresAt
		case t.Session:
			in.Browsers++
		case !t.Once:
			in.Tokens++
		}
	}
	return in
}

func (s *userService) CreateUser(ctx context.Context, in api.CreateUser) (*api.UserInfo, error) {
	u := cluster.User{Name: in.Name, FullName: in.FullName, Rights: cluster.Rights{Role: in.Role, Apps: in.Apps, Projects: in.Projects}}
	if err := u.Validate(); err != nil {
		return nil, err
	}
	if u.Highest() == cluster.RoleNone {
		return nil, cluster.Invalid("role", "user %s was not created", in.Name).Because("no role was given").
			WithFix("choose a role", "paas users invite %s --role developer", in.Name)
	}
	return s.change(ctx, in.Name, command.CreateUser{By: s.By(ctx), User: u, Projects: in.Projects})
}

func (s *userService) UpdateUser(ctx context.Context, name cluster.UserName, in api.UpdateUser) (*api.UserInfo, error) {
	if err := name.Validate(); err != nil {
		return nil, err
	}
	return s.change(ctx, name, command.UpdateUser{By: s.By(ctx), Name: name, FullName: in.FullName, Role: in.Role,
		Apps: in.Apps, Unlink: in.Unlink})
}

// change proposes c and returns the updated user.
func (s *userService) change(ctx context.Context, name cluster.UserName, c command.Command) (*api.UserInfo, error) {
	if _, err := s.Store.Propose(ctx, c); err != nil {
		return nil, err
	}
	st := s.Store.State()
	u, err := st.User(name)
	if err != nil {
		return nil, err
	}
	return userInfo(st, u, time.Now()), nil
}

func (s *userService) RemoveUser(ctx context.Context, name cluster.UserName) error {
	if err := name.Validate(); err != nil {
		return err
	}
	_, err := s.Store.Propose(ctx, command.RemoveUser{By: s.By(ctx), Name: name})
	return err
}

func (s *userService) InviteUser(ctx context.Context, name cluster.UserName) (*api.LoginLink, error) {
	if err := name.Validate(); err != nil {
		return nil, err
	}
	issuer, life := s.Issuer(ctx, inviteLife)
	return s.createLink(ctx, cluster.Token{Name: "invitation", Scope: cluster.ScopeAdmin, User: name, Invited: true, Issuer: issuer}, life)
}

// CreateSession logs a user in with a password. Unknown names and users without a password get the same response as a
// wrong password, in the same time.
func (s *userService) CreateSession(ctx context.Context, in api.CreateSession) (*api.NewSession, error) {
	if err := checkTokenName(in.Name); err != nil {
		return nil, err
	}
	if err := s.AwaitCaughtUp(ctx); err != nil {
		return nil, err
	}
	st := s.Store.State()
	right, err := s.passwords.Matches(ctx, st.PasswordOf(in.User), in.Password)
	if err != nil {
		return nil, err
	}
	if !right {
		return nil, cluster.Errorf(cluster.KindUnauthenticated, rest.CodeWrongPassword, "sign-in failed").
			Because("the user name or password is wrong").WithFix("if you forgot your password, ask an owner for a new invitation",
			"paas users invite NAME")
	}
	u, err := st.User(in.User)
	if err != nil {
		return nil, err
	}
	if u.Codes != nil {
		return s.requireSecondFactor(u)
	}
	made, err := s.startSession(ctx, u.Name, in.Name, func(by command.By, t cluster.Token) command.Command {
		return command.CreateToken{By: by, Token: t}
	})
	if err != nil {
		return nil, err
	}
	return &api.NewSession{NewToken: made}, nil
}

// startSession creates a session token for a user and stores it with the command that logIn returns.
func (s *userService) startSession(
	ctx context.Context, user cluster.UserName, name string, logIn func(command.By, cluster.Token) command.Command,
) (*api.NewToken, error) {
	ctx = rest.WithActor(ctx, rest.Actor{Name: string(user), User: user})
	text, id, hash := identity.NewToken()
	now := time.Now().UTC()
	t := cluster.Token{ID: id, Hash: hash, Name: name, Scope: cluster.ScopeAdmin, User: user, Session: true,
		CreatedAt: now, CreatedBy: string(user), ExpiresAt: now.Add(sessionLife)}
	if _, err := s.Store.Propose(ctx, logIn(s.By(ctx), t)); err != nil {
		return nil, err
	}
	s.trimSessions(ctx, &t)
	return &api.NewToken{Token: effectiveToken(s.Store.State(), &t), Text: text}, nil
}

func (s *userService) ChangePassword(ctx context.Context, in api.ChangePassword) error {
	actor := rest.ActorFrom(ctx)
	u, err := s.caller(ctx, "the password was not changed")
	if err != nil {
		return err
	}
	if err := cluster.ValidatePassword(u.Name, in.New); err != nil {
		return err
	}
	if providerOnly(u, actor) {
		return cluster.Errorf(cluster.KindForbidden, "provider", "the password was not set").
			Because("you sign in through the identity provider").
			WithFix("to use a password as well, ask an owner for an invitation", "paas users invite %s", u.Name)
	}
	if u.Password != "" && !actor.Invited {
		if err := s.checkPassword(ctx, u, in.Old, "the password was not changed"); err != nil {
			return err
		}
	}
	hash, err := s.passwords.Hash(ctx, in.New)
	if err != nil {
		return err
	}
	_, err = s.Store.Propose(ctx, command.SetPassword{By: s.By(ctx), Name: u.Name, Hash: hash, Keep: actor.Token})
	return err
}

// providerOnly reports whether u signs in through the identity provider alone, and may add neither
// a password nor a passkey: they would outlive the account there. An owner's invitation allows both.
func providerOnly(u *cluster.User, actor rest.Actor) bool {
	return u.Password == "" && u.Account != nil && !actor.Invited
}

// checkPassword returns an error with the given message unless password is u's.
func (s *tokenService) checkPassword(ctx context.Context, u *cluster.User, password cluster.Redacted, message string) error {
	right, err := s.passwords.Matches(ctx, u.Password, password)
	if err != nil || right {
		return err
	}
	return cluster.Errorf(cluster.KindForbidden, rest.CodeWrongPassword, "%s", message).Because("the password is wrong").
		WithFix("if you forgot it, ask an owner for a new invitation", "paas users invite %s", u.Name)
}

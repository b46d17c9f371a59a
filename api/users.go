package api

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
)

// UserService manages the users of the cluster.
type UserService interface {
	Users(ctx context.Context) ([]UserInfo, error)
	// CreateUser adds a user, which then needs an invitation to log in.
	CreateUser(ctx context.Context, in CreateUser) (*UserInfo, error)
	// UpdateUser changes a user's roles with immediate effect. It returns KindConflict for the last owner.
	UpdateUser(ctx context.Context, name cluster.UserName, in UpdateUser) (*UserInfo, error)
	// RemoveUser deletes a user and revokes their tokens. It returns KindConflict for the last owner.
	RemoveUser(ctx context.Context, name cluster.UserName) error
	// InviteUser returns a single-use URL, valid for a week, that signs the user in and lets them choose a password. It
	// invalidates the previous invitation.
	InviteUser(ctx context.Context, name cluster.UserName) (*LoginLink, error)
	// ResetLogin deletes a user's password, second factor and passkeys, ends their browser sessions, and invites them
	// again.
	ResetLogin(ctx context.Context, name cluster.UserName) (*LoginLink, error)
}

// CreateUser describes a new user.
type CreateUser struct {
	Name     cluster.UserName `json:"name"`
	FullName string           `json:"full_name,omitempty"`
	// Role applies to the whole cluster. Apps holds higher roles in single apps.
	Role cluster.Role                     `json:"role,omitempty"`
	Apps map[cluster.AppName]cluster.Role `json:"apps,omitempty"`
}

// UpdateUser changes a user. Omitted fields keep their values.
type UpdateUser struct {
	FullName *string       `json:"full_name,omitempty"`
	Role     *cluster.Role `json:"role,omitempty"`
	// Apps are roles in single apps; "none" removes one.
	Apps map[cluster.AppName]cluster.Role `json:"apps,omitempty"`
	// Unlink detaches the user's account at the identity provider. The next account with their email address is linked
	// instead.
	Unlink bool `json:"unlink,omitempty"`
}

// UserInfo is a user with their login methods.
type UserInfo struct {
	cluster.User
	HasPassword bool `json:"has_password"`
	// SecondFactor is set if logins with a password also need a TOTP code.
	SecondFactor bool `json:"second_factor,omitempty"`
	// Passkeys is the number of the user's passkeys.
	Passkeys int `json:"passkeys,omitempty"`
	// Provider names the identity provider through which the user signs in; "" if they never did.
	Provider string `json:"provider,omitempty"`
	// InvitedUntil is the end of the last unused invitation; zero without one.
	InvitedUntil time.Time `json:"invited_until,omitzero"`
	// Browsers counts the user's browser sessions, and Tokens their other tokens.
	Browsers int `json:"browsers"`
	Tokens   int `json:"tokens"`
}

// LogsInWith describes the user's login methods, or returns "" if there are none yet.
func (u *UserInfo) LogsInWith() string {
	var all []string
	if u.Provider != "" {
		all = append(all, u.Provider)
	}
	if u.HasPassword && u.SecondFactor {
		all = append(all, "password and codes")
	} else if u.HasPassword {
		all = append(all, "password")
	}
	if u.Passkeys == 1 {
		all = append(all, "1 passkey")
	} else if u.Passkeys > 1 {
		all = append(all, strconv.Itoa(u.Passkeys)+" passkeys")
	}
	return strings.Join(all, ", ")
}

type userInput struct {
	User cluster.UserName `path:"user" doc:"The user's name"`
}

type inviteUserInput struct {
	User cluster.UserName `path:"user" doc:"The user's name"`
	Body struct{}
}

type createUserInput struct{ Body CreateUser }

type updateUserInput struct {
	User cluster.UserName `path:"user" doc:"The user's name"`
	Body UpdateUser
}

func addUserRoutes(t *rest.Table, s UserService) {
	rest.HandleList(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/users", Name: "list-users",
		Summary: "List users", Rule: rest.OnCluster(cluster.RoleOwner),
	}, searchable("users",
		func(ctx context.Context) ([]UserInfo, error) { return s.Users(ctx) },
		func(u *UserInfo) (paging.Key, string) {
			return paging.Key{Text: string(u.Name)}, string(u.Name) + " " + u.FullName
		}))
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/users", Name: "create-user",
		Summary: "Create a user", Rule: rest.OnCluster(cluster.RoleOwner),
	}, func(ctx context.Context, in *createUserInput) (*UserInfo, error) {
		return s.CreateUser(ctx, in.Body)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPatch, Path: "/v1/users/{user}", Name: "update-user",
		Summary: "Change a user's name or roles", Rule: rest.OnCluster(cluster.RoleOwner),
	}, func(ctx context.Context, in *updateUserInput) (*UserInfo, error) {
		return s.UpdateUser(ctx, in.User, in.Body)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodDelete, Path: "/v1/users/{user}", Name: "remove-user",
		Summary: "Remove a user and revoke their tokens", Rule: rest.OnCluster(cluster.RoleOwner),
	}, func(ctx context.Context, in *userInput) error { return s.RemoveUser(ctx, in.User) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/users/{user}/invitation", Name: "invite-user",
		Summary: "Create a single-use invitation link for a user", Rule: rest.OnCluster(cluster.RoleOwner),
	}, func(ctx context.Context, in *inviteUserInput) (*LoginLink, error) {
		return s.InviteUser(ctx, in.User)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/users/{user}/reset", Name: "reset-login",
		Summary: "Reset a user's credentials and invite them again", Rule: rest.OnCluster(cluster.RoleOwner),
	}, func(ctx context.Context, in *inviteUserInput) (*LoginLink, error) {
		return s.ResetLogin(ctx, in.User)
	})
}

func userPath(name cluster.UserName, rest ...string) string {
	return escapedPath("/v1/users", append([]string{string(name)}, rest...)...)
}

func (c *Client) Users(ctx context.Context) ([]UserInfo, error) {
	return rest.Call[[]UserInfo](ctx, c.rest, rest.Request{Path: "/v1/users"})
}

func (c *Client) CreateUser(ctx context.Context, in CreateUser) (*UserInfo, error) {
	return rest.Call[*UserInfo](ctx, c.rest, rest.Request{Method: http.MethodPost, Path: "/v1/users", Body: in})
}

func (c *Client) UpdateUser(ctx context.Context, name cluster.UserName, in UpdateUser) (*UserInfo, error) {
	return rest.Call[*UserInfo](ctx, c.rest, rest.Request{Method: http.MethodPatch, Path: userPath(name), Body: in})
}

func (c *Client) RemoveUser(ctx context.Context, name cluster.UserName) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodDelete, Path: userPath(name)})
}

func (c *Client) InviteUser(ctx context.Context, name cluster.UserName) (*LoginLink, error) {
	return rest.Call[*LoginLink](ctx, c.rest, rest.Request{Method: http.MethodPost, Path: userPath(name, "invitation")})
}

func (c *Client) ResetLogin(ctx context.Context, name cluster.UserName) (*LoginLink, error) {
	return rest.Call[*LoginLink](ctx, c.rest, rest.Request{Method: http.MethodPost, Path: userPath(name, "reset")})
}

// AccessService manages the roles in one app. The app's owners grant them to existing users of the cluster.
type AccessService interface {
	// Access lists users, then tokens without a user, each sorted by name.
	Access(ctx context.Context, app cluster.AppName) ([]Access, error)
	// SetAccess grants a user a role in the app. It returns KindConflict if they have the role in the whole cluster.
	SetAccess(ctx context.Context, app cluster.AppName, name cluster.UserName, in SetAccess) (*Access, error)
	// RemoveAccess revokes a user's role in the app. It returns KindConflict if they have a role in the whole cluster.
	RemoveAccess(ctx context.Context, app cluster.AppName, name cluster.UserName) error
}

// Access is the role of a user, or of a token without a user, in an app.
type Access struct {
	// User is "" for a token, whose name is then in Name.
	User cluster.UserName `json:"user,omitempty"`
	Name string           `json:"name"`
	Role cluster.Role     `json:"role"`
	// Everywhere is set if the role applies to the whole cluster.
	Everywhere bool `json:"everywhere,omitempty"`
}

// SetAccess holds the role to grant.
type SetAccess struct {
	Role cluster.Role `json:"role"`
}

type accessInput struct {
	App  cluster.AppName  `path:"app" doc:"The app's name"`
	User cluster.UserName `path:"user" doc:"The user's name"`
}

type setAccessInput struct {
	App  cluster.AppName  `path:"app" doc:"The app's name"`
	User cluster.UserName `path:"user" doc:"The user's name"`
	Body SetAccess
}

func addAccessRoutes(t *rest.Table, s AccessService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/access", Name: "list-access",
		Summary: "List users and their roles in an app", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *inApp) ([]Access, error) { return list(s.Access(ctx, in.App)) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPut, Path: "/v1/apps/{app}/access/{user}", Name: "set-access",
		Summary: "Grant a user a role in an app", Rule: rest.OnApp(cluster.RoleOwner),
	}, func(ctx context.Context, in *setAccessInput) (*Access, error) {
		return s.SetAccess(ctx, in.App, in.User, in.Body)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodDelete, Path: "/v1/apps/{app}/access/{user}", Name: "remove-access",
		Summary: "Revoke a user's role in an app", Rule: rest.OnApp(cluster.RoleOwner),
	}, func(ctx context.Context, in *accessInput) error {
		return s.RemoveAccess(ctx, in.App, in.User)
	})
}

func (c *Client) Access(ctx context.Context, app cluster.AppName) ([]Access, error) {
	return rest.Call[[]Access](ctx, c.rest, rest.Request{Path: appPath(app, "access")})
}

func (c *Client) SetAccess(ctx context.Context, app cluster.AppName, name cluster.UserName, in SetAccess) (*Access, error) {
	return rest.Call[*Access](ctx, c.rest, rest.Request{
		Method: http.MethodPut, Path: appPath(app, "access", string(name)), Body: in,
	})
}

func (c *Client) RemoveAccess(ctx context.Context, app cluster.AppName, name cluster.UserName) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodDelete, Path: appPath(app, "access", string(name))})
}

// TokenService creates and revokes API tokens. Cluster owners manage all tokens, other users their own.
type TokenService interface {
	// CreateToken returns the token's text, which is never shown again. The token cannot exceed the caller's rights,
	// and belongs to the caller's user. It expires with the caller's token at the latest, unless the user gives their
	// password; a wrong one is KindForbidden with rest.CodeWrongPassword.
	CreateToken(ctx context.Context, in CreateToken) (*NewToken, error)
	Tokens(ctx context.Context) ([]cluster.Token, error)
	RevokeToken(ctx context.Context, id cluster.TokenID) error
}

// CreateToken describes a token.
type CreateToken struct {
	Name  string        `json:"name"`
	Scope cluster.Scope `json:"scope"`
	// Apps restricts the token to these apps; nil means all. An empty list is refused, so that it is not mistaken for
	// all.
	Apps []cluster.AppName `json:"apps,omitempty" minItems:"1"`
	// TTL 0 means 90 days; at most 366 days.
	TTL      time.Duration    `json:"ttl_ns,omitempty"`
	Password cluster.Redacted `json:"password,omitempty" doc:"The caller's password; with it, the result may outlive the caller's session"`
}

// NewToken is a token with its text: "paas_ID_SECRET".
type NewToken struct {
	cluster.Token
	Text string `json:"text"`
}

type createTokenInput struct{ Body CreateToken }

type tokenInput struct {
	ID cluster.TokenID `path:"id" doc:"The token's ID"`
}

func addTokenRoutes(t *rest.Table, s TokenService) {
	rest.HandleList(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/tokens", Name: "list-tokens",
		Summary: "List tokens, without secrets; only owners see other users' tokens",
		Rule:    rest.Own(rest.OnCluster(cluster.RoleOwner)),
	}, searchable("tokens",
		func(ctx context.Context) ([]cluster.Token, error) { return s.Tokens(ctx) },
		func(t *cluster.Token) (paging.Key, string) {
			return paging.Key{Text: string(t.ID)}, t.Name + " " + string(t.User)
		}))
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/tokens", Name: "create-token",
		Summary: "Create a token; it is shown once", Rule: rest.Own(rest.OnCluster(cluster.RoleOwner)),
	}, func(ctx context.Context, in *createTokenInput) (*NewToken, error) {
		return rest.GuessPassword(ctx, t.Throttle(), in.Body.Password, func() (*NewToken, error) { return s.CreateToken(ctx, in.Body) })
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodDelete, Path: "/v1/tokens/{id}", Name: "revoke-token",
		Summary: "Revoke a token", Rule: rest.Own(rest.OnCluster(cluster.RoleOwner)),
	}, func(ctx context.Context, in *tokenInput) error { return s.RevokeToken(ctx, in.ID) })
}

func (c *Client) CreateToken(ctx context.Context, in CreateToken) (*NewToken, error) {
	return rest.Call[*NewToken](ctx, c.rest, rest.Request{Method: http.MethodPost, Path: "/v1/tokens", Body: in})
}

func (c *Client) Tokens(ctx context.Context) ([]cluster.Token, error) {
	return rest.Call[[]cluster.Token](ctx, c.rest, rest.Request{Path: "/v1/tokens"})
}

func (c *Client) RevokeToken(ctx context.Context, id cluster.TokenID) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodDelete, Path: escapedPath("/v1/tokens", string(id))})
}

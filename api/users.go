package api

import (
	"context"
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
	// RemoveUser deletes a user and revokes their tokens, and the unused invitations and join tokens that they have
	// created. It returns KindConflict for the last owner.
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
	// Projects holds higher roles in whole projects.
	Projects map[cluster.ProjectName]cluster.Role `json:"projects,omitempty"`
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
	// Automations is what the user has set up last. Only lists have it.
	Automations []Automation `json:"automations,omitempty"`
}

// Automation runs code or receives data, and keeps doing so after the user who has set it up is removed.
type Automation struct {
	// Kind is "source", "job", "drain" or "notification channel".
	Kind string `json:"kind"`
	// Name is the address for a source or a drain.
	Name string `json:"name"`
	// Remove is the command that removes it.
	Remove string `json:"remove"`
}

// AutomationsOf returns the automations of one user in a list.
func AutomationsOf(users []UserInfo, name cluster.UserName) []Automation {
	for _, u := range users {
		if u.Name == name {
			return u.Automations
		}
	}
	return nil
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

type updateUserInput struct {
	User cluster.UserName `path:"user" doc:"The user's name"`
	Body UpdateUser
}

var (
	listUsersRoute = rest.Declare[paging.Query, []UserInfo]("GET /v1/users", "list-users",
		"List users", rest.OnCluster(cluster.RoleOwner))
	createUserRoute = rest.Declare[withBody[CreateUser], *UserInfo]("POST /v1/users", "create-user",
		"Create a user", rest.OnCluster(cluster.RoleOwner))
	updateUserRoute = rest.Declare[updateUserInput, *UserInfo]("PATCH /v1/users/{user}", "update-user",
		"Change a user's name or roles", rest.OnCluster(cluster.RoleOwner))
	removeUserRoute = rest.Declare[userInput, rest.NoContent]("DELETE /v1/users/{user}", "remove-user",
		"Remove a user and revoke their tokens", rest.OnCluster(cluster.RoleOwner))
	inviteUserRoute = rest.Declare[inviteUserInput, *LoginLink]("POST /v1/users/{user}/invitation", "invite-user",
		"Create a single-use invitation link for a user", rest.OnCluster(cluster.RoleOwner))
	resetLoginRoute = rest.Declare[inviteUserInput, *LoginLink]("POST /v1/users/{user}/reset", "reset-login",
		"Reset a user's credentials and invite them again", rest.OnCluster(cluster.RoleOwner))
)

func addUserRoutes(t *rest.Table, s UserService) {
	rest.HandleList(t, listUsersRoute, searchable("users",
		s.Users,
		func(u *UserInfo) (paging.Key, string) {
			return paging.Key{Text: string(u.Name)}, string(u.Name) + " " + u.FullName
		}))
	rest.Handle(t, createUserRoute, s.CreateUser)
	rest.Handle(t, updateUserRoute, s.UpdateUser)
	rest.Perform(t, removeUserRoute, s.RemoveUser)
	rest.Handle(t, inviteUserRoute, s.InviteUser)
	rest.Handle(t, resetLoginRoute, s.ResetLogin)
}

func (c *Client) Users(ctx context.Context) ([]UserInfo, error) {
	return listUsersRoute.Call(ctx, c.rest, paging.Query{})
}

func (c *Client) CreateUser(ctx context.Context, in CreateUser) (*UserInfo, error) {
	return createUserRoute.Call(ctx, c.rest, withBody[CreateUser]{in})
}

func (c *Client) UpdateUser(ctx context.Context, name cluster.UserName, in UpdateUser) (*UserInfo, error) {
	return updateUserRoute.Call(ctx, c.rest, updateUserInput{name, in})
}

func (c *Client) RemoveUser(ctx context.Context, name cluster.UserName) error {
	return removeUserRoute.Send(ctx, c.rest, userInput{name})
}

func (c *Client) InviteUser(ctx context.Context, name cluster.UserName) (*LoginLink, error) {
	return inviteUserRoute.Call(ctx, c.rest, inviteUserInput{User: name})
}

func (c *Client) ResetLogin(ctx context.Context, name cluster.UserName) (*LoginLink, error) {
	return resetLoginRoute.Call(ctx, c.rest, inviteUserInput{User: name})
}

package api

import (
	"context"

	"paas/api/rest"
	"paas/cluster"
)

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

var (
	listAccessRoute = rest.Declare[inApp, []Access]("GET /v1/apps/{app}/access", "list-access",
		"List users and their roles in an app", rest.OnApp(cluster.RoleViewer))
	setAccessRoute = rest.Declare[setAccessInput, *Access]("PUT /v1/apps/{app}/access/{user}", "set-access",
		"Grant a user a role in an app", rest.OnApp(cluster.RoleOwner))
	removeAccessRoute = rest.Declare[accessInput, rest.NoContent]("DELETE /v1/apps/{app}/access/{user}",
		"remove-access", "Revoke a user's role in an app", rest.OnApp(cluster.RoleOwner))
)

func addAccessRoutes(t *rest.Table, s AccessService) {
	rest.Handle(t, listAccessRoute, s.Access)
	rest.Handle(t, setAccessRoute, s.SetAccess)
	rest.Perform(t, removeAccessRoute, s.RemoveAccess)
}

func (c *Client) Access(ctx context.Context, app cluster.AppName) ([]Access, error) {
	return listAccessRoute.Call(ctx, c.rest, inApp{app})
}

func (c *Client) SetAccess(ctx context.Context, app cluster.AppName, name cluster.UserName, in SetAccess) (*Access, error) {
	return setAccessRoute.Call(ctx, c.rest, setAccessInput{app, name, in})
}

func (c *Client) RemoveAccess(ctx context.Context, app cluster.AppName, name cluster.UserName) error {
	return removeAccessRoute.Send(ctx, c.rest, accessInput{app, name})
}

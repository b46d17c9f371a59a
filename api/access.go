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
	// CreateVisit signs the caller's browser in to an app. It returns KindForbidden without a role in the app, and
	// KindInvalid if the caller is not a browser session or the URL is not the app's.
	CreateVisit(ctx context.Context, in CreateVisit) (*Visit, error)
	// Sites lists the permanent apps that require sign-in, and that the caller's browser session may open.
	Sites(ctx context.Context) ([]Site, error)
}

// Site is an app that a visitor may open.
type Site struct {
	App cluster.AppName `json:"app"`
	URL string          `json:"url"`
}

// CreateVisit holds the parameters with which a router has sent a browser to the dashboard.
type CreateVisit struct {
	App       cluster.AppName `json:"app"`
	URL       string          `json:"url" doc:"The page of the app to return to"`
	Browser   string          `json:"browser" doc:"The ID that the router has given the browser"`
	Confirmed string          `json:"confirmed,omitempty" doc:"The host name that the user has agreed to sign in to"`
}

// Visit continues a sign-in to an app.
type Visit struct {
	URL     string `json:"url,omitempty" doc:"Completes the sign-in, for a short time and only in the same browser"`
	Confirm string `json:"confirm,omitempty" doc:"In place of url: the host name that the user must confirm first"`
}

type createVisitInput struct{ Body CreateVisit }

// Access is the role of a user, or of a token without a user, in an app.
type Access struct {
	// User is "" for a token, whose name is then in Name.
	User cluster.UserName `json:"user,omitempty"`
	Name string           `json:"name"`
	Role cluster.Role     `json:"role"`
	// Everywhere is set if the role applies to the whole cluster.
	Everywhere bool `json:"everywhere,omitempty"`
	// Project is set if the role comes from a project.
	Project cluster.ProjectName `json:"project,omitempty"`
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
	createVisitRoute = rest.Declare[createVisitInput, *Visit]("POST /v1/visits", "create-visit",
		"Sign the current browser in to an app", rest.Own(rest.Filtered(cluster.RoleViewer)))
	listSitesRoute = rest.Declare[noInput, []Site]("GET /v1/sites", "list-sites",
		"List the apps that the current browser can sign in to", rest.Own(rest.Filtered(cluster.RoleViewer)))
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
	rest.Handle(t, createVisitRoute, s.CreateVisit)
	rest.Handle(t, listSitesRoute, s.Sites)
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

func (c *Client) CreateVisit(ctx context.Context, in CreateVisit) (*Visit, error) {
	return createVisitRoute.Call(ctx, c.rest, createVisitInput{in})
}

func (c *Client) Sites(ctx context.Context) ([]Site, error) {
	return listSitesRoute.Call(ctx, c.rest, noInput{})
}

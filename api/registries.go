package api

import (
	"context"

	"paas/api/rest"
	"paas/cluster"
)

// RegistryService manages the logins with which builds pull private images. An app's logins need the developer role,
// and cluster-wide logins the operator role.
type RegistryService interface {
	// RegistryLogins lists the logins that the caller may see, without passwords.
	RegistryLogins(ctx context.Context) ([]cluster.RegistryLogin, error)
	// LogInToRegistry saves a login if the registry accepts it. Otherwise it returns KindConflict.
	LogInToRegistry(ctx context.Context, in RegistryCredentials) (*cluster.RegistryLogin, error)
	// LogOutOfRegistry removes the login of an app, or the cluster-wide login if app is "".
	LogOutOfRegistry(ctx context.Context, registry string, app cluster.AppName) error
}

// RegistryCredentials are a request to log in to a registry.
type RegistryCredentials struct {
	Registry string           `json:"registry" doc:"The registry's host, with an optional port and path"`
	App      cluster.AppName  `json:"app,omitempty" doc:"The app that may use the login; by default all apps"`
	Username string           `json:"username"`
	Password cluster.Redacted `json:"password" doc:"A password or an access token"`
}

type registryLogoutInput struct {
	Registry string          `query:"registry" required:"true" doc:"The registry"`
	App      cluster.AppName `query:"app" doc:"The login's app; by default the cluster-wide login"`
}

var (
	listRegistryLoginsRoute = rest.Declare[noInput, []cluster.RegistryLogin]("GET /v1/registry-logins",
		"list-registry-logins", "List registry logins, without passwords", rest.Filtered(cluster.RoleViewer))
	addRegistryLoginRoute = rest.Declare[withBody[RegistryCredentials], *cluster.RegistryLogin](
		"POST /v1/registry-logins", "add-registry-login", "Log in to an image registry",
		rest.Filtered(cluster.RoleDeveloper))
	removeRegistryLoginRoute = rest.Declare[registryLogoutInput, rest.NoContent]("DELETE /v1/registry-logins",
		"remove-registry-login", "Log out of an image registry", rest.Filtered(cluster.RoleDeveloper))
)

func addRegistryRoutes(t *rest.Table, s RegistryService) {
	rest.Handle(t, listRegistryLoginsRoute, s.RegistryLogins)
	rest.Handle(t, addRegistryLoginRoute, s.LogInToRegistry)
	rest.Perform(t, removeRegistryLoginRoute, s.LogOutOfRegistry)
}

func (c *Client) RegistryLogins(ctx context.Context) ([]cluster.RegistryLogin, error) {
	return listRegistryLoginsRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) LogInToRegistry(ctx context.Context, in RegistryCredentials) (*cluster.RegistryLogin, error) {
	return addRegistryLoginRoute.Call(ctx, c.rest, withBody[RegistryCredentials]{in})
}

func (c *Client) LogOutOfRegistry(ctx context.Context, registry string, app cluster.AppName) error {
	return removeRegistryLoginRoute.Send(ctx, c.rest, registryLogoutInput{registry, app})
}

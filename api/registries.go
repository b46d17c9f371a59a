package api

import (
	"context"
	"net/http"
	"net/url"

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

type registryLoginInput struct{ Body RegistryCredentials }

type registryLogoutInput struct {
	Registry string          `query:"registry" required:"true" doc:"The registry"`
	App      cluster.AppName `query:"app" doc:"The login's app; by default the cluster-wide login"`
}

func addRegistryRoutes(t *table, s RegistryService) {
	handle(t, spec{method: http.MethodGet, path: "/v1/registry-logins", name: "list-registry-logins",
		summary: "List registry logins, without passwords",
		rule:    filtered(cluster.RoleViewer)}, func(ctx context.Context, _ *noInput) ([]cluster.RegistryLogin, error) {
		return list(s.RegistryLogins(ctx))
	})
	handle(t, spec{method: http.MethodPost, path: "/v1/registry-logins", name: "add-registry-login",
		summary: "Log in to an image registry",
		rule:    filtered(cluster.RoleDeveloper)}, func(ctx context.Context, in *registryLoginInput) (*cluster.RegistryLogin, error) {
		return s.LogInToRegistry(ctx, in.Body)
	})
	perform(t, spec{method: http.MethodDelete, path: "/v1/registry-logins", name: "remove-registry-login",
		summary: "Log out of an image registry",
		rule:    filtered(cluster.RoleDeveloper)}, func(ctx context.Context, in *registryLogoutInput) error {
		return s.LogOutOfRegistry(ctx, in.Registry, in.App)
	})
}

func (c *Client) RegistryLogins(ctx context.Context) ([]cluster.RegistryLogin, error) {
	return call[[]cluster.RegistryLogin](ctx, c, request{path: "/v1/registry-logins"})
}

func (c *Client) LogInToRegistry(ctx context.Context, in RegistryCredentials) (*cluster.RegistryLogin, error) {
	return call[*cluster.RegistryLogin](ctx, c, request{method: http.MethodPost, path: "/v1/registry-logins", in: in})
}

func (c *Client) LogOutOfRegistry(ctx context.Context, registry string, app cluster.AppName) error {
	query := url.Values{"registry": {registry}}
	if app != "" {
		query.Set("app", string(app))
	}
	return c.send(ctx, request{method: http.MethodDelete, path: "/v1/registry-logins", query: query})
}

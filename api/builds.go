package api

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// BuildService shows builds. A build is always named together with its app, so
// that the caller's right can be checked; another app's build is KindNotFound.
type BuildService interface {
	// Builds lists newest first.
	Builds(ctx context.Context, app cluster.AppName) ([]cluster.Build, error)
	Build(ctx context.Context, app cluster.AppName, id cluster.BuildID) (*cluster.Build, error)
	// BuildLog copies a build's log to w, following it while the build runs.
	BuildLog(ctx context.Context, app cluster.AppName, id cluster.BuildID, w io.Writer) error
	CancelBuild(ctx context.Context, app cluster.AppName, id cluster.BuildID) error
	// Rebuild builds the source of the release that serves again, on renewed base images, and
	// rolls it out as DeploySource does. If the same image comes out, nothing is released and
	// the result has no release. It is KindConflict if the source is not kept.
	Rebuild(ctx context.Context, app cluster.AppName, in Rebuild, report func(Progress)) (*DeployResult, error)
}

// CodeSourceNotKept is the error code for a release that cannot be rebuilt.
const CodeSourceNotKept = "source_not_kept"

// Rebuild says how new base images have to be.
type Rebuild struct {
	// Since spares registries when many apps are rebuilt: what one was asked for since then is
	// new enough. The zero time asks for all.
	Since time.Time `json:"since,omitzero"`
}

type rebuildInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body Rebuild
}

type buildInput struct {
	App cluster.AppName `path:"app" doc:"The app's name"`
	ID  cluster.BuildID `path:"id" doc:"The build's ID"`
}

func addBuildRoutes(t *rest.Table, s BuildService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/builds", Name: "list-builds",
		Summary: "List builds, newest first", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *inApp) ([]cluster.Build, error) { return list(s.Builds(ctx, in.App)) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/builds/{id}", Name: "show-build",
		Summary: "Show a build", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *buildInput) (*cluster.Build, error) {
		return s.Build(ctx, in.App, in.ID)
	})
	// Whatever a build prints may hold secrets, so reading is not enough.
	rest.Stream(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/builds/{id}/log", Name: "read-build-log",
		Summary: "Stream a build's log", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, rest.Text, func(ctx context.Context, in *buildInput, w *rest.StreamWriter) error {
		return s.BuildLog(ctx, in.App, in.ID, w)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/builds/{id}/cancel", Name: "cancel-build",
		Summary: "Cancel a build", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *buildInput) error { return s.CancelBuild(ctx, in.App, in.ID) })
	rest.Stream(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/rebuild", Name: "rebuild",
		Summary: "Rebuild the current release on updated base images and deploy it",
		Rule:    rest.OnApp(cluster.RoleDeveloper),
	}, rest.NDJSON, func(ctx context.Context, in *rebuildInput, w *rest.StreamWriter) error {
		return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) {
			return s.Rebuild(ctx, in.App, in.Body, report)
		})
	})
}

func (c *Client) Builds(ctx context.Context, app cluster.AppName) ([]cluster.Build, error) {
	return rest.Call[[]cluster.Build](ctx, c.rest, rest.Request{Path: appPath(app, "builds")})
}

func (c *Client) Build(ctx context.Context, app cluster.AppName, id cluster.BuildID) (*cluster.Build, error) {
	return rest.Call[*cluster.Build](ctx, c.rest, rest.Request{Path: appPath(app, "builds", string(id))})
}

func (c *Client) BuildLog(ctx context.Context, app cluster.AppName, id cluster.BuildID, w io.Writer) error {
	return c.rest.CopyTo(ctx, rest.Request{Path: appPath(app, "builds", string(id), "log")}, w)
}

func (c *Client) CancelBuild(ctx context.Context, app cluster.AppName, id cluster.BuildID) error {
	return c.rest.Send(ctx, rest.Request{Method: http.MethodPost, Path: appPath(app, "builds", string(id), "cancel")})
}

func (c *Client) Rebuild(ctx context.Context, app cluster.AppName, in Rebuild, report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, rest.Request{Method: http.MethodPost, Path: appPath(app, "rebuild"), Body: in}, report)
}

// CacheService inspects and purges the routers' response caches.
type CacheService interface {
	// Caches returns cache statistics for the apps that the caller may see and that have shared responses.
	Caches(ctx context.Context) (*CacheReport, error)
	// PurgeCache removes an app's responses from the caches of all routers.
	PurgeCache(ctx context.Context, app cluster.AppName, in PurgeCache) (*CachePurge, error)
}

// CacheReport sums up the statistics of all routers.
type CacheReport struct {
	Apps    []cluster.CacheUse `json:"apps"` // by name
	Routers int                `json:"routers"`
	// Silent names the nodes whose router did not respond.
	Silent []string `json:"silent,omitempty"`
}

// PurgeCache selects the responses to remove.
type PurgeCache struct {
	// Paths match URLs with any query. A path that ends in * is a prefix. An empty list selects all.
	Paths []string `json:"paths,omitempty"`
}

// CachePurge is the result of a purge.
type CachePurge struct {
	App     cluster.AppName `json:"app"`
	Routers int             `json:"routers"`
	// Answers counts the responses removed from memory. Copies counts the responses removed from disk, where a purge
	// removes all paths of the app.
	Answers int `json:"answers"`
	Copies  int `json:"copies"`
	// Silent names the nodes whose router did not respond, and may still serve stale responses.
	Silent []string `json:"silent,omitempty"`
}

type purgeCacheInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body PurgeCache
}

func addCacheRoutes(t *rest.Table, s CacheService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/cache", Name: "show-cache",
		Summary: "Show response cache usage and hit rates", Rule: rest.Filtered(cluster.RoleViewer),
	}, func(ctx context.Context, _ *noInput) (*CacheReport, error) { return s.Caches(ctx) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/cache/purge", Name: "purge-cache",
		Summary: "Purge an app's cached responses on all routers", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *purgeCacheInput) (*CachePurge, error) {
		return s.PurgeCache(ctx, in.App, in.Body)
	})
}

func (c *Client) Caches(ctx context.Context) (*CacheReport, error) {
	return rest.Call[*CacheReport](ctx, c.rest, rest.Request{Path: "/v1/cache"})
}

func (c *Client) PurgeCache(ctx context.Context, app cluster.AppName, in PurgeCache) (*CachePurge, error) {
	return rest.Call[*CachePurge](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: appPath(app, "cache", "purge"), Body: in,
	})
}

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

func addRegistryRoutes(t *rest.Table, s RegistryService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/registry-logins", Name: "list-registry-logins",
		Summary: "List registry logins, without passwords", Rule: rest.Filtered(cluster.RoleViewer),
	}, func(ctx context.Context, _ *noInput) ([]cluster.RegistryLogin, error) {
		return list(s.RegistryLogins(ctx))
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/registry-logins", Name: "add-registry-login",
		Summary: "Log in to an image registry", Rule: rest.Filtered(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *registryLoginInput) (*cluster.RegistryLogin, error) {
		return s.LogInToRegistry(ctx, in.Body)
	})
	rest.Perform(t, rest.Spec{
		Method: http.MethodDelete, Path: "/v1/registry-logins", Name: "remove-registry-login",
		Summary: "Log out of an image registry", Rule: rest.Filtered(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *registryLogoutInput) error {
		return s.LogOutOfRegistry(ctx, in.Registry, in.App)
	})
}

func (c *Client) RegistryLogins(ctx context.Context) ([]cluster.RegistryLogin, error) {
	return rest.Call[[]cluster.RegistryLogin](ctx, c.rest, rest.Request{Path: "/v1/registry-logins"})
}

func (c *Client) LogInToRegistry(ctx context.Context, in RegistryCredentials) (*cluster.RegistryLogin, error) {
	return rest.Call[*cluster.RegistryLogin](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: "/v1/registry-logins", Body: in,
	})
}

func (c *Client) LogOutOfRegistry(ctx context.Context, registry string, app cluster.AppName) error {
	query := url.Values{"registry": {registry}}
	if app != "" {
		query.Set("app", string(app))
	}
	return c.rest.Send(ctx, rest.Request{Method: http.MethodDelete, Path: "/v1/registry-logins", Query: query})
}

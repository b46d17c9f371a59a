package api

import (
	"context"
	"io"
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

type buildInput struct {
	App cluster.AppName `path:"app" doc:"The app's name"`
	ID  cluster.BuildID `path:"id" doc:"The build's ID"`
}

var (
	listBuildsRoute = rest.Declare[inApp, []cluster.Build]("GET /v1/apps/{app}/builds", "list-builds",
		"List builds, newest first", rest.OnApp(cluster.RoleViewer))
	showBuildRoute = rest.Declare[buildInput, *cluster.Build]("GET /v1/apps/{app}/builds/{id}", "show-build",
		"Show a build", rest.OnApp(cluster.RoleViewer))
	// Whatever a build prints may hold secrets, so reading is not enough.
	readBuildLogRoute = rest.Declare[buildInput, rest.Streamed]("GET /v1/apps/{app}/builds/{id}/log", "read-build-log",
		"Stream a build's log", rest.OnApp(cluster.RoleDeveloper))
	cancelBuildRoute = rest.Declare[buildInput, rest.NoContent]("POST /v1/apps/{app}/builds/{id}/cancel",
		"cancel-build", "Cancel a build", rest.OnApp(cluster.RoleDeveloper))
	rebuildRoute = rest.Declare[appBody[Rebuild], Progress]("POST /v1/apps/{app}/rebuild", "rebuild",
		"Rebuild the current release on updated base images and deploy it", rest.OnApp(cluster.RoleDeveloper))
)

func addBuildRoutes(t *rest.Table, s BuildService) {
	rest.Handle(t, listBuildsRoute, s.Builds)
	rest.Handle(t, showBuildRoute, s.Build)
	rest.Stream(t, readBuildLogRoute, rest.Text, s.BuildLog)
	rest.Perform(t, cancelBuildRoute, s.CancelBuild)
	handleProgress(t, rebuildRoute, s.Rebuild)
}

func (c *Client) Builds(ctx context.Context, app cluster.AppName) ([]cluster.Build, error) {
	return listBuildsRoute.Call(ctx, c.rest, inApp{app})
}

func (c *Client) Build(ctx context.Context, app cluster.AppName, id cluster.BuildID) (*cluster.Build, error) {
	return showBuildRoute.Call(ctx, c.rest, buildInput{app, id})
}

func (c *Client) BuildLog(ctx context.Context, app cluster.AppName, id cluster.BuildID, w io.Writer) error {
	return c.rest.CopyTo(ctx, readBuildLogRoute.Request(buildInput{app, id}), w)
}

func (c *Client) CancelBuild(ctx context.Context, app cluster.AppName, id cluster.BuildID) error {
	return cancelBuildRoute.Send(ctx, c.rest, buildInput{app, id})
}

func (c *Client) Rebuild(ctx context.Context, app cluster.AppName, in Rebuild, report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, rebuildRoute.Request(appBody[Rebuild]{app, in}), report)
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

var (
	showCacheRoute = rest.Declare[noInput, *CacheReport]("GET /v1/cache", "show-cache",
		"Show response cache usage and hit rates", rest.Filtered(cluster.RoleViewer))
	purgeCacheRoute = rest.Declare[appBody[PurgeCache], *CachePurge]("POST /v1/apps/{app}/cache/purge", "purge-cache",
		"Purge an app's cached responses on all routers", rest.OnApp(cluster.RoleDeveloper))
)

func addCacheRoutes(t *rest.Table, s CacheService) {
	rest.Handle(t, showCacheRoute, s.Caches)
	rest.Handle(t, purgeCacheRoute, s.PurgeCache)
}

func (c *Client) Caches(ctx context.Context) (*CacheReport, error) {
	return showCacheRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) PurgeCache(ctx context.Context, app cluster.AppName, in PurgeCache) (*CachePurge, error) {
	return purgeCacheRoute.Call(ctx, c.rest, appBody[PurgeCache]{app, in})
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

package api

import (
	"context"
	"io"
	"net/http"
	"time"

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

func addBuildRoutes(t *table, s BuildService) {
	handle(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/builds", name: "list-builds",
		summary: "List builds, newest first",
		rule:    onApp(cluster.RoleViewer)}, func(ctx context.Context, in *inApp) ([]cluster.Build, error) { return list(s.Builds(ctx, in.App)) })
	handle(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/builds/{id}", name: "show-build", summary: "Show a build",
		rule: onApp(cluster.RoleViewer)}, func(ctx context.Context, in *buildInput) (*cluster.Build, error) {
		return s.Build(ctx, in.App, in.ID)
	})
	// Whatever a build prints may hold secrets, so reading is not enough.
	stream(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/builds/{id}/log", name: "read-build-log",
		summary: "Stream a build's log",
		rule:    onApp(cluster.RoleDeveloper)}, textForm, func(ctx context.Context, in *buildInput, w *streamWriter) error {
		return s.BuildLog(ctx, in.App, in.ID, w)
	})
	perform(t, spec{method: http.MethodPost, path: "/v1/apps/{app}/builds/{id}/cancel", name: "cancel-build",
		summary: "Cancel a build",
		rule:    onApp(cluster.RoleDeveloper)}, func(ctx context.Context, in *buildInput) error { return s.CancelBuild(ctx, in.App, in.ID) })
	stream(t, spec{method: http.MethodPost, path: "/v1/apps/{app}/rebuild", name: "rebuild",
		summary: "Rebuild the current release on updated base images and deploy it",
		rule:    onApp(cluster.RoleDeveloper)}, ndjsonForm, func(ctx context.Context, in *rebuildInput, w *streamWriter) error {
		return progress(ctx, w, func(report func(Progress)) (*DeployResult, error) {
			return s.Rebuild(ctx, in.App, in.Body, report)
		})
	})
}

// Builds implements BuildService.
func (c *Client) Builds(ctx context.Context, app cluster.AppName) ([]cluster.Build, error) {
	return call[[]cluster.Build](ctx, c, request{path: appPath(app, "builds")})
}

// Build implements BuildService.
func (c *Client) Build(ctx context.Context, app cluster.AppName, id cluster.BuildID) (*cluster.Build, error) {
	return call[*cluster.Build](ctx, c, request{path: appPath(app, "builds", string(id))})
}

// BuildLog implements BuildService.
func (c *Client) BuildLog(ctx context.Context, app cluster.AppName, id cluster.BuildID, w io.Writer) error {
	return c.copyTo(ctx, request{path: appPath(app, "builds", string(id), "log")}, w)
}

// CancelBuild implements BuildService.
func (c *Client) CancelBuild(ctx context.Context, app cluster.AppName, id cluster.BuildID) error {
	return c.send(ctx, request{method: http.MethodPost, path: appPath(app, "builds", string(id), "cancel")})
}

// Rebuild implements BuildService.
func (c *Client) Rebuild(ctx context.Context, app cluster.AppName, in Rebuild, report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, request{method: http.MethodPost, path: appPath(app, "rebuild"), in: in}, report)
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

func addCacheRoutes(t *table, s CacheService) {
	handle(t, spec{method: http.MethodGet, path: "/v1/cache", name: "show-cache",
		summary: "Show response cache usage and hit rates",
		rule:    filtered(cluster.RoleViewer)}, func(ctx context.Context, _ *noInput) (*CacheReport, error) { return s.Caches(ctx) })
	handle(t, spec{method: http.MethodPost, path: "/v1/apps/{app}/cache/purge", name: "purge-cache",
		summary: "Purge an app's cached responses on all routers",
		rule:    onApp(cluster.RoleDeveloper)}, func(ctx context.Context, in *purgeCacheInput) (*CachePurge, error) {
		return s.PurgeCache(ctx, in.App, in.Body)
	})
}

func (c *Client) Caches(ctx context.Context) (*CacheReport, error) {
	return call[*CacheReport](ctx, c, request{path: "/v1/cache"})
}

func (c *Client) PurgeCache(ctx context.Context, app cluster.AppName, in PurgeCache) (*CachePurge, error) {
	return call[*CachePurge](ctx, c, request{method: http.MethodPost, path: appPath(app, "cache", "purge"), in: in})
}

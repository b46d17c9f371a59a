package api

import (
	"context"

	"paas/api/rest"
	"paas/cluster"
)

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

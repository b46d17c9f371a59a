package apps

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api"
	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
)

// cacheTime limits the requests to the routers, because a user is waiting.
const cacheTime = 5 * time.Second

// cacheService inspects and purges the response cache of every router.
type cacheService struct {
	*control.Plane
	node func(cluster.NodeID) (mesh.NodeCalls, error)
}

func (s *cacheService) Caches(ctx context.Context) (*api.CacheReport, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	said, silent := s.broadcast(ctx, st, mesh.CacheRequest{})
	sums := map[cluster.AppName]*cluster.CacheUse{}
	for _, all := range said {
		for _, use := range all {
			if sums[use.App] == nil {
				sums[use.App] = &cluster.CacheUse{App: use.App}
			}
			sums[use.App].Add(&use)
		}
	}
	report := &api.CacheReport{Apps: []cluster.CacheUse{}, Routers: len(said), Silent: silent}
	for app, use := range sums {
		if rest.ActorFrom(ctx).May(cluster.RoleViewer, app) {
			report.Apps = append(report.Apps, *use)
		}
	}
	slices.SortFunc(report.Apps, func(a, b cluster.CacheUse) int { return cmp.Compare(a.App, b.App) })
	return report, nil
}

func (s *cacheService) PurgeCache(ctx context.Context, app cluster.AppName, in api.PurgeCache) (*api.CachePurge, error) {
	if err := cluster.ValidateCachePaths(in.Paths); err != nil {
		return nil, err
	}
	st, _, err := s.FindApp(ctx, app)
	if err != nil {
		return nil, err
	}
	said, silent := s.broadcast(ctx, st, mesh.CacheRequest{Purge: app, Paths: in.Paths})
	done := &api.CachePurge{App: app, Routers: len(said), Silent: silent}
	for _, all := range said {
		for _, use := range all {
			done.Answers, done.Copies = done.Answers+use.Purged, done.Copies+use.PurgedFromDisk
		}
	}
	return done, nil
}

// broadcast sends a request to all routers. It returns their responses, and the names of the nodes that did not respond.
func (s *cacheService) broadcast(
	ctx context.Context, st *cluster.State, in mesh.CacheRequest,
) (said [][]cluster.CacheUse, silent []string) {
	ctx, cancel := context.WithTimeout(ctx, cacheTime)
	defer cancel()
	var mu sync.Mutex
	var g errgroup.Group
	for n := range st.Nodes() {
		if !n.Router {
			continue
		}
		g.Go(func() error {
			calls, err := s.node(n.ID)
			var all []cluster.CacheUse
			if err == nil {
				all, err = calls.Cache(ctx, in)
			}
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				s.Log.Debug("router did not respond to a cache request", "node", n.ID, "err", err)
				silent = append(silent, control.NodeName(st, n.ID))
			} else {
				said = append(said, all)
			}
			return nil
		})
	}
	_ = g.Wait() // errors are in silent
	slices.Sort(silent)
	return said, silent
}

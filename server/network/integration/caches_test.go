package integration

import (
	"slices"
	"testing"

	"paas/api"
	"paas/cluster"
	"paas/server/servertest"
)

func TestCachesOfAllRouters(t *testing.T) {
	servertest.InBubble(t, func(t *testing.T) {
		h := servertest.NewHost(t)
		h.CreateApp("blog")
		report, err := h.Client.Caches(t.Context())
		if err != nil || report.Routers != 1 || len(report.Apps) != 2 ||
			report.Apps[0] != (cluster.CacheUse{App: "blog", Entries: 3, Hits: 2}) {
			t.Errorf("got %+v, %v", report, err)
		}
		done, err := h.Client.PurgeCache(t.Context(), "blog", api.PurgeCache{Paths: []string{"/a"}})
		if err != nil || done.Routers != 1 || done.Answers != 3 || done.Copies != 5 || len(done.Silent) > 0 {
			t.Errorf("got %+v, %v", done, err)
		}
		h.Agent.Mu.Lock()
		purged := slices.Clone(h.Agent.Purged)
		h.Agent.Mu.Unlock()
		if !slices.Equal(purged, []string{"blog [/a]"}) {
			t.Errorf("the router was told %q", purged)
		}
		_, err = h.Client.PurgeCache(t.Context(), "blgo", api.PurgeCache{})
		servertest.WantKind(t, err, cluster.KindNotFound, "app")
		_, err = h.Client.PurgeCache(t.Context(), "blog", api.PurgeCache{Paths: []string{"a"}})
		servertest.WantKind(t, err, cluster.KindInvalid, "path")
	})
}

package server

import (
	"slices"
	"testing"

	"paas/api"
	"paas/cluster"
)

func TestCachesOfAllRouters(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		h := newHost(t)
		h.createApp("blog")
		report, err := h.client.Caches(t.Context())
		if err != nil || report.Routers != 1 || len(report.Apps) != 2 ||
			report.Apps[0] != (cluster.CacheUse{App: "blog", Entries: 3, Hits: 2}) {
			t.Errorf("got %+v, %v", report, err)
		}
		done, err := h.client.PurgeCache(t.Context(), "blog", api.PurgeCache{Paths: []string{"/a"}})
		if err != nil || done.Routers != 1 || done.Answers != 3 || done.Copies != 5 || len(done.Silent) > 0 {
			t.Errorf("got %+v, %v", done, err)
		}
		h.agent.mu.Lock()
		purged := slices.Clone(h.agent.purged)
		h.agent.mu.Unlock()
		if !slices.Equal(purged, []string{"blog [/a]"}) {
			t.Errorf("the router was told %q", purged)
		}
		_, err = h.client.PurgeCache(t.Context(), "blgo", api.PurgeCache{})
		wantKind(t, err, cluster.KindNotFound, "app")
		_, err = h.client.PurgeCache(t.Context(), "blog", api.PurgeCache{Paths: []string{"a"}})
		wantKind(t, err, cluster.KindInvalid, "path")
	})
}

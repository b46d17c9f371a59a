package router

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
	"paas/cluster/logline"
	"paas/internal/testutil/await"
	"paas/internal/testutil/namesearch"
	"paas/router/certs/certstest"
)

// TestRouterForgetsOldNames renames one app and destroys another. Both have cached responses, rules and log lines.
func TestRouterForgetsOldNames(t *testing.T) {
	dir := t.TempDir()
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Dir, c.CacheDiskBytes = dir, 1<<20 })
	up := backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Cache-Control", "s-maxage=600")
	}))
	up.Edition = 1
	route := func(host string, app cluster.AppName) cluster.Route {
		rt := cachedRoute(host, up)
		rt.App = app
		return rt
	}
	r.SetTable(tableOf(1, route("a.localhost", "journal"), route("b.localhost", "bakery")))
	get(t, r.client(t), "https://a.localhost/")
	get(t, r.client(t), "https://b.localhost/")
	await.True(t, "the cache's files", func() bool { return r.cache.disk.Files() == 2 })
	r.rest(t)
	busy := r.table.Load().route("a.localhost").load
	busy.enter(1) // a WebSocket outlives the rename
	r.SetTable(tableOf(2, route("a.localhost", "gazette")))
	busy.leave()
	r.Requests()
	get(t, r.client(t), "https://a.localhost/")
	for name, want := range map[string]bool{"journal": false, "bakery": false, "gazette": true} {
		await.True(t, "the files of "+name, func() bool {
			files, err := namesearch.InFiles(dir, name)
			return err == nil && len(files) > 0 == want
		})
	}
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	if fields := namesearch.InMemory(r.Router, "gazette"); !slices.Contains(fields, "Router.loads") ||
		!slices.Contains(fields, "Route.App") {
		t.Errorf("the search finds the current name only in %v", fields)
	}
	for _, old := range []string{"journal", "bakery"} {
		if fields := namesearch.InMemory(r.Router, old); len(fields) > 0 {
			t.Errorf("%s is still in %v", old, fields)
		}
	}
}

func TestNextAppOfANameGetsNoRequestsOfTheFirst(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	arrived, release := make(chan struct{}), make(chan struct{})
	rt := routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		close(arrived)
		<-release
	})))
	rt.Born = 1
	r.SetTable(tableOf(1, rt))
	done, client := make(chan error, 1), r.client(t)
	go func() {
		resp, err := client.Get("https://a.localhost/private")
		if err == nil {
			err = resp.Body.Close()
		}
		done <- err
	}()
	<-arrived
	next := routeTo("a.localhost")
	next.Born = 2
	r.SetTable(tableOf(2, next))
	if got := r.Traffic(); len(got) != 1 || got[0].InFlight != 0 || got[0].Requests != 0 {
		t.Errorf("the next app starts with %+v", got)
	}
	close(release)
	if err := <-done; err != nil {
		t.Fatal(err)
	}
	var streams []logline.Stream
	await.True(t, "the request's line", func() bool {
		streams = append(streams, r.Requests()...)
		return len(streams) > 0 && len(r.displaced) == 0
	})
	if len(streams) != 1 || streams[0].Born != 1 || !strings.Contains(streams[0].Lines[0].Text, "/private") {
		t.Errorf("got %+v, want the line under the first app", streams)
	}
}

package server

import (
	"compress/gzip"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fxamacker/cbor/v2"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/logline"
)

// drainTarget is an HTTP drain target that stores the messages of NDJSON lines.
type drainTarget struct {
	*httptest.Server
	mu    sync.Mutex
	texts []string
}

func newDrainTarget(t *testing.T) *drainTarget {
	l := &drainTarget{}
	l.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		z, err := gzip.NewReader(r.Body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		for dec := json.NewDecoder(z); dec.More(); {
			var line mesh.LogLine
			if err := dec.Decode(&line); err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			l.texts = append(l.texts, line.Source+" "+string(line.App)+" "+line.Text)
		}
	}))
	t.Cleanup(l.Close)
	return l
}

func (l *drainTarget) has(text string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Contains(l.texts, text)
}

// Logs of two apps pass through drains for one app, for one source, and for the whole cluster.
func TestDrainsFilterLogs(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.createApp("blog")
	h.createApp("shop")
	one, requests, all := newDrainTarget(t), newDrainTarget(t), newDrainTarget(t)
	made, err := h.client.AddDrain(t.Context(), api.AddDrain{App: "blog", URL: cluster.Redacted(one.URL + "/lines?token=hunter2")})
	if err != nil || made.Name != "blog-https" || len(made.Key) != 64 || strings.Contains(made.Address, "hunter2") {
		t.Fatalf("got %+v, %v", made, err)
	}
	for _, in := range []api.AddDrain{{URL: cluster.Redacted(requests.URL),
		Sources: []cluster.LogSource{cluster.LogSourceRouter}}, {Name: "all", URL: cluster.Redacted(all.URL)}} {
		if _, err := h.client.AddDrain(t.Context(), in); err != nil {
			t.Fatal(err)
		}
	}
	states := func() map[cluster.DrainName]api.DrainInfo {
		list, err := h.client.Drains(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		m := map[cluster.DrainName]api.DrainInfo{}
		for _, d := range list {
			m[d.Name] = d
		}
		return m
	}
	h.await("the pumps run", func() bool { return len(h.server.Components().Observer.DrainStates()) == 3 })
	text, err := cbor.Marshal([]logline.Stream{
		{Labels: []string{"app", "blog", "source", "app"}, Lines: []logline.Entry{{At: 1, Text: "a"}}},
		{Labels: []string{"app", "shop", "source", "router"}, Lines: []logline.Entry{{At: 2, Text: "b"}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := h.server.AddLogs(t.Context(), text); err != nil {
		t.Fatal(err)
	}
	h.await("all drains have their lines", func() bool {
		return one.has("app blog a") && requests.has("router shop b") && all.has("app blog a") && all.has("router shop b")
	})
	if one.has("router shop b") || requests.has("app blog a") {
		t.Errorf("a drain got lines that are not for it: %v %v", one.texts, requests.texts)
	}
	h.await("the state says so", func() bool {
		s := states()
		return s["blog-https"].Sent >= 1 && s["https"].Sent == 1 && s["all"].Sent >= 2
	})

	if got, err := h.client.TestDrain(t.Context(), "blog-https"); err != nil || got.Answer != "HTTP 200 OK" ||
		!one.has("platform blog drain blog-https was tested by tester") {
		t.Errorf("test: %+v, %v, %v", got, err, one.texts)
	}
	if err := h.client.RemoveDrain(t.Context(), "blog-https"); err != nil {
		t.Fatal(err)
	}
	h.await("the pump ends", func() bool { return len(h.server.Components().Observer.DrainStates()) == 2 })
	h.restart()
	h.await("the pumps run again", func() bool { return len(h.server.Components().Observer.DrainStates()) == 2 })
}

func TestAnAppsTokenMakesDrainsOfThatApp(t *testing.T) {
	t.Parallel()
	h := newHost(t)
	h.createApp("blog")
	h.createApp("shop")
	target := newDrainTarget(t)
	token, err := h.client.CreateToken(t.Context(),
		api.CreateToken{Name: "ci", Scope: cluster.ScopeDeploy, Apps: []cluster.AppName{"blog"}})
	if err != nil {
		t.Fatal(err)
	}
	c := h.as(token.Text)
	if _, err := h.client.AddDrain(t.Context(), api.AddDrain{Name: "all", URL: cluster.Redacted(target.URL),
		Sources: []cluster.LogSource{cluster.LogSourceApp}}); err != nil {
		t.Fatal(err)
	}
	for _, app := range []cluster.AppName{"", "shop"} {
		if _, err := c.AddDrain(t.Context(), api.AddDrain{App: app,
			URL: cluster.Redacted(target.URL)}); cluster.KindOf(err) != cluster.KindForbidden {
			t.Errorf("drain of %q: %v", app, err)
		}
	}
	if err := c.RemoveDrain(t.Context(), "all"); cluster.KindOf(err) != cluster.KindForbidden {
		t.Errorf("remove the cluster's drain: %v", err)
	}
	if _, err := c.TestDrain(t.Context(), "all"); cluster.KindOf(err) != cluster.KindForbidden {
		t.Errorf("test the cluster's drain: %v", err)
	}
	if _, err := c.AddDrain(t.Context(), api.AddDrain{Name: "own", App: "blog", URL: cluster.Redacted(target.URL)}); err != nil {
		t.Fatal(err)
	}
	if list, err := c.Drains(t.Context()); err != nil || len(list) != 1 || list[0].Name != "own" {
		t.Errorf("list: %+v, %v", list, err)
	}
	// The target is on this host, which only an admin's drain may reach.
	if _, err := c.TestDrain(t.Context(), "own"); cluster.KindOf(err) != cluster.KindConflict ||
		!strings.Contains(err.Error(), "only destinations added by an owner") {
		t.Errorf("test: %v", err)
	}
	if len(target.texts) > 0 {
		t.Errorf("the target got %v", target.texts)
	}
}

func TestDrainCountersIncludeAllServers(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 2)
	target := newDrainTarget(t)
	g[0].createApp("blog")
	if _, err := g[0].client.AddDrain(t.Context(),
		api.AddDrain{App: "blog", Name: "logs", Sources: []cluster.LogSource{cluster.LogSourceApp},
			URL: cluster.Redacted(target.URL)}); err != nil {
		t.Fatal(err)
	}
	g.await("both servers have the drain", func() bool {
		return len(g[0].server.Components().Observer.DrainStates()) == 1 && len(g[1].server.Components().Observer.DrainStates()) == 1
	})
	for i, h := range g {
		text, err := cbor.Marshal([]logline.Stream{{Labels: []string{"app", "blog", "source", "app"},
			Lines: []logline.Entry{{At: 1, Text: h.name}}}})
		if err != nil {
			t.Fatal(err)
		}
		if err := h.server.AddLogs(t.Context(), text); err != nil {
			t.Fatal(err)
		}
		g.await("the line of "+h.name, func() bool { return target.has("app blog " + h.name) })
		g.await("the sum", func() bool {
			list, err := g[0].client.Drains(t.Context())
			return err == nil && len(list) == 1 && list[0].Sent == uint64(i+1)
		})
	}
	target.mu.Lock()
	defer target.mu.Unlock()
	if len(target.texts) != 2 {
		t.Errorf("the target got %v, want each line once", target.texts)
	}
}

package router

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"paas/cluster"
	"paas/cluster/urlpath"
	"paas/router/certs/certstest"
	"paas/router/wire"
)

// exchangeFor returns an exchange that was admitted for a host without paths.
func (r *Router) exchangeFor(host string) *exchange {
	return &exchange{host: host, route: r.table.Load().route(host)}
}

func requestFor(target string) *exchange {
	return &exchange{host: "a.localhost", fields: &wire.Head{Target: []byte(target)}}
}

func pathTo(app cluster.AppName, prefix string, ups ...cluster.Upstream) cluster.Route {
	return cluster.Route{Host: "a.localhost", Path: prefix, App: app, Upstreams: ups, Internal: true}
}

// echoPath routes a prefix to an app that responds with its name, the target and X-Forwarded-Prefix.
func echoPath(t *testing.T, app cluster.AppName, prefix string) cluster.Route {
	up := backend(t, cluster.AllocationID(app), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/cached") {
			w.Header().Set("Cache-Control", "s-maxage=600")
		}
		_, _ = io.WriteString(w, fmt.Sprint(app, " ", r.RequestURI, " ", r.Header.Values("X-Forwarded-Prefix")))
	}))
	up.Edition = 1
	rt := pathTo(app, prefix, up)
	rt.Traffic = &cluster.TrafficRules{Cached: true}
	return rt
}

func TestPathsOverAllProtocols(t *testing.T) {
	r := &cachedApp{running: start(t, certstest.NewStore(t), withHTTP3)}
	api, docs, old, closed := echoPath(t, "api", "/api"), echoPath(t, "docs", "/api/docs"), pathTo("shop", "/old"), pathTo("admin", "/admin")
	api.Upstreams, api.Traffic = append(api.Upstreams, dead("gone")), &cluster.TrafficRules{Sticky: true}
	docs.Strip, old.RedirectURL, closed.Maintenance = true, "https://example.org/new/", true
	manual := docs
	manual.Path = "/manual"
	r.SetTable(tableOf(1, echoPath(t, "shop", ""), api, docs, manual, old, closed))
	for _, c := range []*http.Client{r.client1(t), r.client(t), r.client3(t)} {
		c.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		for request, want := range map[string]string{
			"GET /apix": "200 shop /apix []", "GET /API": "200 shop /API []", "GET /api%2Fx": "200 shop /api%2Fx []",
			"GET /api?to=/../": "200 api /api?to=/../ []", "GET /api/x": "200 api /api/x []",
			"GET /api/docs/a%2Fb?q": "200 docs /a%2Fb?q [/api/docs]", "GET /api/docs?q": "308 /api/docs/?q",
			"POST /api/docs?q": "200 docs /?q [/api/docs]", "GET /cached": "200 shop /cached []",
			"GET /api/docs/cached": "200 docs /cached [/api/docs]", "GET /manual/cached": "200 docs /cached [/manual]",
			"GET /old?q": "308 https://example.org/new/?q", "GET /old/x": "308 https://example.org/new/x",
			"GET /admin": "503", "GET /api/../admin": "400", "GET /api/%2e%2E/x": "400",
		} {
			method, target, _ := strings.Cut(request, " ")
			resp, body := r.send(t, c, method, target, "X-Forwarded-Prefix: /forged")
			if got := fmt.Sprint(resp.StatusCode, " ", resp.Header.Get("Location"), body); !strings.HasPrefix(got, want) {
				t.Errorf("%s %s: got %q, want %q", resp.Proto, request, got, want)
			}
			if cookie := resp.Header.Get("Set-Cookie"); strings.Contains(cookie, "Path=/api;") != strings.HasPrefix(body, "api ") {
				t.Errorf("%s %s: the cookie is %q", resp.Proto, request, cookie)
			}
		}
	}
	if _, body := r.ask(t, r.client1(t), "/manual", "Connection: Upgrade", "Upgrade: websocket"); body != "docs / [/manual]" {
		t.Errorf("a WebSocket handshake got %q", body)
	}
	r.rest(t)
	if n, _ := r.Purge("docs", []string{"/manual/cached"}); n != 1 {
		t.Errorf("a purge of the public path evicted %d responses, want 1", n)
	}
}

func TestPathsWithoutARootSurviveARestart(t *testing.T) {
	store := certstest.NewStore(t)
	first := start(t, store, nil)
	first.SetTable(tableOf(1, echoPath(t, "api", "/api")))
	if err := first.stop(); err != nil {
		t.Fatal(err)
	}
	if saved := loadSettings[cluster.RouteTable](first.Router, tableFile); saved.Index != 1 || len(saved.Routes) > 0 {
		t.Errorf("an earlier version would read %+v", saved)
	}
	r := start(t, store, func(c *Config) { c.Dir = first.config.Dir })
	for address, want := range map[string]int{"https://a.localhost/api": 200, "https://a.localhost/": 404, "http://a.localhost/api": 308} {
		if got, body := get(t, r.client(t), address); got != want {
			t.Errorf("%s: got %d %q, want %d", address, got, body, want)
		}
	}
}

func TestAdmittedRequestStaysWithItsPathAndApp(t *testing.T) {
	r := newRouter(Config{})
	root, asleep := pathTo("shop", "", dead("shop")), pathTo("api", "/api")
	asleep.Wakes, asleep.Born = true, 1
	renamed := asleep
	renamed.App = "backend"
	r.SetTable(tableOf(1, root, asleep))
	ex := requestFor("/api/x")
	ex.route, _ = r.table.Load().match(ex.host, ex)
	for name, c := range map[string]struct {
		route cluster.Route
		want  error
	}{
		"asleep": {asleep, errAsleep}, "renamed": {renamed, errAsleep}, "awake": {pathTo("api", "/api", dead("api")), nil},
		"removed": {routeTo("b.localhost"), errNoHost}, "moved": {pathTo("shop", "/api", dead("shop")), errNoHost},
	} {
		r.SetTable(tableOf(2, root, c.route))
		if u, err := r.choose(ex, nil, (*route).any); err != c.want || err == nil && u.Allocation != "api" {
			t.Errorf("%s: got %v, %v; want %v", name, u, err, c.want)
		}
	}
}

// checkPathMatch compares the table with a linear scan of routes.
func checkPathMatch(t rapid.TB, r *Router, routes []cluster.Route, target string) {
	sent, _, _ := strings.Cut(target, "?")
	var want *cluster.Route
	hasPaths := false
	for i, rt := range routes {
		hasPaths = hasPaths || rt.Path != ""
		if (rt.Path == "" || strings.HasPrefix(sent+"/", rt.Path+"/")) && (want == nil || len(rt.Path) > len(want.Path)) {
			want = &routes[i]
		}
	}
	if hasPaths && urlpath.Ambiguous(sent) {
		want = nil
	}
	got, _ := r.table.Load().match("a.localhost", requestFor(target))
	if (got == nil) != (want == nil) || got != nil && (got.App != want.App || got.Path != want.Path) {
		t.Fatalf("%q matches %+v, want %+v", target, got.spec(), want)
	}
	if decoded, err := url.PathUnescape(sent); err == nil && got != nil && got.Path != "" && !urlpath.HasPrefix(path.Clean(decoded), got.Path) {
		t.Fatalf("%q leaves the prefix %s", target, got.Path)
	}
}

func TestPathMatchEqualsLinearScan(t *testing.T) {
	prefixes := rapid.SliceOfNDistinct(rapid.StringMatching(`(/(a|ab|A)){0,3}`), 0, 8, rapid.ID)
	targets := rapid.SliceOfN(rapid.StringMatching(`(/(a|ab|A)){1,3}(/|%2F|a|\.|%2e|\?){0,4}`), 5, 5)
	rapid.Check(t, func(t *rapid.T) {
		r := newRouter(Config{})
		for range 4 {
			var routes []cluster.Route
			for _, prefix := range prefixes.Draw(t, "prefixes") {
				routes = append(routes, pathTo(rapid.SampledFrom([]cluster.AppName{"x", "y", "z"}).Draw(t, "app"), prefix))
			}
			r.SetTable(tableOf(1, routes...))
			for _, target := range targets.Draw(t, "targets") {
				checkPathMatch(t, r, routes, target)
			}
		}
	})
}

func FuzzPathMatch(f *testing.F) {
	r, routes := newRouter(Config{}), []cluster.Route{pathTo("shop", ""), pathTo("api", "/api"), pathTo("docs", "/api/Docs")}
	r.SetTable(tableOf(1, routes...))
	for _, seed := range []string{"*", "/api/Docs/x?y", "/api/docs", "/api%2FDocs", "/api/Docs/..", "/api/%2e%2E%2fx", "//api"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, target string) { checkPathMatch(t, r, routes, target) })
}

// BenchmarkPaths measures the two lookups of a request: one at admission, and one for its replica.
func BenchmarkPaths(b *testing.B) {
	for _, n := range []int{0, 1, cluster.MaxPathsPerHost} {
		b.Run(fmt.Sprint(n, " paths"), func(b *testing.B) {
			r, routes := newRouter(Config{}), []cluster.Route{pathTo("shop", "")}
			for i := range n {
				routes = append(routes, pathTo("api", fmt.Sprint("/api/service-", i)))
			}
			r.SetTable(tableOf(1, routes...))
			t, ex := r.table.Load(), requestFor("/api/service-0/users/12345/orders?page=2")
			b.ReportAllocs()
			for b.Loop() {
				ex.route, _ = t.match(ex.host, ex)
				if t.routeOf(ex) == nil {
					b.Fatal("the request has no route")
				}
			}
		})
	}
}

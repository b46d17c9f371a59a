package site

import (
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"paas/internal/testutil/fixture"
)

func TestAddressesWithoutHTML(t *testing.T) {
	h := newStaticHandler(fixture.Root(t, map[string]string{
		"index.html": "home", "about.html": "about", "blog.html": "blog", "blog/first.html": "first",
		"shop/index.html": "shop", "shop.html": "never",
		"a b.html": "space", "raw": "file", "raw.html": "page", "zipped.html.gz": "x", "old.htm": "old", "config.php.html": "x",
	}).FS(), slog.New(slog.DiscardHandler))
	for target, want := range map[string]string{
		"/about": "200 about", "/about.html": "200 about", "/about/": "301 ../about", "/about/?a=1": "301 ../about?a=1",
		"/blog": "200 blog", "/blog/": "301 ../blog",
		"/blog/first": "200 first", "/shop": "301 ./shop/", "/shop/": "200 shop", "/a%20b": "200 space",
		"/a%20b/": "301 ../a%20b", "/raw": "200 file",
		"/index": "200 home", "/old": "404 404 page not found", "/config.php": "404 404 page not found",
		"/about.html/": "404 404 page not found",
	} {
		if got := shown(request(h, http.MethodGet, target)); got != want {
			t.Errorf("%s: %s, want %s", target, got, want)
		}
	}
}

func TestNearest404PageIsServed(t *testing.T) {
	h := newStaticHandler(fixture.Root(t, map[string]string{
		"index.html": "home", "404.html": "root", "shop/404.html": "shop", "shop/a/b/x": "", "shop/a/b/404.html": "b", "news/x": "",
	}).FS(), slog.New(slog.DiscardHandler))
	for target, want := range map[string]string{
		"/x": "404 root", "/news/y": "404 root", "/shop/x": "404 shop", "/shop": "404 shop", "/shop/": "404 shop",
		"/shop/a/x": "404 shop", "/shop/a/b/x/y": "404 b", "/shop/../x": "404 root", "/.git/x": "404 root",
	} {
		if got := shown(request(h, http.MethodGet, target)); got != want {
			t.Errorf("%s: %s, want %s", target, got, want)
		}
	}
}

func TestSinglePageApps(t *testing.T) {
	files := map[string]string{"index.html": "app", "assets/x.js": "js", "about.html": "about", "Procfile": "x", "docs/404.html": "docs"}
	h := newStaticHandler(fixture.Root(t, files).FS(), slog.New(slog.DiscardHandler))
	h.fallback = "index.html"
	const missing = "404 404 page not found"
	for target, want := range map[string]string{
		"/": "200 app", "/users/1": "200 app", "/users/1/": "200 app", "/about": "200 about", "/assets/x.js": "200 js",
		"/assets/gone.js": missing, "/users/jane.doe": missing,
		"/.git/HEAD": missing, "/Procfile": missing, "/.well-known/assetlinks": missing, "/docs/x": "404 docs", "/assets/": "200 app",
	} {
		if got := shown(request(h, http.MethodGet, target)); got != want {
			t.Errorf("%s: %s, want %s", target, got, want)
		}
	}
	if c := request(h, http.MethodGet, "/users/1").Header.Get("Cache-Control"); c != "no-cache" {
		t.Errorf("the page of another address may be kept: %s", c)
	}
	h = newStaticHandler(fixture.Root(t, withFiles(files, "404.html", "none")).FS(), slog.New(slog.DiscardHandler))
	h.fallback = "index.html"
	if got := shown(request(h, http.MethodGet, "/users/1")); got != "404 none" {
		t.Errorf("with a 404.html: %s", got)
	}
}

func BenchmarkServe(b *testing.B) {
	for name, files := range map[string]map[string]string{
		"plain": {}, "rules": {"_redirects": exampleRedirects, "_headers": "/*\n X-A: 1\n"},
	} {
		h := newStaticHandler(fixture.Root(b, withFiles(files, "index.html", "home", "docs/a.txt", "text")).FS(), slog.New(slog.DiscardHandler))
		for _, target := range []string{"/", "/docs/a.txt", "/gone.txt"} {
			b.Run(name+target, func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					get(h, target)
				}
			})
		}
	}
}

// request requests a URL with its query.
func request(h http.Handler, method, target string) *http.Response {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(method, target, nil))
	return w.Result()
}

// shown returns the response as a visitor sees it: the status, and the page or the redirect target.
func shown(resp *http.Response) string {
	body, _ := io.ReadAll(resp.Body)
	return strings.TrimSpace(fmt.Sprintf("%d %s%s", resp.StatusCode, resp.Header.Get("Location"), body))
}

func withFiles(files map[string]string, more ...string) map[string]string {
	out := maps.Clone(files)
	for i := 0; i < len(more); i += 2 {
		out[more[i]] = more[i+1]
	}
	return out
}

func TestRoutesWithADotServeTheAppToBrowsers(t *testing.T) {
	files := map[string]string{"index.html": "app", "index.html.gz": "zipped", "config.php": "secret"}
	h := newStaticHandler(fixture.Root(t, files).FS(), slog.New(slog.DiscardHandler))
	h.fallback = "index.html"
	for _, path := range []string{"/users/first.last", "/invite/someone@example.com", "/invite/someone@example.pl",
		"/reset/aaaa.bbbb.cccc", "/map/52.52,13.40", "/docs/v1.2", "/missing.js", "/config.php"} {
		page := get(h, path, "Accept", "text/html,application/xhtml+xml,*/*;q=0.8")
		if got, vary := shown(page), page.Header["Vary"]; got != "200 app" || fmt.Sprint(vary) != "[Accept Accept-Encoding]" {
			t.Errorf("%s as a page: %s, Vary: %q", path, got, vary)
		}
		if script := get(h, path, "Accept", "*/*"); script.StatusCode != http.StatusNotFound {
			t.Errorf("%s as a script: %s", path, shown(script))
		}
	}
}

func TestAppleAppSiteAssociationIsJSON(t *testing.T) {
	const name = ".well-known/apple-app-site-association"
	h := newStaticHandler(fixture.Root(t, map[string]string{name: "{}"}).FS(), slog.New(slog.DiscardHandler))
	if resp := get(h, "/"+name); shown(resp) != "200 {}" || resp.Header.Get("Content-Type") != "application/json" {
		t.Errorf("%s, %v", resp.Status, resp.Header)
	}
}

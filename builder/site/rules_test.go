package site

import (
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"paas/internal/testutil/fixture"
)

const exampleRedirects = `
# moved in spring
/home            /
/blog/:y/:m/:slug /news/:slug-:y   302
/store id=:id    /shop/:id        301
/docs/*          https://docs.example/:splat  308
/old             /about           301!
/app.js          /about           301
/go/*            /:splat          302
/shop/*          /shop/404.html   404
/*               /index.html      200   # the rest
`

var exampleSite = map[string]string{
	"index.html": "home", "about.html": "about", "app.js": "js", "old.html": "old", "news/index.html": "news",
	"404.html": "none", "shop/404.html": "no such thing",
}

func TestRedirects(t *testing.T) {
	for _, c := range []struct {
		rules string
		want  map[string]string
	}{
		{exampleRedirects, map[string]string{
			"/home/?a=1": "301 /?a=1", "/blog/2026/12/hi": "302 /news/hi-2026", "/store?id=7": "301 /shop/7", "/store": "200 home",
			"/docs": "308 https://docs.example/", "/docs/a/b/?q=1": "308 https://docs.example/a/b/?q=1",
			"/old": "301 /about", "/app.js": "200 js",
			"/go//evil.example": "302 /evil.example", "/go/%2Fevil.example": "302 /evil.example",
			"/go/%5Cevil.example": "302 /%5Cevil.example",
			"/shop/x":             "404 no such thing", "/users/1": "200 home", "/about": "200 about",
			"/news/": "200 news", "/_redirects": "200 home",
		}},
		{"/a /b#part\n/b /c?x=1#y 302\n/c/:id /:idx/:id 302\n/d/:x/* /search?q=:x&rest=:splat 302", map[string]string{
			`/a?q=é\%20`: "301 /b?q=%C3%A9%5C%20#part",
			"/a":         "301 /b#part", "/a?q=1": "301 /b?q=1#part", "/b?q=1": "302 /c?x=1#y", "/c/1": "302 /:idx/1",
			"/d/a%26b/c/d": "302 /search?q=a%26b&rest=c%2Fd",
		}},
		{"/store id=:id kind=new /new/:id\n/search q=:q /search?query=:q 301!", map[string]string{
			"/store?kind=new&id=a%2Fb": "301 /new/a/b", "/store?kind=old&id=1": "404 none", "/store?id=1": "404 none",
			"/store?kind=new&id=1&x=2": "404 none",
			"/search?q=a+b":            "301 /search?query=a+b", "/search?query=x": "404 none",
		}},
		{"/* https://www.example.com/:splat 301!", map[string]string{
			"http://example.com/about?x=1": "301 https://www.example.com/about?x=1", "http://www.example.com/about?x=1": "200 about",
			"http://example.com/": "301 https://www.example.com/", "http://www.example.com/": "200 home",
		}},
		{"/about /about/ 301!\n/caf%C3%A9 /th\u00e9\n/api/* 200\n/secret/* 404!\n/me /about 200\n/* /index.html 200", map[string]string{
			"/about": "301 /about/", "/about/": "301 ../about", "/caf%c3%a9": "301 /th%C3%A9", "/api/x": "404 none",
			"/secret/x": "404 none", "/me": "200 about", "/x/y.js": "200 home",
		}},
		{"/a /b 200\n/c /.env 200\n/d /paas.toml 200\n/e /news 200\n/f /nothing 404", map[string]string{
			"/a": "404 none", "/c": "404 none", "/d": "404 none", "/e": "200 news", "/f": "404 none",
		}},
	} {
		h := newStaticHandler(fixture.Root(t, withFiles(exampleSite, "_redirects", c.rules, ".env", "secret", "paas.toml", "x",
			"secret/x", "secret")).FS(), slog.New(slog.DiscardHandler))
		for target, want := range c.want {
			if got := shown(request(h, http.MethodGet, target)); got != want {
				t.Errorf("%s: %s, want %s", target, got, want)
			}
		}
	}
}

func TestRedirectsApplyToEveryMethod(t *testing.T) {
	h := newStaticHandler(fixture.Root(t, withFiles(exampleSite, "_redirects",
		"/api/* https://api.example/:splat 307\n/* /index.html 200")).FS(), slog.New(slog.DiscardHandler))
	for target, want := range map[string]string{"/api/x": "307 https://api.example/x", "/about": "405 method not allowed",
		"/x": "405 method not allowed"} {
		if got := shown(request(h, http.MethodPost, target)); got != want {
			t.Errorf("%s: %s, want %s", target, got, want)
		}
	}
}

func TestHeaders(t *testing.T) {
	h := newStaticHandler(fixture.Root(t, withFiles(exampleSite, "assets/x.js", "js", "assets/x.js.gz", "zipped", "de/x.html", "x", "_headers", `
# for all
/*
  X-A: 1
  Cache-Control: no-store
  Link: <a>
  link: <b>
  Vary: Accept-Language
  Set-Cookie: a=1
  Set-Cookie: b=2
/assets/*
Cache-Control: max-age=31536000
! X-A
/:lang/x
  Content-Language: :lang
  Content-Security-Policy: default-src 'self'; img-src https: data:
`)).FS(), slog.New(slog.DiscardHandler))
	for _, c := range []struct {
		path, name string
		want       []string
	}{
		{"/", "X-A", []string{"1"}}, {"/", "Cache-Control", []string{"no-store"}}, {"/", "Link", []string{"<a>, <b>"}}, {"/",
			"Set-Cookie", []string{"a=1", "b=2"}},
		{"/assets/x.js", "Cache-Control", []string{"max-age=31536000"}}, {"/assets/x.js", "X-A", nil}, {"/assets/x.js",
			"Vary", []string{"Accept-Encoding", "Accept-Language"}},
		{"/assets/gone.js", "Cache-Control", []string{"no-cache"}}, {"/gone", "X-A", []string{"1"}}, {"/_headers", "X-A", []string{"1"}},
		{"/de/x", "Content-Language", []string{"de"}},
		{"/de/x", "Content-Security-Policy", []string{"default-src 'self'; img-src https: data:"}},
	} {
		if diff := cmp.Diff(c.want, request(h, http.MethodGet, c.path).Header[c.name]); diff != "" {
			t.Errorf("%s of %s: %s", c.name, c.path, diff)
		}
	}
	if got := shown(request(h, http.MethodGet, "/_headers")); got != "404 none" {
		t.Errorf("_headers: %s", got)
	}
}

func TestLinesWithoutEffectAreNamed(t *testing.T) {
	for file, lines := range map[string][][2]string{
		redirectsFile: {
			{"/a /b", ""}, {"a /b", "start with a path"}, {"https://old.example/* /b", "all domains"}, {"/a",
				"destination is missing"}, {"/a b", `"b" is not a path`}, {"/a 302", "destination is missing"},
			{"/a*b /c", "end of a path"}, {"/*/a /c", "end of a path"}, {"/a /b 410", "status 410"}, {"/a /b x",
				`"x" is not a status code`}, {"/a /b 302 Country=de", "conditions"},
			{"/a /b/:splat", ":splat requires a *"}, {"/a https://x.example 200", "another URL"}, {"/:a/* https://:a/x",
				"not a valid URL"}, {"/a https:///x", "not a valid URL"},
			{"/x/* 200", ""}, {"/a x=1 /b 302!", ""}, {"/" + strings.Repeat("a", 2000) + " /b", "2,000"},
		},
		headersFile: {
			{"X-A: 1", "a path such as"}, {"https://x.example/*", "all domains"}, {"X-A: 1", ""}, {"/*", ""}, {"X-A: 1",
				""}, {"X-A", "expected a path"}, {"X A: 1", "expected a path"}, {"X-A:", "no value"},
			{"Location: /", "sets Location itself"}, {"Basic-Auth: a:b", "paas traffic set --basic-auth"}, {"X-A: a\x01b",
				"invalid characters"}, {"! X-B", ""}, {"!", "expected a path"}, {"/a*", "end of a path"},
		},
	} {
		text, want := "\ufeff# lines\r\n", map[int]string{}
		for i, l := range lines {
			text += l[0] + "\r\n"
			if l[1] != "" {
				want[i+2] = l[1]
			}
		}
		_, unused := readRules(fixture.Root(t, map[string]string{file: text}).FS())
		for _, u := range unused {
			if reason, ok := want[u.Line]; !ok || !strings.Contains(u.Reason, reason) || u.File != file {
				t.Errorf("%s:%d: %s, want %q", u.File, u.Line, u.Reason, reason)
			}
			delete(want, u.Line)
		}
		if len(want) > 0 {
			t.Errorf("nothing is said of these lines of %s: %v", file, want)
		}
	}
}

func TestLargeRulesAreBounded(t *testing.T) {
	line := "/a/0123456789 /b/0123456789 302\n"
	r, unused := readRules(fixture.Root(t, map[string]string{redirectsFile: strings.Repeat(line, 20_000),
		headersFile: strings.Repeat("x\n", 1000)}).FS())
	if n := maxRulesBytes / len(line); len(r.redirects) != n || unused[0].Line != n+1 || !strings.Contains(unused[0].Reason, "256 KiB") {
		t.Errorf("%d rules, %+v", len(r.redirects), unused[0])
	}
	if len(unused) != 1+maxUnused+1 {
		t.Errorf("%d lines are named", len(unused))
	}
}

func FuzzRedirects(f *testing.F) {
	f.Add(exampleRedirects, "/go/a/b?x=1")
	f.Add(exampleRedirects, "/go/a?x=1 2")
	f.Add("/:a/* a=:b /:a/:b/:splat 301!\n/* /:splat 200", "/x//y/?a=%2F")
	f.Add("/* /:splat/\\x 302", "/%0d%0aX:1")
	f.Fuzz(func(t *testing.T, text, target string) {
		l := &ruleLines{file: redirectsFile, text: text}
		rs := rules{redirects: parseRedirects(l)}
		r, err := http.NewRequest(http.MethodGet, "http://x.example/"+target, nil)
		if err != nil {
			return
		}
		a, ok := rs.matchRedirect(r, false)
		if !ok || !a.redirects() {
			return
		}
		if strings.ContainsFunc(a.to, func(c rune) bool { return c <= ' ' || c >= 0x7f || c == '\\' }) {
			t.Errorf("location %q", a.to)
		}
		if a.target.site == "" && (!strings.HasPrefix(a.to, "/") || strings.HasPrefix(a.to, "//")) {
			t.Errorf("%q leads to another site", a.to)
		}
	})
}

func FuzzHeaders(f *testing.F) {
	f.Add("/*\n X-A: 1\n/:a/*\n X-B: :a:splat\n ! X-A\n", "/x/y")
	f.Fuzz(func(t *testing.T, text, path string) {
		l := &ruleLines{file: headersFile, text: text}
		rs, header := rules{headers: parseHeaders(l)}, http.Header{}
		rs.setHeaders(header, path)
		for name, values := range header {
			if !isToken(name) || strings.ContainsAny(strings.Join(values, ""), "\r\n\x00") {
				t.Errorf("%q: %q", name, values)
			}
		}
	})
}

func TestRulesMayHaveAnyLineEnds(t *testing.T) {
	for _, end := range []string{"\n", "\r\n", "\r"} {
		files := map[string]string{"index.html": "home", "_redirects": "# old pages" + end + "/home /" + end + "/gone /x 410" + end,
			"_headers": "/*" + end + "  X-A: b" + end}
		fsys := fixture.Root(t, files).FS()
		h := newStaticHandler(fsys, slog.New(slog.DiscardHandler))
		if got, header := shown(get(h, "/home")), get(h, "/").Header.Get("X-A"); got != "301 /" || header != "b" {
			t.Errorf("%q: %s, X-A: %s", end, got, header)
		}
		if _, unused := readRules(fsys); len(unused) != 1 || unused[0].Line != 3 {
			t.Errorf("%q: %v", end, unused)
		}
	}
}

func TestOwnRulesOverrideImportedRules(t *testing.T) {
	files := map[string]string{"index.html": "home", "_redirects": "/a /own\n", "_headers": "/*\n  X-A: own\n",
		"netlify.toml": "secret", "vercel.json": "secret"}
	h := newStaticHandler(fixture.Root(t, files).FS(), slog.New(slog.DiscardHandler))
	imported := Imported{Redirects: "/a /imported\n/b /imported\n", Headers: "/*\n  X-A: imported\n  X-B: imported\n"}
	if err := h.rules.addImported(imported.Encode()); err != nil {
		t.Fatal(err)
	}
	const missing = "404 404 page not found"
	for path, want := range map[string]string{"/a": "301 /own", "/b": "301 /imported", "/netlify.toml": missing, "/vercel.json": missing} {
		if got := shown(get(h, path)); got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
	if header := get(h, "/").Header; header.Get("X-A") != "own" || header.Get("X-B") != "imported" {
		t.Errorf("headers: %v", header)
	}
}

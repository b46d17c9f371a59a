package convert

import (
	"crypto/rand"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"paas/builder/site"
)

func read(name, content string) *Result {
	return Read(fstest.MapFS{name: {Data: []byte(content)}}, ".", "public")
}

func check(t *testing.T, got *Result, want site.Imported, warnings ...string) {
	t.Helper()
	if diff := cmp.Diff(want, got.Rules); diff != "" {
		t.Errorf("rules (-want +got):\n%s", diff)
	}
	if len(got.Warnings) != len(warnings) {
		t.Fatalf("warnings: %q", got.Warnings)
	}
	for i, w := range warnings {
		if !strings.Contains(got.Warnings[i], w) {
			t.Errorf("warning %q lacks %q", got.Warnings[i], w)
		}
	}
}

func TestNetlifyRulesAreConvertedOrNamed(t *testing.T) {
	check(t, read("netlify.toml", `
[build]
publish = "dist"
[[redirects]]
from = "/old page"
to = "/new"
[[redirects]]
from = "/store"
query = {id = ":id"}
to = "/shop/:id"
status = 302
force = true
[[redirects]]
from = "/api/*"
to = "https://api.example.com/:splat"
status = 200
[[redirects]]
from = "/admin/*"
to = "/admin/:splat"
conditions = {Role = ["admin"]}
[[redirects]]
from = "/nowhere"
[[headers]]
for = "/*"
[headers.values]
X-Frame-Options = "DENY"
Basic-Auth = "a:b"
Cache-Control = """
  max-age=0,
  no-cache"""
Link = ["</a>", "</b>"]
[[headers]]
for = "/*.js"
values = {X-A = "b"}
`), site.Imported{Redirects: "/old%20page /new 301\n/store id=:id /shop/:id 302!\n",
		Headers: "/*\n  Cache-Control: max-age=0, no-cache\n/*\n  Link: </a>, </b>\n/*\n  X-Frame-Options: DENY\n"},
		`netlify.toml: the redirect for "/api/*" is ignored: proxying`, `"/admin/*" is ignored: paas does not support conditions`,
		`"/nowhere" is ignored`, `header "Basic-Auth" for "/*" is ignored: it does not protect`, `for "/*.js" is ignored`,
		"these settings are ignored: build")
}

func TestVercelRulesAreConvertedOrNamed(t *testing.T) {
	check(t, read("public/vercel.json", `{"$schema": "x", "trailingSlash": true,
"rewrites": [{"source": "/((?!api/).*)", "destination": "/"}, {"source": "/(.*)", "destination": "/index.html"}],
"redirects": [
  {"source": "/blog/:year/:path*", "destination": "https://example.com:8443/:year/:path*"},
  {"source": "/docs/(.*)", "destination": "/manual/$1", "permanent": false},
  {"source": "/a", "destination": "/b", "statusCode": 301},
  {"source": "/beta", "destination": "/b", "has": [{"type": "cookie", "key": "beta"}]}],
"headers": [{"source": "/assets/(.*)", "headers": [{"key": "Cache-Control", "value": "max-age=60"}]},
  {"source": "/(.*).css", "headers": [{"key": "X-A", "value": "b"}]}]}`),
		site.Imported{Redirects: "/blog/:year/* https://example.com:8443/:year/:splat 308!\n/docs/* /manual/:splat 307!\n" +
			"/a /b 301!\n/* /index.html 200\n", Headers: "/assets/*\n  Cache-Control: max-age=60\n"},
		`public/vercel.json: the redirect for "/beta" is ignored: paas does not support has`,
		`the rewrite for "/((?!api/).*)" is ignored: only`, `header "X-A" for "/(.*).css" is ignored`, "ignored: trailingSlash")
}

func TestUnusableFilesAreNamed(t *testing.T) {
	check(t, read("vercel.json", `{"rewrites": 1}`), site.Imported{}, "vercel.json is ignored")
	check(t, read("netlify.toml", "[[redirects"), site.Imported{}, "netlify.toml is ignored")
	var large strings.Builder
	for range 200 {
		large.WriteString("[[redirects]]\nto = '/'\nfrom = '/")
		for range 20 {
			large.WriteString(rand.Text())
		}
		large.WriteString("'\n")
	}
	check(t, read("netlify.toml", large.String()), site.Imported{}, "too large")
	if r := read("index.html", ""); r.Instruction() != "" || len(r.Warnings)+len(r.Files) > 0 {
		t.Errorf("without the files: %+v", r)
	}
}

// No input may add a line that the server ignores, or more lines than it has rules.
func FuzzRead(f *testing.F) {
	f.Add(`{"redirects":[{"source":"/a\n/b /c","destination":"/d"}],"headers":[{"source":"/","headers":[{"key":"/x"}]}]}`)
	f.Add("[[headers]]\nfor = '/'\nvalues = {A = \"b\\u0000\"}")
	f.Fuzz(func(t *testing.T, content string) {
		for _, r := range []*Result{read("netlify.toml", content), read("vercel.json", content)} {
			lines := strings.Count(r.Rules.Redirects, "\n") + strings.Count(r.Rules.Headers, "\n")/2
			if unused := r.Rules.Unused(); len(unused) > 0 || lines != r.Applied {
				t.Errorf("%+v: %v", r, unused)
			}
		}
	})
}

func TestSettingsThatWereAppliedAreNotCalledIgnored(t *testing.T) {
	r := Read(fstest.MapFS{"netlify.toml": {Data: []byte("build.publish = 'a'")}, "vercel.json": {Data: []byte(`{"regions": []}`)}}, ".")
	r.OmitSettings([]string{"netlify.toml"})
	if len(r.Warnings) != 1 || !strings.HasPrefix(r.Warnings[0], "vercel.json") {
		t.Errorf("got %q, want only the warning about vercel.json", r.Warnings)
	}
}

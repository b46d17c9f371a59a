//go:build slow

package main

import (
	"html"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"paas/cluster"
)

var (
	links   = regexp.MustCompile(`<a [^>]*href="(/[^"#]*)`)
	appPath = regexp.MustCompile(`^/apps/([^/]+)`)
	others  = regexp.MustCompile(`formaction="([^"]+)"`)
)

// visitor crawls the dashboard as one user.
type visitor struct {
	t      *testing.T
	name   cluster.UserName
	base   string
	web    *http.Client
	seen   map[string]bool
	posted int
}

// As a user of each role, the test follows every link and submits every form. None is forbidden.
func TestPagesOfferOnlyPermittedActions(t *testing.T) {
	for _, name := range []cluster.UserName{"viewer", "developer", "operator", "owner", kim} {
		t.Run(string(name), func(t *testing.T) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			srv, err := newFakeCluster(2, 12, 12).addProjects(0).server(l.Addr().String())
			if err != nil {
				t.Fatal(err)
			}
			go func() { _ = srv.Serve(l) }() // Close ends it
			t.Cleanup(func() { _ = srv.Close() })
			v := &visitor{t: t, name: name, base: "http://" + l.Addr().String(), seen: map[string]bool{"/logout": true},
				web: &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}
			v.read("/", "/")
			t.Logf("%d pages and forms, %d of them sent", len(v.seen), v.posted)
			if len(v.seen) < 20 || name != "viewer" && v.posted < 5 {
				t.Error("few pages were found")
			}
		})
	}
}

// read opens a page, and everything that it links to.
func (v *visitor) read(at, from string) {
	if app := appPath.FindStringSubmatch(at); app != nil && !slices.Contains([]string{"shop", "checkout", "db"}, app[1]) {
		return // it has the same pages
	}
	if v.seen[at] || strings.HasSuffix(at, "/follow") || strings.HasSuffix(at, "/download") || strings.HasPrefix(at, "/assets/") ||
		strings.HasPrefix(at, "/manual/") && v.name != "owner" { // the manual is the same for all
		return
	}
	v.seen[at] = true
	page := v.request(http.MethodGet, at, from, nil)
	for _, link := range links.FindAllStringSubmatch(page, -1) {
		address := html.UnescapeString(link[1])
		if !strings.Contains(address, "commit=") && !strings.Contains(address, "/block?") { // other parameters only filter a page
			address, _, _ = strings.Cut(address, "?")
		}
		v.read(address, at)
	}
	for _, form := range forms.FindAllStringSubmatch(page, -1) {
		fields := url.Values{}
		for _, field := range hidden.FindAllStringSubmatch(form[2], -1) {
			fields.Set(field[1], html.UnescapeString(field[2]))
		}
		v.send(html.UnescapeString(form[1]), at, fields)
		for _, other := range others.FindAllStringSubmatch(form[2], -1) {
			v.send(other[1], at, fields)
		}
	}
}

func (v *visitor) send(to, from string, fields url.Values) {
	if !v.seen["POST "+to] && to != "/logout" {
		v.seen["POST "+to] = true
		v.posted++
		v.request(http.MethodPost, to, from, fields)
	}
}

// request sends a request, and fails the test if it is forbidden.
func (v *visitor) request(method, to, from string, fields url.Values) string {
	v.t.Helper()
	r, err := http.NewRequestWithContext(v.t.Context(), method, v.base+to, strings.NewReader(fields.Encode()))
	if err != nil {
		v.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.AddCookie(&http.Cookie{Name: "paas-sample", Value: tokenOf(v.name)})
	answer, err := v.web.Do(r)
	if err != nil {
		v.t.Fatalf("%s %s: %v", method, to, err)
	}
	defer answer.Body.Close()
	page, err := io.ReadAll(answer.Body)
	if err != nil {
		v.t.Fatal(err)
	}
	if s := answer.StatusCode; s == http.StatusForbidden || s == http.StatusInternalServerError || method == http.MethodGet && s != http.StatusOK {
		v.t.Errorf("%s offers %s %s, which answers with status %d", from, method, to, s)
	}
	return string(page)
}

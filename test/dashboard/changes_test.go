package main

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The test submits the forms of an app, and reads the resulting pages.
func TestChangesOfAnAppShowOnItsPages(t *testing.T) {
	m := newFakeCluster(3, 4, 8)
	send := senderTo(t, m)
	_, settings := send("GET", "/apps/shop/settings", "", nil)
	key := regexp.MustCompile(`name="key" value="([^"]+)"`).FindStringSubmatch(settings)
	if key == nil {
		t.Fatal("the settings have no form")
	}
	for _, c := range []struct {
		to          string
		form        url.Values
		at          string
		has, hasNot []string
	}{
		{"/apps/shop/stop", nil, "/apps/shop", []string{"<h1>shop is stopped</h1>", ">Start</button>"},
			[]string{"Restart…", "Stop…", "web.1"}},
		{"/apps/shop/start", nil, "/apps/shop", []string{"<h1>shop is healthy", "Restart…", "Stop…", "web.1"},
			[]string{">Start</button>"}},
		{"/apps/shop/stop", url.Values{"type": {"web"}}, "/apps/shop/scale", []string{">Stopped<", ">Start web</button>"},
			[]string{"Stop web…"}},
		{"/apps/shop/start", url.Values{"type": {"web"}}, "/apps/shop/scale", []string{"Stop web…"}, []string{">Stopped<"}},
		{"/apps/shop/maintenance", url.Values{"page": {"<h1>Back soon</h1>"}}, "/apps/shop",
			[]string{"<h1>shop is in maintenance mode</h1>", ">Turn off maintenance mode</button>"}, []string{"Turn on…"}},
		{"", nil, "/", []string{"Visitors see a maintenance page."}, nil},
		{"/apps/shop/maintenance/end", nil, "/apps/shop", []string{"Turn on…"}, []string{"in maintenance"}},
		{"/apps/shop/settings", url.Values{"branch": {"release"}, "folder": {"apps/api/"}}, "/apps/shop/settings",
			[]string{`value="release"`, `value="apps/api"`}, nil},
		{"", nil, "/apps/shop/runs",
			[]string{"<h1>2 one-off jobs are running</h1>", "exited with code 1", "12 migrations to do",
				`aria-label="Stop run.1204"`}, nil},
		{"/apps/shop/runs/run.1204/stop", nil, "/apps/shop/runs", []string{"<h1>1 one-off job is running</h1>"}, []string{"run.1204"}},
		{"/apps/shop/domains", url.Values{"host": {"www.shop.example"}, "redirect": {"shop.example.com"}},
			"/apps/shop/domains", []string{"redirects to shop.example.com", `<option value="shop.example.com">`},
			[]string{`<option value="www.`}},
	} {
		if c.to != "" {
			form := url.Values{"key": {key[1]}}
			for name, values := range c.form {
				form[name] = values
			}
			if status, page := send("POST", c.to, c.at, form); status != http.StatusOK {
				t.Errorf("%s %v: status %d:\n%s", c.to, c.form, status, page)
			}
		}
		_, page := send("GET", c.at, "", nil)
		for _, want := range c.has {
			if !strings.Contains(page, want) {
				t.Errorf("after %s %v the page %s lacks %s", c.to, c.form, c.at, want)
			}
		}
		for _, no := range c.hasNot {
			if strings.Contains(page, no) {
				t.Errorf("after %s %v the page %s still has %s", c.to, c.form, c.at, no)
			}
		}
	}
	if want := "AddDomain shop www.shop.example shop.example.com"; !slices.Contains(m.Calls(), want) {
		t.Errorf("no call %q in %q", want, m.Calls())
	}
}

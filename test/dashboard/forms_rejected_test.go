package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
)

var (
	forms  = regexp.MustCompile(`(?s)<form [^>]*method="post" action="([^"]+)"(.*?)</form>`)
	hidden = regexp.MustCompile(`<input type="hidden" name="([^"]+)" value="([^"]*)"`)
)

// sender returns a function that sends a request to a small cluster's dashboard as one user, and returns the status and
// the page.
func sender(t *testing.T) func(method, path, from string, form url.Values) (int, string) {
	t.Helper()
	return senderTo(t, newFakeCluster(3, 4, 8))
}

// senderTo is sender for a given cluster.
func senderTo(t testing.TB, m *fakeCluster) func(method, path, from string, form url.Values) (int, string) {
	t.Helper()
	srv := httptest.NewUnstartedServer(nil)
	made, err := m.server(srv.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	srv.Config.Handler = made.Handler
	srv.Start()
	t.Cleanup(srv.Close)
	return func(method, path, from string, form url.Values) (int, string) {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), method, srv.URL+path, strings.NewReader(form.Encode()))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		if from != "" {
			r.Header.Set("Referer", srv.URL+from)
		}
		r.AddCookie(&http.Cookie{Name: "paas-sample", Value: tokenOf(me)})
		answer, err := srv.Client().Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = answer.Body.Close() }()
		body, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		return answer.StatusCode, string(body)
	}
}

// The response to a form with an invalid value is the form's page, with the error and the entered values.
func TestRefusedFormsKeepTheirPage(t *testing.T) {
	send := sender(t)
	_, settings := send("GET", "/apps/shop/settings", "", nil)
	key := regexp.MustCompile(`name="key" value="([^"]+)"`).FindStringSubmatch(settings)
	if key == nil {
		t.Fatal("the settings have no form")
	}
	for name, c := range map[string]struct {
		path, from string
		form       url.Values
		want       []string
	}{
		"addresses": {"/apps/shop/traffic", "/apps/shop/settings",
			url.Values{"allow": {"office"}, "deny": {"192.0.2.9"}, "rate": {"7/s"}},
			[]string{"<h1>Settings of shop</h1>", "is not a valid address: it must be an IP address or a CIDR range.",
				`value="office"`, `value="192.0.2.9"`, `value="7/s"`}},
		"once more": {"/apps/shop/traffic", "/apps/shop/traffic",
			url.Values{"allow": {"<b>home"}, "page-of-form": {"/apps/shop/settings"}},
			[]string{"<h1>Settings of shop</h1>", `value="&lt;b&gt;home"`}},
		"a domain": {"/apps/shop/domains", "", url.Values{"host": {"https://shop2.newuser.example:81/x"}},
			[]string{"<h1>Domains of shop</h1>", "is a URL, not a domain", "To use the whole domain: shop2.newuser.example.",
				`value="https://shop2.newuser.example:81/x"`}},
		"a folder": {"/apps/shop/settings", "/apps/shop/settings", url.Values{"branch": {"main"}, "folder": {"../other"}},
			[]string{"<h1>Settings of shop</h1>", `value="../other"`}},
		"a question": {"/apps/shop/destroy", "/apps/shop/settings", url.Values{"name": {"shp"}},
			[]string{"<h1>Delete shop?</h1>", "the name you entered is not shop", `value="shp"`}},
	} {
		c.form.Set("key", key[1])
		status, page := send("POST", c.path, c.from, c.form)
		if status < 400 || status >= 500 {
			t.Errorf("%s: status %d", name, status)
		}
		for _, want := range append(c.want, `role="alert"`, "data-answer") {
			if !strings.Contains(page, want) {
				t.Errorf("%s: the page lacks %s", name, want)
			}
		}
		if note := regexp.MustCompile(`(?s)role="alert"[^>]*>([^<]*)<`).FindStringSubmatch(page); note != nil &&
			(strings.Contains(note[1], "--") || strings.Contains(note[1], "paas ")) {
			t.Errorf("%s: the message is for a command line: %s", name, note[1])
		}
	}
}

func TestSearchFindsThePagesOfTheOpenApp(t *testing.T) {
	send := sender(t)
	_, places := send("GET", "/palette?app=shop", "", nil)
	for _, want := range []string{"domains", "settings", "metrics", "logs", "access control"} {
		if !strings.Contains(places, "<span>shop: "+want+"</span>") || strings.Contains(places, "checkout: domains") {
			t.Errorf("the search does not find %s of shop alone", want)
		}
	}
	if status, _ := send("GET", "/palette?app=gone", "", nil); status != http.StatusOK {
		t.Errorf("without the app: status %d", status)
	}
}

func TestTheAllowlistFormShowsWarnings(t *testing.T) {
	m := newFakeCluster(3, 4, 8)
	for i := range m.Data.Apps {
		m.Data.Apps[i].Traffic.Notes = []string{"the app now blocks your address"}
	}
	send := senderTo(t, m)
	_, page := send("GET", "/apps/shop/settings", "", nil)
	key := regexp.MustCompile(`name="key" value="([^"]+)"`).FindStringSubmatch(page)[1]
	status, page := send("POST", "/apps/shop/traffic", "/apps/shop/settings", url.Values{"key": {key}, "allow": {"192.0.2.7"}})
	if !strings.Contains(page, "The app now blocks your address.") {
		t.Errorf("status %d, without the warning", status)
	}
}

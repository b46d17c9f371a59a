//go:build e2e && faults

package e2e

import (
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"syscall"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
)

// visitor is a browser that has signed in to an app.
type visitor struct {
	f   *fleet
	jar http.CookieJar
}

// signIn creates a user with the role visitor, and signs in to https://wiki.localhost through a server's router.
func (f *fleet) signIn(user string, m *member) visitor {
	f.t.Helper()
	link, err := url.Parse(strings.TrimSpace(f.must(f.home, "users", "invite", user, "--role", "visitor", "--app", "wiki")))
	post := func(token, path string, in, out any) {
		f.t.Helper()
		if err == nil {
			as := &apiOf{f: &fleet{token: token}, m: m, http: f.api(m).http}
			err = as.call(f.t.Context(), http.MethodPost, path, in, out)
		}
		if err != nil {
			f.t.Fatal(err)
		}
	}
	var session struct{ Text string }
	post(link.Query().Get("token"), "/v1/login", api.Login{Name: "Firefox", Session: true}, &session)
	jar, _ := cookiejar.New(nil)
	v := visitor{f, jar}
	dashboard, err := v.open(m, "https://wiki.localhost/").Location()
	if err != nil {
		f.t.Fatal(err)
	}
	q, made := dashboard.Query(), api.Visit{}
	post(session.Text, "/v1/visits", api.CreateVisit{App: cluster.AppName(q.Get("app")), URL: q.Get("url"), Browser: q.Get("browser")}, &made)
	v.open(m, made.URL)
	return v
}

func (v visitor) open(m *member, page string) *http.Response {
	v.f.t.Helper()
	c := v.f.through(m).client
	c.Jar = v.jar
	defer c.CloseIdleConnections()
	req, _ := http.NewRequest(http.MethodGet, page, nil)
	req.Header.Set("Accept", "text/html")
	resp, err := c.Do(req)
	if err != nil {
		return &http.Response{Status: err.Error()}
	}
	_ = resp.Body.Close()
	return resp
}

// gets waits until each router responds with a status.
func (v visitor) gets(status string, within time.Duration, routers ...*member) {
	v.f.t.Helper()
	for _, m := range routers {
		v.f.await(status+" from "+m.name, within, func() string { return lacks(v.open(m, "https://wiki.localhost/").Status, status) })
	}
}

// TestFaultSignIn follows two visitors through all routers: without a leader, and while one router is cut off. It waits
// for 15 minutes.
func TestFaultSignIn(t *testing.T) {
	f := newFleet(t, plan{kind: "visit", servers: 3})
	f.deployProbe("wiki", 3)
	f.must(f.home, "traffic", "set", "--sign-in", "-a", "wiki")
	first, second, last := f.members[0], f.members[1], f.members[2]
	visitor{f: f}.gets("303", 20*time.Second, f.members...)
	ann, bob := f.signIn("ann", first), f.signIn("bob", second)
	ann.gets("200", 10*time.Second, f.members...)

	first.end(syscall.SIGKILL)
	second.end(syscall.SIGKILL)
	last.end(syscall.SIGTERM)
	last.start()
	ann.gets("200", 30*time.Second, last)
	first.start()
	second.start()
	f.allUp(time.Minute)

	f.bed.must(t, "cut", last.index, first.index)
	f.bed.must(t, "cut", last.index, second.index)
	f.await("ann loses her role", time.Minute, func() string {
		_, errs, code := f.paas(f.home, "access", "remove", "ann", "-a", "wiki")
		if code == 0 {
			return ""
		}
		return errs
	})
	removed := time.Now()
	ann.gets("303", 10*time.Second, first, second)
	ann.gets("200", 10*time.Second, last)
	ann.gets("303", 15*time.Minute, last)
	if took := time.Since(removed).Round(time.Second); took > 15*time.Minute {
		t.Errorf("the router that is cut off admitted the removed user for %v", took)
	} else {
		t.Logf("RESULT: the router that is cut off refuses the removed user after %v", took)
	}
	bob.gets("200", 10*time.Second, first, second)

	f.bed.must(t, "heal")
	bob.gets("200", time.Minute, last)
	ann.gets("303", time.Second, last)
}

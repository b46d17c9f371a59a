package router

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/cluster/routeset"
	"paas/identity/visit"
	"paas/router/certs/certstest"
)

func withSignIn(rt cluster.Route, key string, sessions ...cluster.TokenID) cluster.Route {
	rt.Traffic = &cluster.TrafficRules{SignIn: true, Except: []string{"/hooks"}, Cached: true, IdleTimeout: time.Hour}
	rt.SignIn = &cluster.RouteSignIn{Dashboard: "https://localhost", Key: []byte(key), Sessions: sessions}
	return rt
}

// visitingBrowser keeps cookies, and follows no redirect.
type visitingBrowser struct {
	t *testing.T
	*http.Client
}

func newVisitingBrowser(t *testing.T, c *http.Client) visitingBrowser {
	jar, _ := cookiejar.New(nil)
	return visitingBrowser{t, &http.Client{Transport: c.Transport, Jar: jar,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}
}

// open requests a page while it claims to be another user.
func (b visitingBrowser) open(page string, status int) (http.Header, string) {
	b.t.Helper()
	req, _ := http.NewRequest(http.MethodGet, page, nil)
	req.Header = http.Header{"Accept": {"text/html"}, "Cookie": {"own=1"}, "X-Forwarded-User": {"forged"}, "x_forwarded_user": {"forged"}}
	resp := roundTrip(b.t, b.Client, req)
	body := readAll(b.t, resp)
	if resp.StatusCode != status || strings.Contains(body, "forged") || strings.Contains(body, signInCookie) {
		b.t.Fatalf("%s %s: %s, want %d\n%s", resp.Proto, page, resp.Status, status, body)
	}
	return resp.Header, body
}

// callback starts a sign-in, and returns the URL that the dashboard would give to ann's session at index 5.
func (b visitingBrowser) callback(rt cluster.Route) string {
	b.t.Helper()
	address := string(rt.Host) + rt.Path
	h, _ := b.open("https://"+address+"/", http.StatusSeeOther)
	to, _ := url.Parse(h.Get("Location"))
	signer := visit.Signer{Key: rt.SignIn.Key, Address: address, Browser: to.Query().Get("browser")}
	return "https://" + address + visit.CallbackPath + "?code=" + signer.Sign(visit.InURL, visit.Ticket{User: "ann", Session: "t-1",
		Index: 5, IssuedAt: time.Now(), ExpiresAt: time.Now().Add(time.Hour), Target: "//example.com/"})
}

func TestSignInAdmitsOneBrowserToOneApp(t *testing.T) {
	r := start(t, certstest.NewStore(t), withHTTP3)
	up := backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "public, max-age=60, s-maxage=600, immutable")
		_ = r.Header.Write(w)
	}))
	up.Edition = 1
	root, open := withSignIn(routeTo("a.localhost", up), "a", "t-1"), routeTo("a.localhost", up)
	admin := withSignIn(root, "b", "t-1")
	admin.App, admin.Path, admin.Strip, open.App, open.Path = "admin", "/admin", true, "open", "/open"
	for _, c := range []*http.Client{r.client1(t), r.client(t), r.client3(t)} {
		r.SetTable(tableOf(5, root, admin, open))
		ann, other := newVisitingBrowser(t, c), newVisitingBrowser(t, c)
		for _, rt := range []cluster.Route{root, admin} {
			base, callback := "https://a.localhost"+rt.Path, ann.callback(rt)
			other.open(callback, http.StatusForbidden)
			if h, _ := ann.open(callback, http.StatusSeeOther); h.Get("Location") != "https://a.localhost//example.com/" {
				t.Errorf("the callback redirects to %s", h.Get("Location"))
			}
			h, body := ann.open(base+"/hooks/x", http.StatusOK)
			if !strings.Contains(body, "X-Forwarded-User: ann\r") || !strings.Contains(body, "Cookie: own=1\r") ||
				h.Get("Cache-Control") != "private, max-age=60, immutable" {
				t.Errorf("signed in: %v\n%s", h, body)
			}
			if _, body := other.open(base+"/hooks/x", http.StatusOK); strings.Contains(body, "X-Forwarded-User") {
				t.Errorf("an anonymous request has a user:\n%s", body)
			}
			ann.open(base+"/", http.StatusOK)
			other.open(base+"/hooksx", http.StatusSeeOther)
		}
		ann.open("https://a.localhost/open", http.StatusOK)
		if status, body := get(t, c, "https://a.localhost/"); status != http.StatusUnauthorized || !strings.Contains(body, "H-sign-in") {
			t.Errorf("a program got %d %s", status, body)
		}
		for _, rt := range []cluster.Route{withSignIn(root, "a later app", "t-1"), withSignIn(root, "a")} {
			r.SetTable(tableOf(6, rt))
			ann.open("https://a.localhost/", http.StatusSeeOther)
			ann.open("https://a.localhost/hooks/%2e%2e/", http.StatusSeeOther)
		}
	}
}

func TestTicketsExpireAndStreamsEndWithTheirSession(t *testing.T) {
	withRules(t, cluster.TrafficRules{}, func(t *testing.T, b *bubble, c *http.Client) {
		rt, ann := withSignIn(b.r.Table().Routes[0], "a"), newVisitingBrowser(t, c)
		b.r.SetTable(tableOf(4, rt)) // it does not know the session yet
		callback := ann.callback(rt)
		ann.open(callback, http.StatusSeeOther)
		ann.open("https://a.localhost/", http.StatusOK)
		time.Sleep(visit.CodeLife)
		b.r.ConfirmRoutes()
		ann.open("https://a.localhost/", http.StatusSeeOther)
		b.r.SetTable(tableOf(5, withSignIn(rt, "a", "t-1")))
		ann.open(callback, http.StatusForbidden)
		ann.open("https://a.localhost/events?pause=3m", http.StatusOK)

		stream, began := getResponse(t, ann.Client, "https://a.localhost/events?pause=30m"), time.Now()
		synctest.Wait()
		b.r.SetTable(tableOf(6, rt))
		if _, err := io.ReadAll(stream.Body); err == nil || time.Since(began) > recheckInterval+10*time.Second {
			t.Errorf("the stream ended after %v: %v", time.Since(began), err)
		}
		b.r.SetTable(tableOf(7, withSignIn(rt, "a", "t-1")))
		time.Sleep(time.Hour)
		ann.open("https://a.localhost/", http.StatusSeeOther)
	})
}

func TestTurningSignInOnClosesAnonymousWebSockets(t *testing.T) {
	inBubble(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, _, _ := w.(http.Hijacker).Hijack()
		defer conn.Close()
		fmt.Fprint(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		_, _ = io.Copy(io.Discard, conn)
	}), func(t *testing.T, b *bubble) {
		req, _ := http.NewRequest(http.MethodGet, "https://a.localhost/", nil)
		req.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"websocket"}}
		resp, began := roundTrip(t, newVisitingBrowser(t, b.client(t, "http/1.1")).Client, req), time.Now()
		defer resp.Body.Close()
		time.AfterFunc(90*time.Second, func() { b.r.SetTable(tableOf(9, withSignIn(b.r.Table().Routes[0], "a"))) })
		if _, err := bufio.NewReader(resp.Body).ReadByte(); err == nil || time.Since(began).Round(time.Minute) != 2*recheckInterval {
			t.Errorf("%s ended after %v: %v", resp.Status, time.Since(began), err)
		}
	})
}

func TestTurningSignInOnClosesAStreamThatOnlyItsResponseReveals(t *testing.T) {
	withRules(t, cluster.TrafficRules{}, func(t *testing.T, b *bubble, c *http.Client) {
		stream, began := getResponse(t, c, "https://a.localhost/events?pause=30m"), time.Now()
		synctest.Wait()
		b.r.SetTable(tableOf(9, withSignIn(b.r.Table().Routes[0], "a")))
		if _, err := io.ReadAll(stream.Body); err == nil || time.Since(began) > recheckInterval+10*time.Second {
			t.Errorf("the stream ended after %v: %v", time.Since(began), err)
		}
	})
}

func TestSignInSurvivesARestartAndClosesOlderRouters(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	rt := withSignIn(routeTo("a.localhost", dead("a-1")), "a", "t-1")
	r.install(routeset.FromTable(tableOf(5, rt)))
	if _, err := r.save(map[string][32]byte{}); err != nil {
		t.Fatal(err)
	}
	file, _ := r.dir.Read(tableFile)
	if saved, err := decodeTable(file); err != nil || !saved.Routes[0].SignIn.Same(rt.SignIn) || !strings.Contains(string(file), `"routes":null`) {
		t.Errorf("saved %s: %v", file, err)
	}
	if old := r.table.Load().source.WithoutPaths().Table().Routes; len(old) != 1 || len(old[0].Upstreams) > 0 {
		t.Errorf("an older router gets %+v", old)
	}
}

func TestSignInChecksOriginsAndHeaders(t *testing.T) {
	r := start(t, certstest.NewStore(t), withHTTP3)
	up := backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _ = r.Header.Write(w) }))
	rt := withSignIn(routeTo("a.localhost", up), "a", "t-1")
	rt.Traffic.Headers = []string{"CDN-Cache-Control: stored", "Cache-Control: stored", "Surrogate-Control: stored", "Expires: stored", "X-Own: 1"}
	r.SetTable(tableOf(5, rt))
	for i, c := range []*http.Client{r.client1(t), r.client(t), r.client3(t)} {
		ann := newVisitingBrowser(t, c)
		send := func(method, path string, status int, h http.Header) {
			t.Helper()
			req, _ := http.NewRequest(method, "https://a.localhost"+path, nil)
			req.Header = h
			resp := roundTrip(t, ann.Client, req)
			if body := readAll(t, resp); resp.StatusCode != status || strings.Contains(body, "/secret") ||
				strings.Contains(fmt.Sprint(resp.Header), "stored") && status != http.StatusOK || resp.Header.Get("X-Own") == "" {
				t.Errorf("%s %s %v: %s %v\n%s", resp.Proto, method, h, resp.Status, resp.Header, body)
			}
		}
		send("GET", "/", 303, http.Header{"Accept": {"text/html"}})
		send("GET", "/hooks", 200, http.Header{"X-Original-Url": {"/secret"}, "X_Original_URL": {"/secret"}, "x.rewrite_url": {"/secret"}})
		ann.open(ann.callback(rt), http.StatusSeeOther)
		for origin, status := range map[string]int{"": 200, "https://a.localhost": 200, "https://b.localhost": 401,
			"http://a.localhost": 401, "https://a.localhost:2222": 401, "null": 401} {
			send("GET", "/", 200, http.Header{"Origin": {origin}})
			send("POST", "/", status, http.Header{"Origin": {origin}})
			if i == 0 {
				send("GET", "/", status, http.Header{"Origin": {origin}, "Connection": {"Upgrade"}, "Upgrade": {"websocket"}})
			}
		}
		send("POST", "/", 200, http.Header{"Origin": {"null"}, "Sec-Fetch-Site": {"same-origin"}})
	}
}

func TestARouterWithoutALeaderAdmitsVisitorsFor15Minutes(t *testing.T) {
	withRules(t, cluster.TrafficRules{}, func(t *testing.T, b *bubble, c *http.Client) {
		rt, ann := withSignIn(b.r.Table().Routes[0], "a", "t-1"), newVisitingBrowser(t, c)
		b.r.SetTable(tableOf(5, rt))
		ann.open(ann.callback(rt), http.StatusSeeOther)
		time.Sleep(20 * time.Minute)
		b.r.ConfirmRoutes()
		stream, cutOff := getResponse(t, ann.Client, "https://a.localhost/events?pause=30m"), time.Now()
		_, _ = stream.Body.Read(make([]byte, 100)) // the router drops a client that does not read
		time.Sleep(signInLease - 10*time.Second)
		ann.open("https://a.localhost/", http.StatusOK)
		if _, err := io.ReadAll(stream.Body); err == nil || time.Since(cutOff) < signInLease || time.Since(cutOff) > 15*time.Minute {
			t.Errorf("the stream ended after %v: %v", time.Since(cutOff), err)
		}
		ann.open("https://a.localhost/", http.StatusSeeOther)
		ann.open("https://a.localhost/hooks", http.StatusOK)

		ann.open(ann.callback(rt), http.StatusSeeOther) // the browser reaches the dashboard through another router
		time.Sleep(signInLease - 10*time.Second)
		ann.open("https://a.localhost/", http.StatusOK)
		time.Sleep(10 * time.Second)
		ann.open("https://a.localhost/", http.StatusSeeOther)
		b.r.ConfirmRoutes()
		ann.open("https://a.localhost/", http.StatusOK)
	})
}

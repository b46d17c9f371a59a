package router

import (
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"paas/cluster"
	"paas/identity"
	"paas/router/access"
	"paas/router/certs/certstest"
)

// ruled returns a route with rules, whose replica echoes the Authorization header.
func ruled(t *testing.T, rules cluster.TrafficRules, password string) cluster.Route {
	rt := routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if req.Header.Get("Upgrade") != "" {
			if c, err := websocket.Accept(w, req, nil); err == nil {
				_ = c.Write(req.Context(), websocket.MessageText, []byte("hello"))
				_ = c.Close(websocket.StatusNormalClosure, "")
			}
			return
		}
		_, _ = io.WriteString(w, "app:"+req.Header.Get("Authorization"))
	})))
	if rules.User != "" {
		hash, err := identity.NewPasswords().Hash(t.Context(), cluster.Redacted(password))
		if err != nil {
			t.Fatal(err)
		}
		rt.PasswordHash = hash
	}
	rt.Traffic = &rules
	return rt
}

// ask sends a request with a name and a password, if user is not "".
func ask(t *testing.T, c *http.Client, user, password string) (*http.Response, string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://a.localhost/", strings.NewReader("body"))
	if err != nil {
		t.Fatal(err)
	}
	if user != "" {
		req.SetBasicAuth(user, password)
	}
	resp := roundTrip(t, c, req)
	return resp, readAll(t, resp)
}

func TestPasswordOpensTheApp(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, ruled(t, cluster.TrafficRules{User: "staging"}, "correct horse")))
	for name, c := range map[string]*http.Client{"h2": r.client(t), "h1": r.client1(t)} {
		for _, tt := range []struct {
			user, password string
			status         int
			body           string
		}{
			{"", "", 401, "H-password"}, {"staging", "wrong", 401, "H-password"}, {"other", "correct horse", 401, "H-password"},
			{"staging", "correct horse", 200, "app:"}, {"staging", "correct horse", 200, "app:"},
		} {
			resp, body := ask(t, c, tt.user, tt.password)
			if resp.StatusCode != tt.status || !strings.Contains(body, tt.body) || strings.Contains(body, "Basic") {
				t.Errorf("%s %s:%s = %d %q, want %d %q", name, tt.user, tt.password, resp.StatusCode, body, tt.status, tt.body)
			}
			if asks := strings.HasPrefix(resp.Header.Get("WWW-Authenticate"), "Basic "); asks != (tt.status == 401) {
				t.Errorf("%s %s:%s: WWW-Authenticate is %q", name, tt.user, tt.password, resp.Header.Get("WWW-Authenticate"))
			}
		}
		for header, good := range map[string]bool{"": false, "Basic c3RhZ2luZzpjb3JyZWN0IGhvcnNl": true} {
			ws, resp, err := websocket.Dial(t.Context(), "wss://a.localhost/",
				&websocket.DialOptions{HTTPClient: r.client1(t), HTTPHeader: http.Header{"Authorization": {header}}})
			if (err == nil) != good {
				t.Errorf("%s: WebSocket with %q: %v, %v", name, header, resp, err)
			}
			if err == nil {
				_ = ws.CloseNow()
			}
		}
	}
}

// Each guess costs CPU time. A client with the right password is admitted regardless.
func TestWrongPasswordsAreFew(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, ruled(t, cluster.TrafficRules{User: "staging"}, "correct horse")))
	c, began := r.client(t), time.Now()
	if resp, body := ask(t, c, "staging", "correct horse"); resp.StatusCode != 200 {
		t.Fatalf("got %d %s", resp.StatusCode, body)
	}
	last := 0
	earned := func() int { return int(time.Since(began) * time.Duration(guessRate.Requests) / guessRate.Per) } // on a slow machine
	for i := 0; last != 429 && i < guessRate.Requests+earned(); i++ {
		resp, _ := ask(t, c, "staging", "wrong"+strconv.Itoa(i))
		last = resp.StatusCode
	}
	if last != 429 {
		t.Errorf("after %d guesses: %d, want 429", guessRate.Requests, last)
	}
	if resp, body := ask(t, c, "staging", "correct horse"); resp.StatusCode != 200 {
		t.Errorf("the right one after that: %d %s", resp.StatusCode, body)
	}
}

// TestAnOldPasswordCountsOnce: an open tab sends it again and again, and the right one is looked at all the same.
func TestAnOldPasswordCountsOnce(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, ruled(t, cluster.TrafficRules{User: "staging"}, "correct horse")))
	c := r.client(t)
	for range 2 * guessRate.Requests {
		if resp, body := ask(t, c, "staging", "old horse"); resp.StatusCode != 401 {
			t.Errorf("the old one: %d %s", resp.StatusCode, body)
			break
		}
	}
	if resp, body := ask(t, c, "staging", "correct horse"); resp.StatusCode != 200 {
		t.Errorf("the right one after that: %d %s", resp.StatusCode, body)
	}
}

func TestUnchangedRulesAreReused(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	rules := cluster.TrafficRules{User: "staging", Rate: cluster.Rate{Requests: 5, Per: time.Hour}}
	rt := ruled(t, rules, "correct horse")
	r.SetTable(tableOf(1, rt))
	before := r.Router.table.Load().routes.Get("a.localhost").rules
	changed := rules
	changed.Deny = []string{"192.0.2.0/24"}
	for i, tt := range []struct {
		rules *cluster.TrafficRules
		same  bool
	}{{&rules, true}, {&changed, false}} {
		rt.Traffic = tt.rules
		r.SetTable(tableOf(uint64(2+i), rt))
		now := r.Router.table.Load().routes.Get("a.localhost").rules
		if (now == before) != tt.same {
			t.Errorf("rules %v: %+v, were %+v", tt.rules, now, before)
		}
	}
	rt.Traffic, rt.PasswordHash = nil, ""
	r.SetTable(tableOf(9, rt))
	if now := r.Router.table.Load().routes.Get("a.localhost").rules; now != nil {
		t.Errorf("an app without rules has %+v", now)
	}
}

// The client's address comes from the trusted proxy. Refusals appear in the log and the metrics.
func TestAddressesAndRates(t *testing.T) {
	r := start(t, certstest.NewStore(t), func(c *Config) { c.Trusted = access.Proxies{netip.MustParsePrefix("127.0.0.0/8")} })
	r.SetTable(tableOf(1, ruled(t, cluster.TrafficRules{Allow: []string{"192.0.2.0/24", "2001:db8::/32"}, Deny: []string{"192.0.2.7/32"},
		Rate: cluster.Rate{Requests: 2, Per: time.Hour}}, "")))
	_ = r.Readings() // the first one has zeros
	for name, c := range map[string]*http.Client{"h2": r.client(t), "h1": r.client1(t)} {
		last := map[string]string{"h2": "1", "h1": "2"}[name]
		for _, tt := range []struct {
			from, code string
			status     int
		}{
			{"192.0.2.7", "H-address", 403}, {"198.51.100.1", "H-address", 403}, {"2001:db9::1", "H-address", 403}, {"", "H-address", 403},
			{"192.0.2.8" + last, "", 200}, {"192.0.2.8" + last, "", 200}, {"192.0.2.8" + last, "H-rate", 429},
			{"2001:db8:" + last + "::1", "", 200}, {"2001:db8:" + last + "::2", "", 200}, {"2001:db8:" + last + "::3", "H-rate", 429},
		} {
			req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://a.localhost/", nil)
			if tt.from != "" {
				req.Header.Set("X-Forwarded-For", tt.from)
			}
			resp := roundTrip(t, c, req)
			_ = readAll(t, resp)
			if resp.StatusCode != tt.status || resp.Header.Get("X-Router-Error") != tt.code {
				t.Errorf("%s from %q: %d %s, want %d %s", name, tt.from, resp.StatusCode,
					resp.Header.Get("X-Router-Error"), tt.status, tt.code)
			}
			if wait, _ := strconv.Atoi(resp.Header.Get("Retry-After")); (wait > 1700 && wait <= 1800) != (tt.status == 429) {
				t.Errorf("%s from %q: Retry-After is %q", name, tt.from, resp.Header.Get("Retry-After"))
			}
		}
	}
	r.rest(t)
	_ = r.Readings() // reports new counters as zero
	text := fmt.Sprint(r.Readings(), r.Requests())
	for _, want := range []string{`paas_router_errors_total{code="H-rate"}`, `paas_router_errors_total{code="H-address"}`,
		"403 ", "level warn", "H-address 198.51.100.1 ", "client 198.51.100.1", "client 2001:db8:1::3"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is nowhere in %.3000s", want, text)
		}
	}
	if n, refused := strings.Count(text, "client "), strings.Count(text, "level warn"); n != refused+8 {
		t.Errorf("%d lines name the client, want %d refused and 8 served requests", n, refused)
	}
	if r.Traffic()[0].Requests != 8 {
		t.Errorf("%d requests count as load, want the 8 that reached the app", r.Traffic()[0].Requests)
	}
}

func TestRatesAreFormattedInWords(t *testing.T) {
	for text, want := range map[string]string{"1/h": "1 request in an hour", "20/s": "20 requests in a second",
		"100/m": "100 requests in a minute"} {
		rate, err := cluster.ParseRate(text)
		if got := formatRate(rate); err != nil || got != want {
			t.Errorf("%s: %q, %v", text, got, err)
		}
	}
}

// guessRate is the documented limit on wrong passwords per client address.
var guessRate = cluster.Rate{Requests: 10, Per: time.Minute}

package api_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"

	. "paas/api"
	"paas/api/apitest"
	"paas/api/paging"
	"paas/api/rest"
	"paas/cluster"
)

// newListServer serves the apps app-0 to app-4, with a domain, a build and a volume each, and as many nodes in 2 zones.
func newListServer(t *testing.T) *server {
	s, d := newServer(t), &apitest.Data{}
	for i := range 5 {
		name := cluster.AppName(fmt.Sprint("app-", i))
		d.Apps = append(d.Apps, apitest.App{Info: AppInfo{App: cluster.App{Name: name, Current: 1}, Wanted: 1, Healthy: i % 2},
			Domains: []DomainInfo{{Domain: cluster.Domain{Host: cluster.Hostname(name + ".test"), App: name}}},
			Builds:  []cluster.Build{{ID: cluster.BuildID(fmt.Sprint("b-", i)), App: name, State: cluster.BuildFailed}}})
		d.Volumes = append(d.Volumes, VolumeInfo{Volume: cluster.Volume{App: name, Name: "data"}, AppGone: i > 2})
		d.Events = append(d.Events, cluster.Event{Index: uint64(i + 1), App: name, Action: []string{"app.created", "config.set"}[i%2]})
		n := cluster.Node{Name: fmt.Sprint("web-", i), Zone: fmt.Sprint("z", i%2), State: cluster.NodeUp, MemoryBytes: 100}
		d.Nodes = append(d.Nodes, NodeDetail{NodeInfo: NodeInfo{Node: n}})
		d.Usage.Hosts = append(d.Usage.Hosts, HostUsage{Name: n.Name, MemoryPercent: 50})
	}
	s.fake.Data = d
	return s
}

func (s *server) getList(t *testing.T, path string) (*http.Response, string) {
	t.Helper()
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL+path, nil)
	req.Header.Set("Authorization", "Bearer admin")
	res, err := s.Client().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(res.Body)
	return res, string(body)
}

func TestOnlyPagesHavePagingHeaders(t *testing.T) {
	s := newListServer(t)
	for path, want := range map[string]string{
		"/v1/apps": "  false", "/v1/apps?search=app": "  false", "/v1/apps?limit=2": "5 0 true",
		"/v1/apps?limit=2&health=healthy,off": "2 0 false", "/v1/apps?limit=2&search=zebra": "0 0 false",
		"/v1/events?limit=2&limit=9": "5 0 true", "/v1/events?action=config": "2 0 false",
		"/v1/tokens": "  false", "/v1/tokens?limit=1": "0 0 false", "/v1/nodes?limit=1&stale=true": "5 0 true",
	} {
		res, body := s.getList(t, path)
		_, more := res.Header["Paas-Next-Cursor"]
		if got := fmt.Sprint(res.Header.Get("Paas-Total"), " ", res.Header.Get("Paas-Offset"), " ", more); got != want || body[0] != '[' {
			t.Errorf("%s: total, offset and next are %q, want %q; %.80s", path, got, want, body)
		}
	}
}

func TestBadListParametersAreRefused(t *testing.T) {
	s := newListServer(t)
	nodes, _ := s.getList(t, "/v1/nodes?limit=1")
	for path, want := range map[string]string{
		"/v1/apps?limit=0":        "query.limit: expected number >= 1",
		"/v1/apps?limit=1001":     "query.limit: expected number <= 1000",
		"/v1/apps?limit=many":     "query.limit: invalid integer",
		"/v1/apps?health=sick":    "failing, degraded, changing, healthy, off",
		"/v1/apps?kind=db":        "app, database",
		"/v1/apps?name=a&name=b":  "query.name is given more than once",
		"/v1/apps?page=2":         "query.page is not known",
		"/v1/events?action=a+b":   "lowercase words joined by dots",
		"/v1/apps?cursor=x":       "it does not come from a page of apps",
		"/v1/nodes?state=up,gone": "up, down, cordoned, draining",
		"/v1/nodes?label==ssd":    "label",
		"/v1/builds?app=No_App":   "app name",
		"/v1/usage?limit=-1":      "query.limit: expected number >= 1",
		"/v1/apps?cursor=" + nodes.Header.Get("Paas-Next-Cursor"): "it does not come from a page of apps",
	} {
		res, body := s.getList(t, path)
		body = strings.NewReplacer(`\u003e`, ">", `\u003c`, "<").Replace(body)
		if res.StatusCode != http.StatusUnprocessableEntity && res.StatusCode != http.StatusBadRequest || !strings.Contains(body, want) {
			t.Errorf("%s: %d %s, want %q", path, res.StatusCode, body, want)
		}
	}
}

func TestErrorCodeOfAnInvalidParameterIsItsName(t *testing.T) {
	s := newListServer(t)
	for path, want := range map[string]string{
		"/v1/apps?limit=0":        "limit",
		"/v1/apps?health=sick":    "health",
		"/v1/nodes?state=up,gone": "state",
	} {
		if _, body := s.getList(t, path); !strings.Contains(body, `"code":"`+want+`"`) {
			t.Errorf("%s: %s, want the code %q", path, body, want)
		}
	}
}

func TestUsageKeepsTheBusiestMatches(t *testing.T) {
	s := newListServer(t)
	for path, want := range map[string]int{"/v1/usage": 5, "/v1/usage?limit=2": 2, "/v1/usage?limit=2&search=WEB-4": 1} {
		if _, body := s.getList(t, path); strings.Count(body, "web-") != want {
			t.Errorf("%s: %s", path, body)
		}
	}
}

// During an upgrade the leader may know neither the parameters nor the new routes.
func TestClientsSelectPagesThemselvesForOlderServers(t *testing.T) {
	s := newListServer(t)
	older := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name, _, _ := strings.Cut(r.URL.RawQuery, "=")
		switch {
		case slices.Contains([]string{"/v1/app-summaries", "/v1/zones", "/v1/builds", "/v1/domains"}, r.URL.Path):
			rest.WriteProblem(w, cluster.NotFound("route", "route not found"), "")
		case r.URL.Path == "/v1/events" && name == "limit":
			s.Config.Handler.ServeHTTP(w, r)
		case name != "":
			rest.WriteProblem(w, cluster.Invalid(name, "invalid request").Because("query.%s is not known", name), "")
		default:
			s.Config.Handler.ServeHTTP(w, r)
		}
	}))
	defer older.Close()
	toOlder := openClient(t, ClientConfig{URL: older.URL, Token: "admin"})
	ctx, q := t.Context(), paging.Query{Limit: 2}
	for name, ask := range map[string]func(*Client) (any, error){
		"apps":      func(c *Client) (any, error) { return c.ListApps(ctx, AppQuery{Query: q, Health: []string{"failing"}}) },
		"summaries": func(c *Client) (any, error) { return c.AppSummaries(ctx, AppQuery{Query: q}) },
		"nodes": func(c *Client) (any, error) {
			return c.ListNodes(ctx, NodeQuery{Query: q, Zone: []string{"z0"}, Usage: true})
		},
		"zones":   func(c *Client) (any, error) { return c.Zones(ctx) },
		"builds":  func(c *Client) (any, error) { return c.ListBuilds(ctx, BuildQuery{Query: q}) },
		"domains": func(c *Client) (any, error) { return c.ListDomains(ctx, DomainQuery{Query: q}) },
		"events":  func(c *Client) (any, error) { return c.ListEvents(ctx, EventQuery{Limit: 2, Action: []string{"app"}}) },
		"volumes": func(c *Client) (any, error) { return c.ListVolumes(ctx, VolumeQuery{AppGone: true}) },
	} {
		want, err := ask(s.client(t, "admin"))
		if got, olderErr := ask(toOlder); err != nil || olderErr != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v; want %+v, %v", name, got, olderErr, want, err)
		}
	}
	_, health := toOlder.ListApps(ctx, AppQuery{Health: []string{"failing,sick"}})
	_, role := toOlder.ListNodes(ctx, NodeQuery{Role: "master"})
	_, label := toOlder.ListNodes(ctx, NodeQuery{Labels: []string{"zone=z0"}})
	for want, err := range map[string]error{`health "sick"`: health, `role "master"`: role, "zone is reserved": label} {
		if cluster.KindOf(err) != cluster.KindInvalid || !strings.Contains(err.Error(), want) {
			t.Errorf("a bad filter: %v, want %q", err, want)
		}
	}
}

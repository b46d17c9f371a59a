package router

import (
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
	"paas/router/certs/certstest"
)

// pausing waits for the query's wait before its head, and for its pause within its body.
func pausing(w http.ResponseWriter, r *http.Request) {
	sleep := func(name string) {
		d, _ := time.ParseDuration(r.URL.Query().Get(name))
		select {
		case <-time.After(d):
		case <-r.Context().Done():
		}
	}
	if _, err := io.Copy(io.Discard, r.Body); err != nil {
		return
	}
	sleep("wait")
	w.Header().Set("X-Frame-Options", "SAMEORIGIN")
	if r.URL.Path == "/events" {
		w.Header().Set("Content-Type", eventStreamType)
	}
	_, _ = io.WriteString(w, "one ")
	w.(http.Flusher).Flush()
	sleep("pause")
	_, _ = io.WriteString(w, "two")
}

// withRules runs a test in fake time for each protocol of clients and of replicas.
func withRules(t *testing.T, rules cluster.TrafficRules, test func(*testing.T, *bubble, *http.Client)) {
	for _, front := range []string{"http/1.1", "h2"} {
		for _, back := range []cluster.Protocol{cluster.ProtocolHTTP1, cluster.ProtocolH2C} {
			t.Run(front+" to "+back.String(), func(t *testing.T) {
				inBubble(t, http.HandlerFunc(pausing), func(t *testing.T, b *bubble) {
					rt := routeTo("a.localhost", cluster.Upstream{Allocation: "a-2", Zone: "a", Protocol: back})
					rt.Traffic = &rules
					b.r.SetTable(tableOf(2, rt))
					test(t, b, b.client(t, front))
				})
			})
		}
	}
}

func TestTheDashboardMayTakeMinutesToRespond(t *testing.T) {
	inBubble(t, http.HandlerFunc(pausing), func(t *testing.T, b *bubble) {
		b.r.SetTable(tableOf(2, routeTo("a.localhost", cluster.Upstream{Allocation: "a-2", Zone: "a", Server: true})))
		if status, body := get(t, b.client(t, "h2"), "https://a.localhost/?wait=200s"); status != 200 {
			t.Errorf("got %d %q", status, body)
		}
	})
}

func TestAnAppSetsItsTimeouts(t *testing.T) {
	withRules(t, cluster.TrafficRules{Timeout: 5 * time.Minute, IdleTimeout: 2 * time.Minute}, func(t *testing.T, _ *bubble, c *http.Client) {
		for _, query := range []string{"wait=45s", "pause=70s", "wait=290s&pause=110s"} {
			if status, body := get(t, c, "https://a.localhost/?"+query); status != 200 || body != "one two" {
				t.Errorf("%s: %d %q", query, status, body)
			}
		}
		if status, body := get(t, c, "https://a.localhost/?wait=310s"); status != 504 || !strings.Contains(body, "300s") || !strings.Contains(body, "--timeout") {
			t.Errorf("a late response: %d %q", status, body)
		}
		if body, err := io.ReadAll(getResponse(t, c, "https://a.localhost/?pause=130s").Body); err == nil {
			t.Errorf("a stream survived its idle timeout: %q", body)
		}
	})
}

func TestLimitsAndHeadersApplyToAllProtocols(t *testing.T) {
	r := start(t, certstest.NewStore(t), withHTTP3)
	plain := routeTo("a.localhost", backend(t, "a-1", http.HandlerFunc(pausing)))
	h2c := routeTo("b.localhost", h2cBackend(t, "b-1", false, http.HandlerFunc(pausing)))
	late := routeTo("c.localhost", backend(t, "c-1", http.HandlerFunc(pausing)))
	plain.Traffic = &cluster.TrafficRules{MaxBodyBytes: 1024, Headers: []string{"x-frame-options: DENY"}}
	h2c.Traffic, late.Traffic = plain.Traffic, &cluster.TrafficRules{Timeout: 100 * time.Millisecond}
	r.SetTable(tableOf(1, plain, h2c, late))
	for _, c := range []*http.Client{r.client1(t), r.client(t), r.client3(t)} {
		for _, url := range []string{"https://a.localhost/", "https://b.localhost/"} {
			for size, want := range map[int]int{1024: 200, 1025: 413} {
				text := strings.Repeat("x", size)
				for _, body := range []io.Reader{strings.NewReader(text), io.MultiReader(strings.NewReader(text))} {
					req, _ := http.NewRequest(http.MethodPost, url, body)
					resp := roundTrip(t, c, req)
					readAll(t, resp)
					if resp.StatusCode != want || !slices.Equal(resp.Header["X-Frame-Options"], []string{"DENY"}) {
						t.Errorf("%s %s, %d bytes in a %T: %s %v", resp.Proto, url, size, body, resp.Status, resp.Header)
					}
				}
			}
		}
		if status, body := get(t, c, "https://c.localhost/?wait=20s"); status != 504 {
			t.Errorf("a late response: %d %q", status, body)
		}
	}
}

func TestStreamsNeverBlockPages(t *testing.T) {
	withRules(t, cluster.TrafficRules{MaxConnections: 5}, func(t *testing.T, b *bubble, c *http.Client) {
		b.r.limits.InFlight = 2
		var streams []*http.Response
		open := func(accept string, want int) {
			t.Helper()
			req, _ := http.NewRequest(http.MethodGet, "https://a.localhost/events?pause=50s", nil)
			req.Header.Set("Accept", accept)
			resp := roundTrip(t, c, req)
			t.Cleanup(func() { _ = resp.Body.Close() })
			streams = append(streams, resp)
			if resp.StatusCode != want || want == 503 && !strings.Contains(readAll(t, resp), "H-connections") {
				t.Fatalf("stream %d: %s, want %d", len(streams), resp.Status, want)
			}
			synctest.Wait()
		}
		for _, accept := range []string{eventStreamType, "*/*", eventStreamType, "*/*", "*/*"} {
			open(accept, 200)
		}
		open(eventStreamType, 503)
		open("*/*", 200) // it counts as a request
		open("*/*", 503)
		if status, _ := get(t, c, "https://a.localhost/"); status != 200 {
			t.Errorf("a page got %d", status)
		}
		var samples metric.SampleSet
		b.r.readLongLived(b.r.table.Load().routesOf(routeTo("a.localhost").App)[0].load, &samples)
		if !slices.Equal(samples.Values, []float64{5, 5}) {
			t.Errorf("metrics: %+v", samples)
		}
		for _, resp := range streams {
			_, _ = io.Copy(io.Discard, resp.Body)
		}
		synctest.Wait()
		b.r.limits.Connections = 1
		open(eventStreamType, 200)
		open(eventStreamType, 503)
	})
}

func TestConnectionLimitsFollowMemoryAndOpenFiles(t *testing.T) {
	for _, c := range [][4]int{{512 << 20, 1 << 20, 2184, 1092}, {24 << 30, 20_000, 8750, 8203}, {24 << 30, 1 << 20, 104_857, 20_000}} {
		if l := LimitsFor(int64(c[0]), uint64(c[1])); l.Connections != c[2] || l.AppConnections != c[3] {
			t.Errorf("%v: %+v", c, l)
		}
	}
}

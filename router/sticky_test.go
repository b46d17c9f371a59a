package router

import (
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"paas/cluster"
	"paas/router/certs/certstest"
	"paas/router/wire"
)

// TestBrowsersStayWithTheirReplica: also over WebSockets, and when there are others with less to do. When the replica
// leaves, breaks or is gone, another one takes over without a lost request.
func TestBrowsersStayWithTheirReplica(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	ups := []cluster.Upstream{}
	for _, id := range []cluster.AllocationID{"a-1", "a-2", "a-3", "a-4"} {
		ups = append(ups, backend(t, id, http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			switch {
			case req.Header.Get("Upgrade") != "":
				if c, err := websocket.Accept(w, req, nil); err == nil {
					_ = c.Write(req.Context(), websocket.MessageText, []byte(id))
				}
				return
			case req.URL.Path == "/static":
				w.Header().Set("Cache-Control", "public, max-age=60")
			}
			_, _ = w.Write([]byte(id))
		})))
	}
	table := func(index uint64, ups ...cluster.Upstream) {
		rt := routeTo("a.localhost", ups...)
		rt.Traffic = &cluster.TrafficRules{Sticky: true}
		r.SetTable(tableOf(index, rt))
	}
	for name, c := range map[string]*http.Client{"h2": r.client(t), "h1": r.client1(t)} {
		table(1, ups...)
		c.Jar, _ = cookiejar.New(nil)
		ask := func(path string) (string, []string) {
			resp := getResponse(t, c, "https://a.localhost"+path)
			return readAll(t, resp), resp.Header["Set-Cookie"]
		}
		if _, set := ask("/static"); set != nil {
			t.Errorf("%s: what caches share has %q", name, set)
		}
		first, set := ask("/")
		if len(set) != 1 || !strings.HasSuffix(set[0], "; Path=/; HttpOnly; SameSite=Lax; Secure") || strings.Contains(set[0], first) {
			t.Fatalf("%s: cookie is %q", name, set)
		}
		for range 20 {
			if id, again := ask("/"); id != first || again != nil {
				t.Fatalf("%s: %s answered after %s, with cookie %q", name, id, first, again)
			}
		}
		ws, _, err := websocket.Dial(t.Context(), "wss://a.localhost/",
			&websocket.DialOptions{HTTPClient: r.client1(t),
				HTTPHeader: http.Header{"Cookie": {"x=1; " + strings.Split(set[0], ";")[0]}}})
		if err != nil {
			t.Fatal(err)
		}
		if _, id, err := ws.Read(t.Context()); string(id) != first {
			t.Errorf("%s: the WebSocket went to %s after %s: %v", name, id, first, err)
		}
		_ = ws.CloseNow()

		var left []cluster.Upstream
		for _, u := range ups {
			if string(u.Allocation) != first {
				left = append(left, u)
			}
		}
		table(2, left...)
		second, set := ask("/")
		if second == first || len(set) != 1 {
			t.Errorf("%s: after %s had left %s answered, with cookie %q", name, first, second, set)
		}
		for i := range left {
			if string(left[i].Allocation) == second {
				left[i].Address = dead("x").Address
			}
		}
		table(3, left...)
		if third, set := ask("/"); third == second || third == "" || len(set) != 1 {
			t.Errorf("%s: after %s had broken %q answered, with cookie %q", name, second, third, set)
		}
	}
}

// TestSharedReadsAllFields: an app and its framework may each send a Cache-Control.
func TestSharedReadsAllFields(t *testing.T) {
	for text, want := range map[string]bool{"Cache-Control: no-transform\r\nCache-Control: Public\r\n": true,
		"Cache-Control: private\r\n": false, "": false} {
		var h wire.Head
		if err := h.ParseResponse([]byte("HTTP/1.1 200 OK\r\n" + text + "\r\n")); err != nil {
			t.Fatal(err)
		}
		if got := shared(&h); got != want {
			t.Errorf("%q: %t", text, got)
		}
	}
}

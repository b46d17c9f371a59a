package router

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
)

// h2cBackend is a replica that speaks HTTP/2 without TLS, and HTTP/1 only if both.
func h2cBackend(t *testing.T, id cluster.AllocationID, both bool, h http.Handler) cluster.Upstream {
	t.Helper()
	s := httptest.NewUnstartedServer(h)
	s.Config.DisableGeneralOptionsHandler = true // otherwise net/http would handle the pings
	s.Config.Protocols = new(http.Protocols)
	s.Config.Protocols.SetUnencryptedHTTP2(true)
	s.Config.Protocols.SetHTTP1(both)
	s.Start()
	t.Cleanup(func() { s.CloseClientConnections(); s.Close() })
	return cluster.Upstream{Allocation: id, Instance: "web.1", Node: "n1", Zone: "a", Address: s.Listener.Addr().String(),
		Protocol: cluster.ProtocolH2C}
}

// sayProtocol responds with the protocol, the host and the size of the request.
var sayProtocol = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
	n, _ := io.Copy(io.Discard, r.Body)
	fmt.Fprint(w, r.Proto, " ", r.Host, " ", r.RequestURI, " ", n)
})

// TestH2CReplicasGetEverythingOverHTTP2: whatever clients speak, while replicas of the
// release before still get HTTP/1.
func TestH2CReplicasGetEverythingOverHTTP2(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("new.localhost", h2cBackend(t, "a-1", false, sayProtocol)),
		routeTo("both.localhost", backend(t, "b-1", sayProtocol), h2cBackend(t, "b-2", false, sayProtocol))))
	for name, c := range map[string]*http.Client{"HTTP/1 client": r.client1(t), "HTTP/2 client": r.client(t)} {
		if status, body := get(t, c, "https://new.localhost/a%2Fb?q=1"); status != 200 || body != "HTTP/2.0 new.localhost /a%2Fb?q=1 0" {
			t.Errorf("%s: %d %q", name, status, body)
		}
		resp, err := c.Post("https://new.localhost/", "text/plain", bytes.NewReader(make([]byte, 3<<20)))
		if err != nil {
			t.Fatal(err)
		}
		if body := readAll(t, resp); body != fmt.Sprint("HTTP/2.0 new.localhost / ", 3<<20) {
			t.Errorf("%s: an upload: %q", name, body)
		}
	}
	seen := map[string]bool{}
	await.True(t, "answers of both releases", func() bool {
		status, body := get(t, r.client(t), "https://both.localhost/")
		if status != 200 {
			t.Fatalf("%d %q", status, body)
		}
		seen[strings.Fields(body)[0]] = true
		return seen["HTTP/1.1"] && seen["HTTP/2.0"]
	})
}

// TestUpgradesReachH2CReplicasOverHTTP1: there are none in HTTP/2.
func TestUpgradesReachH2CReplicasOverHTTP1(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	r.SetTable(tableOf(1, routeTo("a.localhost", h2cBackend(t, "a-1", true, sayProtocol))))
	c := r.raw(t, "a.localhost")
	fmt.Fprint(c, "GET / HTTP/1.1\r\nHost: a.localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
	if b, _ := io.ReadAll(c); !bytes.Contains(b, []byte("HTTP/1.1 a.localhost / 0")) {
		t.Errorf("%s", b)
	}
}

// A response must begin within Limits.FirstByte, and a slow replica responds to pings over HTTP/2.
func TestH2CReplicasHaveTheSameTime(t *testing.T) {
	amongFrozen(t, func(t *testing.T, b *bubble) {
		up := b.freezing(t, "a-1", http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
		up.Protocol = cluster.ProtocolH2C
		b.r.SetTable(tableOf(1, routeTo("a.localhost", up.Upstream)))
		began := time.Now()
		if status, body := get(t, b.client(t, "h2"), "https://a.localhost/"); status != http.StatusGatewayTimeout ||
			!strings.Contains(body, "H-timeout") {
			t.Errorf("%d %s", status, body)
		}
		between(t, "504", time.Since(began), b.r.limits.FirstByte, b.r.limits.FirstByte+time.Second)
		if m := b.r.Metrics(); up.pings.Load() == 0 || m.Ejections != 0 {
			t.Errorf("%d pings, metrics %+v, want pings and no ejection", up.pings.Load(), m)
		}
	})
}

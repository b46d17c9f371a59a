package router

import (
	"io"
	"net"
	"net/http"
	"testing"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
)

func TestARequestThatADrainCutsOffIsReportedAsThat(t *testing.T) {
	for name, tt := range map[string]struct {
		drain, exitAfter    time.Duration
		sent, code, setting string
	}{
		"before the response":      {10 * time.Second, 11 * time.Second, "", "H-drain", "drain"},
		"within the response":      {0, 31 * time.Second, "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nx", "H-drain", "drain"},
		"a crash during the drain": {0, 11 * time.Second, "", "H-broken", ""},
	} {
		for _, protocol := range []string{"http/1.1", "h2"} {
			inBubble(t, nil, func(t *testing.T, b *bubble) {
				b.r.SetTable(tableOf(2, routeTo("a.localhost", cluster.Upstream{Allocation: "a-2", Drain: tt.drain})))
				b.serveRaw(t, 1, func(c net.Conn, _ *http.Request, sleep func(time.Duration)) {
					b.r.SetTable(tableOf(3, routeTo("a.localhost")))
					_, _ = io.WriteString(c, tt.sent)
					sleep(tt.exitAfter)
				})
				_, _ = fetchAll(b.client(t, protocol), "https://a.localhost/")
				if f := b.lastLogged(); metric.Label(f, "code") != tt.code || metric.Label(f, "setting") != tt.setting {
					t.Errorf("%s, over %s: %q", name, protocol, f)
				}
			})
		}
	}
}

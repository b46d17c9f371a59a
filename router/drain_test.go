package router

import (
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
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

func TestTheStatusTellsStreamsFromRequests(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, b *bubble) {
		b.r.SetTable(tableOf(2, routeTo("a.localhost", cluster.Upstream{Allocation: "a-2"})))
		b.serveRaw(t, 3, func(c net.Conn, r *http.Request, sleep func(time.Duration)) {
			if r.Header.Get("Upgrade") != "" {
				_, _ = io.WriteString(c, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
			} else {
				_, _ = io.WriteString(c, rawHead+"x")
			}
			sleep(20 * time.Second)
		})
		var bodies []io.Closer
		for _, header := range []http.Header{{"Connection": {"Upgrade"}, "Upgrade": {"websocket"}}, {"Accept": {eventStreamType}}, {}} {
			req, _ := http.NewRequest(http.MethodGet, "https://a.localhost/", nil)
			req.Header = header
			resp, err := b.client(t, "http/1.1").Do(req)
			if err != nil {
				t.Fatal(err)
			}
			bodies = append(bodies, resp.Body)
			time.Sleep(5 * time.Second)
			synctest.Wait()
		}
		b.r.SetTable(tableOf(3, routeTo("a.localhost")))
		for i, body := range bodies {
			if s := b.r.Status(); s.InFlight["a-2"] != 3-i || s.Streams["a-2"] != 2-i {
				t.Errorf("after %d have ended: %+v", i, s)
			}
			_ = body.Close()
			time.Sleep(6 * time.Second)
			synctest.Wait()
		}
	})
}

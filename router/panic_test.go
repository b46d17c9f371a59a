package router

import (
	"context"
	"net"
	"net/http"
	"testing"

	"paas/cluster"
	"paas/internal/testutil/await"
	"paas/router/certs/certstest"
)

// TestAFaultEndsOneConnection: dialling stands for any part of the router that has one.
func TestAFaultEndsOneConnection(t *testing.T) {
	r := start(t, certstest.NewStore(t), func(c *Config) {
		c.Dial = func(ctx context.Context, u cluster.Upstream) (net.Conn, error) {
			if u.Allocation == "fault" {
				panic("a fault")
			}
			return new(net.Dialer).DialContext(ctx, "tcp", u.Address)
		}
	})
	r.SetTable(tableOf(1, routeTo("a.localhost", cluster.Upstream{Allocation: "fault"}),
		routeTo("b.localhost", backend(t, "b-1", say("good")))))
	for _, c := range []*http.Client{r.client(t), r.client1(t)} {
		if resp, err := c.Get("https://a.localhost/"); err == nil {
			t.Errorf("answer = %d", resp.StatusCode)
		}
		if status, body := get(t, c, "https://b.localhost/"); status != 200 || body != "good" {
			t.Errorf("another connection: %d %s", status, body)
		}
	}
	await.True(t, "all requests to be forgotten", func() bool {
		for _, app := range r.Traffic() {
			if app.InFlight > 0 {
				return false
			}
		}
		return true
	})
}

//go:build acme && faults

package router

import (
	"fmt"
	"testing"
	"time"

	"github.com/caddyserver/certmagic"

	"paas/cluster"
	"paas/router/certs/certstest"
)

// These take a minute or two, as one order in a hundred fails for its nonces and waits that long.

// TestACMEOrdersEachNameOnce: three routers want certificates for 150 names at once, and the
// authority refuses half of the nonces.
func TestACMEOrdersEachNameOnce(t *testing.T) {
	const names, most = 150, 165
	pace := certmagic.RateLimitEvents
	certmagic.RateLimitEvents = 1000 // the pace of one account would take the most of the time
	t.Cleanup(func() { certmagic.RateLimitEvents = pace })
	s := certstest.NewStore(t)
	var routers []*running
	for _, node := range []cluster.NodeID{"0123456789abcdef", "1123456789abcdef", "2123456789abcdef"} {
		routers = append(routers, start(t, s, func(c *Config) { c.Node = node }))
	}
	p := startPebbleRefusing(t, 50, portOf(routers[0].HTTPAddr()), portOf(routers[0].HTTPSAddr()), nil)
	up := backend(t, "a-1", say("x"))
	var routes []cluster.Route
	for i := range names {
		routes = append(routes, publicRoute(fmt.Sprintf("n%03d.example.com", i), up))
	}
	began := time.Now()
	for _, r := range routers {
		r.SetACME(p.acme)
		r.SetTable(tableOf(1, routes...))
	}
	for _, rt := range routes {
		serials := map[string]bool{}
		for _, r := range routers {
			serials[p.issued(t, r, string(rt.Host)).SerialNumber.String()] = true
		}
		if len(serials) != 1 {
			t.Errorf("%s: the routers have %d certificates, want one for all", rt.Host, len(serials))
		}
	}
	orders := p.orders()
	t.Logf("%d names on %d routers: %d orders in %v", names, len(routers), orders, time.Since(began).Round(time.Millisecond))
	if orders < names || orders > most {
		t.Errorf("%d orders for %d names, want at most %d", orders, names, most)
	}
}

//go:build acme

package router

import (
	"testing"
	"time"

	"paas/router/certs/certstest"
)

// TestACMESecondAuthority: the first one is away, so another one signs. Once the first is back,
// hosts that are new go there, and it is asked for the kind of certificate that was chosen.
func TestACMESecondAuthority(t *testing.T) {
	r := start(t, certstest.NewStore(t), nil)
	second := startPebble(t, portOf(r.HTTPAddr()), portOf(r.HTTPSAddr()))
	set := second.acme
	set.Second.Directory, set.Directory = set.Directory, "https://127.0.0.1:1/dir" // nothing listens there
	set.Profile = "brief"
	r.SetACME(set)
	up := backend(t, "a-1", say("x"))
	r.SetTable(tableOf(1, publicRoute("shop.example.com", up)))
	if leaf := second.issued(t, r, "shop.example.com"); leaf.NotAfter.Sub(leaf.NotBefore) < 80*24*time.Hour {
		t.Errorf("the second authority's certificate lives from %v to %v", leaf.NotBefore, leaf.NotAfter)
	}
	first := startPebbleWith(t, portOf(r.HTTPAddr()), portOf(r.HTTPSAddr()), map[string]any{"profiles": map[string]any{
		"default": map[string]any{"description": "default",
			"validityPeriod": 7776000}, "brief": map[string]any{"description": "short-lived", "validityPeriod": 576000}}})
	set.Directory, set.CA = first.acme.Directory, first.acme.CA+second.acme.CA
	r.SetACME(set)
	r.SetTable(tableOf(2, publicRoute("shop.example.com", up), publicRoute("blog.example.com", up)))
	if leaf := first.issued(t, r, "blog.example.com"); leaf.NotAfter.Sub(leaf.NotBefore) > 7*24*time.Hour {
		t.Errorf("the short-lived certificate lives from %v to %v", leaf.NotBefore, leaf.NotAfter)
	}
	second.issued(t, r, "shop.example.com") // it stays until its renewal
	if first.orders() != 1 || second.orders() != 1 {
		t.Errorf("%d and %d orders, want one each", first.orders(), second.orders())
	}
}

package ipv6

import (
	"strings"
	"testing"
)

func TestAnUplinkNeedsAGlobalAddressAndADefaultRoute(t *testing.T) {
	const route, unreachable, local = "0 00 0 00 fe80 400 1 0 3 eth0\n", "0 00 0 00 0 ffff 1 0 200200 lo\n", "2001 40 0 00 0 100 1 0 1 eth1\n"
	for _, c := range []struct{ addresses, routes, want string }{
		{"fe80 02\n20010db8 02\n", local + route + route + unreachable, "eth0"},
		{"20010db8 02\n", local + unreachable, ""},
		{"fe80 02\nfd00 02\n", route, ""},
		{"", "", ""},
	} {
		if got := strings.Join(uplinks(c.addresses, c.routes), " "); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

package ipv6

import (
	"errors"
	"os"
	"path/filepath"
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

func TestForwardingKeepsWhichInterfacesAcceptAdvertisements(t *testing.T) {
	dir := t.TempDir() + "/"
	values := map[string][2]string{"all/forwarding": {"0", "1"},
		"slaac/forwarding": {"0", "0"}, "slaac/accept_ra": {"1", "2"},
		"static/forwarding": {"0", "0"}, "static/accept_ra": {"0", "0"},
		"router/forwarding": {"1", "1"}, "router/accept_ra": {"1", "1"}}
	for name, v := range values {
		if err := errors.Join(os.MkdirAll(filepath.Dir(dir+name), 0o700), set(dir+name, v[0])); err != nil {
			t.Fatal(err)
		}
	}
	if err := enableForwarding(dir, dir+"mark"); err != nil {
		t.Fatal(err)
	}
	for name, v := range values {
		if got := get(dir + name); got != v[1] {
			t.Errorf("%s is %s, want %s", name, got, v[1])
		}
	}
}

package outgoing

import (
	"context"
	"net/netip"
	"testing"

	"paas/cluster/hostnet"
)

// The test only checks addresses and opens no connection.
func TestTargets(t *testing.T) {
	own := hostnet.Host{Own: []netip.Addr{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("2001:db8::1")},
		Bridges: []netip.Prefix{netip.MustParsePrefix("172.18.0.1/16"), netip.MustParsePrefix("fd00:d::1/64")}}
	ports := []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:7443"), netip.MustParseAddrPort("10.0.0.2:7443"),
		netip.MustParseAddrPort("[2001:db8::3]:7000")}
	for address, want := range map[string]struct{ app, admin bool }{
		"192.0.2.7:443":          {true, true},
		"10.0.0.3:7443":          {true, true},
		"10.0.0.2:443":           {true, true},
		"10.0.0.2:7443":          {false, false}, // another host of the cluster
		"[::ffff:10.0.0.2]:7443": {false, false},
		"[2001:db8::3]:7000":     {false, false},
		"10.0.0.1:443":           {false, true},
		"[::ffff:10.0.0.1]:443":  {false, true},
		"[2001:db8::1]:443":      {false, true},
		"172.18.3.4:8080":        {false, true}, // a container
		"[::ffff:172.18.3.4]:80": {false, true},
		"[fd00:d::2]:8080":       {false, true},
		"172.18.3.4:7443":        {false, true},
		"172.19.0.2:8080":        {true, true},
		"127.0.0.1:3100":         {false, true},
		"[::1]:3100":             {false, true},
		"0.0.0.0:3100":           {false, true},
		"127.0.0.1:7443":         {false, false}, // this server's own port, by each of its names
		"127.0.0.2:7443":         {false, false},
		"0.0.0.0:7443":           {false, false},
		"[::1]:7443":             {false, false},
		"10.0.0.1:7443":          {false, false},
		"[fe80::1%eth0]:443":     {false, false},
		"169.254.1.1:80":         {false, false},
		"224.0.0.1:443":          {false, false},
		"[::ffff:224.0.0.1]:443": {false, false},
		"[ff01::1]:443":          {false, false},
		"100.100.100.200:80":     {false, false},
		"[fd00:ec2::254]:80":     {false, false},
		"[fd00:ec2::253]:80":     {true, true},
		"[fd20:ce::254]:80":      {false, false},
		"[fd00:a9fe:a9fe::1]:80": {false, false},
	} {
		to := netip.MustParseAddrPort(address)
		if app, admin := checkAddress(to, false, own, ports) == nil, checkAddress(to, true, own,
			ports) == nil; app != want.app || admin != want.admin {
			t.Errorf("%s: an app's target may be there: %t, an admin's: %t; want %t, %t", address, app, admin, want.app, want.admin)
		}
	}
}

// The test resolves no name and opens no connection.
func TestEverySpellingOfThisHostIsRefused(t *testing.T) {
	g := Guard{Lookup: func(_ context.Context, host string) ([]netip.Addr, error) {
		outside := netip.MustParseAddr("203.0.113.7")
		return map[string][]netip.Addr{"far.example.com": {outside}, "both.example.com": {outside, netip.IPv6Loopback()}}[host], nil
	}}
	for host, allowed := range map[string]bool{
		"far.example.com": true, "unresolved.example.com": true, "203.0.113.7": true, "1.example.com": true,
		"both.example.com": false, "127.0.0.1": false, "::1": false, "LocalHost.": false, "shop.localhost": false,
		"127.1": false, "2130706433": false, "0x7F000001": false, "0177.0.0.1": false,
	} {
		if err := g.CheckHost(t.Context(), host, 5000); (err == nil) != allowed {
			t.Errorf("%s: got %v", host, err)
		}
	}
}

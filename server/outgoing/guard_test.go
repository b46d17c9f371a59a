package outgoing

import (
	"net/netip"
	"testing"
)

// The test only checks addresses and opens no connection.
func TestTargets(t *testing.T) {
	own := []netip.Addr{netip.MustParseAddr("10.0.0.1"), netip.MustParseAddr("2001:db8::1")}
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

package tcp

import (
	"net/netip"
	"testing"
)

func TestAPublicPortIsClosedByDefault(t *testing.T) {
	for _, c := range []struct {
		allow  []string
		client string
		want   bool
	}{
		{nil, "192.0.2.1", false},
		{[]string{"everybody"}, "192.0.2.1", false},
		{[]string{"0.0.0.0/0"}, "::ffff:192.0.2.1", true},
		{[]string{"0.0.0.0/0"}, "2001:db8::1", false},
		{[]string{"::/0"}, "192.0.2.1", false},
		{[]string{"fe80::/10"}, "fe80::1%eth0", true},
	} {
		if got := ParseAllowlist(c.allow).Contains(netip.MustParseAddr(c.client)); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}

func TestAllowlistsAreNotParsedPerConnection(t *testing.T) {
	b, r := newBench(t, 100), route("127.0.0.0/8", here)
	b.set(r)
	r.Allow[0] = "192.0.2.0/24" // would lock the client out if it were read again
	b.reach("127.0.0.1", "here")
}

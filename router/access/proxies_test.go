package access

import (
	"net/netip"
	"testing"
)

func TestParseProxies(t *testing.T) {
	for _, tt := range []struct {
		words []string
		good  bool
		has   string
	}{
		{[]string{"10.0.0.0/8"}, true, "10.1.2.3"},
		{[]string{"192.0.2.1", "2001:db8::1"}, true, "2001:db8::1"},
		{[]string{"Cloudflare"}, true, "2606:4700::1"},
		{[]string{"fastly"}, true, "151.101.1.1"},
		{[]string{"10.1.2.3/8"}, true, "10.9.9.9"},
		{[]string{"0.0.0.0/0"}, false, ""},
		{[]string{"::/0"}, false, ""},
		{[]string{"acme-cdn"}, false, ""},
		{[]string{""}, false, ""},
		{[]string{"fe80::1%eth0"}, false, ""},
		{nil, true, ""},
	} {
		p, err := ParseProxies(tt.words)
		if (err == nil) != tt.good || tt.has != "" && !p.Trusts(netip.MustParseAddr(tt.has)) ||
			p.Trusts(netip.MustParseAddr("203.0.113.1")) {
			t.Errorf("%q: %v, %v", tt.words, p, err)
		}
	}
}

func TestClientAddressIsTheFirstFromTheRightThatIsNoProxy(t *testing.T) {
	p, err := ParseProxies([]string{"10.0.0.0/8", "2001:db8::/32"})
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		peer      string
		forwarded []string
		want      string
	}{
		{"203.0.113.9", []string{"6.6.6.6"}, "203.0.113.9"},
		{"10.0.0.1", nil, "10.0.0.1"},
		{"10.0.0.1", []string{"198.51.100.7"}, "198.51.100.7"},
		{"10.0.0.1", []string{"6.6.6.6, 198.51.100.7"}, "198.51.100.7"},
		{"10.0.0.1", []string{"6.6.6.6, 198.51.100.7 ,10.0.0.2"}, "198.51.100.7"},
		{"10.0.0.1", []string{"6.6.6.6,198.51.100.7", "2001:db8::5, 10.0.0.2"}, "198.51.100.7"},
		{"10.0.0.1", []string{"10.0.0.3"}, "10.0.0.3"},
		{"10.0.0.1", []string{"198.51.100.7:4711"}, "198.51.100.7"},
		{"10.0.0.1", []string{"[2001:470::9]:4711"}, "2001:470::9"},
		{"10.0.0.1", []string{"::ffff:198.51.100.7"}, "198.51.100.7"},
		{"10.0.0.1", []string{"6.6.6.6, unknown"}, "10.0.0.1"},
		{"10.0.0.1", []string{"6.6.6.6,"}, "10.0.0.1"},
	} {
		if got := p.ClientAddr(netip.MustParseAddr(tt.peer), tt.forwarded); got.String() != tt.want {
			t.Errorf("%s %q: %s, want %s", tt.peer, tt.forwarded, got, tt.want)
		}
	}
}

// No X-Forwarded-For prefix that a client forges changes its address.
func FuzzForgedForwarding(f *testing.F) {
	for _, s := range []string{"", "6.6.6.6", "10.0.0.9, ", ",,", "[::1]:1", "unknown"} {
		f.Add(s)
	}
	p, err := ParseProxies([]string{"10.0.0.0/8"})
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, forged string) {
		for _, forwarded := range [][]string{{forged + ", 198.51.100.7"}, {forged, "198.51.100.7, 10.0.0.2"}} {
			if got := p.ClientAddr(netip.MustParseAddr("10.0.0.1"), forwarded); got.String() != "198.51.100.7" {
				t.Errorf("%q: %s", forwarded, got)
			}
		}
	})
}

package access

import (
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/pires/go-proxyproto"

	"paas/cluster/setting"
)

// Proxies are the address ranges of load balancers and CDNs in front of the router. Forwarding headers from any other
// address are discarded.
type Proxies []netip.Prefix

// ParseProxies parses addresses, CIDR prefixes and names of published ranges.
func ParseProxies(words []string) (Proxies, error) { return setting.ParseProxies(words) }

// Trusts reports whether a is the address of a trusted proxy.
func (p Proxies) Trusts(a netip.Addr) bool {
	return slices.ContainsFunc(p, func(known netip.Prefix) bool { return known.Contains(a) })
}

// ClientAddr returns the first untrusted address, starting at peer and walking X-Forwarded-For from right to left.
// Entries further left may be forged.
func (p Proxies) ClientAddr(peer netip.Addr, forwarded []string) netip.Addr {
	for _, line := range slices.Backward(forwarded) {
		for line != "" && p.Trusts(peer) {
			at := strings.LastIndexByte(line, ',')
			next, ok := ParseAddr(line[at+1:])
			if !ok {
				return peer
			}
			peer, line = next, line[:max(at, 0)]
		}
	}
	return peer
}

// ParseAddr parses an IP address with an optional port.
func ParseAddr(s string) (netip.Addr, bool) {
	s = strings.Trim(s, " \t")
	if ap, err := netip.ParseAddrPort(s); err == nil {
		return plainAddr(ap.Addr()), true
	}
	a, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimPrefix(s, "["), "]"))
	return plainAddr(a), err == nil
}

// plainAddr removes the zone, which is meaningless on other hosts, and unmaps IPv4 addresses.
func plainAddr(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") }

// ProxyListener wraps l so that it accepts the PROXY protocol, versions 1 and 2, from the proxies that are trusted when
// they connect. Other connections are returned unwrapped.
func ProxyListener(l net.Listener, trusted func() Proxies, headerTimeout time.Duration) net.Listener {
	policy := func(o proxyproto.ConnPolicyOptions) (proxyproto.Policy, error) {
		if p := trusted(); len(p) > 0 {
			if a, ok := ParseAddr(o.Upstream.String()); ok && p.Trusts(a) {
				return proxyproto.USE, nil
			}
		}
		return proxyproto.SKIP, nil
	}
	return &proxyproto.Listener{Listener: l, ReadHeaderTimeout: headerTimeout, ConnPolicy: policy}
}

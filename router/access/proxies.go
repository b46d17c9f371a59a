package access

import (
	_ "embed"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/pires/go-proxyproto"

	"paas/cluster"
)

// Proxies are the address ranges of load balancers and CDNs in front of the router. Forwarding headers from any other
// address are discarded.
type Proxies []netip.Prefix

// published are the ranges that operators of large networks publish, a line each:
// name and prefix. See its comments for sources and dates.
//
//go:embed proxies.txt
var published string

// ParseProxies parses addresses, CIDR prefixes and names of published ranges.
func ParseProxies(words []string) (Proxies, error) {
	var all Proxies
	ranges, names := publishedRanges()
	for _, word := range words {
		if known := ranges[strings.ToLower(word)]; known != nil {
			all = append(all, known...)
			continue
		}
		prefix, err := netip.ParsePrefix(word)
		if addr, err2 := netip.ParseAddr(word); err2 == nil && addr.Zone() == "" {
			prefix, err = netip.PrefixFrom(addr, addr.BitLen()), nil
		}
		if err != nil {
			return nil, cluster.Invalid("trust-proxy", "invalid proxy %q", word).
				Because("it must be an IP address, a CIDR range, or one of %s", strings.Join(names, ", ")).
				WithHint("write it as --trust-proxy 192.0.2.10, --trust-proxy 10.0.0.0/8 or --trust-proxy " + names[0])
		}
		if prefix.Bits() == 0 {
			return nil, cluster.Invalid("trust-proxy", "%s matches every address", word).
				Because("any client could then spoof its IP address").WithHint("list only the addresses of your proxies")
		}
		all = append(all, netip.PrefixFrom(prefix.Addr().Unmap(), prefix.Bits()).Masked())
	}
	return all, nil
}

func publishedRanges() (ranges map[string]Proxies, names []string) {
	ranges = map[string]Proxies{}
	for line := range strings.Lines(published) {
		name, prefix, ok := strings.Cut(strings.TrimSpace(line), " ")
		if !ok || name == "#" {
			continue
		}
		if ranges[name] == nil {
			names = append(names, name)
		}
		ranges[name] = append(ranges[name], netip.MustParsePrefix(prefix))
	}
	return ranges, names
}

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

// Listener wraps l so that it accepts the PROXY protocol, versions 1 and 2, from trusted proxies.
func (p Proxies) Listener(l net.Listener, headerTimeout time.Duration) net.Listener {
	if len(p) == 0 {
		return l
	}
	policy := func(o proxyproto.ConnPolicyOptions) (proxyproto.Policy, error) {
		if a, ok := ParseAddr(o.Upstream.String()); ok && p.Trusts(a) {
			return proxyproto.USE, nil
		}
		return proxyproto.SKIP, nil
	}
	return &proxyproto.Listener{Listener: l, ReadHeaderTimeout: headerTimeout, ConnPolicy: policy}
}

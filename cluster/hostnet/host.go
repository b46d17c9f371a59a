package hostnet

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"paas/cluster"
)

// Host has the addresses that only this host can reach, or that trust it.
type Host struct {
	Own []netip.Addr
	// Bridges are the container networks. Those of other nodes are not routed to this host.
	Bridges []netip.Prefix
}

// bridgeRE matches the interfaces of a cluster's network, of Docker's default network, in which builds run, and of
// Docker's other networks, which an operator can choose for builds.
var bridgeRE = cluster.Pattern(`^(p-[0-9a-z]{1,13}|docker[0-9]+|br-[0-9a-f]{12})$`)

// IsBridge reports whether an interface with a name leads to containers.
func IsBridge(name string) bool { return bridgeRE().MatchString(name) }

// Read returns the current addresses.
func Read() (h Host, err error) {
	own, err := net.InterfaceAddrs()
	if err != nil {
		return h, fmt.Errorf("list this host's addresses: %w", err)
	}
	for _, p := range prefixes(own) {
		h.Own = append(h.Own, p.Addr())
	}
	interfaces, err := net.Interfaces()
	if err != nil {
		return h, fmt.Errorf("list this host's interfaces: %w", err)
	}
	for _, i := range interfaces {
		if !IsBridge(i.Name) {
			continue
		}
		addresses, err := i.Addrs()
		if err != nil {
			return h, fmt.Errorf("list the addresses of %s: %w", i.Name, err)
		}
		h.Bridges = append(h.Bridges, prefixes(addresses)...)
	}
	return h, nil
}

func prefixes(addresses []net.Addr) (all []netip.Prefix) {
	for _, a := range addresses {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			all = append(all, p)
		}
	}
	return all
}

// IsSelf reports whether a connection to ip ends at this host. ip must have no IPv4 mapping or zone.
func (h Host) IsSelf(ip netip.Addr) bool {
	return ip.IsLoopback() || ip.IsUnspecified() || slices.Contains(h.Own, ip)
}

// IsContainer reports whether a connection to ip ends at a container of this host. ip is as for IsSelf.
func (h Host) IsContainer(ip netip.Addr) bool {
	return !h.IsSelf(ip) && slices.ContainsFunc(h.Bridges, func(p netip.Prefix) bool { return p.Contains(ip) })
}

// IsPublic reports whether the internet can route to ip. That excludes the range of carrier-grade NAT, which VPNs such
// as Tailscale use too.
func IsPublic(ip netip.Addr) bool {
	return ip.IsGlobalUnicast() && !ip.IsPrivate() && !netip.MustParsePrefix("100.64.0.0/10").Contains(ip.Unmap())
}

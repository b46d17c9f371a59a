package outgoing

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"paas/cluster"
)

// keepAlive is the interval between TCP keep-alive probes.
const keepAlive = 15 * time.Second

// Guard blocks connections to addresses that must not be targets.
type Guard struct {
	// Inside allows connections to this host's own addresses.
	Inside bool
	// Ports returns the addresses on which the nodes listen for each other. It may be nil. They are always blocked,
	// because a request would arrive there as if from a server.
	Ports func() []netip.AddrPort
}

// Dialer returns a dialer with the given timeout that connects only to addresses that g allows.
func (g Guard) Dialer(timeout time.Duration) *net.Dialer {
	return &net.Dialer{Timeout: timeout, KeepAlive: keepAlive,
		ControlContext: func(_ context.Context, _, address string, _ syscall.RawConn) error { return g.check(address) }}
}

// check returns an error if g blocks address, which is an ip:port.
func (g Guard) check(address string) error {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return fmt.Errorf("read address to connect to: %w", err)
	}
	all, err := net.InterfaceAddrs()
	if err != nil {
		return fmt.Errorf("list this host's addresses: %w", err)
	}
	var own []netip.Addr
	for _, a := range all {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			own = append(own, canonical(p.Addr()))
		}
	}
	var ports []netip.AddrPort
	if g.Ports != nil {
		ports = g.Ports()
	}
	return checkAddress(to, g.Inside, own, ports)
}

// checkAddress returns an error if connections to an address are forbidden. own lists this host's addresses, and ports
// the cluster's listeners.
func checkAddress(to netip.AddrPort, inside bool, own []netip.Addr, ports []netip.AddrPort) error {
	ip := canonical(to.Addr())
	no := func(why string) error {
		return fmt.Errorf("%s is not an allowed destination: %s", netip.AddrPortFrom(ip, to.Port()), why)
	}
	here := func(a netip.Addr) bool { return a.IsLoopback() || a.IsUnspecified() || slices.Contains(own, a) }
	switch {
	case ip.IsLinkLocalUnicast() || ip.IsMulticast() || cluster.ServesMetadata(ip):
		return no("such addresses are reserved for the network or the cloud provider")
	case here(ip) && !inside:
		return no("it is the server itself, which only destinations added by an owner may reach")
	}
	for _, p := range ports {
		if a := canonical(p.Addr()); p.Port() == to.Port() && (a == ip || here(a) && here(ip)) {
			return no("it is used for traffic between the cluster's nodes")
		}
	}
	return nil
}

// canonical returns a without its IPv4 mapping and zone.
func canonical(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") }

package outgoing

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"time"

	"paas/cluster"
	"paas/cluster/hostnet"
)

// keepAlive is the interval between TCP keep-alive probes.
const keepAlive = 15 * time.Second

// lookupTimeout limits the DNS lookup of CheckHost.
const lookupTimeout = 2 * time.Second

// Guard blocks connections to addresses that must not be targets.
type Guard struct {
	// Inside allows connections to this host's own addresses, and to its containers.
	Inside bool
	// Ports returns the addresses on which the nodes listen for each other. It may be nil. They are always blocked,
	// because a request would arrive there as if from a server.
	Ports func() []netip.AddrPort
	// Lookup resolves a name for CheckHost; nil means the system's resolver.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	// Dial replaces the network of a Transport in tests. It gets only the IP addresses that the guard allows.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Dialer returns a dialer with the given timeout that connects only to addresses that g allows.
func (g Guard) Dialer(timeout time.Duration) *net.Dialer {
	return &net.Dialer{Timeout: timeout, KeepAlive: keepAlive,
		ControlContext: func(_ context.Context, _, address string, _ syscall.RawConn) error { return g.check(address) }}
}

// CheckHost returns an error if g blocks one of the ports at an address of host. It is for connections that another
// program makes, such as a proxy or Docker. That program resolves the name again, so use Dialer where possible. Names
// that this host cannot resolve are allowed, because they are common behind a proxy.
func (g Guard) CheckHost(ctx context.Context, host string, ports ...uint16) error {
	addresses, err := g.resolve(ctx, host)
	if err != nil {
		return err
	}
	for _, ip := range addresses {
		for _, port := range ports {
			if err := g.check(netip.AddrPortFrom(ip, port).String()); err != nil {
				return err
			}
		}
	}
	return nil
}

// CheckLiteral returns an error if g blocks the host of u without a lookup, because it is an address or localhost. It lets a
// form refuse a destination that could never work.
func (g Guard) CheckLiteral(ctx context.Context, u *url.URL) error {
	port, _ := strconv.ParseUint(u.Port(), 10, 16) // the cluster's own ports are not the default of any scheme
	g.Lookup = func(context.Context, string) ([]netip.Addr, error) { return nil, nil }
	return g.CheckHost(ctx, u.Hostname(), uint16(port))
}

// numericRE matches names that the C library reads as IPv4 addresses, although Go does not: 127.1, 0x7f000001.
var numericRE = cluster.Pattern(`(^|\.)([0-9]+|0x[0-9a-f]*)$`)

// resolve returns the addresses that another program may find for host.
func (g Guard) resolve(ctx context.Context, host string) (all []netip.Addr, _ error) {
	name := strings.ToLower(strings.TrimSuffix(host, "."))
	switch ip, err := netip.ParseAddr(name); {
	case err == nil:
		return []netip.Addr{ip}, nil
	case strings.HasSuffix("."+name, ".localhost"):
		return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1})}, nil
	case numericRE().MatchString(name):
		return nil, fmt.Errorf("%s is not an allowed destination: an IPv4 address must have 4 decimal parts", host)
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	if g.Lookup != nil {
		all, _ = g.Lookup(ctx, host)
	} else {
		all, _ = net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	}
	return all, nil
}

// check returns an error if g blocks address, which is an ip:port.
func (g Guard) check(address string) error {
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return fmt.Errorf("read address to connect to: %w", err)
	}
	host, err := hostnet.Read()
	if err != nil {
		return err
	}
	var ports []netip.AddrPort
	if g.Ports != nil {
		ports = g.Ports()
	}
	return checkAddress(to, g.Inside, host, ports)
}

// checkAddress returns an error if connections to an address are forbidden. ports are the cluster's listeners.
func checkAddress(to netip.AddrPort, inside bool, host hostnet.Host, ports []netip.AddrPort) error {
	ip := canonical(to.Addr())
	no := func(why string) error {
		return fmt.Errorf("%s is not an allowed destination: %s", netip.AddrPortFrom(ip, to.Port()), why)
	}
	switch {
	case ip.IsLinkLocalUnicast() || ip.IsMulticast() || cluster.ServesMetadata(ip):
		return no("such addresses are reserved for the network or the cloud provider")
	case host.IsSelf(ip) && !inside:
		return no("it is the server itself, which only destinations added by an owner may reach")
	case host.IsContainer(ip) && !inside:
		return no("it is in a container network, which only destinations added by an owner may reach")
	}
	for _, p := range ports {
		if a := canonical(p.Addr()); p.Port() == to.Port() && (a == ip || host.IsSelf(a) && host.IsSelf(ip)) {
			return no("it is used for traffic between the cluster's nodes")
		}
	}
	return nil
}

// canonical returns a without its IPv4 mapping and zone.
func canonical(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") }

package agent

import (
	"context"
	"crypto/tls"
	"net/netip"

	"paas/agent/carrier"
	"paas/agent/engine"
	"paas/agent/gateway"
	"paas/agent/tunnel"
	"paas/api/mesh"
	"paas/cluster"
	"paas/router/udp"
)

// newGateway returns the gateway, wired to the agent. The gateway calls none of the functions before Run.
func (a *Agent) newGateway() *gateway.Gateway {
	a.carrier = carrier.NewClient(a.config.Carrier)
	return gateway.New(gateway.Config{
		Node: a.config.Node().ID, Zone: a.config.Zone, Network: a.docker, Healthy: a.healthy,
		Call: func(ctx context.Context, id cluster.NodeID, call gateway.Call) (*tls.Conn, error) {
			return a.tunnelDialer.Link(ctx, id, call)
		},
		CallUDP: func(ctx context.Context, id cluster.NodeID, call gateway.Call) (udp.Conn, error) {
			return a.tunnelDialer.LinkUDP(ctx, id, call)
		},
		Redirect:    func(tcp, udp uint16) error { return a.wall.RedirectLinks(tcp, udp) },
		Shortcut:    func(all []engine.Shortcut) error { return a.wall.SetShortcuts(all) },
		Container:   func(id cluster.AllocationID) string { seen, _ := a.board.Get(id); return seen.Observation.ContainerID },
		Assignments: func() []mesh.Assignment { return a.reconciler.Assignments() },
		Resolvers:   gateway.HostResolvers, Carry: a.carrier.Carry, Cut: a.carrier.Cut,
		MaxConnsPerApp: tunnel.MaxOpenFor(hostMemory()), Logger: a.log,
	})
}

// healthy returns the address of a replica on this node, and whether it is healthy and confirmed to run there.
func (a *Agent) healthy(ctx context.Context, id cluster.AllocationID) (netip.AddrPort, bool) {
	seen, _ := a.board.Get(id)
	if seen.Observation.State != cluster.AllocationHealthy {
		return netip.AddrPort{}, false
	}
	address, err := netip.ParseAddrPort(seen.Observation.Address)
	if err != nil { // its process has no port
		ip, ok := a.origins.Locate(ctx, id)
		return netip.AddrPortFrom(ip, 0), ok
	}
	return address, a.origins.Confirm(ctx, cluster.Upstream{Allocation: id, Address: seen.Observation.Address}) == nil
}

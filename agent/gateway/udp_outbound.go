package gateway

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"

	"paas/agent/conntrack"
	"paas/api/mesh"
	"paas/cluster"
	"paas/router/udp"
)

// serveDatagrams serves DNS and links over UDP until the port is closed. It closes tracked.
func (g *Gateway) serveDatagrams(ctx context.Context, p ports, tracked *conntrack.Client, work *sync.WaitGroup) {
	defer tracked.Close()
	flows := udp.NewTable[[2]netip.AddrPort](g.config.MaxConnsPerApp)
	defer flows.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// A client that keeps sending would be redirected to the port of an earlier gateway for ever.
	if err := tracked.Forget(p.network, cluster.LinkNetwork()); err != nil {
		g.config.Logger.Warn("links may not carry UDP; load the kernel module nf_conntrack_netlink", "err", err)
	}
	datagram, local := make([]byte, udp.MaxDatagramBytes), p.udp.LocalAddr().(*net.UDPAddr).AddrPort()
	for {
		n, client, err := p.udp.ReadFromUDPAddrPort(datagram)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil || !p.network.Contains(client.Addr()) {
			continue
		}
		switch to, err := tracked.Destination(client, local); {
		case err != nil, to.Addr() == cluster.LinkResolver(): // names must resolve without the kernel module too
			g.serveDNSPacket(ctx, p.udp, client, datagram[:n], work)
		case cluster.LinkNetwork().Contains(to.Addr()):
			flows.Send(ctx, [2]netip.AddrPort{client, to}, datagram[:n], func() udp.Path {
				return udp.Path{Owner: client.Addr().String(),
					Dial: func(ctx context.Context) (udp.Conn, error) { return g.dialLink(ctx, client.Addr(), to) },
					Reply: func(reply []byte) error {
						_, _ = p.udp.WriteToUDPAddrPort(reply, client) // a lost datagram does not end a flow
						return nil
					}}
			})
		}
	}
}

// linkAt returns the assignment of a container, and its link with an address.
func (g *Gateway) linkAt(container occupant, to netip.Addr) (mesh.Assignment, mesh.Link, bool) {
	caller := g.assignmentOf(container.id, container.allocation)
	if i := slices.IndexFunc(caller.Links, func(l mesh.Link) bool { return l.Address() == to }); i >= 0 {
		return caller, caller.Links[i], true
	}
	return caller, mesh.Link{}, false
}

// dialLink connects a container's flow to the nearest healthy replica of the linked app.
func (g *Gateway) dialLink(ctx context.Context, from netip.Addr, to netip.AddrPort) (udp.Conn, error) {
	container := g.occupantOf(from)
	caller, link, ok := g.linkAt(container, to.Addr())
	if !ok {
		return nil, errNoLink
	}
	g.activity.use(link)
	call := newCall(&caller, link, to.Port())
	for _, host := range g.nearestFirst(link.Hosts) {
		conn, err := g.dialHost(ctx, host.Node, call)
		if err != nil {
			g.config.Logger.Debug("link flow reached no replica", "app", string(link.To), "node", string(host.Node), "err", err)
			continue
		}
		current := func() (mesh.Link, bool) {
			_, now, ok := g.linkAt(container, to.Addr())
			return now, ok && now.To == link.To && now.ToID == link.ToID
		}
		linked := cached(func() bool { _, ok := current(); return ok })
		conn = guardedConn{conn, func() bool { return g.occupantOf(from) == container && linked() }}
		return udp.While(conn, cached(func() bool {
			now, _ := current()
			g.activity.use(now)
			return slices.Contains(now.Hosts, host)
		})), nil
	}
	return nil, udp.ErrNoReplica
}

func (g *Gateway) dialHost(ctx context.Context, host cluster.NodeID, call Call) (udp.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, hostTime)
	defer cancel()
	if host == g.config.Node {
		return g.ConnectUDP(ctx, call)
	}
	return g.config.CallUDP(ctx, host, call)
}

package udp

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"time"

	"paas/cluster"
	"paas/router/tcp"
)

// nodeTime limits the attempt with one node.
const nodeTime = 2 * time.Second

// client identifies a flow of a public port.
type client struct {
	socket       *net.UDPConn
	remote       netip.AddrPort
	local        netip.Addr
	app          cluster.AppName
	port, target int
}

// serve forwards the datagrams of a socket until it is closed, and then ends their flows.
func (p *Proxy) serve(socket *net.UDPConn, port int) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	datagram, control := make([]byte, MaxDatagramBytes), make([]byte, 64)
	for {
		n, controlBytes, _, remote, err := socket.ReadMsgUDPAddrPort(datagram, control)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if r := p.admit(port, remote.Addr()); err == nil && r != nil {
			c := client{socket, remote, destinationIn(control[:controlBytes]), r.App, port, r.Target}
			p.flows.Send(ctx, c, datagram[:n], func() Path { return p.pathOf(c) })
		}
	}
}

// admit returns the route of a port and records its use, or returns nil if the address is not allowed.
func (p *Proxy) admit(port int, from netip.Addr) *portRoute {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.routes[port]
	if r == nil || !r.allowed.Contains(from) {
		return nil
	}
	if r.Sleeps {
		p.called[r.App] = true
	}
	return r
}

// routeOf returns the current route of a flow, or nil if the routes no longer allow it.
func (p *Proxy) routeOf(c client) *portRoute {
	if r := p.admit(c.port, c.remote.Addr()); r != nil && r.App == c.app && r.Target == c.target {
		return r
	}
	return nil
}

func (p *Proxy) pathOf(c client) Path {
	source := sentFrom(c.local)
	return Path{Owner: string(c.app),
		Dial: func(ctx context.Context) (Conn, error) { return p.connect(ctx, c) },
		Reply: func(datagram []byte) error {
			if p.routeOf(c) == nil {
				return ErrStale
			}
			_, _, _ = c.socket.WriteMsgUDPAddrPort(datagram, source, c.remote) // a lost datagram does not end a flow
			return nil
		}}
}

// connect returns a Conn to the nearest healthy replica. It fails once its node leaves the route, or goes down.
func (p *Proxy) connect(ctx context.Context, c client) (Conn, error) {
	route := p.routeOf(c)
	if route == nil || p.config.Dial == nil {
		return nil, ErrStale
	}
	self := cluster.PortNode{ID: p.config.Node, Zone: p.config.Zone}
	for _, node := range tcp.NearestFirst(self, route.Nodes, func(n cluster.PortNode) cluster.PortNode { return n }) {
		attempt, cancel := context.WithTimeout(ctx, nodeTime)
		conn, err := p.config.Dial(attempt, node.ID, c.app, c.target)
		cancel()
		if err == nil {
			return While(conn, func() bool {
				now := p.routeOf(c)
				return now != nil && slices.Contains(now.Nodes, node)
			}), nil
		}
		p.config.Logger.Debug("public UDP port reached no replica", "app", string(c.app), "node", string(node.ID), "err", err)
	}
	return nil, ErrNoReplica
}

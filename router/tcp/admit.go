package tcp

import (
	"context"
	"net"
	"net/netip"
	"slices"

	"paas/cluster"
)

// connection is an admitted client.
type connection struct {
	port, target int
	app          cluster.AppName
	client       netip.Addr
	node         cluster.NodeID // "" until it is connected; guarded by Proxy.mu
	cancel       context.CancelFunc
}

// quota identifies a count of connections: those of an app from a network, or from all if that is the zero Prefix.
type quota struct {
	app     cluster.AppName
	network netip.Prefix
}

// quotas returns the two counts that include c. An IPv6 client usually has a whole /64.
func (c *connection) quotas() (app, client quota) {
	network, _ := c.client.Prefix(min(64, c.client.BitLen())) // the length is in range
	return quota{app: c.app}, quota{c.app, network}
}

// accept serves a client in a goroutine, or resets it.
func (p *Proxy) accept(port int, client net.Conn) {
	from, _ := netip.ParseAddrPort(client.RemoteAddr().String()) // no range contains the zero address
	ctx, cancel := context.WithCancel(context.Background())      // update cancels it
	c := &connection{port: port, client: from.Addr().Unmap(), cancel: cancel}
	if !p.enter(c) {
		cancel()
		p.config.Logger.Debug("connection to a public port refused", "port", port, "remote", from.String())
		reset(client)
		return
	}
	p.work.Go(func() {
		defer p.leave(c)
		replica, err := p.connect(ctx, c)
		if err != nil {
			p.config.Logger.Debug("public port reached no replica", "app", string(c.app), "port", port, "err", err)
			reset(client)
			return
		}
		relay(ctx, client, replica)
	})
}

// enter registers c, unless its address is not allowed or a limit is reached.
func (p *Proxy) enter(c *connection) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	route := p.routes[c.port]
	c.app, c.target = route.App, route.Target
	app, client := c.quotas()
	if !p.allows(c) || p.counts[app] >= p.config.MaxConns || p.counts[client] >= max(1, p.config.MaxConns/4) {
		return false
	}
	p.conns[c] = struct{}{}
	p.counts[app]++
	p.counts[client]++
	if route.Sleeps {
		p.called[c.app] = true
	}
	return true
}

func (p *Proxy) leave(c *connection) {
	c.cancel()
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.conns, c)
	app, client := c.quotas()
	for _, q := range []quota{app, client} {
		if p.counts[q]--; p.counts[q] == 0 {
			delete(p.counts, q)
		}
	}
}

// allows reports whether c may be open under the current routes. After a failover, clients of the former primary
// would wait for a node that may be dead. p.mu must be held.
func (p *Proxy) allows(c *connection) bool {
	r, ok := p.routes[c.port]
	stale := r.Database && c.node != "" && len(r.Nodes) > 0 &&
		!slices.ContainsFunc(r.Nodes, func(n cluster.PortNode) bool { return n.ID == c.node })
	return ok && p.running && r.App == c.app && r.Target == c.target && !stale && r.Admits(c.client)
}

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

// quota identifies the connections of one client to an app.
type quota struct {
	app     cluster.AppName
	network netip.Prefix
}

// quota returns the count that includes c. An IPv6 client usually has a whole /64.
func (c *connection) quota() quota {
	network, _ := c.client.Prefix(min(64, c.client.BitLen())) // the length is in range
	return quota{c.app, network}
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
	if !p.allows(c) || p.counts[c.quota()] >= max(1, p.config.MaxConns/8) || !p.limiter.Acquire(c.app) {
		return false
	}
	p.conns[c] = struct{}{}
	p.counts[c.quota()]++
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
	p.limiter.Release(c.app)
	q := c.quota()
	p.counts[q]--
	if p.counts[q] == 0 {
		delete(p.counts, q)
	}
}

// allows reports whether c may be open under the current routes. After a failover, clients of the former primary
// would wait for a node that may be dead. p.mu must be held.
func (p *Proxy) allows(c *connection) bool {
	r, ok := p.routes[c.port]
	stale := r.Database && c.node != "" && len(r.Nodes) > 0 &&
		!slices.ContainsFunc(r.Nodes, func(n cluster.PortNode) bool { return n.ID == c.node })
	return ok && p.running && r.App == c.app && r.Target == c.target && !stale && r.allowed.Contains(c.client)
}

// Allowlist is a parsed PublicPort.Allow. An empty one admits no client.
type Allowlist []netip.Prefix

// ParseAllowlist parses CIDR ranges, and skips invalid ones.
func ParseAllowlist(ranges []string) (list Allowlist) {
	for _, text := range ranges {
		if p, err := netip.ParsePrefix(text); err == nil { // the store has validated them
			list = append(list, p)
		}
	}
	return list
}

// Contains reports whether a client is allowed.
func (l Allowlist) Contains(client netip.Addr) bool {
	client = client.Unmap().WithZone("")
	return slices.ContainsFunc(l, func(p netip.Prefix) bool { return p.Contains(client) })
}

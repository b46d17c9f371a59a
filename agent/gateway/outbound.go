package gateway

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"paas/agent/carrier"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/router/tcp"
)

const (
	// waitTime limits how long a connection waits for a healthy replica, as while a database restarts.
	waitTime = 10 * time.Second
	// hostTime limits the attempt with one host.
	hostTime = 2 * time.Second
	// roundPause is the delay between two rounds over all hosts.
	roundPause = 200 * time.Millisecond
)

var errNoLink = errors.New("the container has no such link")

// forward connects a container's connection to the nearest healthy replica of the linked app.
func (g *Gateway) forward(ctx context.Context, conn *net.TCPConn, from netip.Addr, to netip.AddrPort) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	deadline := time.Now().Add(wakeTime)
	timeout := time.AfterFunc(waitTime, cancel)
	defer timeout.Stop()
	for last := errors.New("the linked app has no replica"); ; {
		caller, err := g.caller(ctx, from)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(caller.Links, func(l mesh.Link) bool { return l.Address() == to.Addr() })
		if i < 0 {
			return errNoLink
		}
		if g.isLocalService(caller.Links[i]) {
			g.renewShortcuts(ctx) // for the container's next connections
		}
		if link := caller.Links[i]; link.Sleeps {
			g.activity.call(link.To, conn)
			timeout.Reset(time.Until(deadline))
		}
		call := newCall(&caller, caller.Links[i], to.Port())
		for _, host := range g.nearestFirst(caller.Links[i].Hosts) {
			if last = g.join(ctx, conn, host, call); last == nil {
				g.outages.succeeded(linkKey{call.From, call.To})
				return nil
			}
		}
		_ = wait.Sleep(ctx, roundPause)
		if ctx.Err() != nil {
			g.outages.failed(linkKey{call.From, call.To}, time.Now())
			return last
		}
	}
}

// nearestFirst sorts hosts: this host, then its zone, then the rest. Ties are shuffled.
func (g *Gateway) nearestFirst(hosts []mesh.LinkHost) []mesh.LinkHost {
	return tcp.NearestFirst(cluster.PortNode{ID: g.config.Node, Zone: g.config.Zone}, hosts,
		func(h mesh.LinkHost) cluster.PortNode { return cluster.PortNode{ID: h.Node, Zone: h.Zone} })
}

// join hands conn to the carrier, together with a connection to a replica on host.
func (g *Gateway) join(ctx context.Context, conn *net.TCPConn, host mesh.LinkHost, call Call) error {
	ctx, cancel := context.WithTimeout(ctx, hostTime)
	defer cancel()
	order := carrier.Order{App: string(call.From), MaxConns: g.config.MaxConnsPerApp, Route: route(call.To, host.Node)}
	if host.Node == g.config.Node {
		replica, err := g.Connect(ctx, call)
		if err != nil {
			return err
		}
		defer replica.Close()
		order.Fenced = g.isFenced(call)
		return g.config.Carry(order, conn, replica)
	}
	tunnel, err := g.config.Call(ctx, host.Node, call)
	if err != nil {
		return err
	}
	return g.carryOver(tunnel, order, conn)
}

// destinationOf returns the address that a connection was made to before the firewall redirected it.
func destinationOf(conn *net.TCPConn) (netip.AddrPort, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return netip.AddrPort{}, err
	}
	var option *unix.IPv6Mreq // serves as 16 bytes for a sockaddr_in
	closed := raw.Control(func(fd uintptr) {
		option, err = unix.GetsockoptIPv6Mreq(int(fd), unix.IPPROTO_IP, unix.SO_ORIGINAL_DST)
	})
	if err := errors.Join(closed, err); err != nil {
		return netip.AddrPort{}, fmt.Errorf("read a connection's destination: %w", err)
	}
	address := option.Multiaddr
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte(address[4:8])), binary.BigEndian.Uint16(address[2:4])), nil
}

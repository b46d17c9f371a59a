package gateway

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"paas/agent/carrier"
	"paas/agent/conntrack"
	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
	"paas/internal/wait"
	"paas/router/udp"
)

// Config configures a Gateway.
type Config struct {
	Node cluster.NodeID
	Zone string
	// Network is the Docker network of the cluster's containers.
	Network Network
	// Redirect makes the firewall send packets for cluster.LinkNetwork to these ports of the host.
	Redirect func(tcp, udp uint16) error
	// Shortcut replaces the firewall rules that take containers straight to their databases on this host, past the gateway.
	// Other apps, and databases with a standby, get none.
	Shortcut func([]engine.Shortcut) error
	// Container returns the container of a replica of this host; "" if it has none.
	Container func(cluster.AllocationID) string
	// Assignments returns the host's assignments. They are immutable: a change returns a new slice.
	Assignments func() []mesh.Assignment
	// Healthy returns the address of a replica on this host, and whether the replica is healthy. The port is 0
	// if its process has none.
	Healthy func(context.Context, cluster.AllocationID) (netip.AddrPort, bool)
	// Call requests a connection from another host's gateway, which handles it with Connect and Accept.
	Call func(context.Context, cluster.NodeID, Call) (*tls.Conn, error)
	// CallUDP requests a flow from another host's gateway, which handles it with ConnectUDP.
	CallUDP func(context.Context, cluster.NodeID, Call) (udp.Conn, error)
	// Resolvers returns the host's name servers.
	Resolvers func() []netip.AddrPort
	// Carry hands both sockets to the carrier, which copies between them.
	Carry func(o carrier.Order, container, other *net.TCPConn) error
	// Cut resets the carried connections of a route.
	Cut func(route string)
	// MaxConnsPerApp limits the open connections of one app on this host, and the UDP flows of all containers.
	MaxConnsPerApp int
	Logger         *slog.Logger
}

// Network describes the network of the cluster's containers.
type Network interface {
	// HostPrefix returns the host's address in the network, with the prefix length. It creates the network if
	// necessary.
	HostPrefix(ctx context.Context) (netip.Prefix, error)
	// Addresses returns the addresses of all containers, by their IDs.
	Addresses(ctx context.Context) (map[string]netip.Addr, error)
	// At returns the container that has an address now.
	At(ctx context.Context, address netip.Addr) (engine.Container, error)
}

// Gateway is the gateway of one host. It is safe for concurrent use.
type Gateway struct {
	config    Config
	callers   callers
	aliases   aliasIndex
	shortcuts shortcuts
	outages   outages
	activity  activity
	opens     chan chan<- error // asks Run to listen
	started   chan struct{}     // asks Run for shortcuts now, because a connection that begins before its shortcut never uses it
	busy      carrier.Counts[flow]
}

// New returns a Gateway. It starts nothing.
func New(c Config) *Gateway {
	return &Gateway{config: c, opens: make(chan chan<- error), started: make(chan struct{}, 1),
		callers: callers{known: map[netip.Addr]engine.Container{}, oneOffs: map[string]mesh.Assignment{},
			occupants: map[netip.Addr]func() occupant{}}}
}

// ports are the gateway's sockets on one network.
type ports struct {
	network netip.Prefix
	tcp     *net.TCPListener
	udp     *net.UDPConn
}

// retryTime is the interval at which Run checks whether running containers need the ports.
const retryTime = time.Second

// Run serves containers until ctx ends. Established connections continue after that.
func (g *Gateway) Run(ctx context.Context) error {
	var work sync.WaitGroup
	defer work.Wait()
	var p ports
	defer p.close()
	known, next := primaries{}, time.After(0)
	for warned := false; ; {
		select {
		case <-ctx.Done():
			return nil
		case answer := <-g.opens:
			answer <- g.listen(ctx, &p, &work)
			continue
		case <-g.started:
		case <-next:
		}
		all := g.config.Assignments()
		if p.tcp == nil && slices.ContainsFunc(all, func(a mesh.Assignment) bool { return len(a.Links) > 0 }) {
			if err := g.listen(ctx, &p, &work); err != nil && !warned {
				g.config.Logger.Warn("links do not work on this node yet", "err", err)
				warned = true
			}
		}
		for _, stale := range known.update(all) {
			g.config.Cut(stale)
		}
		next = wait.Tick(retryTime)
		if p.tcp != nil {
			g.renewShortcuts(ctx)
			next = time.After(roundPause)
		}
	}
}

// Open returns when containers can reach the gateway.
func (g *Gateway) Open(ctx context.Context) error {
	answer := make(chan error, 1)
	select {
	case g.opens <- answer:
		return <-answer
	case <-ctx.Done():
		return ctx.Err()
	}
}

// engineTime limits a request to Docker.
const engineTime = 30 * time.Second

// listen opens the ports unless they are already open. A recreated network may have other addresses.
func (g *Gateway) listen(ctx context.Context, p *ports, work *sync.WaitGroup) error {
	asking, cancel := context.WithTimeout(ctx, engineTime)
	defer cancel()
	network, err := g.config.Network.HostPrefix(asking)
	if err != nil || network == p.network {
		return err
	}
	p.close()
	at := netip.AddrPortFrom(network.Addr(), 0)
	if p.tcp, err = net.ListenTCP("tcp4", net.TCPAddrFromAddrPort(at)); err == nil {
		p.udp, err = net.ListenUDP("udp4", net.UDPAddrFromAddrPort(at))
	}
	if err == nil {
		err = g.config.Redirect(uint16(p.tcp.Addr().(*net.TCPAddr).Port), uint16(p.udp.LocalAddr().(*net.UDPAddr).Port))
	}
	var tracked *conntrack.Client
	if err == nil {
		tracked, err = conntrack.Open()
	}
	if err != nil {
		p.close()
		return fmt.Errorf("open the link gateway (requires root and nftables): %w", err)
	}
	p.network = network
	open := *p
	work.Go(func() { g.accept(ctx, open, work) })
	work.Go(func() { g.serveDatagrams(ctx, open, tracked, work) })
	return nil
}

func (p *ports) close() {
	if p.tcp != nil {
		_ = p.tcp.Close()
	}
	if p.udp != nil {
		_ = p.udp.Close()
	}
	*p = ports{}
}

// accept takes connections until the port is closed.
func (g *Gateway) accept(ctx context.Context, p ports, work *sync.WaitGroup) {
	for {
		conn, err := p.tcp.AcceptTCP()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // out of file descriptors, most likely
			_ = wait.Sleep(ctx, retryTime)
			continue
		}
		from := conn.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap()
		to, err := destinationOf(conn)
		if err != nil || !p.network.Contains(from) || !g.busy.Enter(flow{from, to.Addr()}, maxBusy) {
			_ = conn.Close()
			continue
		}
		work.Go(func() {
			defer g.busy.Leave(flow{from, to.Addr()})
			defer conn.Close()
			if to == netip.AddrPortFrom(cluster.LinkResolver(), dnsPort) {
				g.serveDNSStream(ctx, conn, from)
			} else if err := g.forward(ctx, conn, from, to); err != nil {
				g.config.Logger.Debug("link connection refused", "from", from, "to", to, "err", err)
				_ = conn.SetLinger(0) // the client sees a reset
			}
		})
	}
}

// maxBusy limits the pending connections or DNS queries per flow.
const maxBusy = 512

// flow is the traffic from a container to one of its links or to the name server. A link that is down delays no other
// flow.
type flow struct{ from, to netip.Addr }

package agent

import (
	"context"
	"crypto/tls"
	"net"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"paas/agent/engine"
	"paas/agent/gateway"
	"paas/agent/tunnel"
	"paas/api/mesh"
	"paas/cluster"
	"paas/router"
	"paas/router/socket"
	"paas/router/udp"
)

// newestSession is the replicated certificate storage as the router sees it:
// always through the session there is now.
type newestSession struct {
	session atomic.Pointer[mesh.AgentSession] // nil: none
}

var _ mesh.ServerCalls = (*newestSession)(nil)

// now is the session, or KindUnavailable.
func (n *newestSession) now() (*mesh.AgentSession, error) {
	if s := n.session.Load(); s != nil {
		return s, nil
	}
	return nil, cluster.Errorf(cluster.KindUnavailable, "session", "this node cannot reach any server")
}

// LoadFile implements mesh.ServerCalls.
func (n *newestSession) LoadFile(ctx context.Context, key string) ([]byte, time.Time, error) {
	s, err := n.now()
	if err != nil {
		return nil, time.Time{}, err
	}
	return s.LoadFile(ctx, key)
}

// StoreFile implements mesh.ServerCalls.
func (n *newestSession) StoreFile(ctx context.Context, key string, value []byte) error {
	s, err := n.now()
	if err != nil {
		return err
	}
	return s.StoreFile(ctx, key, value)
}

// DeleteFile implements mesh.ServerCalls.
func (n *newestSession) DeleteFile(ctx context.Context, key string) error {
	s, err := n.now()
	if err != nil {
		return err
	}
	return s.DeleteFile(ctx, key)
}

// ListFiles implements mesh.ServerCalls.
func (n *newestSession) ListFiles(ctx context.Context, prefix string) ([]string, error) {
	s, err := n.now()
	if err != nil {
		return nil, err
	}
	return s.ListFiles(ctx, prefix)
}

// Lock implements mesh.ServerCalls.
func (n *newestSession) Lock(ctx context.Context, name, holder string, ttl time.Duration) error {
	s, err := n.now()
	if err != nil {
		return err
	}
	return s.Lock(ctx, name, holder, ttl)
}

// SignEdge implements mesh.ServerCalls.
func (n *newestSession) SignEdge(ctx context.Context, csr []byte) ([]byte, error) {
	s, err := n.now()
	if err != nil {
		return nil, err
	}
	return s.SignEdge(ctx, csr)
}

// dialUpstream connects the router to a replica: directly when it runs on this
// node. Other nodes are reached through their port between hosts only, for no
// container has an address outside its host.
func (a *Agent) dialUpstream(ctx context.Context, u cluster.Upstream) (net.Conn, error) {
	if u.Server {
		return a.tunnelDialer.Server(ctx, u.Node)
	}
	if u.Node != a.config.Node().ID {
		return a.tunnelDialer.Upstream(ctx, u)
	}
	if a.origins != nil {
		if err := a.origins.Confirm(ctx, u); err != nil {
			return nil, err
		}
	}
	conn, err := socket.Dial(ctx, u.Address)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// dialPort connects a client of a public TCP port to a healthy replica of app on a node.
func (a *Agent) dialPort(ctx context.Context, node cluster.NodeID, app cluster.AppName, port int) (net.Conn, error) {
	if node != a.config.Node().ID {
		return a.tunnelDialer.Public(ctx, node, app, uint16(port))
	}
	if a.gateway == nil {
		return nil, engine.ErrNoApps
	}
	return a.gateway.ConnectPublic(ctx, app, uint16(port))
}

// dialUDP is dialPort for a flow of a public UDP port.
func (a *Agent) dialUDP(ctx context.Context, node cluster.NodeID, app cluster.AppName, port int) (udp.Conn, error) {
	if node != a.config.Node().ID {
		return a.tunnelDialer.PublicUDP(ctx, node, app, uint16(port))
	}
	if a.gateway == nil {
		return nil, engine.ErrNoApps
	}
	return a.gateway.ConnectUDP(ctx, gateway.PublicUDPCall(app, uint16(port)))
}

// called returns the apps that scale to zero and were used through links or public ports since the last call.
func (a *Agent) called() (apps []cluster.AppName) {
	if a.gateway != nil {
		apps = a.gateway.Called()
	}
	if a.router != nil {
		apps = append(apps, a.router.Called()...)
	}
	return apps
}

// ServeTunnel connects another host's router, which dialed this host's port with
// mesh.ALPNTunnel, to a container of this node. It owns conn, and returns when one of
// the two ends it or ctx ends.
func (a *Agent) ServeTunnel(ctx context.Context, conn *tls.Conn, from mesh.Peer) {
	a.tunnels.Serve(ctx, conn, from)
}

// routerConfig returns the configuration of the node's router. Config.Router must be set.
func (a *Agent) routerConfig() router.Config {
	c, r, memory := a.config, a.config.Router, hostMemory()
	var files syscall.Rlimit
	_ = syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) // after an error, the router uses its defaults
	return router.Config{
		HTTP: r.HTTP, HTTPS: r.HTTPS, HTTPSPort: r.HTTPSPort, HTTP3: r.HTTP3, Listen: r.Listen,
		Trusted: r.Trusted, PlainLoopback: r.PlainLoopback,
		Node: c.Node().ID, Zone: c.Zone, Dir: filepath.Join(c.Dir, "router"), Certificates: a.certificates,
		Dial: a.dialUpstream, DialPort: a.dialPort, DialUDP: a.dialUDP, Probe: a.tunnelDialer.Probe, Logger: c.Logger,
		Limits:     router.LimitsFor(memory, files.Cur),
		CacheBytes: router.CacheFor(memory), CacheDiskBytes: router.CacheDiskFor(c.Dir),
	}
}

// openTunnels creates both ends of the tunnels between hosts.
func (a *Agent) openTunnels() {
	confirm := func(context.Context, cluster.Upstream) error { return engine.ErrNoApps }
	if a.config.Apps {
		a.origins = tunnel.NewVerifier(a.board.Get, a.runtime.Containers.Inspect)
		confirm = a.origins.ConfirmRemote
	}
	a.tunnelDialer = tunnel.NewDialer(a.dialer.Dial)
	a.tunnels = tunnel.NewServer(tunnel.Config{
		Member: a.hosts.member, Confirm: confirm, Gateway: a.gateway, MaxOpen: tunnel.MaxOpenFor(hostMemory()), Logger: a.log,
		Adverts: a.serveAdverts,
	})
}

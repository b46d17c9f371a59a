package tunnel

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"

	"paas/agent/carrier"
	"paas/agent/engine"
	"paas/agent/gateway"
	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/router/socket"
	"paas/router/tcp"
	"paas/router/udp"
)

const (
	// prefaceTime bounds the wait for a preface: the near end sends it at once.
	prefaceTime = 5 * time.Second
	// containerTime bounds the connection to a container of this host.
	containerTime = time.Second
	// echoSilence is the timeout of a router's probe, which sends 4 times per second. After it the router's node counts
	// as dead, and its tunnels are closed, which nothing else would do.
	echoSilence = 10 * time.Second
	// tunnelBuffer is the buffer size per direction: one TLS record.
	tunnelBuffer = 16 << 10
	// perTunnel is the maximum memory of one tunnel (TestTunnelsAreCheap).
	perTunnel = 100 << 10
)

// MaxOpenFor returns the limit for each kind of tunnel, which keeps that kind within 1/8 of the machine's memory: 655
// on 512 MB, at most 16,384.
func MaxOpenFor(memoryBytes int64) int {
	return int(min(16384, max(256, memoryBytes/8/perTunnel)))
}

// Server is the far end: it connects routers of other hosts to containers of this
// one. It is safe for concurrent use.
type Server struct {
	// member looks up a node. Only servers and routers may open tunnels to replicas; the gateway authorizes links.
	member func(cluster.NodeID) (cluster.Member, bool)
	// confirm refuses replicas that are not where the near end believes.
	confirm   func(context.Context, cluster.Upstream) error
	gateway   *gateway.Gateway // serves links; nil on a node without apps
	adverts   func(context.Context, net.Conn)
	slots     chan struct{} // one for each open tunnel for requests
	longLived chan struct{} // the same for WebSockets and event streams, which must not displace requests
	public    *tcp.Limiter  // of the tunnels for public ports, which must not displace HTTP or other apps
	flows     *udp.Table[*tls.Conn]
	buffers   sync.Pool // of *[]byte
	log       *slog.Logger

	mu   sync.Mutex
	open map[cluster.NodeID]map[*tls.Conn]context.CancelFunc // guarded by mu
}

// Config configures a Server.
type Config struct {
	// Member looks up a node. Only servers and routers may open tunnels to replicas.
	Member func(cluster.NodeID) (cluster.Member, bool)
	// Confirm returns an error unless the replica runs at the requested address.
	Confirm func(context.Context, cluster.Upstream) error
	Gateway *gateway.Gateway // serves links; nil on a node without apps
	// Adverts streams this host's advertisements for the floating address to another router. It may be nil.
	Adverts func(context.Context, net.Conn)
	MaxOpen int // limit on open tunnels for HTTP, and again for long-lived connections, public TCP ports and UDP
	Logger  *slog.Logger
}

// NewServer returns a Server.
func NewServer(c Config) *Server {
	return &Server{
		member: c.Member, confirm: c.Confirm, gateway: c.Gateway, slots: make(chan struct{}, c.MaxOpen), log: c.Logger,
		adverts:   c.Adverts,
		longLived: make(chan struct{}, c.MaxOpen),
		public:    tcp.NewLimiter(c.MaxOpen),
		flows:     udp.NewTable[*tls.Conn](c.MaxOpen),
		buffers:   sync.Pool{New: func() any { b := make([]byte, tunnelBuffer); return &b }},
		open:      map[cluster.NodeID]map[*tls.Conn]context.CancelFunc{},
	}
}

// Serve owns conn until one side ends it, or ctx does.
func (t *Server) Serve(ctx context.Context, conn *tls.Conn, peer mesh.Peer) {
	defer func() { _ = conn.NetConn().Close() }() // the paths that need a TLS close_notify have sent it
	ctx, cancel := t.enter(ctx, conn, peer.ID)
	defer cancel()
	mesh.NoticeSilence(conn.NetConn())
	_ = conn.SetDeadline(time.Now().Add(prefaceTime)) // a dead connection fails soon enough
	p, err := readPreface(conn)
	if err != nil {
		if cluster.KindOf(err) == cluster.KindInvalid {
			_ = answer(conn, tunnelMalformed) // best effort
		}
		t.log.Debug("tunnel without a preface", "node", string(peer.ID), "err", err)
		return
	}
	if p.Version == udpLinkVersion || p.Version == udpPublicVersion {
		t.serveUDP(ctx, conn, p, peer)
		return
	}
	if p.Version == linkVersion {
		t.serveLink(ctx, conn, *p.Link)
		return
	}
	status, container := t.connect(ctx, p, peer)
	if container != nil {
		defer func() {
			_ = container.Close() // it ended, or the tunnel did
			t.release(p)
		}()
		resetOnClose(conn.NetConn(), true) // before the router can send a request
	}
	if err := answer(conn, status); err != nil || status != tunnelOpen {
		_ = conn.CloseWrite() // flushes the status
		return
	}
	_ = conn.SetDeadline(time.Time{}) // as above
	switch {
	case container != nil:
		t.splice(ctx, conn, container)
	case p.Version != advertsVersion:
		t.echo(conn, peer.ID)
	case t.adverts != nil:
		t.adverts(ctx, conn)
	}
}

// enter notes a connection of peer's until the returned function is called. The
// context ends with the tunnel.
func (t *Server) enter(ctx context.Context, conn *tls.Conn, peer cluster.NodeID) (context.Context, func()) {
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(ctx, func() { _ = conn.NetConn().Close() }) // unblocks reads and writes
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.open[peer] == nil {
		t.open[peer] = map[*tls.Conn]context.CancelFunc{}
	}
	t.open[peer][conn] = cancel
	return ctx, func() {
		stop()
		cancel()
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.open[peer], conn)
		if len(t.open[peer]) == 0 {
			delete(t.open, peer)
		}
	}
}

// connect handles a preface. If it returns a connection, it has acquired a slot. Otherwise the status is the reason, or
// tunnelOpen for a probe.
func (t *Server) connect(ctx context.Context, p preface, peer mesh.Peer) (tunnelStatus, carrier.Conn) {
	if !t.mayRoute(peer) {
		t.log.Warn("tunnel refused: the node has no router", "node", string(peer.ID))
		return tunnelForbidden, nil
	}
	if p.Allocation == "" && p.Link == nil {
		return tunnelOpen, nil
	}
	ctx, cancel := context.WithTimeout(ctx, containerTime)
	defer cancel()
	if p.Link == nil &&
		t.confirm(ctx, cluster.Upstream{Allocation: p.Allocation, Instance: p.Instance, Address: p.Address}) != nil {
		return tunnelNotThere, nil
	}
	if !t.acquire(p) {
		return tunnelFull, nil
	}
	conn, err := t.dial(ctx, p)
	if err != nil {
		t.release(p)
		return tunnelRefused, nil
	}
	return tunnelOpen, conn
}

// mayRoute reports whether peer is a server or has a router.
func (t *Server) mayRoute(peer mesh.Peer) bool {
	m, ok := t.member(peer.ID)
	return peer.Role == identity.RoleServer || ok && m.Router
}

// acquire counts the tunnel that p requests, and reports false if its limit is reached.
func (t *Server) acquire(p preface) bool {
	if p.Version == publicVersion {
		return t.public.Acquire(p.Link.To)
	}
	select {
	case t.slotsFor(p) <- struct{}{}:
		return true
	default:
		return false
	}
}

func (t *Server) slotsFor(p preface) chan struct{} {
	if p.LongLived {
		return t.longLived
	}
	return t.slots
}

func (t *Server) release(p preface) {
	if p.Version == publicVersion {
		t.public.Release(p.Link.To)
	} else {
		<-t.slotsFor(p)
	}
}

// dial connects to the container that a preface asks for.
func (t *Server) dial(ctx context.Context, p preface) (carrier.Conn, error) {
	if p.Version == publicVersion {
		if t.gateway == nil {
			return nil, engine.ErrNoApps
		}
		return t.gateway.ConnectPublic(ctx, p.Link.To, p.Link.Port)
	}
	conn, err := socket.Dial(ctx, p.Address)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// answer sends a status.
func answer(conn *tls.Conn, s tunnelStatus) error {
	_, err := conn.Write([]byte{byte(s)})
	return err
}

// echo sends back each byte, so that the router notices quickly when this host is down. If the router stops sending
// without closing the connection, it is down itself, and all its tunnels are closed.
func (t *Server) echo(conn *tls.Conn, peer cluster.NodeID) {
	var one [1]byte
	for {
		_ = conn.SetDeadline(time.Now().Add(echoSilence)) // a dead connection fails at once
		_, err := conn.Read(one[:])
		if err == nil {
			_, err = conn.Write(one[:])
		}
		if silent, ok := errors.AsType[net.Error](err); ok && silent.Timeout() {
			t.log.Warn("router stopped responding; closing its connections to containers", "node", string(peer))
			t.end(peer)
		}
		if err != nil {
			return
		}
	}
}

// end closes the tunnels of peer that t still holds. TCP links that were handed to the carrier stay open.
func (t *Server) end(peer cluster.NodeID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, cancel := range t.open[peer] {
		cancel()
	}
}

// serveLink serves a tunnel that another host's gateway opened.
func (t *Server) serveLink(ctx context.Context, conn *tls.Conn, call gateway.Call) {
	if t.gateway == nil {
		_ = answer(conn, tunnelNotThere) // the caller tries another host either way
		return
	}
	ctx, cancel := context.WithTimeout(ctx, containerTime)
	defer cancel()
	replica, err := t.gateway.Connect(ctx, call)
	if err != nil {
		_ = answer(conn, tunnelNotThere) // as above
		return
	}
	defer replica.Close()
	if answer(conn, tunnelOpen) != nil {
		return
	}
	if err := t.gateway.Accept(conn, call, replica); err != nil {
		t.log.Warn("link connection lost", "app", string(call.To), "err", err)
	}
}

package router

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/identity"
	"paas/internal/wait"
	"paas/router/access"
	"paas/router/certs"
	"paas/router/socket"
	"paas/router/statedir"
	"paas/router/tcp"
	"paas/router/udp"
	"paas/router/upstream"
	"paas/router/wire"
)

// Config configures a Router.
type Config struct {
	HTTP, HTTPS string // listen addresses
	// Listen returns a *net.TCPListener for each of them; nil means net.Listen.
	Listen func(network, address string) (net.Listener, error)
	// HTTPSPort is the port that clients see, for redirects and X-Forwarded-Port;
	// 0 means the HTTPS listener's.
	HTTPSPort int
	// HTTP3 also serves HTTP/3, on the UDP port with the number of the HTTPS listener.
	HTTP3 bool
	// Trusted are the proxies in front of the router; none means that every client's
	// address is the one it connects from.
	Trusted access.Proxies
	// PlainLoopback also serves private names over plain HTTP on loopback connections, which browsers trust without a
	// certificate. Without it they are redirected to HTTPS.
	PlainLoopback bool
	Node          cluster.NodeID
	Zone          string // replicas of the same zone are preferred
	// Dir keeps the last table and the certificates; it is made if absent.
	Dir          string
	Certificates certs.Remote
	// Dial connects to a replica; nil dials its address over TCP.
	// An error that is its host's and not its own is a *HostError.
	Dial func(ctx context.Context, u cluster.Upstream) (net.Conn, error)
	// DialPort connects the clients of public TCP ports to replicas; nil refuses them.
	DialPort tcp.DialFunc
	// DialUDP is the same for public UDP ports.
	DialUDP udp.DialFunc
	// Probe connects to another host such that each byte comes back; nil: other
	// hosts are not watched, and judged by their replicas only.
	Probe func(ctx context.Context, node cluster.NodeID) (net.Conn, error)
	ACME  certs.ACMEConfig // zero means the last value passed to SetACME
	// Lookup resolves public host names, and Visit connects to where they lead, before
	// certificates are ordered for them; nil: the system's resolver, and TCP.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	Visit  func(ctx context.Context, network, address string) (net.Conn, error)
	Limits Limits
	// CacheBytes is the size of the shared cache in memory (8 MB; see CacheFor), and CacheDiskBytes its size on disk in
	// Dir; 0 disables the disk cache.
	CacheBytes, CacheDiskBytes int64
	Logger                     *slog.Logger // nil discards
}

// Router serves the route table. All methods are safe for concurrent use.
type Router struct {
	longLived atomic.Int64 // the WebSockets and event streams of all apps

	config        Config
	limits        Limits
	log           *slog.Logger
	plain, secure net.Listener
	quic          *quicPort // nil without Config.HTTP3
	publicPort    string
	dir           *statedir.Dir
	certs         *certs.Manager
	counters      counters
	health        health
	active        sync.WaitGroup // connections of clients
	replicas      *upstream.Set
	clock         *socket.Sweeper
	handshakes    *handshakeQueue
	poller        socket.Poller
	lend          wire.BufferPool
	compressors   compressors
	passwords     *identity.Passwords
	cache         *responseCache
	ports         *tcp.Proxy
	udpPorts      *udp.Proxy

	proxies atomic.Pointer[proxyTrust] // never nil
	table   atomic.Pointer[table]      // never nil
	changed chan struct{}              // capacity 1; signals a change of Status, never closed
	unsaved chan struct{}              // capacity 1; sent by the Set methods, never closed

	confirmed atomic.Pointer[time.Time] // see confirmedAt

	mu       sync.Mutex
	usage    tableUsage
	loads    map[cluster.AppName]*appLoad // in the table, or with something in flight
	reported reportedApps
	// displaced belong to apps whose name another app has now. They stay until Requests has taken their last lines.
	displaced map[*appLoad]cluster.AppName
}

// New binds the listeners, so that the caller knows the ports, and loads the
// last table and ACME settings from Config.Dir. It starts nothing; Run must follow, for it also
// closes the listeners.
func New(c Config) (*Router, error) {
	if c.Certificates == nil {
		return nil, errors.New("router: Config.Certificates is required")
	}
	r := newRouter(c)
	if err := r.dir.Create(); err != nil {
		return nil, fmt.Errorf("prepare router directory: %w", err)
	}
	var err error
	if r.plain, err = c.listen(c.HTTP); err != nil {
		return nil, fmt.Errorf("listen for HTTP: %w", err)
	}
	if r.secure, err = c.listen(c.HTTPS); err != nil {
		_ = r.plain.Close()
		return nil, fmt.Errorf("listen for HTTPS: %w", err)
	}
	if c.HTTPSPort == 0 {
		_, r.publicPort, _ = net.SplitHostPort(r.secure.Addr().String())
	}
	if r.quic, err = r.listenHTTP3(); err != nil {
		return nil, errors.Join(err, r.plain.Close(), r.secure.Close())
	}
	if c.ACME == (certs.ACMEConfig{}) {
		r.certs.SetACME(loadSettings[certs.ACMEConfig](r, acmeFile))
	}
	r.trust(loadSettings[ClusterProxies](r, proxiesFile))
	r.loadTable()
	if at := loadSettings[time.Time](r, confirmedFile); at.Before(time.Now()) {
		r.confirmed.Store(&at)
	}
	return r, nil
}

// newRouter makes a Router without listeners and without its last table.
func newRouter(c Config) *Router {
	r := &Router{
		config:     c,
		limits:     c.Limits.WithDefaults(),
		log:        cmp.Or(c.Logger, slog.New(slog.DiscardHandler)).With("component", "router"),
		publicPort: strconv.Itoa(c.HTTPSPort),
		dir:        statedir.New(c.Dir),
		changed:    make(chan struct{}, 1),
		unsaved:    make(chan struct{}, 1),
		loads:      map[cluster.AppName]*appLoad{},
		displaced:  map[*appLoad]cluster.AppName{},
		usage:      newTableUsage(),
		clock:      socket.NewSweeper(),
		handshakes: newHandshakeQueue(c.Limits.WithDefaults().QueuedHandshakes),
		passwords:  identity.NewPasswords(),
	}
	r.replicas = upstream.NewSet(upstream.Config{
		Node: c.Node, Dial: c.Dial, Probe: c.Probe, Clock: r.clock, Buffers: &r.lend, Logger: r.log,
		ConnectTimeout: r.limits.Connect, RemoteConnectTimeout: r.limits.Reach,
		SilenceTimeout: r.limits.Silence, IdleTimeout: r.limits.UpstreamIdle,
		Changed: func() { wait.Notify(r.changed) },
	})
	r.trust(ClusterProxies{})
	r.table.Store(&table{replaced: make(chan struct{})})
	r.certs = certs.New(certs.Config{
		Node: c.Node, Dir: r.dir, Remote: c.Certificates, ACME: c.ACME, Lookup: c.Lookup, Dial: c.Visit, Logger: r.log,
		Table: func() certs.Table { return r.table.Load() },
		Addrs: func() (net.Addr, net.Addr) { return r.HTTPAddr(), r.HTTPSAddr() },
	})
	r.cache, r.ports = newResponseCache(&r.config, r.log), r.newPorts()
	r.udpPorts = r.newUDPPorts()
	return r
}

// Run serves until ctx ends. It returns when every request was answered or cut
// and all that it started has ended.
func (r *Router) Run(ctx context.Context) error {
	r.certs.Open()
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return r.certs.Run(ctx) })
	g.Go(func() error { return r.keep(ctx) })
	g.Go(func() error { return r.runDiskCache(ctx) })
	g.Go(func() error { return r.replicas.Run(ctx) })
	g.Go(func() error { return r.ports.Run(ctx) })
	g.Go(func() error { return r.udpPorts.Run(ctx) })
	g.Go(func() error { return r.serve(ctx, r.plain, r.secure) })
	err := g.Wait()
	r.replicas.CloseIdle()
	return err
}

// HTTPAddr is where plain HTTP is answered.
func (r *Router) HTTPAddr() net.Addr { return r.plain.Addr() }

// HTTPSAddr is where HTTPS is answered.
func (r *Router) HTTPSAddr() net.Addr { return r.secure.Addr() }

// SetACME replaces Config.ACME, for later starts too. Certificates in use stay in
// use until a new one was issued.
func (r *Router) SetACME(c certs.ACMEConfig) {
	if r.certs.SetACME(c) {
		wait.Notify(r.unsaved)
	}
}

// ACME returns the current ACME settings.
func (r *Router) ACME() certs.ACMEConfig { return r.certs.ACME() }

// Proxies are the address ranges of trusted proxies.
type Proxies = access.Proxies

// ParseProxies parses the values of --trust-proxy; see access.ParseProxies.
func ParseProxies(words []string) (Proxies, error) { return access.ParseProxies(words) }

// ClusterProxies is the cluster's setting for trusted proxies.
type ClusterProxies struct {
	Ranges Proxies
	// Exclusive makes the router ignore Config.Trusted.
	Exclusive bool
}

// proxyTrust is a setting with the ranges that result from it. It is immutable.
type proxyTrust struct {
	cluster ClusterProxies
	all     Proxies
}

// SetProxies replaces the cluster's trusted proxies, for new connections and for later starts.
func (r *Router) SetProxies(p ClusterProxies) {
	r.trust(p)
	wait.Notify(r.unsaved)
}

func (r *Router) trust(p ClusterProxies) {
	all := p.Ranges
	if !p.Exclusive {
		all = slices.Concat(all, r.config.Trusted)
	}
	r.proxies.Store(&proxyTrust{p, all})
}

func (r *Router) trusted() Proxies { return r.proxies.Load().all }

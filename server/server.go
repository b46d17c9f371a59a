package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/setting"
	"paas/identity"
	"paas/internal/wait"
	"paas/server/auth"
	"paas/server/control"
	"paas/server/control/settings"
	"paas/server/control/tasks"
	"paas/server/data/backups"
	"paas/server/data/databases"
	"paas/server/data/recovery"
	"paas/server/data/volumes"
	"paas/server/deploy"
	"paas/server/deploy/rehearsal"
	"paas/server/deploy/tempcopy"
	"paas/server/fleet"
	"paas/server/fleet/upgrade"
	"paas/server/git"
	"paas/server/git/githost"
	"paas/server/observe"
	"paas/server/projects/gitops"
	"paas/store"
)

// Server is the control plane of one host.
type Server struct {
	*control.Plane
	trust       *trust
	node        atomic.Pointer[identity.Node] // renewed while the server runs
	sans        sans
	listener    net.Listener
	sshListener net.Listener // nil if SSH is off
	dialer      *mesh.Dialer
	raft        *store.Transport // nil: this server is alone for good
	peers       *control.Peering
	images      deploy.Images
	leader      *leader
	cfg         Config
	layout      layout
	book        *control.AddressBook
	fleet       *fleet.Fleet
	auth        *auth.Service
	observer    *observe.Observer
	databases   *databases.Manager
	volumes     *volumes.Manager
	backups     *backups.Manager
	recovery    *recovery.Manager
	rehearsals  *rehearsal.Manager
	tempCopies  *tempcopy.Maker
	tasks       *tasks.Manager
	git         *githost.Host
	commits     *gitops.Manager
	settings    *settings.Manager
	upgrades    *upgrade.Manager
	always      []control.Loop // the features' loops that run on every server
	front       *front
	joins       *joinService
	ready       chan struct{} // closed by Run when it leads and serves, once
	dismissed   chan struct{} // has a place for one signal: Dismiss was called
	// allApplied is closed by Run when this server has what was committed before it.
	allApplied chan struct{}
	started    atomic.Bool // Run was called
}

// New opens or bootstraps everything in c.Dir and binds Listen. It starts nothing:
// call Run, or Close.
func New(c Config) (_ *Server, err error) {
	began := time.Now()
	if c, err = c.complete(); err != nil {
		return nil, err
	}
	s := &Server{ready: make(chan struct{}), dismissed: make(chan struct{}, 1), allApplied: make(chan struct{})}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.Close())
		}
	}()
	if err := s.open(c, began); err != nil {
		return nil, err
	}
	if err := s.assemble(c, began); err != nil {
		return nil, err
	}
	return s, nil
}

// open takes the data directory, the identity and the port.
func (s *Server) open(c Config, now time.Time) error {
	l := layout{c.Dir}
	if err := l.settled(); err != nil {
		return err
	}
	if err := l.make(); err != nil {
		return err
	}
	public, as, err := c.sans()
	if err != nil {
		return err
	}
	if s.trust, err = openTrust(l, c.Domain, as, now); err != nil {
		return err
	}
	s.sans = as
	s.node.Store(s.trust.node)
	if s.listener, err = c.openPort(); err != nil {
		return cluster.Errorf(cluster.KindConflict, "listen", "the server cannot listen on %s", c.Listen).
			Because("%v", err).WithHint("stop the process that uses the port, or choose another address with --listen").Wrap(err)
	}
	log := c.Logger.With("component", "server")
	s.cfg, s.layout = c, l
	self := s.trust.node.ID
	if s.book, err = control.OpenAddressBook(l.roster(), self, log); err != nil {
		return err
	}
	s.dialer = &mesh.Dialer{Node: s.node.Load, Addresses: s.addressesOf, Met: s.book.RecordAddress, Connect: c.Overrides.Dial}
	if !c.Alone {
		s.raft = store.NewTransport(self, raftPeers{s.dialer})
	}
	state, err := store.Open(store.Config{Dir: l.raft(), Node: self, Transport: s.raft, Logger: c.Logger,
		HeartbeatTimeout: c.Overrides.RaftTimeout, LeaderLease: c.Overrides.RaftTimeout, Proposing: c.Overrides.Proposing})
	if err != nil {
		return err
	}
	s.Plane = control.New(control.Config{
		Store: state, Sealer: s.trust.sealer, Log: log, Self: self, Zone: c.Zone, Book: s.book, Alone: c.Alone,
		Address: publicAddress(public.String(), s.listener.Addr()), Flags: c.seeds(), PlainLoopback: c.PlainLoopback,
		NodePorts: s.portsBetweenHosts, CaughtUp: s.allApplied, Names: c.Names,
	})
	if err := s.bootstrap(); err != nil {
		return err
	}
	// The store's lock says that the directory is this process's alone.
	return errors.Join(l.clean(), git.LinkHook(l.hooks(), c.Binary))
}

// bootstrap makes a group of this server alone, if it is the one that made the
// cluster. Who joined one gets its group from the others.
func (s *Server) bootstrap() error {
	_, err := os.Stat(s.layout.joined())
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if found, err := s.Store.HasState(); found || err != nil {
		return err
	}
	if s.layout.wasUsed() {
		return s.layout.errLost(store.LogPath(s.layout.raft()))
	}
	return s.Store.Bootstrap()
}

// addressesOf returns the addresses at which a node may be, for this server its own listener's.
func (s *Server) addressesOf(id cluster.NodeID) []string {
	if id == s.Self {
		return []string{publicAddress("127.0.0.1", s.listener.Addr())}
	}
	return s.book.Addresses(id)
}

// portsBetweenHosts lists where hosts listen for each other, and this server's registry.
func (s *Server) portsBetweenHosts() (all []netip.AddrPort) {
	addresses := []string{publicAddress("127.0.0.1", s.listener.Addr()), s.Registry().Address}
	for n := range s.Store.State().Nodes() {
		addresses = append(addresses, n.Address)
	}
	ports := map[uint16]bool{}
	for _, text := range addresses {
		if a, err := netip.ParseAddrPort(text); err == nil { // a host may not have said its address yet
			all = append(all, a)
			ports[a.Port()] = true
		}
	}
	for _, ip := range setting.IPs(setting.Floating(s.Store.State())) { // any node may hold it
		for port := range ports {
			all = append(all, netip.AddrPortFrom(ip, port))
		}
	}
	return all
}

// raftPeers connects Raft with the other servers.
type raftPeers struct{ dialer *mesh.Dialer }

// Dial implements store.Peers.
func (p raftPeers) Dial(ctx context.Context, id cluster.NodeID) (net.Conn, error) {
	return p.dialer.Dial(ctx, id, mesh.ALPNRaft)
}

// Meet notes that another host answers at an address.
func (s *Server) Meet(id cluster.NodeID, address string) { s.book.RecordAddress(id, address) }

// Measured takes how full this host's file systems are, whenever they were measured.
func (s *Server) Measured(all []cluster.Space) { s.fleet.Spaces().Record(s.Self, all) }

// ServeTunnels gives the port's tunnels to serve: connections of other hosts' routers
// to containers of this one. It is called before Run, if at all.
func (s *Server) ServeTunnels(serve func(ctx context.Context, conn *tls.Conn, from mesh.Peer)) {
	s.front.tunnel = serve
}

// Registry is where this host's Docker Engine gets images: this server's own registry,
// which asks the other servers for what it lacks.
func (s *Server) Registry() cluster.RegistryEndpoint {
	return s.images.Endpoint()
}

// Run serves until ctx ends. The parts lie inside one another, and end from the
// inside out:
//
//	pushes    first: some outlive their requests' callers, and would hold up the front
//	lead      then goes to another server: no election has to be awaited, and what other
//	          servers pass on goes there before this one closes its connections
//	front     then, so that nothing new comes in; sessions end with it
//	hooks     belong to requests, which are gone now
//	leader    its loops write; no news comes in any more
//	always    what the parts do on every server, in the order of compose
//	images    builds are over; the registry may close
//	store     last: everything above writes to it
func (s *Server) Run(ctx context.Context) error {
	s.started.Store(true)
	err := nest(ctx, slices.Concat([]control.Loop{
		{Name: "store", Run: s.Store.Run},
		{Name: "images", Run: s.images.Run},
	}, s.always, []control.Loop{
		{Name: "leader", Run: s.leader.Run},
		{Name: "certificate", Run: s.renew},
		{Name: "search", Run: s.search},
		{Name: "hooks", Run: s.git.RunHooks},
		{Name: "catching up", Run: s.catchUp},
		{Name: "removal", Run: s.awaitRemoval},
		{Name: "ready", Run: s.announce},
		{Name: "front", Run: s.front.Run},
		{Name: "step down", Run: s.stepDown},
		{Name: "pushes", Run: s.git.Run},
	})...)
	if err != nil {
		return fmt.Errorf("run server: %w", err)
	}
	return nil
}

const (
	// stepTime bounds the search for a successor.
	stepTime = 3 * time.Second
	// lameDuckTime is how long a former leader keeps its connections after the transfer. Until other servers know the
	// successor they forward requests here, and cannot retry one whose connection is closed without a response.
	lameDuckTime = 300 * time.Millisecond
)

// stepDown gives the lead to another server when ctx ends.
func (s *Server) stepDown(ctx context.Context) error {
	<-ctx.Done()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepTime)
	defer cancel()
	led := s.isLeader()
	if err := s.Store.Step(ctx); err != nil {
		s.Log.Warn("leadership transfer failed; the other servers will elect a leader", "err", err)
	} else if led && !s.isLeader() {
		_ = wait.Sleep(ctx, lameDuckTime) // stepTime is over
	}
	return nil
}

func (s *Server) isLeader() bool {
	id, known := s.Store.Leader()
	return known && id == s.Self
}

// announce closes ready when the server leads or follows who does, and has what they
// have; the port is open all the while.
func (s *Server) announce(ctx context.Context) error {
	if !wait.For(ctx, s.CaughtUp()) {
		return nil
	}
	close(s.ready)
	s.Log.Info("server is ready", "address", s.Address(), "node", s.cfg.Name)
	<-ctx.Done()
	return nil
}

// Close gives back what New opened; for a server that is never run. After Run it
// does nothing.
func (s *Server) Close() error {
	if s.started.Swap(true) {
		return nil
	}
	var errs []error
	if s.listener != nil {
		errs = append(errs, s.listener.Close())
	}
	if s.sshListener != nil {
		errs = append(errs, s.sshListener.Close())
	}
	if s.git != nil {
		errs = append(errs, s.git.Close())
	}
	if s.images != nil {
		ended, end := context.WithCancel(context.Background())
		end()
		errs = append(errs, s.images.Run(ended)) // it closes its own listener when it ends
	}
	if s.Plane != nil {
		errs = append(errs, s.Store.Close())
	}
	return errors.Join(errs...)
}

// Ready is closed when the server leads and serves.
func (s *Server) Ready() <-chan struct{} { return s.ready }

// Node is the host's newest identity, for the agent of the same process.
func (s *Server) Node() *identity.Node { return s.node.Load() }

// Addr is the address of the listener.
func (s *Server) Addr() net.Addr { return s.listener.Addr() }

// Address is the listener's host:port as others reach it.
func (s *Server) Address() string { return s.Plane.Address() }

// CAPEM is the certificate of the authority that signs nodes and the API.
func (s *Server) CAPEM() string { return s.trust.authority.CertificatePEM() }

// ClusterID names the cluster.
func (s *Server) ClusterID() cluster.ClusterID { return s.trust.settings.ID }

// publicAddress is the listener as others reach it.
func publicAddress(host string, listener net.Addr) string {
	_, port, _ := net.SplitHostPort(listener.String())
	return net.JoinHostPort(host, port)
}

package upstream

import (
	"context"
	"errors"
	"iter"
	"log/slog"
	"maps"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/router/socket"
	"paas/router/wire"
)

// Config configures a Set. All timeouts must be positive.
type Config struct {
	Node cluster.NodeID // of this router
	// Dial connects to a replica; nil dials its address over TCP. It returns a *HostError if the host is unreachable.
	Dial func(ctx context.Context, u cluster.Upstream) (net.Conn, error)
	// Probe opens a connection on which another host echoes each byte. If it is nil, hosts are not probed.
	Probe func(ctx context.Context, node cluster.NodeID) (net.Conn, error)

	ConnectTimeout       time.Duration // for a dial on this host
	RemoteConnectTimeout time.Duration // for a dial to a probed host
	SilenceTimeout       time.Duration // until a silent replica is pinged, and again until it is ejected
	IdleTimeout          time.Duration // for unused connections

	Clock   *socket.Sweeper
	Buffers *wire.BufferPool
	// Changed is called when a replica falls silent or recovers, or a retired one finishes a request. It must not block.
	Changed func()
	Logger  *slog.Logger
}

// Set holds the replicas that a router uses, and tracks their health and that of their hosts. It is safe for
// concurrent use.
type Set struct {
	config    Config
	log       *slog.Logger
	ejections atomic.Uint64
	watches   chan *remote // hosts to start probing; never closed

	mu        sync.Mutex
	upstreams map[replicaKey]*Replica    // in the route table, or retired with requests in flight
	remotes   map[cluster.NodeID]*remote // the hosts of upstreams
	// unusual has all of upstreams that are retired or silent, and others until the next Prune.
	unusual map[*Replica]bool
	// awaitLate starts a goroutine for an abandoned request. It is nil outside of Run.
	awaitLate func(*Conn)
}

// NewSet returns an empty Set.
func NewSet(c Config) *Set {
	if c.Dial == nil {
		c.Dial = dialTCP
	}
	return &Set{
		config: c, log: c.Logger, watches: make(chan *remote, 64),
		upstreams: map[replicaKey]*Replica{}, remotes: map[cluster.NodeID]*remote{}, unusual: map[*Replica]bool{},
	}
}

// Run pings silent replicas and probes other hosts until ctx ends.
func (s *Set) Run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.listen(ctx) })
	g.Go(func() error { return s.follow(ctx) })
	return g.Wait()
}

// List returns the Replica for u, creating it if necessary. It takes requests until each call is matched by Unlist.
func (s *Set) List(u cluster.Upstream) *Replica {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := keyOf(u)
	up := s.upstreams[key]
	if up == nil {
		host := s.remoteLocked(u.Node)
		up = &Replica{Upstream: u, host: host, h2c: s.newTransport(u, host), changed: s.config.Changed}
		up.conns = &connPool{
			replica: up, clock: s.config.Clock, buffers: s.config.Buffers, idleTimeout: s.config.IdleTimeout,
			dial: func(ctx context.Context) (net.Conn, error) { return s.connect(ctx, u, host) },
		}
		s.upstreams[key] = up
	}
	up.listed++
	up.revive()
	return up
}

// Unlist undoes one List, and retires the replica if that was the last. The caller must publish its new route table
// first, so that a request whose Hold fails finds that table.
func (s *Set) Unlist(u *Replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	u.listed--
	if u.listed == 0 {
		u.retire()
		s.unusual[u] = true
	}
}

// Prune drops retired replicas without requests, and hosts without replicas.
func (s *Set) Prune() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for u := range s.unusual {
		switch {
		case u.held.Load() == retiredBit:
			delete(s.upstreams, keyOf(u.Upstream))
			delete(s.unusual, u)
			s.releaseRemoteLocked(u.host)
		case u.listed > 0 && !u.mute.Load():
			delete(s.unusual, u)
		}
	}
}

// noteSilent adds a replica that has fallen silent to the unusual ones, unless it was pruned meanwhile.
func (s *Set) noteSilent(u *Replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.upstreams[keyOf(u.Upstream)] == u {
		s.unusual[u] = true
	}
}

// RetiredOrSilent is like All, but may omit the replicas that are neither.
func (s *Set) RetiredOrSilent() iter.Seq[*Replica] {
	return func(yield func(*Replica) bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		maps.Keys(s.unusual)(yield)
	}
}

// All yields every replica, including retired ones. The loop body must not call methods of s.
func (s *Set) All() iter.Seq[*Replica] {
	return func(yield func(*Replica) bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		maps.Values(s.upstreams)(yield)
	}
}

// Hosts returns the number of other hosts with replicas, and how many of them are being probed.
func (s *Set) Hosts() (known, probed int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range s.remotes {
		if n.watched.Load() {
			probed++
		}
	}
	return len(s.remotes), probed
}

// Ejections returns how often a replica or a host has been ejected.
func (s *Set) Ejections() uint64 { return s.ejections.Load() }

// CloseIdle closes all idle connections.
func (s *Set) CloseIdle() {
	for u := range s.All() {
		u.closeIdle()
	}
}

// ExpireIdle closes connections to replicas that have been idle for too long.
func (s *Set) ExpireIdle() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, u := range s.upstreams {
		u.conns.expire(s.config.Clock.Now() - s.config.IdleTimeout)
	}
}

// Failed records a failed request, and ejects the replica if it refused the connection. A canceled or timed-out request
// is no evidence either way; pings detect silence.
func (s *Set) Failed(up *Replica, err error) {
	var dial *DialError
	if !errors.Is(err, context.Canceled) && !timedOut(err) {
		up.markAlive()
	}
	if !errors.As(err, &dial) || errors.Is(err, context.Canceled) || errors.Is(err, ErrNodeFull) {
		return
	}
	s.blameHost(up, err)
	s.refused(up, dial.err)
}

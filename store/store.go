package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"paas/cluster"
	"paas/internal/wait"
	"paas/store/command"
)

// Config describes one server's store.
type Config struct {
	// Dir holds the log (raft.db) and the snapshots; it is made if it is missing.
	Dir string
	// Node is this server, to the other servers too: its Raft address is its ID.
	Node cluster.NodeID
	// Transport carries Raft between servers. nil means a single voter for good, which
	// reaches nobody.
	Transport *Transport
	Logger    *slog.Logger // nil discards

	// The timeouts of a calm cluster; a server on a slow host multiplies them, see timeoutPolicy.
	HeartbeatTimeout time.Duration // 0 means 300 ms, without a Transport 1 s
	ElectionTimeout  time.Duration // 0 means 300 ms, without a Transport 1 s
	LeaderLease      time.Duration // 0 means 300 ms, without a Transport 1 s
	CommitTimeout    time.Duration // 0 means 100 ms

	// DiskFault and Applied are hooks for simulations, and may be nil. DiskFault is called before each write to the
	// log, which fails with its error. Applied is called for each command, before the new state is published.
	DiskFault func() error
	Applied   func(index uint64, entry []byte, before, after *cluster.State)
	// Proposing is a hook for tests, and may be nil. It is called before each proposal, which fails with its error.
	Proposing func(*Store, command.Command) error
}

// drainTime bounds how long Run waits for proposals under way before it stops.
const drainTime = 2 * time.Second

// Store is one server's replica of the cluster's state. All methods are safe
// for concurrent use.
type Store struct {
	cfg    Config
	stores *stores
	fsm    *fsm
	view   *view

	raft    atomic.Pointer[raft.Raft] // nil before Run
	leading atomic.Bool
	// readTerm is the term in which this leader's state was last known to hold
	// everything committed before it.
	readTerm atomic.Uint64
	led      atomic.Uint64 // the newest term that this server led, see trackTerms
	leaders  chan bool     // capacity 1, newest value; Run sends; it is never closed
	lead     *lead
	caughtUp chan struct{} // closed by closeCaughtUp

	caughtUpOnce sync.Once
	judging      chan struct{} // capacity 1; full from the check of a command until it is applied

	mu       sync.Mutex
	started  bool           // Run or Close was called
	closing  bool           // no proposal is taken any more
	inFlight sync.WaitGroup // calls of await; Add only under mu while not closing
	pending  wait.Counter   // operations that Raft has not finished, with or without a caller
	gone     chan struct{}  // closed when Raft has stopped
}

// Open opens the log and the snapshots in c.Dir. The store must be Run or Closed.
func Open(c Config) (*Store, error) {
	if err := command.CheckRules(); err != nil {
		return nil, err
	}
	if err := c.Node.Validate(); err != nil {
		return nil, err
	}
	c = c.withDefaults()
	st, err := openStores(c)
	if err != nil {
		return nil, err
	}
	return newStore(c, st), nil
}

func newStore(c Config, st *stores) *Store {
	v := newView(c.Logger)
	return &Store{
		cfg: c, stores: st, view: v, fsm: &fsm{view: v, applied: c.Applied},
		leaders: make(chan bool, 1), gone: make(chan struct{}), lead: newLead(), caughtUp: make(chan struct{}),
		judging: make(chan struct{}, 1),
	}
}

func (c Config) withDefaults() Config {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	c.Logger = c.Logger.With("component", "store")
	timeout, lease := defaultTimeout, defaultLease
	if c.Transport == nil {
		timeout, lease = aloneTimeout, aloneTimeout
	}
	c.HeartbeatTimeout = cmp.Or(c.HeartbeatTimeout, timeout)
	c.ElectionTimeout = cmp.Or(c.ElectionTimeout, c.HeartbeatTimeout)
	c.LeaderLease = min(cmp.Or(c.LeaderLease, lease), c.HeartbeatTimeout)
	c.CommitTimeout = cmp.Or(c.CommitTimeout, defaultCommit)
	return c
}

// Bootstrap makes a new group of which this server is the only voter. It does
// nothing when the directory already holds one. It must be called before Run.
func (s *Store) Bootstrap() error {
	st := s.stores
	err := raft.BootstrapCluster(s.cfg.raftConfig(), st.disk, st.disk, st.snapshots, st.transport, s.cfg.alone())
	if errors.Is(err, raft.ErrCantBootstrap) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("bootstrap store: %w", err)
	}
	return nil
}

// Run takes part in the Raft group until ctx ends. It waits a moment for the
// proposals under way, stops Raft and closes everything; the store cannot be
// used again, but State keeps the last state.
func (s *Store) Run(ctx context.Context) error {
	if !s.start() {
		return errors.New("run store: already started or closed")
	}
	cache, err := raft.NewLogCache(cachedEntries, s.stores.disk)
	if err != nil {
		return errors.Join(fmt.Errorf("run store: %w", err), s.stores.close())
	}
	r, err := raft.NewRaft(s.cfg.raftConfig(), s.fsm, cache, s.stores.disk, s.stores.snapshots, s.stores.transport)
	if err != nil {
		return errors.Join(fmt.Errorf("start raft: %w", err), s.stores.close())
	}
	s.trackTerms(r)
	s.raft.Store(r)
	if err := s.hasten(r); err != nil {
		s.cfg.Logger.Debug("first election is waiting for its timeout", "err", err)
	}
	var watching sync.WaitGroup
	watching.Go(func() { s.observeLeader(ctx, r) })
	watching.Go(func() { s.watchCatchUp(ctx, r) })
	watching.Go(func() { s.adapt(ctx, r) })
	s.followLeadership(ctx, r)
	watching.Wait()
	return s.stop(r)
}

// start reports whether the caller is the first to run or close the store.
func (s *Store) start() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	first := !s.started
	s.started = true
	return first
}

// Close closes a store that was never run; after Run it does nothing.
func (s *Store) Close() error {
	if !s.start() {
		return nil
	}
	return errors.Join(s.stores.hangUp(), s.stores.close())
}

// stop shuts Raft down after its pending operations, or after drainTime. It also waits for those whose callers have
// left, because Raft never answers what is queued at its shutdown, and their goroutines would leak.
func (s *Store) stop(r *raft.Raft) error {
	s.mu.Lock()
	s.closing = true
	s.mu.Unlock()
	select {
	case <-s.pending.Drain():
	case <-time.After(drainTime):
	}
	err := r.Shutdown().Error()
	s.setLeading(false)
	close(s.gone) // proposals that Raft forgot are answered by this
	s.inFlight.Wait()
	if err := errors.Join(err, s.stores.hangUp(), s.stores.close()); err != nil {
		return fmt.Errorf("stop store: %w", err)
	}
	return nil
}

// State is the newest applied state. It never blocks. Before the first leader is
// known after a start it may be older than what was acknowledged before.
func (s *Store) State() *cluster.State { return s.view.state() }

// Changed returns a channel that is closed when State().Index() > after.
func (s *Store) Changed(after uint64) <-chan struct{} { return s.view.changed(after) }

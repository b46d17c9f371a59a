package mesh

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/yamux"
	"golang.org/x/sync/errgroup"

	"paas/cluster"
	"paas/internal/wait"
)

// SessionConfig is an agent's side of a session.
type SessionConfig struct {
	// Conn is connected, its TLS handshake done. The session owns it.
	Conn  net.Conn
	Hello Hello
	// Roster is the one that the node has, or nil. The server does not send it again if it is up to date.
	Roster *cluster.Roster
	// Heartbeat makes the next one; nil says nothing but that the node is alive.
	Heartbeat func() Heartbeat
	// OnWelcome receives each Welcome after the first; it may be nil.
	OnWelcome func(Welcome)
	// Calls serves what the server asks of the node.
	Calls   NodeCalls
	Volume  VolumeCall  // nil if the node has no volumes
	Upgrade UpgradeCall // may be nil
	Logger  *slog.Logger
}

// AgentSession is an agent's session with a server. It implements ServerCalls.
// When Run returns, it is over: make another one.
type AgentSession struct {
	calls   NodeCalls
	volume  VolumeCall
	upgrade UpgradeCall
	beat    func() Heartbeat
	packer  *MetricsPacker // nil for an older server
	log     *slog.Logger
	conn    muxConn
	mux     *yamux.Session
	control *streamWire
	welcome Welcome
	updated func(Welcome)
	opened  time.Time
	server  *peer
	decoder Decoder      // used only by listen
	nodes   atomic.Int64 // in the latest roster

	out outbox
	// wake has a place for one signal that out holds something. Report sends, Run receives.
	wake chan struct{}
}

// NewAgentSession says hello over cfg.Conn and waits for the server's welcome,
// until ctx ends and at most ten seconds. A server that refuses is a
// *cluster.Error. On an error cfg.Conn is closed; else call Run or Close.
func NewAgentSession(ctx context.Context, cfg SessionConfig) (*AgentSession, error) {
	log := cfg.Logger.With("component", "session")
	conn := &listeningConn{Conn: cfg.Conn}
	mux, err := yamux.Client(&frameJoiner{muxConn: muxConn{conn}}, yamuxConfig(log))
	if err != nil {
		_ = cfg.Conn.Close()
		return nil, fmt.Errorf("open session: %w", err)
	}
	if cfg.Heartbeat == nil {
		cfg.Heartbeat = func() Heartbeat { return Heartbeat{} }
	}
	s := &AgentSession{calls: cfg.Calls, volume: cfg.Volume, upgrade: cfg.Upgrade, beat: cfg.Heartbeat, log: log, mux: mux,
		conn:   muxConn{conn},
		opened: time.Now(), updated: cfg.OnWelcome,
		server: &peer{mux: mux, name: "the server"},
		wake:   make(chan struct{}, 1)}
	s.decoder.roster = cfg.Roster
	s.countNodes(cfg.Roster)
	go s.keepAlive()
	cfg.Hello.Deltas, cfg.Hello.RosterDigest = true, rosterDigest(cfg.Roster)
	if err := s.greet(ctx, cfg.Hello); err != nil {
		s.conn.shutDown(mux)
		if conn.removed.Load() {
			return nil, errRemoved
		}
		return nil, err
	}
	return s, nil
}

// countNodes records the size of r, which may be nil.
func (s *AgentSession) countNodes(r *cluster.Roster) {
	if r != nil {
		s.nodes.Store(int64(len(r.Members)))
	}
}

// tick returns a channel that receives at the next multiple of interval since the session opened. Pings thus coincide
// with heartbeats, so that agent and server wake once for both.
func (s *AgentSession) tick(interval time.Duration) <-chan time.Time {
	return time.After(interval - time.Since(s.opened)%interval)
}

// keepAlive pings the server until the session ends, and ends it if a response is late. Unlike yamux's own keep-alive,
// its timeout follows the size of the cluster.
func (s *AgentSession) keepAlive() {
	end := func() { _ = s.mux.Close() } // it returns no error
	for {
		select {
		case <-s.mux.CloseChan():
			return
		case <-s.tick(pingInterval(int(s.nodes.Load()))):
		}
		timeout := time.AfterFunc(pingTimeout(int(s.nodes.Load())), func() {
			s.log.Debug("ping timed out")
			end()
		})
		if _, err := s.mux.Ping(); err != nil {
			s.log.Debug("ping failed", "err", err)
			end()
		}
		timeout.Stop()
	}
}

// greet exchanges Hello and Welcome.
func (s *AgentSession) greet(ctx context.Context, h Hello) error {
	st, err := s.mux.OpenStream()
	if err != nil {
		return fmt.Errorf("open session: %w", err)
	}
	s.control = &streamWire{conn: st, readLimit: maxAssignments}
	ctx, cancel := context.WithTimeout(ctx, sessionOpening)
	defer cancel()
	if err := s.control.WriteMessage(ctx, message{Hello: &h}); err != nil {
		return fmt.Errorf("send hello: %w", err)
	}
	var m message
	if err := s.control.ReadMessage(ctx, &m); err != nil {
		return fmt.Errorf("wait for the server's welcome: %w", err)
	}
	switch {
	case m.Refused != nil:
		return m.Refused
	case m.Welcome == nil:
		return errors.New("unexpected response to hello")
	}
	s.welcome, s.packer = *m.Welcome, m.packer()
	return nil
}

// Welcome is what the server said at the beginning.
func (s *AgentSession) Welcome() Welcome { return s.welcome }

// Close ends a session, whether Run was called or not.
func (s *AgentSession) Close() error {
	s.conn.shutDown(s.mux)
	return nil
}

// Run keeps the session up until ctx ends or the server stops responding,
// and says which. Everything the server wants goes to desired, one call at a
// time; while one runs, newer sets replace older ones. Run returns only after
// desired and all calls of NodeCalls have.
func (s *AgentSession) Run(ctx context.Context, desired func(Desired)) error {
	err := s.run(ctx, desired)
	if ctx.Err() != nil {
		return ctx.Err() // both ended at once: who was asked to stop says so
	}
	return err
}

func (s *AgentSession) run(ctx context.Context, desired func(Desired)) error {
	g, ctx := errgroup.WithContext(ctx)
	in := inbox{wake: make(chan struct{}, 1)}
	g.Go(func() error {
		defer s.conn.shutDown(s.mux) // frees every goroutine that waits for the wire
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-s.mux.CloseChan():
			return errors.New("the connection to the server was closed")
		}
	})
	g.Go(func() error { return s.talk(ctx) })
	g.Go(func() error { return s.listen(ctx, &in) })
	g.Go(func() error {
		for {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-in.wake:
				desired(in.take())
			}
		}
	})
	g.Go(func() error {
		methods := map[string]method{
			"logs":    pieces(s.calls.Logs),
			"exec":    attached(s.calls.Exec),
			"run":     attached(s.calls.Run),
			"copy":    attached(s.calls.Copy),
			"connect": attached(s.calls.Connect),
			"cache":   unary(s.calls.Cache),
		}
		addAdoptionMethods(methods, s.calls)
		addHostCheckMethod(methods, s.calls)
		addFloatingMethod(methods, s.calls)
		addDiskMethods(methods, s.calls)
		addDataFileMethod(methods, s.calls)
		if s.volume != nil {
			methods["volume"], methods["volume.files"] = attached(s.volume), attached(s.volume)
		}
		if s.upgrade != nil {
			methods["upgrade"] = unary(s.upgrade)
		}
		return serveCalls(ctx, s.mux, methods, s.log)
	})
	return g.Wait()
}

// talk sends heartbeats, and reports as they come.
func (s *AgentSession) talk(ctx context.Context) error {
	for tick := s.tick(HeartbeatInterval); ; {
		var err error
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick:
			tick = s.tick(HeartbeatInterval)
			err = s.control.WriteMessage(ctx, heartbeatMessage(s.beat(), s.packer))
		case <-s.wake:
			err = s.flush(ctx)
		}
		if err != nil {
			return fmt.Errorf("write to the server: %w", err)
		}
	}
}

// flush sends what was reported.
func (s *AgentSession) flush(ctx context.Context) error {
	news, router := s.out.take()
	if !news.empty() {
		if err := s.control.WriteMessage(ctx, message{Observed: news.Observed, Gone: news.Gone, DockerVersion: news.DockerVersion}); err != nil {
			return err
		}
	}
	if router == nil {
		return nil
	}
	return s.control.WriteMessage(ctx, message{Router: router})
}

// listen reads the server's messages, and passes full sets on.
func (s *AgentSession) listen(ctx context.Context, in *inbox) error {
	for {
		var m message
		if err := s.control.ReadMessage(ctx, &m); err != nil {
			return fmt.Errorf("read from the server: %w", err)
		}
		if m.Welcome != nil {
			if s.updated != nil {
				s.updated(*m.Welcome)
			}
			continue
		}
		d, err := s.decoder.apply(&m)
		if err != nil {
			return fmt.Errorf("apply the server's update: %w", err) // the next session starts with full sets
		}
		s.countNodes(d.Roster)
		in.put(d)
	}
}

// Report sends allocations' news. It does not wait: of an allocation that
// changes faster than the wire, the newest news is sent. It fails when the
// session is over; the next session's Hello carries everything.
func (s *AgentSession) Report(observed []Observed) error {
	s.out.observe(observed)
	return s.nudge()
}

// ReportGone says that nothing is left of destroyed volumes, as Report does. What is
// lost with a session is asked for again by the next one's assignments.
func (s *AgentSession) ReportGone(volumes []cluster.VolumeID) error {
	s.out.lose(volumes)
	return s.nudge()
}

// ReportRouter sends what the node's router serves, as Report does.
func (s *AgentSession) ReportRouter(status cluster.RouterStatus) error {
	s.out.route(status)
	return s.nudge()
}

// ReportDockerVersion sends the version of the node's engine. Like Report, it does not wait.
func (s *AgentSession) ReportDockerVersion(version string) error {
	s.out.setDockerVersion(version)
	return s.nudge()
}

func (s *AgentSession) nudge() error {
	if s.mux.IsClosed() {
		return s.server.lost(context.Background(), yamux.ErrSessionShutdown)
	}
	wait.Notify(s.wake)
	return nil
}

// outbox holds news until the wire takes it: the newest of each allocation, in
// the order in which they first changed.
type outbox struct {
	mu       sync.Mutex
	observed []Observed                   // guarded by mu, as are the fields below
	at       map[cluster.AllocationID]int // index in observed
	router   *cluster.RouterStatus
	gone     []cluster.VolumeID // sorted
	docker   string
}

func (o *outbox) observe(observed []Observed) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.at == nil {
		o.at = map[cluster.AllocationID]int{}
	}
	for _, x := range observed {
		if i, ok := o.at[x.ID]; ok {
			if len(x.Log) == 0 { // the output of a crash stays when the next start overtakes its report
				x.Log = o.observed[i].Log
			}
			o.observed[i] = x
			continue
		}
		o.at[x.ID] = len(o.observed)
		o.observed = append(o.observed, x)
	}
}

func (o *outbox) lose(volumes []cluster.VolumeID) {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := append(slices.Clone(o.gone), volumes...)
	slices.Sort(all)
	o.gone = slices.Compact(all)
}

func (o *outbox) route(status cluster.RouterStatus) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.router = &status
}

func (o *outbox) setDockerVersion(version string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.docker = version
}

// take empties the box.
func (o *outbox) take() (News, *cluster.RouterStatus) {
	o.mu.Lock()
	defer o.mu.Unlock()
	news, router := News{Observed: o.observed, Gone: o.gone, DockerVersion: o.docker}, o.router
	o.observed, o.at, o.router, o.gone, o.docker = nil, nil, nil, nil, ""
	return news, router
}

// inbox holds the newest sets until the agent takes them.
type inbox struct {
	mu     sync.Mutex
	newest Desired // guarded by mu
	// wake has a place for one signal that newest holds something.
	wake chan struct{}
}

func (b *inbox) put(d Desired) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if d.Assignments != nil {
		b.newest.Assignments = d.Assignments
	}
	if d.Routes != nil {
		b.newest.Routes = d.Routes
	}
	if d.Roster != nil {
		b.newest.Roster = d.Roster
	}
	wait.Notify(b.wake)
}

func (b *inbox) take() Desired {
	b.mu.Lock()
	defer b.mu.Unlock()
	d := b.newest
	b.newest = Desired{}
	return d
}

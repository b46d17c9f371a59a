package agent

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/internal/wait"
)

const (
	// sessionSound is how long a session must last for the next wait to be short again.
	sessionSound = 5 * time.Second
	// removedPause is how often a node that was removed asks again: only one server may
	// have said so, which was given up for lost and came back.
	removedPause = time.Minute
)

// redials paces the search for a session.
type redials struct {
	failures int // tries in a row
	nodes    int // in the cluster
	refused  int // tries since a server said first that this node was removed
}

// next takes how a try ended that made no session which lasted, and says how long to
// wait. servers is how many there are to ask.
func (r *redials) next(err error, servers int) time.Duration {
	if r.refused > 0 || mesh.WasRemoved(err) {
		r.refused++
	}
	r.failures++
	if r.refused > servers { // all were asked
		return removedPause
	}
	return mesh.RedialDelay(r.failures, r.nodes)
}

// keepSession keeps one session with one of the servers until ctx ends. It says
// once that it lost it, and once that this node was removed.
func (a *Agent) keepSession(ctx context.Context) error {
	tries, warned, since := redials{}, false, time.Now()
	for i := 0; ctx.Err() == nil; i++ {
		servers := a.hosts.servers(a.config.Servers, a.config.Zone)
		server := servers[i%len(servers)]
		welcomed, err := a.session(ctx, server)
		if ctx.Err() != nil {
			return nil
		}
		if !welcomed.IsZero() && time.Since(welcomed) >= sessionSound {
			tries, warned, since = redials{}, false, time.Now()
		}
		if a.caller != nil && time.Since(since) >= callAfter {
			a.caller.call()
		}
		if err = a.judgeRemoval(err); mesh.WasRemoved(err) {
			a.removed(server, tries)
			warned = true
		}
		if !warned {
			a.log.Warn("no session with a server; replicas keep running", "server", server, "err", err)
			warned = true
		}
		tries.nodes = len(a.hosts.now().Members)
		delay := tries.next(err, len(servers))
		_ = wait.Sleep(ctx, delay/2+rand.N(delay/2))
	}
	return nil
}

// judgeRemoval returns err, as far as it counts. Who was given up for lost and came back,
// or went on alone by mistake (recover), removes servers in its own eyes that still have
// a majority: where one runs, that one knows.
func (a *Agent) judgeRemoval(err error) error {
	if !mesh.WasRemoved(err) || a.config.Removed == nil {
		return err
	}
	a.config.Removed()
	if a.fenced.Load() {
		return err
	}
	return errors.New("the server reports that this node was removed; confirming with the local server")
}

// removed does what is left to do when a server says that this node was removed.
func (a *Agent) removed(server string, before redials) {
	if before.refused == 0 && !a.fenced.Load() {
		a.idles("server", server)
	}
	a.fence()
}

// Fence ends what runs when the cluster has removed this node, for good. It is for who
// was told so by Config.Removed.
func (a *Agent) Fence() {
	if !a.fenced.Swap(true) {
		a.idles()
	}
	a.fence()
}

func (a *Agent) idles(attrs ...any) {
	a.log.Error("this node was removed from the cluster and is idle. To rejoin, stop paas, empty its data directory, "+
		"and start it with a new join token",
		append(attrs, "dir", a.config.Data)...)
}

// fence ends what runs: an agent that starts again does not begin it anew.
func (a *Agent) fence() {
	set := a.reconciler.Fence()
	if set == nil {
		return
	}
	a.log.Warn("this node was removed from the cluster; stopping its replicas and keeping its volumes")
	if err := a.memory.saveAssignments(set); err != nil {
		a.log.Error("assignments not saved; a restart would use older ones", "err", err)
	}
}

// session has one session with one server, from dial to end. welcomed is when it began;
// zero if it did not.
func (a *Agent) session(ctx context.Context, server string) (welcomed time.Time, err error) {
	conn, err := a.dial(ctx, server)
	if err != nil {
		return welcomed, fmt.Errorf("dial server %s: %w", server, err)
	}
	defer a.routed.Store(false)
	hello := a.hello(ctx)
	s, err := mesh.NewAgentSession(ctx, mesh.SessionConfig{Conn: conn, Hello: hello, Heartbeat: a.heartbeat,
		Calls: a.calls, Volume: a.calls.Volume, Upgrade: a.upgrade, Roster: a.hosts.now(), OnWelcome: a.welcome, Logger: a.log})
	if err != nil {
		return welcomed, fmt.Errorf("open session with %s: %w", server, err)
	}
	if got := s.Welcome().Cluster; got != a.config.Cluster {
		_ = s.Close()
		return welcomed, fmt.Errorf("server %s belongs to cluster %q", server, got)
	}
	a.certificates.session.Store(s) // before welcome reports that the agent is ready
	defer a.certificates.session.CompareAndSwap(s, nil)
	a.welcome(s.Welcome())
	a.inventory.Resend()
	a.log.Info("session started", "server", server)
	welcomed = time.Now()
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.Run(ctx, a.desired) })
	g.Go(func() error { return a.report(ctx, s) })
	if a.config.Apps {
		g.Go(func() error {
			return followVersion(ctx, a.runtime.Engine, hello.Node.DockerVersion, s.ReportDockerVersion)
		})
	}
	return welcomed, g.Wait()
}

// heartbeat returns the node's next report. A session calls it every second, for as long as the leader responds.
func (a *Agent) heartbeat() mesh.Heartbeat {
	if a.routed.Load() {
		a.router.ConfirmRoutes()
	}
	a.noticeEntry()
	return mesh.Heartbeat{Space: a.space.last(), Fetching: a.board.TakeFetching(), Usage: a.meter.TakeUsage(), Readings: a.meter.TakeSamples(),
		Volumes: a.inventory.Take()}
}

// dial connects to a server and proves who both are.
func (a *Agent) dial(ctx context.Context, server string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, mesh.DialTimeout(len(a.hosts.now().Members)))
	defer cancel()
	raw, err := mesh.DialHost(ctx, server, mesh.ALPNSession)
	if err != nil {
		return nil, err
	}
	conn := tls.Client(raw, a.config.Node().ClientConfig(mesh.ALPNSession))
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close() // it is no connection
		return nil, err
	}
	// Servers that were given up for lost may come back with a majority of their own,
	// and tell what was wanted before.
	id, _, err := identity.PeerNode(conn.ConnectionState())
	if err == nil && a.hosts.refuses(id) {
		err = fmt.Errorf("server %s was removed from the cluster", id)
	}
	if err != nil {
		_ = raw.Close() // nothing that it says counts
		return nil, err
	}
	return conn, nil
}

// hello describes the node and everything on it.
func (a *Agent) hello(ctx context.Context) mesh.Hello {
	c, me := a.config, a.config.Node()
	n := cluster.Node{ID: me.ID, Name: c.Name, Zone: c.Zone, Version: c.Version, FeatureLevel: cluster.FeatureLevel, Labels: maps.Clone(c.Labels),
		Address: c.Address, Apps: c.Apps, Router: a.router != nil, Server: me.Role == identity.RoleServer}
	if c.Router != nil {
		n.PublicIPs = c.Router.PublicIPs
	}
	info := a.engineInfo(ctx)
	n.DockerVersion, n.Arch = info.Version, info.Arch
	n.MemoryBytes, n.CPUMilli = c.Share.capacity(info.MemoryBytes, info.CPUs)
	return mesh.Hello{Node: n, Observed: a.board.TakeAll(), Space: a.space.last(), Process: a.life, Server: c.ServerReport}
}

// welcome takes what the server said of the cluster.
func (a *Agent) welcome(w mesh.Welcome) {
	if a.router != nil {
		a.configureRouter(w)
		a.setFloating(w.Floating)
	}
	a.connected.Do(func() { close(a.met) })
}

// desired takes what the server wants. Assignments are saved before they are
// acted on: what runs is never more than what is remembered.
func (a *Agent) desired(d mesh.Desired) {
	if d.Roster != nil {
		roster := a.hosts.update(d.Roster)
		wait.Notify(a.rosterChanged)
		if port := a.port.Load(); port != nil {
			port.Expel() // whoever is removed now
		}
		if err := a.memory.saveRoster(roster); err != nil {
			a.log.Error("node list not saved; a restart without a server would use older addresses", "err", err)
		}
	}
	if d.Routes != nil && a.router != nil {
		a.router.SetRoutes(*d.Routes)
		a.routed.Store(true)
	}
	if d.Assignments == nil {
		return
	}
	if err := a.memory.saveAssignments(d.Assignments); err != nil {
		a.log.Error("assignments not saved; a restart without a server would use older ones", "err", err)
	}
	a.reconciler.Assign(d.Assignments)
}

// report sends news as they come. Hello carried what was known before.
func (a *Agent) report(ctx context.Context, s *mesh.AgentSession) error {
	var routed <-chan struct{}
	if a.router != nil {
		routed = a.router.Changed()
		if err := s.ReportRouter(a.routerStatus()); err != nil {
			return err
		}
	}
	a.board.Notify() // news that came between Hello and now
	for {
		var err error
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-a.board.Changed():
			if news := a.board.Take(); len(news) > 0 {
				err = s.Report(news)
			}
			if gone := a.board.TakeGone(); len(gone) > 0 && err == nil {
				err = s.ReportGone(gone)
			}
		case <-routed:
			err = s.ReportRouter(a.routerStatus())
		case <-a.entryChanged:
			err = s.ReportRouter(a.routerStatus())
		}
		if err != nil {
			return err
		}
	}
}

package server

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/internal/wait"
	"paas/server/control"
	"paas/server/deploy"
	"paas/store"
)

const (
	// finishTime is how long requests go on when the server is told to stop: enough for
	// changes under way. What lasts longer is a stream, or a deploy that goes on elsewhere.
	finishTime = 500 * time.Millisecond
	// drainTime is how long requests may end by themselves after their contexts did.
	drainTime = 10 * time.Second
)

// front is the server's side of the one port between hosts.
type front struct {
	*control.Plane
	book     *control.AddressBook
	listener net.Listener
	web      *mesh.Handover // connections of people's clients, and of the dashboard
	// node returns the newest identity: certificates are renewed while it runs.
	node     func() *identity.Node
	handler  http.Handler
	sessions *mesh.SessionServer
	dialer   *mesh.Dialer
	peers    *control.Peering
	raft     *store.Transport // nil: this server is alone for good
	// tunnel serves routers of other hosts that want a container of this one; nil if
	// no container runs here.
	tunnel func(context.Context, *tls.Conn, mesh.Peer)
	log    *slog.Logger
}

// Run serves until ctx ends. Then, in this order: the port closes, so that nobody
// new comes; requests are told and may finish; sessions, tunnels and what other
// servers have here end last, because what requests do (logs, run, exec) goes through
// them.
func (f *front) Run(ctx context.Context) error {
	web := f.web
	late, endLate := context.WithCancel(context.WithoutCancel(ctx))
	defer endLate()
	port := mesh.NewPort(mesh.PortConfig{Listener: f.listener, Node: f.node, Refused: f.book.IsRemoved, Logger: f.log,
		Protocols: f.protocols(late, web), Nodes: func() int { return f.Store.State().NodeCount() }})
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return f.serveHTTP(ctx, web) })
	g.Go(func() error { return port.Accept(ctx) })
	g.Go(func() error { return f.followRoster(ctx, port) })
	var behind errgroup.Group
	behind.Go(func() error { return f.peers.Run(late) })
	err := g.Wait()
	endLate()
	port.Close() // Raft itself stops after this; it reaches others, nobody reaches it
	port.Wait()
	return errors.Join(err, behind.Wait())
}

// protocols is what the port speaks, and with whom.
func (f *front) protocols(ctx context.Context, web *mesh.Handover) []mesh.Protocol {
	server, both := []identity.Role{identity.RoleServer}, []identity.Role{identity.RoleServer, identity.RoleAgent}
	all := []mesh.Protocol{
		{ALPN: []string{"h2", "http/1.1", ""}, Serve: func(conn *tls.Conn, _ mesh.Peer) { web.Give(conn) }},
		{ALPN: []string{mesh.ALPNWeb}, Roles: both, Serve: func(conn *tls.Conn, _ mesh.Peer) { web.Give(routerConn{conn}) }},
		{ALPN: []string{mesh.ALPNSession}, Roles: both, Serve: func(conn *tls.Conn, peer mesh.Peer) { f.serveSession(ctx, conn, peer) }},
		{ALPN: []string{mesh.ALPNRelay}, Roles: server, Serve: func(conn *tls.Conn, peer mesh.Peer) { f.serveRelay(ctx, conn, peer) }},
		{ALPN: []string{mesh.ALPNPeer}, Roles: both, Serve: f.peers.Serve},
	}
	if f.raft != nil {
		all = append(all, mesh.Protocol{ALPN: []string{mesh.ALPNRaft}, Roles: server, Serve: f.serveRaft})
	}
	if f.tunnel != nil {
		all = append(all, mesh.Protocol{ALPN: []string{mesh.ALPNTunnel}, Roles: both, Serve: func(conn *tls.Conn, peer mesh.Peer) { f.tunnel(ctx, conn, peer) }})
	}
	return all
}

// serveRaft gives Raft another server's connection.
func (f *front) serveRaft(conn *tls.Conn, peer mesh.Peer) {
	f.book.NoteCaller(peer.ID, conn.RemoteAddr())
	f.raft.Hand(conn)
}

// followRoster keeps the book, and closes the connections of who was removed.
func (f *front) followRoster(ctx context.Context, port *mesh.Port) error {
	var seen *cluster.State
	var backoff wait.Backoff
	var again <-chan time.Time
	for {
		st := f.Store.State()
		// The book refuses the roster of a state that is still catching up with it.
		if seen == nil || again != nil || seen.Index() < f.book.Roster().Index || st.Since(seen).RosterChanged() {
			again = backoff.After(!f.book.Update(st.Roster()))
			port.Expel()
		}
		seen = st
		select {
		case <-f.Store.Changed(st.Index()):
		case <-again:
		case <-ctx.Done():
			return nil
		}
	}
}

// serveHTTP serves API and git until ctx ends.
func (f *front) serveHTTP(ctx context.Context, l *mesh.Handover) error {
	base, end := context.WithCancelCause(context.WithoutCancel(ctx))
	cut := func() { end(deploy.ErrStopping) }
	defer cut()
	var requests wait.Counter // unlike http.Server's count, it includes WebSockets
	srv := &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !requests.Begin() {
				panic(http.ErrAbortHandler) // the server has stopped
			}
			defer requests.End()
			f.handler.ServeHTTP(w, fromRouter(r))
		}),
		BaseContext:       func(net.Listener) context.Context { return base },
		ConnContext:       markRouters,
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    64 << 10,
		ErrorLog:          slog.NewLogLogger(f.log.Handler(), slog.LevelDebug),
		HTTP2: &http.HTTP2Config{ // a client that answers no ping, or reads nothing, is gone within 45 s
			SendPingTimeout:  30 * time.Second,
			PingTimeout:      15 * time.Second,
			WriteByteTimeout: 30 * time.Second,
		},
	}
	done := make(chan error, 1)
	go func() { done <- srv.Serve(l) }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
	}
	defer time.AfterFunc(finishTime, cut).Stop()
	ending, stop := context.WithTimeout(context.WithoutCancel(ctx), finishTime+drainTime)
	defer stop()
	drained := requests.Drain()
	go func() { // HTTP/2 connections would keep Shutdown for a second after their last request
		<-drained
		stop()
	}()
	if srv.Shutdown(ending) != nil {
		_ = srv.Close() // idle connections, and whoever did not listen
	}
	<-drained // their contexts and connections have ended
	if err := <-done; !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

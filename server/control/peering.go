package control

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
)

// PeerDialTime bounds a connection to another server.
const PeerDialTime = 2 * time.Second

// Peering carries internal requests from nodes to servers: HTTP/1.1 with ALPN paas-peer/1 on the cluster port. Each
// route lists the roles that may call it.
type Peering struct {
	book   *AddressBook
	client *http.Client
	mux    *http.ServeMux
	web    *mesh.Handover
	log    *slog.Logger
}

// NewPeering returns a Peering that serves the connections of web. It starts nothing.
func NewPeering(b *AddressBook, d *mesh.Dialer, web *mesh.Handover, log *slog.Logger) *Peering {
	return &Peering{book: b, client: &http.Client{Transport: d.Transport(mesh.ALPNPeer, PeerDialTime)}, mux: http.NewServeMux(), web: web, log: log}
}

// Transport returns the transport of requests to other servers.
func (p *Peering) Transport() http.RoundTripper { return p.client.Transport }

// AddRoute adds a route. It must be called before Run.
func (p *Peering) AddRoute(r PeerRoute) { p.handle(r.pattern, r.serve, r.roles...) }

// CallerOf returns the node that sent a request to a route.
func CallerOf(r *http.Request) mesh.Peer {
	peer, _ := r.Context().Value(peerKey{}).(mesh.Peer)
	return peer
}

// handle serves a pattern of http.ServeMux to nodes of the given roles. It is called
// before Run.
func (p *Peering) handle(pattern string, h http.Handler, roles ...identity.Role) {
	p.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		peer := CallerOf(r)
		if !slices.Contains(roles, peer.Role) || p.book.IsRemoved(peer.ID) {
			http.Error(w, "not for this node", http.StatusForbidden)
			return
		}
		h.ServeHTTP(w, r)
	})
}

type peerKey struct{}

// PeerOf returns the ID and role of the node that sent r, and false if r is not from a node.
func PeerOf(r *http.Request) (cluster.NodeID, identity.Role, bool) {
	if r.TLS == nil || len(r.TLS.PeerCertificates) == 0 {
		return "", identity.RoleNone, false
	}
	id, role, err := identity.PeerNode(*r.TLS)
	return id, role, err == nil
}

// Serve serves a connection that the cluster port has authenticated.
func (p *Peering) Serve(conn *tls.Conn, peer mesh.Peer) {
	p.book.NoteCaller(peer.ID, conn.RemoteAddr())
	p.web.GivePeer(conn, peer)
}

// Run serves until ctx ends.
func (p *Peering) Run(ctx context.Context) error {
	srv := &http.Server{Handler: p.mux, ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
		return context.WithValue(ctx, peerKey{}, conn.(*mesh.PeerConn).Peer)
	}, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute,
		ErrorLog: slog.NewLogLogger(p.log.Handler(), slog.LevelDebug)}
	stop := context.AfterFunc(ctx, func() { _ = srv.Close() }) // peers ask another server, or again
	defer stop()
	defer p.client.CloseIdleConnections()
	if err := srv.Serve(p.web); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve other servers: %w", err)
	}
	return nil
}

// Request sends a request to another server; path begins with a slash. Any status but 2xx is an error that includes
// the start of the response body. The caller closes the body.
func (p *Peering) Request(ctx context.Context, node cluster.NodeID, method, path string, body io.Reader) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, "https://"+string(node)+path, body)
	if err != nil {
		return nil, err
	}
	resp, err := p.client.Do(req)
	if err != nil {
		return nil, fmt.Errorf("request to server %s: %w", node, err)
	}
	if resp.StatusCode/100 != 2 {
		said, _ := io.ReadAll(io.LimitReader(resp.Body, 300)) // what there is of it helps
		_ = resp.Body.Close()
		return nil, fmt.Errorf("request to server %s for %s: %s: %s", node, path, resp.Status, said)
	}
	return resp, nil
}

// position is how far a server has followed Raft's log.
type position struct {
	Applied uint64 `json:"applied"`
	// State is the index of the server's state. Released versions omit it.
	State uint64 `json:"state"`
}

// ServePosition returns this server's position in the Raft log, by which a leader checks that a new server has
// caught up, and a follower that it has itself.
func (p *Plane) ServePosition(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(position{p.Store.Applied(), p.Store.State().Index()}) // a leader that left asks again
}

// PositionOf fetches a server's position in the Raft log.
func (p *Peering) PositionOf(ctx context.Context, node cluster.NodeID) (uint64, error) {
	at, err := p.fetchPosition(ctx, node)
	return at.Applied, err
}

func (p *Peering) fetchPosition(ctx context.Context, node cluster.NodeID) (at position, err error) {
	resp, err := p.Request(ctx, node, http.MethodGet, "/position", nil)
	if err != nil {
		return at, err
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(io.LimitReader(resp.Body, 1<<10)).Decode(&at); err != nil {
		return position{}, fmt.Errorf("read position of server %s: %w", node, err)
	}
	return at, nil
}

// CatchUpWithLeader waits until a follower's state has the writes that the leader has acknowledged so far. It returns at once
// if this server leads, or knows no leader.
func (p *Plane) CatchUpWithLeader(ctx context.Context, peers *Peering) error {
	leader, _ := p.Store.FollowLeader()
	if leader == "" || leader == p.Self {
		return nil
	}
	at, err := peers.fetchPosition(ctx, leader)
	if err != nil {
		return err
	}
	return p.Until(ctx, func(st *cluster.State) (bool, error) { return st.Index() >= at.State, nil })
}

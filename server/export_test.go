package server

import (
	"context"
	"net"
	"net/http"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/server/control"
)

// Package servertest imports this one, so the tests that use it are in package server_test. They need these internals.

const (
	DefaultJoinLife = defaultJoinLife
	MaxJoinLife     = maxJoinLife
	HoldTime        = holdTime
	RenewCheck      = renewCheck
	ReplayBytes     = replayBytes
	Restoring       = restoring
)

var Missing = missing

// Paths are files and folders of a data directory; see layout.
type Paths struct{ Dir, Settings, SealKey, Node, Roster, Joined, JoinKey, Raft, Recovered string }

func PathsOf(dir string) Paths {
	l := layout{dir}
	return Paths{Dir: dir, Settings: l.settings(), SealKey: l.sealKey(), Node: l.node(), Roster: l.roster(),
		Joined: l.joined(), JoinKey: l.joinKey(), Raft: l.raft(), Recovered: l.recovered()}
}

func OpenTrust(dir string, ips []net.IP, now time.Time) (*trust, error) {
	return openTrust(layout{dir}, "localhost", sans{ips: ips}, now)
}

func (t *trust) Authority() *identity.Authority { return t.authority }
func (t *trust) Edge() *identity.Authority      { return t.edge }
func (t *trust) Node() *identity.Node           { return t.node }
func (t *trust) ClusterID() cluster.ClusterID   { return t.settings.ID }

func JoinsOfALoneServer(p *control.Plane) *joinService { return &joinService{Plane: p, alone: true} }

func (s *joinService) First(ctx context.Context) (forServer, forAgent *api.NewJoin, err error) {
	return s.first(ctx)
}

func (s *Server) Trust() *trust                        { return s.trust }
func (s *Server) SetNode(n *identity.Node)             { s.node.Store(n) }
func (s *Server) KnownRoster() *cluster.Roster         { return s.book.Roster() }
func (s *Server) Welcome() mesh.Welcome                { return s.settings.Welcome() }
func (s *Server) LedByNobody(ctx context.Context) bool { return s.ledByNobody(ctx) }

func (s *Server) RenewNode(ctx context.Context, node mesh.Peer, csr []byte) ([]byte, error) {
	return s.joins.renew(ctx, node, csr)
}

func (s *Server) ToLeader(transport http.RoundTripper) http.RoundTripper {
	return &toLeader{Plane: s.Plane, transport: transport}
}

func (s *Server) Positions(ctx context.Context, peers *control.Peering, list []cluster.Member) map[cluster.NodeID]uint64 {
	return (&members{s.Plane, peers}).positions(ctx, list)
}

package server

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"time"

	"paas/api"
	"paas/api/mesh"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
	"paas/server/control"
	"paas/store/command"
)

const (
	defaultJoinLife = time.Hour
	maxJoinLife     = 7 * 24 * time.Hour
)

// joinService implements api.JoinService: it lets hosts in, and signs their
// certificates.
type joinService struct {
	*control.Plane
	authority *identity.Authority
	alone     bool          // no other node can join
	dial      mesh.DialFunc // nil means TCP
}

// CreateJoin implements api.JoinService.
func (s *joinService) CreateJoin(ctx context.Context, in api.CreateJoin) (*api.NewJoin, error) {
	if s.alone {
		return nil, cluster.Conflict("alone", "the join token was not created").Because("this server listens on loopback, so "+
			"other nodes cannot reach it").
			WithFix("start it on a reachable address, as the first server of a cluster", "paas server --data DIR --advertise IP")
	}
	if in.Role != identity.RoleServer && in.Role != identity.RoleAgent {
		return nil, cluster.Invalid("role", "the join token was not created").Because("the role must be server or agent").
			WithFix("choose one", "paas join create --role agent")
	}
	in.TTL = cmp.Or(in.TTL, defaultJoinLife)
	if in.TTL < time.Minute || in.TTL > maxJoinLife {
		return nil, cluster.Invalid("ttl", "join token lifetime %s is out of range", format.Days(in.TTL)).Because("it must be 1 minute to 7 days").
			WithFix("for example", "paas join create --ttl 1d")
	}
	return s.create(ctx, in)
}

// create draws a join string's secret and stores its hash.
func (s *joinService) create(ctx context.Context, in api.CreateJoin) (*api.NewJoin, error) {
	id, secret, hash := identity.NewJoinSecret()
	by := s.By(ctx)
	issuer, life := s.Issuer(ctx, in.TTL)
	j := cluster.Join{ID: id, Hash: hash, Server: in.Role == identity.RoleServer, CreatedAt: by.At, CreatedBy: by.Actor,
		Issuer: issuer, ExpiresAt: by.At.Add(life)}
	if _, err := s.Store.Propose(ctx, command.CreateJoin{By: by, Join: j}); err != nil {
		return nil, err
	}
	text := identity.JoinString{Addresses: s.servers(), Fingerprint: s.authority.Fingerprint(), ID: id, Secret: secret}
	return &api.NewJoin{Join: j, Text: text.Reveal()}, nil
}

// servers are the addresses of this server and of up to four others: any of them
// lets a host in, and one may be down just then.
func (s *joinService) servers() []string {
	const most = 5
	all := []string{s.Address()}
	for n := range s.Store.State().Nodes() {
		if n.Server && n.ID != s.Self && n.Address != "" && n.State == cluster.NodeUp && len(all) < most {
			all = append(all, n.Address)
		}
	}
	return all
}

// Joins implements api.JoinService.
func (s *joinService) Joins(ctx context.Context) ([]cluster.Join, error) {
	st, err := s.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	out := []cluster.Join{}
	for j := range st.Joins() {
		out = append(out, *j)
	}
	return out, nil
}

// RevokeJoin implements api.JoinService.
func (s *joinService) RevokeJoin(ctx context.Context, id cluster.TokenID) error {
	_, err := s.Store.Propose(ctx, command.RevokeJoin{By: s.By(ctx), ID: id})
	return err
}

// noJoin's secret is compared with when the ID is unknown, so that known and
// unknown IDs take the same time.
func noJoin() *cluster.Join { return &cluster.Join{Hash: make([]byte, sha256.Size)} }

// Join implements api.JoinService. Who does not hold the secret learns nothing but
// that; who does is told what is wrong.
func (s *joinService) Join(ctx context.Context, in api.JoinRequest) (*api.Joined, error) {
	j, err := s.find(ctx, in.ID, in.Secret)
	if err != nil {
		return nil, err
	}
	key, err := identity.RequestKey(in.CSR)
	if err != nil {
		return nil, err
	}
	n, err := joining(in)
	if err != nil {
		return nil, err
	}
	if n.Server {
		if err := s.awaitRegistration(ctx); err != nil {
			return nil, err
		}
	}
	if err := s.addressTaken(j, n.Address); err != nil {
		return nil, err
	}
	now := time.Now().UTC()
	out, err := s.Store.Propose(ctx, command.RedeemJoin{By: command.By{Actor: "join " + string(j.ID), At: now}, ID: j.ID, Key: key, Node: n})
	if err != nil {
		return nil, err
	}
	chain, err := s.authority.SignNode(in.CSR, out.Node, in.Role, certificateIPs(in), now)
	if err != nil {
		return nil, err
	}
	s.Log.Info("node joined", "node", string(out.Node), "name", in.Name, "role", in.Role.String())
	st := s.Store.State()
	return &api.Joined{Node: out.Node, Chain: string(chain), Cluster: st.Settings().ID, Domain: st.Settings().Domain, Roster: *st.Roster()}, nil
}

// registrationWait is how long a joining server waits for this one's node record.
const registrationWait = 10 * time.Second

// awaitRegistration waits until this server is in the roster, from which a new server learns whom to ask for the cluster's
// keys. In a new or recovered cluster, that happens only when the server's own agent has connected.
func (s *joinService) awaitRegistration(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, registrationWait)
	defer cancel()
	err := s.Until(ctx, func(st *cluster.State) (bool, error) {
		_, err := st.Node(s.Self)
		return err == nil, nil
	})
	if err != nil {
		return cluster.Errorf(cluster.KindUnavailable, "starting", "this host cannot join the cluster yet").
			Because("the cluster's first server is still starting").WithHint("try again in a few seconds; the join token is still valid")
	}
	return nil
}

// find returns the join token with an ID, if secret is its secret.
func (s *joinService) find(ctx context.Context, id cluster.TokenID, secret cluster.Redacted) (*cluster.Join, error) {
	if err := s.AwaitCaughtUp(ctx); err != nil {
		return nil, err
	}
	j, err := s.Store.State().Join(id)
	if err != nil {
		j = noJoin()
	}
	if !identity.JoinMatches(j, secret) {
		return nil, cluster.Errorf(cluster.KindUnauthenticated, "join", "the join token is not valid").
			Because("it is unknown, revoked or expired").WithFix("create a new one on a server", "paas join create")
	}
	return j, nil
}

// joinProbeTime is how long a connection attempt may get no response before the port counts as filtered.
const joinProbeTime = 5 * time.Second

func (s *joinService) CheckJoin(ctx context.Context, in api.JoinCheck) error {
	j, err := s.find(ctx, in.ID, in.Secret)
	if err != nil {
		return err
	}
	refused := cluster.Conflict("join", "this host cannot join the cluster")
	switch {
	case j.Used() || !time.Now().Before(j.ExpiresAt):
		return refused.Because("the join token was used or has expired").WithFix("create a new one", "paas join create")
	case j.Server != (in.Role == identity.RoleServer):
		return refused.Because("the join token is not for the role %s", in.Role).
			WithFix("create one", "paas join create --role %s", in.Role.String())
	}
	address, err := cluster.ParseAddress("address", in.Address)
	if err != nil {
		return err
	}
	if err := s.addressTaken(j, in.Address); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, joinProbeTime)
	defer cancel()
	if why := mesh.Filtered(ctx, s.dial, in.Address); why != "" {
		return refused.Because("server %s cannot reach %s: %s", control.NodeName(s.Store.State(), s.Self), address, why).
			WithHint(fmt.Sprintf("open TCP port %d between the nodes, also in your provider's firewall\n"+
				"or use another address: --advertise IP", address.Port()))
	}
	return nil
}

// addressTaken refuses a host that would be looked for where another one lives: it would
// be in the cluster, and reached by nobody. Who joined with j already may ask again.
func (s *joinService) addressTaken(j *cluster.Join, address string) error {
	if address == "" || j.Used() {
		return nil
	}
	for n := range s.Store.State().Nodes() {
		if n.Address == address && (n.State == cluster.NodeUp || n.ID == s.Self) {
			return cluster.Conflict("address_taken", "this host cannot join the cluster").Because("%s is the address of node %s, which is up", address, n.Name).
				WithHint("use the address at which all nodes reach this host: --advertise IP; the join token is " +
					"still valid\n" +
					"if this host was node " + n.Name + " until a moment ago, try again in a few seconds")
		}
	}
	return nil
}

// renew signs an agent's next certificate: for the node and the role that the session's
// certificate says, and for no node that the cluster does not know. Servers have the
// authority's key and renew their own.
func (s *joinService) renew(ctx context.Context, node mesh.Peer, csr []byte) ([]byte, error) {
	st, err := s.Store.Read(ctx)
	if err != nil {
		return nil, err
	}
	n, err := st.Node(node.ID)
	if err != nil {
		return nil, err
	}
	if node.Role != identity.RoleAgent || n.Server {
		return nil, cluster.Errorf(cluster.KindForbidden, "role", "cannot renew the certificate of node %s", n.Name).Because("only an agent can renew here, and only with the agent role")
	}
	return s.authority.SignNode(csr, n.ID, identity.RoleAgent, nil, time.Now())
}

// joining is the record of the host that asks. Its ID is drawn here: nobody joins
// as somebody.
func joining(in api.JoinRequest) (cluster.Node, error) {
	if in.Role != identity.RoleServer && in.Role != identity.RoleAgent {
		return cluster.Node{}, cluster.Invalid("role", "the role must be server or agent")
	}
	if in.Address != "" {
		if _, err := cluster.ParseAddress("address", in.Address); err != nil {
			return cluster.Node{}, err
		}
	}
	return cluster.Node{ID: cluster.NodeID(identity.NewID()), Name: in.Name, Zone: in.Zone, Address: in.Address, Server: in.Role == identity.RoleServer,
		Router: in.Router, Apps: in.Apps, Labels: in.Labels}, nil
}

// certificateIPs are the addresses in a server's certificate, loopback among them.
func certificateIPs(in api.JoinRequest) []net.IP {
	ips := []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback}
	for _, ip := range in.IPs {
		if ip.IsValid() {
			ips = append(ips, net.IP(ip.WithZone("").AsSlice()))
		}
	}
	return ips
}

// first makes the join strings of a cluster that is one host alone, one for a server
// and one for an agent; nil when there are more hosts already, or never will be.
func (s *joinService) first(ctx context.Context) (forServer, forAgent *api.NewJoin, err error) {
	if s.alone {
		return nil, nil, nil
	}
	st, err := s.Store.Read(ctx)
	if err != nil {
		return nil, nil, err
	}
	for n := range st.Nodes() {
		if n.ID != s.Self {
			return nil, nil, nil
		}
	}
	for j := range st.Joins() {
		if !j.Used() && j.CreatedBy == control.Platform().Actor { // shown by a start before this one
			if err := s.RevokeJoin(ctx, j.ID); err != nil {
				return nil, nil, err
			}
		}
	}
	if forServer, err = s.create(ctx, api.CreateJoin{Role: identity.RoleServer, TTL: defaultJoinLife}); err != nil {
		return nil, nil, err
	}
	forAgent, err = s.create(ctx, api.CreateJoin{Role: identity.RoleAgent, TTL: defaultJoinLife})
	return forServer, forAgent, err
}

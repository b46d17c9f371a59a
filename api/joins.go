package api

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/identity"
	"paas/internal/wait"
)

// JoinService lets hosts into the cluster.
type JoinService interface {
	// CreateJoin returns the join string's text, which is never shown again.
	CreateJoin(ctx context.Context, in CreateJoin) (*NewJoin, error)
	Joins(ctx context.Context) ([]cluster.Join, error)
	RevokeJoin(ctx context.Context, id cluster.TokenID) error
	// Join makes the host that asks a node. The same host, known by its key, may ask
	// again and gets the same answer. KindUnauthenticated for a join string that is
	// not good; KindForbidden for one of the other role.
	Join(ctx context.Context, in JoinRequest) (*Joined, error)
	// CheckJoin tests a join token without using it. It returns KindConflict if a firewall keeps the server from
	// reaching the host's address.
	CheckJoin(ctx context.Context, in JoinCheck) error
}

// JoinCheck describes a host that is about to join.
type JoinCheck struct {
	ID      cluster.TokenID  `json:"id"`
	Secret  cluster.Redacted `json:"secret"`
	Role    identity.Role    `json:"role"`
	Address string           `json:"address" doc:"IP:port at which other nodes will reach the host"`
}

// CreateJoin describes a join string.
type CreateJoin struct {
	Role identity.Role `json:"role"`
	// TTL 0 means 1 hour; at most 7 days.
	TTL time.Duration `json:"ttl_ns,omitempty"`
}

// NewJoin is a join string's record with its text: "paas://…".
type NewJoin struct {
	cluster.Join
	Text string `json:"text"`
}

// JoinRequest is a host that wants to join: what its join string says, its
// certificate request, and what it is.
type JoinRequest struct {
	ID     cluster.TokenID  `json:"id"`
	Secret cluster.Redacted `json:"secret"`
	// CSR is a certificate request (DER) of the host's own key.
	CSR  []byte        `json:"csr"`
	Role identity.Role `json:"role"`

	Name string `json:"name"`
	Zone string `json:"zone"`
	// Address is host:port of the host's port between hosts.
	Address string `json:"address"`
	// IPs are what a server's certificate also names, for tools that compare addresses.
	IPs    []netip.Addr      `json:"ips,omitempty" maxItems:"64"`
	Router bool              `json:"router,omitempty"`
	Apps   bool              `json:"apps,omitempty"`
	Labels map[string]string `json:"labels,omitempty"`
}

// Joined is the answer to a host that is a node now.
type Joined struct {
	Node cluster.NodeID `json:"node"`
	// Chain (PEM) is the node's certificate and the authority.
	Chain   string            `json:"chain"`
	Cluster cluster.ClusterID `json:"cluster"`
	Domain  cluster.Hostname  `json:"domain"`
	// Roster is every host at this moment.
	Roster cluster.Roster `json:"roster"`
}

type joinIDInput struct {
	ID cluster.TokenID `path:"id" doc:"The join token's ID"`
}

var (
	listJoinsRoute = rest.Declare[noInput, []cluster.Join]("GET /v1/joins", "list-joins",
		"List join tokens, without secrets", rest.OnCluster(cluster.RoleOperator))
	createJoinRoute = rest.Declare[withBody[CreateJoin], *NewJoin]("POST /v1/joins", "create-join",
		"Create a join token; it is shown once", rest.OnCluster(cluster.RoleOperator))
	revokeJoinRoute = rest.Declare[joinIDInput, rest.NoContent]("DELETE /v1/joins/{id}", "revoke-join",
		"Revoke a join token", rest.OnCluster(cluster.RoleOperator))
	joinRoute = rest.Declare[withBody[JoinRequest], *Joined]("POST /v1/join", "join",
		"Join the cluster as a node",
		rest.Public("a joining host has no API token yet; the body contains the secret of its single-use join token"))
	checkJoinRoute = rest.Declare[withBody[JoinCheck], rest.NoContent]("POST /v1/join/check", "check-join",
		"Check that a host could join, without using its join token",
		rest.Public("a joining host has no API token yet; the body contains the secret of its single-use join token"))
)

func addJoinRoutes(t *rest.Table, s JoinService) {
	rest.Handle(t, listJoinsRoute, s.Joins)
	rest.Handle(t, createJoinRoute, s.CreateJoin)
	rest.Perform(t, revokeJoinRoute, s.RevokeJoin)
	rest.Handle(t, joinRoute, func(ctx context.Context, in *withBody[JoinRequest]) (*Joined, error) {
		joined, err := s.Join(ctx, in.Body)
		return joined, t.Throttle().Guessed(ctx, err)
	})
	rest.Perform(t, checkJoinRoute, func(ctx context.Context, in *withBody[JoinCheck]) error {
		return t.Throttle().Guessed(ctx, s.CheckJoin(ctx, in.Body))
	})
}

func (c *Client) CheckJoin(ctx context.Context, in JoinCheck) error {
	return checkJoinRoute.Send(ctx, c.rest, withBody[JoinCheck]{in})
}

// CheckJoinAt calls CheckJoin on the first server of j that responds. A server that lacks the route counts as success.
func CheckJoinAt(ctx context.Context, j identity.JoinString, role identity.Role, address string) (err error) {
	for _, server := range j.Addresses {
		err = callJoinServer(nil, server, j, func(c *Client) error {
			return c.CheckJoin(ctx, JoinCheck{ID: j.ID, Secret: j.Secret, Role: role, Address: address})
		})
		if e, ok := errors.AsType[*cluster.Error](err); ok && e.Kind == cluster.KindUnauthenticated && e.Code == "token" {
			return nil // an unknown route needs an API token
		}
		if !tryNextServer(err) {
			break
		}
	}
	return err
}

func (c *Client) CreateJoin(ctx context.Context, in CreateJoin) (*NewJoin, error) {
	return createJoinRoute.Call(ctx, c.rest, withBody[CreateJoin]{in})
}

func (c *Client) Joins(ctx context.Context) ([]cluster.Join, error) {
	return listJoinsRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) RevokeJoin(ctx context.Context, id cluster.TokenID) error {
	return revokeJoinRoute.Send(ctx, c.rest, joinIDInput{id})
}

// Join implements JoinService. The server is known by its certificate, whatever
// address it was reached at.
func (c *Client) Join(ctx context.Context, in JoinRequest) (*Joined, error) {
	return joinRoute.Call(ctx, c.rest, withBody[JoinRequest]{in})
}

const (
	// joinRounds is the number of attempts with all servers of a join token. A server that is starting or has no
	// leader may respond a second later.
	joinRounds     = 3
	joinRetryDelay = time.Second
)

// JoinCluster joins the host with key to the cluster through the servers in j, in order, and returns its identity. It is
// idempotent for the same key. Errors are *cluster.Error. dial opens the connections; nil means TCP.
func JoinCluster(
	ctx context.Context, dial mesh.DialFunc, j identity.JoinString, key *identity.Key, in JoinRequest,
) (*identity.Node, *Joined, error) {
	csr, err := key.Request()
	if err != nil {
		return nil, nil, err
	}
	in.ID, in.Secret, in.CSR = j.ID, j.Secret, csr
	for round := 1; ; round++ {
		joined, err := joinAny(ctx, dial, j, in)
		if err == nil {
			n, err := verifyJoined(j, key, in, joined)
			return n, joined, err
		}
		if cluster.KindOf(err) != cluster.KindUnavailable || round == joinRounds {
			return nil, nil, err
		}
		if wait.Sleep(ctx, joinRetryDelay) != nil {
			return nil, nil, err
		}
	}
}

// joinAny returns the first response from a server of the cluster.
func joinAny(ctx context.Context, dial mesh.DialFunc, j identity.JoinString, in JoinRequest) (*Joined, error) {
	var last error
	for _, address := range j.Addresses {
		var joined *Joined
		err := callJoinServer(dial, address, j, func(c *Client) (err error) {
			joined, err = c.Join(ctx, in)
			return err
		})
		if err == nil {
			return joined, nil
		}
		if last = err; !tryNextServer(err) {
			return nil, err
		}
	}
	return nil, last
}

// tryNextServer reports whether another server may give a different result.
func tryNextServer(err error) bool {
	var e *cluster.Error
	return errors.As(err, &e) && (e.Kind == cluster.KindUnavailable || e.Code == identity.CodeStranger)
}

// callJoinServer calls do with a client for one server of j, and explains connection errors.
func callJoinServer(dial mesh.DialFunc, address string, j identity.JoinString, do func(*Client) error) error {
	config := ClientConfig{URL: "https://" + address, TLS: j.ClientConfig()}
	if dial != nil {
		config.Dial = func(ctx context.Context) (net.Conn, error) { return dial(ctx, "tcp", address) }
	}
	c, err := NewClient(config)
	if err != nil {
		return err
	}
	defer c.Close()
	err = do(c)
	var e *cluster.Error
	if !errors.As(err, &e) {
		return err
	}
	if op, ok := errors.AsType[*net.OpError](e.Err); ok && op.Op == "remote error" { // TLS, but none that knows us
		e.Code = "tls"
	}
	switch e.Code {
	case "unreachable", "no_answer":
		return cluster.Errorf(e.Kind, e.Code, "cannot reach the server at %s", address).Because("%s", e.Reason).Wrap(e.Err).
			WithFixes(cluster.Fix{Text: "check that the server is running and that no firewall blocks the port"},
				cluster.NewFix("if its address has changed, create a new join token on it", "paas join create"))
	case "tls":
		return cluster.Errorf(e.Kind, e.Code, "no server of this cluster found at %s", address).
			Because("something else is listening there").Wrap(e.Err).
			WithFix("the join token has the wrong address; create a new one on a server", "paas join create")
	case identity.CodeStranger:
		return e.Because("at %s: %s", address, e.Reason)
	}
	return e
}

// verifyJoined verifies the response against the request. The connection was authenticated, so a mismatch is a bug in the
// server and is not retried.
func verifyJoined(j identity.JoinString, key *identity.Key, in JoinRequest, joined *Joined) (*identity.Node, error) {
	n, err := key.Node([]byte(joined.Chain))
	if err != nil {
		return nil, err
	}
	if n.ID != joined.Node || n.Role != in.Role || n.AuthorityFingerprint() != j.Fingerprint {
		return nil, fmt.Errorf("join the cluster: requested role %s, but got %s from CA %s", in.Role,
			n, n.AuthorityFingerprint())
	}
	if now := time.Now(); now.After(n.NotAfter()) {
		return nil, cluster.Errorf(cluster.KindUnavailable, "clock", "this host's certificate has expired or is not yet valid").
			Because("it expires at %s, and this host's time is %s", format.Minute(n.NotAfter()), format.Minute(now)).
			WithHint("set this host's clock: sudo timedatectl set-ntp true")
	}
	return n, joined.Cluster.Validate()
}

package api

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"paas/api/mesh"
	"paas/cluster"
	"paas/identity"
	"paas/wait"
)

// NodeService shows hosts and takes them in and out of service. A node is named by
// its name, its ID, or the beginning of its ID; a name that could be several is
// KindConflict.
type NodeService interface {
	Nodes(ctx context.Context) ([]NodeInfo, error)
	Node(ctx context.Context, node string) (*NodeDetail, error)
	UpdateNode(ctx context.Context, node string, in UpdateNode) (*NodeDetail, error)
	// RemoveNode ends a node's membership for good: its certificate is refused at once.
	// One that runs replicas and is up is KindConflict unless forced, and so is a server
	// without which the others could not decide anything, even then.
	RemoveNode(ctx context.Context, node string, in RemoveNode) (*NodeInfo, error)
	// WatchDrain reports what is left on a draining node until nothing is, or until
	// what is left can go nowhere: then it is KindUnplaceable and says why.
	WatchDrain(ctx context.Context, node string, report func(Progress)) error
}

// NodeInfo is a node with what is reserved on it.
type NodeInfo struct {
	cluster.Node
	Leader        bool  `json:"leader,omitempty"`
	Allocations   int   `json:"allocations"`
	ReservedBytes int64 `json:"reserved_bytes"`
	ReservedMilli int64 `json:"reserved_milli"`
	// LastHeard is when the leader heard the node last; zero if it has not since it leads.
	LastHeard time.Time `json:"last_heard,omitzero"`
	// Space is how full the node's file systems are; empty until its agent said it.
	Space []cluster.Space `json:"space,omitempty"`
}

// NodeDetail is a node with all that is on it.
type NodeDetail struct {
	NodeInfo
	// AllLabels are the agent's and the operators' labels as constraints see them.
	AllLabels map[string]string `json:"all_labels"`
	Replicas  []NodeReplica     `json:"replicas"`
	// RouterIndex is the index of the table that the node's router serves; 0 if it has
	// none, or has not said it.
	RouterIndex uint64 `json:"router_index,omitempty"`
}

// NodeReplica is an allocation on a node.
type NodeReplica struct {
	AllocationInfo
	// Stays says why it is still there although the node drains: one reason for each
	// node that does not take it. Empty while it is on its way.
	Stays []string `json:"stays,omitempty"`
}

// UpdateNode changes what operators say of a node; zero fields stay.
type UpdateNode struct {
	Schedule    cluster.NodeSchedule `json:"schedule,omitempty" enum:"open,cordoned,draining" doc:"Scheduling state"`
	SetLabels   map[string]string    `json:"set_labels,omitempty"`
	UnsetLabels []string             `json:"unset_labels,omitempty"`
}

// RemoveNode says how a node goes.
type RemoveNode struct {
	// Force removes it although it runs replicas: they are replaced elsewhere.
	Force bool
}

type nodeInput struct {
	Node string `path:"node" maxLength:"200" doc:"The node's name, ID or ID prefix"`
}

type updateNodeInput struct {
	Node string `path:"node" maxLength:"200" doc:"The node's name, ID or ID prefix"`
	Body UpdateNode
}

type removeNodeInput struct {
	Node  string `path:"node" maxLength:"200" doc:"The node's name, ID or ID prefix"`
	Force bool   `query:"force" doc:"Remove the node even if it runs replicas"`
}

func addNodeRoutes(t *table, s NodeService) {
	handle(t, spec{method: http.MethodGet, path: "/v1/nodes", name: "list-nodes", summary: "List nodes",
		rule: onCluster(cluster.RoleViewer)}, func(ctx context.Context, _ *noInput) ([]NodeInfo, error) { return list(s.Nodes(ctx)) })
	handle(t, spec{method: http.MethodGet, path: "/v1/nodes/{node}", name: "show-node", summary: "Show a node and its replicas",
		rule: onCluster(cluster.RoleViewer)}, func(ctx context.Context, in *nodeInput) (*NodeDetail, error) { return s.Node(ctx, in.Node) })
	handle(t, spec{method: http.MethodPatch, path: "/v1/nodes/{node}", name: "update-node", summary: "Cordon, drain or label a node",
		rule: onCluster(cluster.RoleOperator)}, func(ctx context.Context, in *updateNodeInput) (*NodeDetail, error) {
		return s.UpdateNode(ctx, in.Node, in.Body)
	})
	handle(t, spec{method: http.MethodDelete, path: "/v1/nodes/{node}", name: "remove-node", summary: "Remove a node from the cluster",
		rule: onCluster(cluster.RoleOperator)}, func(ctx context.Context, in *removeNodeInput) (*NodeInfo, error) {
		return s.RemoveNode(ctx, in.Node, RemoveNode{Force: in.Force})
	})
	stream(t, spec{method: http.MethodGet, path: "/v1/nodes/{node}/drain", name: "watch-drain", summary: "Follow a draining node until it is empty",
		rule: onCluster(cluster.RoleViewer)}, ndjsonForm, func(ctx context.Context, in *nodeInput, w *streamWriter) error {
		return progress(ctx, w, func(report func(Progress)) (*DeployResult, error) { return nil, s.WatchDrain(ctx, in.Node, report) })
	})
}

// Nodes implements NodeService.
func (c *Client) Nodes(ctx context.Context) ([]NodeInfo, error) {
	return call[[]NodeInfo](ctx, c, request{path: "/v1/nodes"})
}

// Node implements NodeService.
func (c *Client) Node(ctx context.Context, node string) (*NodeDetail, error) {
	return call[*NodeDetail](ctx, c, request{path: escapedPath("/v1/nodes", node)})
}

// UpdateNode implements NodeService.
func (c *Client) UpdateNode(ctx context.Context, node string, in UpdateNode) (*NodeDetail, error) {
	return call[*NodeDetail](ctx, c, request{method: http.MethodPatch, path: escapedPath("/v1/nodes", node), in: in})
}

// RemoveNode implements NodeService.
func (c *Client) RemoveNode(ctx context.Context, node string, in RemoveNode) (*NodeInfo, error) {
	q := url.Values{}
	if in.Force {
		q.Set("force", "true")
	}
	return call[*NodeInfo](ctx, c, request{method: http.MethodDelete, path: escapedPath("/v1/nodes", node), query: q})
}

// WatchDrain implements NodeService.
func (c *Client) WatchDrain(ctx context.Context, node string, report func(Progress)) error {
	return c.watch(ctx, request{path: escapedPath("/v1/nodes", node, "drain")}, report)
}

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

type createJoinInput struct{ Body CreateJoin }

type joinInput struct{ Body JoinRequest }

type joinIDInput struct {
	ID cluster.TokenID `path:"id" doc:"The join token's ID"`
}

func addJoinRoutes(t *table, s JoinService) {
	handle(t, spec{method: http.MethodGet, path: "/v1/joins", name: "list-joins", summary: "List join tokens, without secrets",
		rule: onCluster(cluster.RoleOperator)}, func(ctx context.Context, _ *noInput) ([]cluster.Join, error) { return list(s.Joins(ctx)) })
	handle(t, spec{method: http.MethodPost, path: "/v1/joins", name: "create-join", summary: "Create a join token; it is shown once",
		rule: onCluster(cluster.RoleOperator)}, func(ctx context.Context, in *createJoinInput) (*NewJoin, error) {
		return s.CreateJoin(ctx, in.Body)
	})
	perform(t, spec{method: http.MethodDelete, path: "/v1/joins/{id}", name: "revoke-join", summary: "Revoke a join token",
		rule: onCluster(cluster.RoleOperator)}, func(ctx context.Context, in *joinIDInput) error { return s.RevokeJoin(ctx, in.ID) })
	handle(t, spec{method: http.MethodPost, path: "/v1/join", name: "join", summary: "Join the cluster as a node",
		rule: public("a joining host has no API token yet; the body contains the secret of its single-use join token")},
		func(ctx context.Context, in *joinInput) (*Joined, error) {
			joined, err := s.Join(ctx, in.Body)
			return joined, t.throttle.guessed(ctx, err)
		})
}

// CreateJoin implements JoinService.
func (c *Client) CreateJoin(ctx context.Context, in CreateJoin) (*NewJoin, error) {
	return call[*NewJoin](ctx, c, request{method: http.MethodPost, path: "/v1/joins", in: in})
}

// Joins implements JoinService.
func (c *Client) Joins(ctx context.Context) ([]cluster.Join, error) {
	return call[[]cluster.Join](ctx, c, request{path: "/v1/joins"})
}

// RevokeJoin implements JoinService.
func (c *Client) RevokeJoin(ctx context.Context, id cluster.TokenID) error {
	return c.send(ctx, request{method: http.MethodDelete, path: escapedPath("/v1/joins", string(id))})
}

// Join implements JoinService. The server is known by its certificate, whatever
// address it was reached at.
func (c *Client) Join(ctx context.Context, in JoinRequest) (*Joined, error) {
	return call[*Joined](ctx, c, request{method: http.MethodPost, path: "/v1/join", in: in})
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
		joined, err := joinAt(ctx, dial, address, j, in)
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

func joinAt(ctx context.Context, dial mesh.DialFunc, address string, j identity.JoinString, in JoinRequest) (*Joined, error) {
	config := ClientConfig{URL: "https://" + address, TLS: j.ClientConfig()}
	if dial != nil {
		config.Dial = func(ctx context.Context) (net.Conn, error) { return dial(ctx, "tcp", address) }
	}
	c, err := NewClient(config)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	joined, err := c.Join(ctx, in)
	var e *cluster.Error
	if !errors.As(err, &e) {
		return joined, err
	}
	var op *net.OpError
	if errors.As(e.Err, &op) && op.Op == "remote error" { // TLS, but none that knows us
		e.Code = "tls"
	}
	switch e.Code {
	case "unreachable", "no_answer":
		return nil, cluster.Errorf(e.Kind, e.Code, "cannot reach the server at %s", address).Because("%s", e.Reason).Wrap(e.Err).
			WithHint("check that the server is running and that no firewall blocks the port\n" +
				"if its address has changed, create a new join token on it: paas join create")
	case "tls":
		return nil, cluster.Errorf(e.Kind, e.Code, "no server of this cluster found at %s", address).
			Because("something else is listening there").Wrap(e.Err).
			WithHint("the join token has the wrong address; create a new one on a server: paas join create")
	case identity.CodeStranger:
		return nil, e.Because("at %s: %s", address, e.Reason)
	}
	return nil, e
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
			Because("it expires at %s, and this host's time is %s", formatMinute(n.NotAfter()), formatMinute(now)).
			WithHint("set this host's clock: sudo timedatectl set-ntp true")
	}
	return n, joined.Cluster.Validate()
}

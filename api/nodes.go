package api

import (
	"context"
	"time"

	"paas/api/rest"
	"paas/cluster"
)

// NodeService shows hosts and takes them in and out of service. A node is named by
// its name, its ID, or the beginning of its ID; a name that could be several is
// KindConflict.
type NodeService interface {
	Node(ctx context.Context, node string) (*NodeDetail, error)
	UpdateNode(ctx context.Context, node string, in UpdateNode) (*NodeDetail, error)
	// RemoveNode ends a node's membership for good: its certificate is refused at once.
	// One that runs replicas and is up is KindConflict unless forced, and so is a server
	// without which the others could not decide anything, even then.
	RemoveNode(ctx context.Context, node string, in RemoveNode) (*NodeInfo, error)
	// WatchDrain reports the progress of a drain until all replicas have moved. It returns KindUnplaceable if the rest
	// cannot move, and does not wait for containers to stop on a node that is down.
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
	// Offered is the condition of Offers; empty until the node has reported it.
	Offered []cluster.OfferStatus `json:"offered,omitempty"`
	// Usage is set only in lists, on request.
	Usage *NodeUsage `json:"usage,omitempty"`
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

var (
	showNodeRoute = rest.Declare[nodeInput, *NodeDetail]("GET /v1/nodes/{node}", "show-node",
		"Show a node and its replicas", rest.OnCluster(cluster.RoleViewer))
	updateNodeRoute = rest.Declare[updateNodeInput, *NodeDetail]("PATCH /v1/nodes/{node}", "update-node",
		"Cordon, drain or label a node", rest.OnCluster(cluster.RoleOperator))
	removeNodeRoute = rest.Declare[removeNodeInput, *NodeInfo]("DELETE /v1/nodes/{node}", "remove-node",
		"Remove a node from the cluster", rest.OnCluster(cluster.RoleOperator))
	watchDrainRoute = rest.Declare[nodeInput, Progress]("GET /v1/nodes/{node}/drain", "watch-drain",
		"Follow a draining node until it is empty", rest.OnCluster(cluster.RoleViewer))
)

func addNodeRoutes(t *rest.Table, s NodeService) {
	rest.Handle(t, showNodeRoute, s.Node)
	rest.Handle(t, updateNodeRoute, s.UpdateNode)
	rest.Handle(t, removeNodeRoute, func(ctx context.Context, in *removeNodeInput) (*NodeInfo, error) {
		return s.RemoveNode(ctx, in.Node, RemoveNode{Force: in.Force})
	})
	handleWatch(t, watchDrainRoute, s.WatchDrain)
}

func (c *Client) Node(ctx context.Context, node string) (*NodeDetail, error) {
	return showNodeRoute.Call(ctx, c.rest, nodeInput{node})
}

func (c *Client) UpdateNode(ctx context.Context, node string, in UpdateNode) (*NodeDetail, error) {
	return updateNodeRoute.Call(ctx, c.rest, updateNodeInput{node, in})
}

func (c *Client) RemoveNode(ctx context.Context, node string, in RemoveNode) (*NodeInfo, error) {
	return removeNodeRoute.Call(ctx, c.rest, removeNodeInput{node, in.Force})
}

func (c *Client) WatchDrain(ctx context.Context, node string, report func(Progress)) error {
	return c.watch(ctx, watchDrainRoute.Request(nodeInput{node}), report)
}

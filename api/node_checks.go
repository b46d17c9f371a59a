package api

import (
	"context"

	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
)

// NodeCheckService tests the hosts of nodes, which are named as in NodeService.
type NodeCheckService interface {
	// CheckNode starts a temporary container on a node and tests its network. A failed test is a result, not an error.
	// It returns KindConflict if the node is not connected, or if its version has no such tests.
	CheckNode(ctx context.Context, node string) (*NodeChecks, error)
}

// NodeChecks has the results of the tests on one node.
type NodeChecks struct {
	Node   string           `json:"node"`
	Checks []mesh.HostCheck `json:"checks,omitempty" doc:"Empty for a node that runs no apps"`
}

var checkNodeRoute = rest.Declare[nodeInput, *NodeChecks]("POST /v1/nodes/{node}/check", "check-node",
	"Test containers and their network on a node", rest.OnCluster(cluster.RoleOperator)).WithTimeout(2 * mesh.HostCheckTime)

func addNodeCheckRoutes(t *rest.Table, s NodeCheckService) {
	rest.Handle(t, checkNodeRoute, s.CheckNode)
}

func (c *Client) CheckNode(ctx context.Context, node string) (*NodeChecks, error) {
	return checkNodeRoute.Call(ctx, c.rest, nodeInput{node})
}

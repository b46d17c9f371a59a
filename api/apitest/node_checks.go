package apitest

import (
	"context"

	"paas/api"
	"paas/api/mesh"
)

// CheckNode reports one test that has passed.
func (f *Fake) CheckNode(ctx context.Context, node string) (*api.NodeChecks, error) {
	n, err := f.node(ctx, "CheckNode", node)
	passed := mesh.HostCheck{Check: "containers", State: mesh.CheckPassed, Text: "containers start"}
	return &api.NodeChecks{Node: n.Name, Checks: []mesh.HostCheck{passed}}, err
}

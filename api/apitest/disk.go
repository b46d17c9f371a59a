package apitest

import (
	"context"

	"paas/api"
)

// DiskUsage returns the node's file systems, and 1 GiB of logs.
func (f *Fake) DiskUsage(ctx context.Context, node string) (*api.DiskUsage, error) {
	return f.disk(ctx, "DiskUsage", node)
}

func (f *Fake) FreeDisk(ctx context.Context, node string, _ api.FreeDisk) (*api.DiskUsage, error) {
	return f.disk(ctx, "FreeDisk", node)
}

func (f *Fake) disk(ctx context.Context, method, node string) (*api.DiskUsage, error) {
	n, err := f.node(ctx, method, node)
	return &api.DiskUsage{Node: n.Name, Space: n.Space, Uses: []api.DiskUse{{Kind: "logs", Bytes: 1 << 30, Cleanup: "automatic"}}}, err
}

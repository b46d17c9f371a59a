package api

import (
	"context"
	"net/http"

	"paas/api/rest"
	"paas/cluster"
)

// DiskService shows and frees the disk space of nodes, which are named as in NodeService.
type DiskService interface {
	DiskUsage(ctx context.Context, node string) (*DiskUsage, error)
	// FreeDisk deletes what a server can build or pull again, and returns the usage afterwards. It returns KindConflict
	// for a node that is not a server.
	FreeDisk(ctx context.Context, node string, in FreeDisk) (*DiskUsage, error)
}

// FreeDisk selects what is deleted in addition to caches.
type FreeDisk struct {
	KeepReleases *int `json:"keep_releases,omitempty" doc:"Delete all but this many releases of each app in the cluster; at least 2"`
}

type freeDiskInput struct {
	Node string `path:"node" doc:"The node's name or ID"`
	Body FreeDisk
}

// DiskUsage describes what uses the disks of a node.
type DiskUsage struct {
	Node  string          `json:"node"`
	Space []cluster.Space `json:"space,omitempty"`
	// Uses lists the largest first. Only servers report them.
	Uses []DiskUse `json:"uses,omitempty"`
	// Problem is the reason why Uses is incomplete.
	Problem string `json:"problem,omitempty"`
	// FreedBytes is the result of FreeDisk.
	FreedBytes int64 `json:"freed_bytes,omitempty"`
}

// DiskUse is the size of one kind of data.
type DiskUse struct {
	Kind  string `json:"kind"`
	Bytes int64  `json:"bytes"`
	// Cleanup explains how this data is deleted.
	Cleanup string `json:"cleanup"`
}

func addDiskRoutes(t *rest.Table, s DiskService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/nodes/{node}/disk", Name: "show-disk",
		Summary: "Show what uses the disk of a node", Rule: rest.OnCluster(cluster.RoleOperator),
	}, func(ctx context.Context, in *nodeInput) (*DiskUsage, error) { return s.DiskUsage(ctx, in.Node) })
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/nodes/{node}/disk/free", Name: "free-disk",
		Summary: "Delete the build cache and spare images of a server", Rule: rest.OnCluster(cluster.RoleOperator),
	}, func(ctx context.Context, in *freeDiskInput) (*DiskUsage, error) {
		return s.FreeDisk(ctx, in.Node, in.Body)
	})
}

func (c *Client) DiskUsage(ctx context.Context, node string) (*DiskUsage, error) {
	return rest.Call[*DiskUsage](ctx, c.rest, rest.Request{Path: escapedPath("/v1/nodes", node, "disk")})
}

func (c *Client) FreeDisk(ctx context.Context, node string, in FreeDisk) (*DiskUsage, error) {
	return rest.Call[*DiskUsage](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: escapedPath("/v1/nodes", node, "disk", "free"), Body: in,
	})
}

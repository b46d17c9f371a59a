package api

import (
	"context"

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

var (
	showDiskRoute = rest.Declare[nodeInput, *DiskUsage]("GET /v1/nodes/{node}/disk", "show-disk",
		"Show what uses the disk of a node", rest.OnCluster(cluster.RoleOperator))
	freeDiskRoute = rest.Declare[freeDiskInput, *DiskUsage]("POST /v1/nodes/{node}/disk/free", "free-disk",
		"Delete the build cache and spare images of a server", rest.OnCluster(cluster.RoleOperator))
)

func addDiskRoutes(t *rest.Table, s DiskService) {
	rest.Handle(t, showDiskRoute, s.DiskUsage)
	rest.Handle(t, freeDiskRoute, s.FreeDisk)
}

func (c *Client) DiskUsage(ctx context.Context, node string) (*DiskUsage, error) {
	return showDiskRoute.Call(ctx, c.rest, nodeInput{node})
}

func (c *Client) FreeDisk(ctx context.Context, node string, in FreeDisk) (*DiskUsage, error) {
	return freeDiskRoute.Call(ctx, c.rest, freeDiskInput{node, in})
}

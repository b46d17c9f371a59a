package nodes

import (
	"context"

	"paas/ui/web"
)

// showDisk responds to a form, so that live updates do not measure the disk again.
func showDisk(ctx context.Context, v *web.Visit) (*web.View, error) {
	usage, err := v.API.DiskUsage(ctx, v.Request.PathValue("node"))
	if err != nil {
		return nil, err
	}
	return v.ClusterView("node-disk", "Disk · "+usage.Node, "/cluster").With("paas nodes disk "+usage.Node+" --by-app", usage), nil
}

package calls

import (
	"context"

	"paas/api/mesh"
	"paas/cluster"
)

var _ mesh.DiskCalls = (*Handler)(nil)

func (c *Handler) EngineUsage(ctx context.Context) (mesh.EngineUsage, error) {
	if c.config.EngineUsage == nil {
		return mesh.EngineUsage{}, cluster.Conflict("disk", "this node does not measure its Docker Engine")
	}
	usage, err := c.config.EngineUsage(ctx)
	return usage, notMeasured(err)
}

func (c *Handler) OfferedSizes(ctx context.Context) (map[cluster.VolumeID]mesh.OfferedSize, error) {
	if c.config.Runtime.OfferedSizes == nil {
		return nil, nil
	}
	sizes, err := c.config.Runtime.OfferedSizes(ctx)
	return sizes, notMeasured(err)
}

// notMeasured turns an engine error into a message for users.
func notMeasured(err error) error {
	if err == nil {
		return nil
	}
	return cluster.Conflict("disk", "cannot measure the disk").Because("%s", oneLine(err.Error()))
}

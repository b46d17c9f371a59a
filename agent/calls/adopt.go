package calls

import (
	"context"
	"slices"

	"paas/agent/engine"
	"paas/api/mesh"
	"paas/cluster"
)

var _ mesh.AdoptionCalls = (*Handler)(nil)

func (c *Handler) ForeignVolumes(ctx context.Context) ([]mesh.ForeignVolume, error) {
	if c.config.Runtime.Custody == nil {
		return nil, nil
	}
	all, err := c.config.Runtime.Custody.ForeignVolumes(ctx)
	return slices.DeleteFunc(all, func(v mesh.ForeignVolume) bool { return c.config.Running(v.Cluster) }), err
}

func (c *Handler) AdoptVolume(ctx context.Context, in mesh.AdoptRequest) error {
	if c.config.Runtime.Custody == nil {
		return engine.ErrNoApps
	}
	if c.config.Running(in.Volume.Cluster) {
		return cluster.Conflict("volume_used", "volume %s was not adopted", in.Volume.Held.DockerName).
			Because("its cluster %s runs on the same host", in.Volume.Cluster)
	}
	defer c.config.VolumesChanged()
	return c.config.Runtime.Custody.AdoptVolume(ctx, in)
}

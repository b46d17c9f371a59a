package builder

import (
	"context"
	"errors"
	"time"

	"github.com/docker/docker/api/types"

	"paas/builder/registry"
	"paas/cluster"
)

// EngineUsage is the disk usage of the Docker Engine, including that of other programs.
type EngineUsage struct {
	ImageBytes, CacheBytes, ContainerBytes, VolumeBytes int64
	// These have the bytes of single containers by their ID, of this cluster's volumes, and of images by their repository
	// without its registry.
	Containers   map[string]int64
	Volumes      map[cluster.VolumeID]int64
	Repositories map[string]int64
}

// EngineUsage asks Docker for its disk usage, which can take minutes.
func (b *Builder) EngineUsage(ctx context.Context) (EngineUsage, error) {
	c, err := b.engine.negotiate(ctx)
	if err != nil {
		return EngineUsage{}, err
	}
	found, err := c.client.DiskUsage(ctx, types.DiskUsageOptions{})
	if err != nil {
		return EngineUsage{}, unreachable("measure disk usage", err)
	}
	usage := EngineUsage{ImageBytes: found.LayersSize, Containers: map[string]int64{},
		Volumes: volumeSizes(found.Volumes, b.config.Cluster), Repositories: repositorySizes(found.Images)}
	for _, r := range found.BuildCache {
		if !r.Shared { // with an image
			usage.CacheBytes += r.Size
		}
	}
	for _, c := range found.Containers {
		usage.ContainerBytes += c.SizeRw
		usage.Containers[c.ID] = c.SizeRw
	}
	for _, v := range found.Volumes {
		if v.UsageData != nil {
			usage.VolumeBytes += max(0, v.UsageData.Size)
		}
	}
	return usage, nil
}

// FreeEngine removes Docker's copies of the spare images, and this server's build cache that was unused for cacheAge.
// The registry keeps those images, and an image that it lacks stays in Docker.
func (b *Builder) FreeEngine(ctx context.Context, spare []cluster.Image, cacheAge time.Duration) error {
	return errors.Join(b.removeCopies(ctx, spare), b.pruneCache(ctx, cacheAge))
}

func (b *Builder) removeCopies(ctx context.Context, spare []cluster.Image) error {
	end, err := b.registry.BeginCollection(ctx)
	if err != nil {
		return err
	}
	defer end()
	keep := b.registry.Kept(time.Now())
	if keep == nil {
		return nil
	}
	for _, image := range spare {
		if b.registry.Has(ctx, image) {
			delete(keep, registry.Key{Repository: image.Repository, Digest: image.Digest})
		}
	}
	removed, _, err := b.removeImages(ctx, keep)
	if removed > 0 {
		b.logger.Info("spare image copies removed", "count", removed)
	}
	return err
}

package builder

import (
	"context"
	"fmt"

	"paas/builder/registry"
	"paas/cluster"
)

// Import copies an image that another node has built for req. It refuses an image outside of the app's repository. Like
// Build, it returns req.Before if that has the same content.
func (b *Builder) Import(ctx context.Context, req Request, from registry.Sources, image cluster.Image) (cluster.Image, error) {
	if image.Validate() != nil || image.Repository != repositoryOf(req.Key) {
		return cluster.Image{}, fmt.Errorf("import image %.100q: it is not an image of app %s", image.Repository, req.App)
	}
	if err := b.registry.Fetch(ctx, from, image); err != nil {
		return cluster.Image{}, fmt.Errorf("import the image of %s: %w", req.App, err)
	}
	return (&job{b: b, req: req}).reuseEquivalentImage(ctx, image), nil
}

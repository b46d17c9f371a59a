package registry

import (
	"context"

	"paas/cluster"
)

// Fetch copies the missing parts of an image from another registry than those of Config.Sources, and keeps the image
// for GracePeriod.
func (r *Registry) Fetch(ctx context.Context, from Sources, image cluster.Image) error {
	r.Touch(image) // a collection may follow the copy at once
	defer r.Touch(image)
	return r.copyImage(ctx, from, image)
}

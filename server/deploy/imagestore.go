package deploy

import (
	"context"
	"net/http"

	"paas/builder"
	"paas/builder/registry"
	"paas/cluster"
	"paas/server/deploy/buildpool"
)

// Images builds and stores images. *builder.Builder is the implementation.
type Images interface {
	Run(ctx context.Context) error
	Endpoint() cluster.RegistryEndpoint
	buildpool.Images
	CheckLogin(ctx context.Context, l builder.Login) error
	Trim(ctx context.Context) error
	ImageStore
}

// ImageStore is this server's copy of the replicated images.
type ImageStore interface {
	// Hold names the images to keep. Missing ones are copied from other servers.
	Hold(keep map[cluster.Image]bool)
	// Retain is like Hold, and also removes all other images.
	Retain(ctx context.Context, keep map[cluster.Image]bool) error
	// Ensure copies an image, if it is missing, and waits for it.
	Ensure(ctx context.Context, image cluster.Image) error
	// Read calls take for each piece of an image, the manifest last.
	Read(ctx context.Context, image cluster.Image, take func(registry.Piece) error) error
	// Contents returns the handler that serves images to other nodes.
	Contents() http.Handler
}

// EnsureImage copies an image to this server. It returns KindNotFound if no server has it.
func (d *Deployer) EnsureImage(ctx context.Context, image cluster.Image) error {
	return d.images.Ensure(ctx, image)
}

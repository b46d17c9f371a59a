package deploy

import (
	"context"
	"net/http"

	"paas/builder"
	"paas/builder/registry"
	"paas/cluster"
)

// Images makes and keeps images; *builder.Builder does.
type Images interface {
	Run(ctx context.Context) error
	Endpoint() cluster.RegistryEndpoint
	Build(ctx context.Context, r builder.Request) (*builder.Result, error)
	Trim(ctx context.Context) error
	ImageStore
}

// ImageStore is one server's share of the images that all servers have.
type ImageStore interface {
	// Hold says what to have: what is missing is copied from other servers.
	Hold(keep map[cluster.Image]bool)
	// Retain is Hold, and drops the rest.
	Retain(ctx context.Context, keep map[cluster.Image]bool) error
	// Ensure copies an image, if it is missing, and waits for it.
	Ensure(ctx context.Context, image cluster.Image) error
	// Read gives take all pieces of an image, its manifest last.
	Read(ctx context.Context, image cluster.Image, take func(registry.Piece) error) error
	// Contents serves other hosts.
	Contents() http.Handler
}

package api

import (
	"context"

	"paas/api/mesh"
)

// The tests that use package apitest are external, because it imports this package. These are the internals they need.

const GzipType = gzipType

var (
	CompareGolden = compareGolden
	IndentJSON    = indentJSON
)

func (c *Client) Attach(ctx context.Context, path string, in any, t mesh.Terminal) (int, error) {
	return c.rest.Attach(ctx, path, in, t)
}

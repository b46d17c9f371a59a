package cli

import (
	"context"

	"paas/api/mesh"
	"paas/cluster"
)

// SearchOutput returns one line of web.1, unless the search is for another process type.
func (f *fake) SearchOutput(_ context.Context, q cluster.OutputSearch, send func(mesh.LogLine) error) error {
	if q.Process != "" && q.Process != "web" {
		return nil
	}
	return send(mesh.LogLine{At: born, App: "blog", Instance: "web.1", Source: "app", Text: "found"})
}

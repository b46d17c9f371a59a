package cli

import (
	"context"
	"strings"

	"paas/api"
)

// Metrics lists one metric name and returns no series for other queries.
func (f *fake) Metrics(_ context.Context, q api.MetricsQuery) ([]api.Series, error) {
	if !strings.Contains(q.Query, "count by (__name__)") {
		return []api.Series{}, nil
	}
	return []api.Series{{Labels: map[string]string{"__name__": "paas_node_up"}, Points: []api.Point{{At: q.End, Value: 1}}}}, nil
}

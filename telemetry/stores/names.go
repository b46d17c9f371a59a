package stores

import (
	"context"
	"net/url"
	"slices"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"

	"paas/cluster/metric"
)

// unknownMetrics lists the metrics in a query that have never had a sample. The platform's own metrics are never listed,
// because some of them start only with the first event.
func (s *Stores) unknownMetrics(ctx context.Context, form url.Values, sc scope) (any, error) {
	expr, err := s.parser.ParseExpr(form.Get("query"))
	if err != nil {
		return nil, badQuery{err}
	}
	values, err := s.labelValues(ctx, model.MetricNameLabel, url.Values{}, sc)
	if err != nil {
		return nil, err
	}
	known, _ := values.([]string)
	for _, m := range metric.All() {
		known = append(known, m.Name)
		if m.Kind == "histogram" {
			known = append(known, m.Name+"_bucket", m.Name+"_count", m.Name+"_sum")
		}
	}
	slices.Sort(known)
	known = slices.Compact(known)
	out := []metric.UnknownMetric{}
	for _, name := range metricsOf(expr) {
		if _, there := slices.BinarySearch(known, name); !there {
			out = append(out, metric.UnknownMetric{Name: name, Near: metric.Nearest(name, known)})
		}
	}
	return out, nil
}

// metricsOf returns the metrics that an expression names, sorted and without duplicates.
func metricsOf(expr parser.Expr) []string {
	var names []string
	parser.Inspect(expr, func(n parser.Node, _ []parser.Node) error {
		if v, ok := n.(*parser.VectorSelector); ok {
			for _, m := range v.LabelMatchers { // the parser also turns a name before the braces into a matcher
				if m.Name == model.MetricNameLabel && m.Type == labels.MatchEqual {
					names = append(names, m.Value)
				}
			}
		}
		return nil
	})
	slices.Sort(names)
	return slices.Compact(names)
}

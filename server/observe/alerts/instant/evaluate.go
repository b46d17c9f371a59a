package instant

import (
	"maps"
	"slices"
	"strings"
	"time"

	"paas/cluster"
	"paas/cluster/metric"
)

// Series is one element of a result. Callers must not change its labels.
type Series struct {
	Labels map[string]string
	Value  float64
}

// vector holds series by the text of their labels.
type vector map[string]Series

// Samples holds the values of metrics at one time.
type Samples struct {
	at       time.Time
	byMetric map[string]vector
}

// Select returns the samples of the given metrics. Like the metrics store, it omits empty labels.
func Select(sets []metric.SampleSet, metrics []string, at time.Time) *Samples {
	s := &Samples{at: at, byMetric: map[string]vector{}}
	for _, name := range metrics {
		s.byMetric[name] = vector{}
	}
	for _, set := range sets {
		for i, series := range set.Names {
			name, _, _ := strings.Cut(series, "{")
			if s.byMetric[name] == nil || i >= len(set.Values) {
				continue
			}
			_, own, _ := metric.SplitSeries(series) // the nodes write valid names
			labels := map[string]string{}
			for pair := range slices.Chunk(slices.Concat(own, set.Labels), 2) {
				if len(pair) == 2 && pair[1] != "" {
					labels[pair[0]] = pair[1]
				}
			}
			s.byMetric[name][cluster.LabelText(labels)] = Series{labels, set.Values[i]}
		}
	}
	return s
}

// Evaluate returns the result of q, ordered by labels.
func (q *Query) Evaluate(s *Samples) (all []Series) {
	result := q.root(s).vector
	for _, key := range slices.Sorted(maps.Keys(result)) {
		all = append(all, result[key])
	}
	return all
}

type expression func(*Samples) value

// value is a scalar or a vector.
type value struct {
	isVector bool
	scalar   float64
	vector   vector
}

// at returns the value that matches a series. A scalar matches all of them.
func (v value) at(key string) (float64, bool) {
	if !v.isVector {
		return v.scalar, true
	}
	s, ok := v.vector[key]
	return s.Value, ok
}

// transform returns the series for which change returns true, with their new values.
func (v value) transform(change func(key string, x float64) (float64, bool)) value {
	out := value{isVector: true, vector: vector{}}
	for key, s := range v.vector {
		if x, ok := change(key, s.Value); ok {
			out.vector[key] = Series{s.Labels, x}
		}
	}
	return out
}

func combine(left value, operator string, right value) value {
	series := left
	switch {
	case operator == "or":
		union := vector{}
		maps.Copy(union, right.vector)
		maps.Copy(union, left.vector)
		return value{isVector: true, vector: union}
	case !left.isVector && !right.isVector:
		x, _ := calculate(left.scalar, operator, right.scalar, 0)
		return value{scalar: x}
	case !left.isVector:
		series = right
	}
	return series.transform(func(key string, own float64) (float64, bool) {
		a, _ := left.at(key)
		b, matched := right.at(key)
		if !matched {
			return own, operator == "unless"
		}
		return calculate(a, operator, b, own)
	})
}

// calculate applies an operator to two values that match. Operators that filter return the series' own value.
func calculate(a float64, operator string, b, own float64) (result float64, keep bool) {
	switch operator {
	case "+":
		return a + b, true
	case "-":
		return a - b, true
	case "*":
		return a * b, true
	case "/":
		return a / b, true
	case "==":
		return own, a == b
	case "!=":
		return own, a != b
	case "<":
		return own, a < b
	case "<=":
		return own, a <= b
	case ">":
		return own, a > b
	case ">=":
		return own, a >= b
	}
	return own, operator == "and"
}

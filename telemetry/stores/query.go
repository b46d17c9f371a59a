package stores

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/storage"

	"paas/cluster/metric"
)

const (
	// maxPoints limits the points per series of a range query, as in Prometheus.
	maxPoints = 11_000
	// maxSeries limits the result of a search for series.
	maxSeries = 10_000
)

// badQuery is an error in the client's request.
type badQuery struct{ error }

func (e badQuery) Unwrap() error { return e.error }

func bad(format string, args ...any) error { return badQuery{fmt.Errorf(format, args...)} }

// endpoint handles one endpoint of Prometheus' HTTP API.
type endpoint func(ctx context.Context, form url.Values, sc scope) (any, error)

// registerQueryAPI registers the part of Prometheus' HTTP API that Grafana uses, and the additional endpoint
// "unmeasured". telemetry.OnlyApps and telemetry.AppsSince restrict the responses.
func (s *Stores) registerQueryAPI(m *http.ServeMux) {
	for pattern, q := range map[string]endpoint{
		"/api/v1/query":       s.query,
		"/api/v1/query_range": s.queryRange,
		"/api/v1/series":      s.series,
		"/api/v1/labels":      s.labelNames,
		"/api/v1/metadata":    metadata,
		"/api/v1/unmeasured":  s.unknownMetrics,
		// Grafana asks for these too. paas has neither exemplars nor rules in Prometheus' sense.
		"/api/v1/query_exemplars":  constant(`[]`),
		"/api/v1/rules":            constant(`{"groups":[]}`),
		"/api/v1/status/buildinfo": constant(`{"version":"3.0.0"}`),
	} {
		m.HandleFunc(pattern, serveEndpoint(q))
	}
	m.HandleFunc("/api/v1/label/{name}/values", func(w http.ResponseWriter, r *http.Request) {
		serveEndpoint(func(ctx context.Context, form url.Values, sc scope) (any, error) {
			return s.labelValues(ctx, r.PathValue("name"), form, sc)
		})(w, r)
	})
}

// constant returns an endpoint that always responds with the given JSON.
func constant(data string) endpoint {
	return func(context.Context, url.Values, scope) (any, error) { return json.RawMessage(data), nil }
}

// limitOf returns the parameter "limit"; 0 means none, and -1 an invalid value.
func limitOf(form url.Values) int {
	n, err := strconv.Atoi(cmp.Or(form.Get("limit"), "0"))
	if err != nil {
		return -1
	}
	return n
}

// limited returns the first limit results, or all if limit is 0.
func limited[S ~[]E, E any](all S, limit int) S {
	if limit > 0 && len(all) > limit {
		return all[:limit]
	}
	return all
}

func serveEndpoint(q endpoint) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		err := r.ParseForm()
		if err != nil {
			err = badQuery{err}
		} else if limitOf(r.Form) < 0 {
			err = bad("limit %q is not valid: use a number of results, or 0 for all", r.Form.Get("limit"))
		}
		var sc scope
		if err == nil {
			sc, err = scopeOf(r)
		}
		var data any
		if err == nil {
			data, err = q(r.Context(), r.Form, sc)
		}
		body, status := encodeResponse(data, err)
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = w.Write(body) // the client may have disconnected
	}
}

// encodeResponse returns a response in the format of Prometheus' API. The query engine's results already marshal to that
// format.
func encodeResponse(data any, err error) (body []byte, status int) {
	type reply struct {
		Status    string `json:"status"`
		Data      any    `json:"data,omitempty"`
		ErrorType string `json:"errorType,omitempty"`
		Error     string `json:"error,omitempty"`
	}
	if err == nil {
		if body, err = json.Marshal(reply{Status: "success", Data: data}); err == nil {
			return body, http.StatusOK
		}
	}
	kind, status := "execution", http.StatusUnprocessableEntity
	var mine badQuery
	var late promql.ErrQueryTimeout
	var left promql.ErrQueryCanceled
	switch {
	case errors.As(err, &mine):
		kind, status = "bad_data", http.StatusBadRequest
	case errors.As(err, &late):
		kind, status = "timeout", http.StatusServiceUnavailable
	case errors.As(err, &left):
		kind, status = "canceled", http.StatusServiceUnavailable
	}
	body, _ = json.Marshal(reply{Status: "error", ErrorType: kind, Error: err.Error()}) // strings always encode
	return body, status
}

// restrictQuery returns text with apps added to each of its selectors.
func (s *Stores) restrictQuery(text string, apps *labels.Matcher) (string, error) {
	if strings.TrimSpace(text) == "" {
		return "", bad("the query is empty")
	}
	expr, err := s.parser.ParseExpr(text)
	if err != nil {
		return "", badQuery{err}
	}
	if apps == nil {
		return text, nil
	}
	parser.Inspect(expr, func(n parser.Node, _ []parser.Node) error {
		if v, ok := n.(*parser.VectorSelector); ok {
			v.LabelMatchers = append(v.LabelMatchers, apps)
		}
		return nil
	})
	return expr.String(), nil
}

func (s *Stores) query(ctx context.Context, form url.Values, sc scope) (any, error) {
	at, err := parseTime(form, "time", time.Now())
	if err != nil {
		return nil, err
	}
	text, err := s.restrictQuery(form.Get("query"), sc.apps)
	if err != nil {
		return nil, err
	}
	q, err := s.engine.NewInstantQuery(ctx, sc.clip(s.metrics), nil, text, at)
	if err != nil {
		return nil, badQuery{err}
	}
	return run(ctx, q, limitOf(form))
}

func (s *Stores) queryRange(ctx context.Context, form url.Values, sc scope) (any, error) {
	start, end, err := parseRange(form, time.Time{}, time.Time{})
	if err != nil {
		return nil, err
	}
	step, err := parseStep(form.Get("step"))
	switch {
	case err != nil:
		return nil, err
	case start.IsZero() || end.IsZero():
		return nil, bad("start and end are required")
	case end.Sub(start)/step > maxPoints:
		return nil, bad("a step of %s yields more than %d points; use a larger step", step, maxPoints)
	}
	text, err := s.restrictQuery(form.Get("query"), sc.apps)
	if err != nil {
		return nil, err
	}
	q, err := s.engine.NewRangeQuery(ctx, sc.clip(s.metrics), nil, text, start, end, step)
	if err != nil {
		return nil, badQuery{err}
	}
	return run(ctx, q, limitOf(form))
}

// run executes q and returns its result already encoded as JSON, because the result's memory is released with the
// query.
func run(ctx context.Context, q promql.Query, limit int) (any, error) {
	defer q.Close()
	res := q.Exec(ctx)
	if res.Err != nil {
		return nil, res.Err
	}
	switch v := res.Value.(type) {
	case promql.Vector:
		res.Value = limited(v, limit)
	case promql.Matrix:
		res.Value = limited(v, limit)
	}
	data, err := json.Marshal(struct { // some versions of Grafana need the type first
		Type   parser.ValueType `json:"resultType"`
		Result parser.Value     `json:"result"`
	}{res.Value.Type(), res.Value})
	return json.RawMessage(data), err
}

// selectors parses match[] and adds apps to each selector. No selector means all series, unless required is set.
func (s *Stores) selectors(form url.Values, apps *labels.Matcher, required bool) ([][]*labels.Matcher, error) {
	var all [][]*labels.Matcher
	for _, text := range form["match[]"] {
		m, err := s.parser.ParseMetricSelector(text)
		if err != nil {
			return nil, badQuery{err}
		}
		all = append(all, m)
	}
	if len(all) == 0 {
		if required {
			return nil, bad("match[] is required to select series")
		}
		all = [][]*labels.Matcher{nil}
	}
	if apps != nil {
		for i := range all {
			all[i] = append(all[i], apps)
		}
	}
	return all, nil
}

// querier returns a querier for the form's time range, or for all time if it has none. The caller closes it.
func (s *Stores) querier(form url.Values, sc scope) (storage.Querier, error) {
	start, end, err := parseRange(form, time.UnixMilli(math.MinInt64), time.UnixMilli(math.MaxInt64))
	if err != nil {
		return nil, err
	}
	return sc.clip(s.metrics).Querier(start.UnixMilli(), end.UnixMilli())
}

func (s *Stores) series(ctx context.Context, form url.Values, sc scope) (any, error) {
	selectors, err := s.selectors(form, sc.apps, true)
	if err != nil {
		return nil, err
	}
	q, err := s.querier(form, sc)
	if err != nil {
		return nil, err
	}
	defer q.Close()
	out, seen := []labels.Labels{}, map[string]bool{}
	for _, m := range selectors {
		set := q.Select(ctx, true, nil, m...)
		for set.Next() && len(out) < maxSeries {
			if l := set.At().Labels(); !seen[l.String()] {
				seen[l.String()] = true
				out = append(out, l.Copy())
			}
		}
		if set.Err() != nil {
			return nil, set.Err()
		}
	}
	return limited(out, limitOf(form)), nil
}

func (s *Stores) labelNames(ctx context.Context, form url.Values, sc scope) (any, error) {
	return s.collectLabels(form, sc, func(q storage.LabelQuerier, m []*labels.Matcher) ([]string, error) {
		names, _, err := q.LabelNames(ctx, nil, m...)
		return names, err
	})
}

func (s *Stores) labelValues(ctx context.Context, name string, form url.Values, sc scope) (any, error) {
	return s.collectLabels(form, sc, func(q storage.LabelQuerier, m []*labels.Matcher) ([]string, error) {
		values, _, err := q.LabelValues(ctx, name, nil, m...)
		return values, err
	})
}

// collectLabels calls list for each selector, and returns the results sorted and without duplicates.
func (s *Stores) collectLabels(
	form url.Values, sc scope, list func(storage.LabelQuerier, []*labels.Matcher) ([]string, error),
) (any, error) {
	selectors, err := s.selectors(form, sc.apps, false)
	if err != nil {
		return nil, err
	}
	q, err := s.querier(form, sc)
	if err != nil {
		return nil, err
	}
	defer q.Close()
	out := []string{}
	for _, m := range selectors {
		found, err := list(q, m)
		if err != nil {
			return nil, err
		}
		for _, w := range found {
			out = append(out, strings.Clone(w)) // w is invalid after q is closed
		}
	}
	slices.Sort(out)
	return limited(slices.Compact(out), limitOf(form)), nil
}

// metadata describes the platform's metrics.
func metadata(_ context.Context, form url.Values, _ scope) (any, error) {
	type about struct {
		Type string `json:"type"`
		Help string `json:"help"`
		Unit string `json:"unit"`
	}
	out := map[string][]about{}
	for _, m := range metric.All() {
		if want := form.Get("metric"); want == "" || want == m.Name {
			out[m.Name] = []about{{Type: m.Kind, Help: m.Help}}
		}
	}
	return out, nil
}

// parseRange parses the parameters start and end, with the given defaults.
func parseRange(form url.Values, start, end time.Time) (from, to time.Time, err error) {
	from, err1 := parseTime(form, "start", start)
	to, err2 := parseTime(form, "end", end)
	switch {
	case err1 != nil || err2 != nil:
		return from, to, errors.Join(err1, err2)
	case to.Before(from):
		return from, to, bad("end is before start")
	}
	return from, to, nil
}

// parseTime parses a time in Unix seconds or RFC 3339.
func parseTime(form url.Values, name string, or time.Time) (time.Time, error) {
	text := form.Get(name)
	if text == "" {
		return or, nil
	}
	if f, err := strconv.ParseFloat(text, 64); err == nil && math.Abs(f) < math.MaxInt64/1000 {
		return time.UnixMilli(int64(f * 1000)), nil
	}
	if t, err := time.Parse(time.RFC3339Nano, text); err == nil {
		return t, nil
	}
	return or, bad("%s %q is not a valid time: use Unix seconds or a form like 2006-01-02T15:04:05Z", name, text)
}

// parseStep parses a step in seconds, or with a unit as in "1m".
func parseStep(text string) (time.Duration, error) {
	d := time.Duration(0)
	if f, err := strconv.ParseFloat(text, 64); err == nil && f < math.MaxInt64/float64(time.Second) {
		d = time.Duration(f * float64(time.Second))
	} else if p, err := model.ParseDuration(text); err == nil {
		d = time.Duration(p)
	}
	if d <= 0 {
		return 0, bad("step %q is not a valid duration: use seconds or a form like 1m", text)
	}
	return d, nil
}

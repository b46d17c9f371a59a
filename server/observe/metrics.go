package observe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/format"
	"paas/cluster/metric"
	"paas/telemetry"
)

// noApp is an invalid app name, which matches no series.
const noApp = "-"

// Metrics runs PromQL queries for the API, and serves Prometheus' HTTP API.
type Metrics struct{ *collector }

func (s *Metrics) Metrics(ctx context.Context, q api.MetricsQuery) ([]api.Series, error) {
	if err := cluster.ValidateQuery(q.Query); err != nil {
		return nil, err
	}
	only := s.visibleApps(ctx)
	if q.App != "" {
		if err := rest.ActorFrom(ctx).Need(cluster.RoleViewer, q.App); err != nil {
			return nil, err
		}
		st, app, err := s.FindApp(ctx, q.App)
		if err != nil {
			return nil, err
		}
		only, q.Query = nil, app.QueryWithFormerNames(q.Query)
		for _, name := range st.WithFormer([]cluster.AppName{q.App}) {
			only = append(only, string(name))
		}
	}
	resp, err := s.query(ctx, only, s.appStarts(only), "query_range", url.Values{"query": {q.Query},
		"start": {seconds(q.Start)}, "end": {seconds(q.End)},
		"step": {strconv.Itoa(int(q.Step.Seconds()))}})
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	var out struct {
		Error string `json:"error"`
		Data  struct {
			Result []struct {
				Metric map[string]string `json:"metric"`
				Values [][2]any          `json:"values"`
			} `json:"result"`
		} `json:"data"`
	}
	if err := json.NewDecoder(resp.Body).Decode(&out); err != nil {
		return nil, fmt.Errorf("read the metrics store's response: %w", err)
	}
	if out.Error != "" {
		return nil, cluster.Invalid("query", "the query failed").Because("%s", out.Error).
			WithHint("a query looks like: sum(rate(paas_router_requests_total[1m])) by (app)")
	}
	var all []api.Series
	for _, r := range out.Data.Result {
		all = append(all, api.Series{Labels: r.Metric, Points: points(r.Values)})
	}
	return all, nil
}

// UnknownMetrics returns the metrics in query that have never been recorded for any app.
func (s *Metrics) UnknownMetrics(ctx context.Context, query string) ([]metric.UnknownMetric, error) {
	resp, err := s.query(ctx, nil, nil, "unmeasured", url.Values{"query": {query}})
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	var out struct{ Data []metric.UnknownMetric }
	if err := json.NewDecoder(resp.Body).Decode(&out); err != nil {
		return nil, fmt.Errorf("list metrics without data: %w", err)
	}
	return out.Data, nil
}

func seconds(t time.Time) string {
	return strconv.FormatFloat(float64(t.UnixMilli())/1000, 'f', 3, 64)
}

// points parses pairs of a Unix time in seconds and a value as a string. It skips NaN and infinite values.
func points(pairs [][2]any) []api.Point {
	out := []api.Point{}
	for _, p := range pairs {
		at, _ := p[0].(float64)
		text, _ := p[1].(string)
		v, err := strconv.ParseFloat(text, 64)
		if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
			continue
		}
		out = append(out, api.Point{At: time.UnixMilli(int64(math.Round(at * 1000))).UTC(), Value: v})
	}
	return out
}

// ServeHTTP serves Prometheus' HTTP API.
func (s *Metrics) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, question, _ := strings.Cut(r.URL.Path, "/api/v1/")
	err := r.ParseForm()
	if err != nil {
		rest.WriteProblem(w, cluster.Invalid("query", "the request parameters are not valid").
			Because("%v", err), rest.RequestID(r.Context()))
		return
	}
	only := s.visibleApps(r.Context())
	var since []string
	if only != nil { // callers with cluster-wide rights get the full history of each name
		since = s.appStarts(only)
	}
	resp, err := s.query(r.Context(), only, since, question, r.Form)
	if err != nil {
		rest.WriteProblem(w, err, rest.RequestID(r.Context()))
		return
	}
	defer resp.Body.Close()
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(resp.StatusCode)
	if _, err := io.Copy(w, resp.Body); err != nil {
		panic(http.ErrAbortHandler) // a truncated response must not look complete
	}
}

// query calls an endpoint of the stores' Prometheus API for the apps in only, or for all if only is nil. since is a
// result of appStarts, or nil.
func (s *Metrics) query(ctx context.Context, only, since []string, question string, form url.Values) (*http.Response, error) {
	own := url.Values{}
	maps.Copy(own, form)
	own[telemetry.AppsSince] = since // also overrides a value from the caller
	peerPath := func() string {      // encoding 500 apps is a large part of a query's cost
		passed := maps.Clone(own)
		passed[onlyParameter] = only
		return "/measurements/ask/api/v1/" + question + "?" + passed.Encode()
	}
	return s.queryAny(ctx, telemetry.Request{Method: http.MethodGet, Path: "/api/v1/" + question, Query: own, OnlyApps: only},
		peerPath, nil)
}

// maxAppStarts keeps a query over all apps within the 64 KiB limit for request headers between servers.
const maxAppStarts = 500

// appStarts returns the telemetry.AppsSince values that hide the data of earlier apps with the names in only. If only
// is nil, they cover the most recently assigned names, current or former.
func (s *Metrics) appStarts(only []string) []string {
	st := s.Store.State()
	if only != nil {
		return appStartsIn(st, only)
	}
	all := s.allAppStarts.Load() // each alert rule needs them
	if all == nil || all.index != st.Index() {
		all = &appStartsAt{st.Index(), appStartsIn(st, nil)}
		s.allAppStarts.Store(all)
	}
	return all.values
}

// appStartsAt is the result of appStarts for all apps in the state with an index.
type appStartsAt struct {
	index  uint64
	values []string
}

func appStartsIn(st *cluster.State, only []string) (values []string) {
	var names []cluster.AppName
	for _, name := range only {
		if name != noApp {
			names = append(names, cluster.AppName(name))
		}
	}
	if only == nil {
		for app := range st.Apps() {
			names = append(append(names, app.Name), app.FormerNames...)
		}
	}
	since := st.LastNamedAt(names, time.Now())
	names = slices.SortedFunc(maps.Keys(since), func(a, b cluster.AppName) int { return since[b].Compare(since[a]) })
	if only == nil {
		names = names[:min(len(names), maxAppStarts)]
	}
	for _, name := range names {
		values = append(values, telemetry.AppSince(string(name), since[name]))
	}
	return values
}

// errNoStores is also a response between servers. Its text must not change, because other versions match it.
var errNoStores = errors.New("no server keeps any telemetry")

// visibleApps returns the apps whose metrics the caller may see, or nil for all.
func (s *Metrics) visibleApps(ctx context.Context) []string {
	apps, everywhere := rest.ActorFrom(ctx).EffectiveRights().Where(cluster.RoleViewer)
	if everywhere {
		return nil
	}
	return append([]string{noApp}, format.Strings(apps)...)
}

// numberTimeout limits a query of Number.
const numberTimeout = 5 * time.Second

// Number evaluates a query over an app's series and returns its single value. The error is of KindInvalid if the query
// can never return one number, and of KindNotFound if it has no value now.
func (s *Metrics) Number(ctx context.Context, app cluster.AppName, query string) (float64, error) {
	ctx, cancel := context.WithTimeout(ctx, numberTimeout)
	defer cancel()
	only := []string{string(app)}
	resp, err := s.query(ctx, only, s.appStarts(only), "query", url.Values{"query": {query}, "time": {seconds(time.Now())}})
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	var out struct {
		Error string `json:"error"`
		Data  struct {
			Type   string          `json:"resultType"`
			Result json.RawMessage `json:"result"`
		} `json:"data"`
	}
	if err := json.NewDecoder(resp.Body).Decode(&out); err != nil {
		return 0, fmt.Errorf("read the metrics store's response: %w", err)
	}
	if out.Error != "" {
		return 0, cluster.Invalid("query", "the query failed").Because("%s", out.Error).
			WithFix("test it first", "paas metrics query -a %s", app)
	}
	return oneNumber(out.Data.Type, out.Data.Result)
}

// oneNumber reads the value of a scalar, or of a vector with one element.
func oneNumber(kind string, result []byte) (float64, error) {
	var pair [2]any
	switch kind {
	case "scalar":
		if err := json.Unmarshal(result, &pair); err != nil {
			return 0, fmt.Errorf("read a scalar: %w", err)
		}
	case "vector":
		var all []struct {
			Value [2]any `json:"value"`
		}
		if err := json.Unmarshal(result, &all); err != nil {
			return 0, fmt.Errorf("read a vector: %w", err)
		}
		if len(all) > 1 {
			return 0, cluster.Invalid("query", "the query returned %d values, not one", len(all)).
				WithHint("wrap it in sum(…) or max(…)")
		}
		if len(all) == 0 {
			return 0, cluster.NotFound("query", "the query currently returns no data")
		}
		pair = all[0].Value
	default:
		return 0, cluster.Invalid("query", "the query returned a %s, not a number", kind).
			WithHint("wrap it in sum(rate(…[1m]))")
	}
	text, _ := pair[1].(string)
	v, err := strconv.ParseFloat(text, 64)
	if err != nil || math.IsNaN(v) || math.IsInf(v, 0) {
		return 0, cluster.NotFound("query", "the query currently returns no number")
	}
	return v, nil
}

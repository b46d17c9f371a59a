package rest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humaecho"
	"github.com/labstack/echo/v4"

	"paas/cluster"
)

// Spec describes a route.
type Spec struct {
	// ClusterResource allows a cluster-wide rule on a path with {app}, because the route takes a resource that all apps
	// share.
	ClusterResource bool

	Method, Path string
	Query        string
	Name         string // operation ID
	Summary      string
	Rule         Rule
	// Accepts are the media types of the body; JSON if empty.
	Accepts []string
	// Unlimited lifts the 1 MiB limit of the body: the service limits it.
	Unlimited bool
	// Timeout is the Request.Timeout of clients.
	Timeout time.Duration
	// Describe completes the description of a raw route.
	Describe func(*huma.Operation, huma.Registry)
}

// entry is a line of the table with what only the gate needs.
type entry struct {
	Route
	accepts   []string
	unlimited bool
}

// Config configures a Table. Only CurrentName and Servers are optional.
type Config struct {
	// Authenticate returns the actor of a token, or KindUnauthenticated. It is called for throttled clients too.
	Authenticate func(ctx context.Context, bearer string) (Actor, error)
	// CurrentName returns the current name of a renamed app, and any other name unchanged.
	CurrentName func(cluster.AppName) cluster.AppName
	// AnyHost reports whether a path is served under every host name, even without a token.
	AnyHost func(path string) bool
	// AliasTypes registers the schemas of types that have their own JSON encoding.
	AliasTypes func(huma.Registry)
	// Servers returns the addresses of all servers, which clients use for failover.
	Servers func() []string
	Version string
	Logger  *slog.Logger
}

// Table collects routes. Register all of them before calling Handler.
type Table struct {
	config Config
	echo   *echo.Echo
	// operations add the routes to a huma.API, from which the description of the API follows.
	operations []func(huma.API)
	entries    []*entry
	errs       []error
	throttle   *Throttle
}

// NewTable returns a table without routes.
func NewTable(cfg Config) *Table {
	e := echo.New()
	e.HideBanner, e.HidePort = true, true
	return &Table{config: cfg, echo: e, throttle: newThrottle()}
}

// Handler returns a handler that authorizes and serves the routes. It fails if one of them has no valid rule.
func (t *Table) Handler() (http.Handler, error) {
	if err := t.verify(); err != nil {
		return nil, err
	}
	g := newGate(t.config, t)
	t.echo.Use(g.middleware)
	t.echo.HTTPErrorHandler = func(err error, c echo.Context) { g.fail(c, err) }
	return t.echo, nil
}

// Throttle returns the limit on wrong secrets, which all routes share.
func (t *Table) Throttle() *Throttle { return t.throttle }

// description is the huma.API that serves no request, and only collects the description of all routes.
type description struct{ huma.API }

// OpenAPI builds the description of the routes registered so far.
func (t *Table) OpenAPI() *huma.OpenAPI {
	api := description{humaecho.NewV4(echo.New(), humaConfig(t.config))}
	for _, add := range t.operations {
		add(api)
	}
	// Problem replaces huma's error model. If it were removed earlier, huma would rebuild it for each route.
	schemas := api.OpenAPI().Components.Schemas.Map()
	delete(schemas, "ErrorModel")
	delete(schemas, "ErrorDetail")
	return api.OpenAPI()
}

// register adds a route that huma decodes; add must call huma.Register. That happens at the route's first request, because
// deriving the schemas of all routes takes most of the CPU time of a server's start, and most routes are never called.
func (t *Table) register(s *Spec, add func(huma.API)) {
	t.Add(*s)
	t.operations = append(t.operations, add)
	load := sync.OnceValue(func() (handler echo.HandlerFunc) {
		e := echo.New()
		e.OnAddRouteHandler = func(_ string, _ echo.Route, h echo.HandlerFunc, _ []echo.MiddlewareFunc) { handler = h }
		add(humaecho.NewV4(e, humaConfig(t.config)))
		return handler
	})
	t.echo.Add(s.Method, echoPath(s.Path), func(c echo.Context) error { return load()(c) })
}

// Add adds a rule without a handler, for a path that has several rules. The registering functions call it.
func (t *Table) Add(s Spec) {
	r := Route{Method: s.Method, Path: s.Path, Query: s.Query, Name: s.Name, Summary: s.Summary}
	if s.Rule == nil {
		t.errs = append(t.errs, fmt.Errorf("route %s %s has no rule", s.Method, s.Path))
		return
	}
	s.Rule(&r)
	if err := r.check(s); err != nil {
		t.errs = append(t.errs, err)
		return
	}
	accepts := s.Accepts
	if len(accepts) == 0 {
		accepts = []string{JSONType}
	}
	t.entries = append(t.entries, &entry{Route: r, accepts: accepts, unlimited: s.Unlimited})
}

// Routes returns all routes, sorted by path.
func (t *Table) Routes() []Route {
	out := make([]Route, 0, len(t.entries))
	for _, e := range t.entries {
		out = append(out, e.Route)
	}
	slices.SortFunc(out, func(a, b Route) int {
		return strings.Compare(a.Path+" "+a.Method+" "+a.Query, b.Path+" "+b.Method+" "+b.Query)
	})
	return out
}

// verify compares the table with what the router really serves.
func (t *Table) verify() error {
	listed := map[string]bool{}
	for _, e := range t.entries {
		listed[e.Method+" "+echoPath(e.Path)] = true
	}
	for _, r := range t.echo.Routes() {
		k := r.Method + " " + r.Path
		if !listed[k] {
			t.errs = append(t.errs, fmt.Errorf("route %s is served without a rule", k))
		}
		delete(listed, k)
	}
	for k := range listed {
		t.errs = append(t.errs, fmt.Errorf("route %s is listed and not served", k))
	}
	return errors.Join(t.errs...)
}

// echoPath writes {app} as :app. "{app}.git" is one segment, named repository.
func echoPath(path string) string {
	path = strings.ReplaceAll(path, "{app}.git", ":repository")
	path = strings.ReplaceAll(path, "{project}.git", "{project}")
	return strings.ReplaceAll(strings.ReplaceAll(path, "{", ":"), "}", "")
}

// limitBody limits the size of a request body, and on public routes also the time to send it. Other routes have no read
// deadline, because it would remain on an HTTP/1.1 connection and interrupt long responses.
func (s Spec) limitBody(op *huma.Operation) {
	var r Route
	if s.Rule != nil {
		s.Rule(&r)
	}
	op.MaxBodyBytes, op.BodyReadTimeout = MaxJSONBody, -1
	if r.Public {
		op.MaxBodyBytes, op.BodyReadTimeout = MaxPublicBody, publicBodyTime
	}
}

// operation is s as huma wants it.
func (s Spec) operation(status int) huma.Operation {
	op := huma.Operation{OperationID: s.Name, Method: s.Method, Path: s.Path, Summary: s.Summary,
		DefaultStatus: status}
	s.limitBody(&op)
	if rest, ok := strings.CutPrefix(s.Path, "/v1/"); ok {
		tag, _, _ := strings.Cut(rest, "/")
		if sub, ok := strings.CutPrefix(rest, "apps/{app}/"); ok {
			tag, _, _ = strings.Cut(sub, "/")
		}
		op.Tags = []string{tag}
	}
	return op
}

// response is a JSON response. It is not generic, so that routes with the same input share one copy of huma.Register.
type response struct{ Body any }

func respond(ctx context.Context, out any, err error) (*response, error) {
	if err != nil {
		return nil, problemOf(err, RequestID(ctx))
	}
	if v := reflect.ValueOf(out); v.Kind() == reflect.Slice && v.IsNil() {
		out = []any{}
	}
	return &response{out}, nil
}

// jsonOperation describes a route whose response has the type that out points to.
func (s *Spec) jsonOperation(api huma.API, out any) huma.Operation {
	op := s.operation(http.StatusOK)
	schema := &huma.Schema{}
	if _, ok := api.(description); ok { // responses are not validated
		schema = api.OpenAPI().Components.Schemas.Schema(reflect.TypeOf(out).Elem(), true, s.Name+"Response")
	}
	op.Responses = map[string]*huma.Response{"200": {Content: map[string]*huma.MediaType{JSONType: {Schema: schema}}}}
	return op
}

// Handle registers a route with a JSON response. See Bind for method. A nil slice is sent as [].
func Handle[I, O any](t *Table, e *Endpoint[I, O], method any) {
	var fn func(context.Context, *I) (O, error)
	t.Bind(&e.Spec, &fn, method)
	t.register(&e.Spec, func(api huma.API) {
		huma.Register(api, e.Spec.jsonOperation(api, (*O)(nil)), func(ctx context.Context, in *I) (*response, error) {
			out, err := fn(ctx, in)
			return respond(ctx, out, err)
		})
	})
}

// Perform registers a route that responds with status 204.
func Perform[I any](t *Table, e *Endpoint[I, NoContent], method any) {
	var fn func(context.Context, *I) error
	t.Bind(&e.Spec, &fn, method)
	t.register(&e.Spec, func(api huma.API) {
		huma.Register(api, e.Spec.operation(http.StatusNoContent), func(ctx context.Context, in *I) (*struct{}, error) {
			if err := fn(ctx, in); err != nil {
				return nil, problemOf(err, RequestID(ctx))
			}
			return nil, nil
		})
	})
}

// Stream registers a route with a streamed response. The last parameter of method receives a *StreamWriter.
func Stream[I, O any](t *Table, e *Endpoint[I, O], f Format, method any) {
	var fn func(context.Context, *I, *StreamWriter) error
	t.Bind(&e.Spec, &fn, method)
	handler := func(_ context.Context, in *I) (*huma.StreamResponse, error) {
		return &huma.StreamResponse{Body: func(hc huma.Context) {
			c := humaecho.UnwrapV4(hc)
			err := ServeStream(c, f, func(ctx context.Context, w *StreamWriter) error { return fn(ctx, in, w) })
			if err != nil {
				setFailure(c, err)
			}
		}}, nil
	}
	t.register(&e.Spec, func(api huma.API) {
		op := e.Spec.operation(http.StatusOK)
		op.Responses = map[string]*huma.Response{"200": {Description: f.Description,
			Content: map[string]*huma.MediaType{f.MediaType: {Schema: &huma.Schema{Type: huma.TypeString}}}}}
		huma.Register(api, op, handler)
	})
}

// Raw registers a route that huma neither decodes nor encodes.
func Raw(t *Table, s Spec, responses map[string]*huma.Response, fn func(echo.Context) error) {
	t.Add(s)
	t.echo.Add(s.Method, echoPath(s.Path), func(c echo.Context) error {
		if c.Request().URL.RawQuery != "" {
			return cluster.Invalid("query", "invalid request").Because("this route has no query parameters")
		}
		return fn(c)
	})
	t.operations = append(t.operations, func(api huma.API) { s.describeRaw(api.OpenAPI(), responses) })
}

func (s *Spec) describeRaw(doc *huma.OpenAPI, responses map[string]*huma.Response) {
	op := s.operation(http.StatusOK)
	op.Responses = map[string]*huma.Response{}
	maps.Copy(op.Responses, responses) // routes share the map, and huma adds to it
	if strings.Contains(s.Path, "{app}") {
		op.Parameters = []*huma.Param{{Name: "app", In: "path", Required: true, Schema: &huma.Schema{Type: huma.TypeString}}}
	}
	for _, mediaType := range s.Accepts {
		if op.RequestBody == nil {
			op.RequestBody = &huma.RequestBody{Required: true, Content: map[string]*huma.MediaType{}}
		}
		op.RequestBody.Content[mediaType] = &huma.MediaType{Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}
	}
	if s.Describe != nil {
		s.Describe(&op, doc.Components.Schemas)
	}
	doc.AddOperation(&op)
}

// Foreign registers a route of another protocol, which the API's description leaves
// out.
func Foreign(t *Table, s Spec, fn func(echo.Context) error) {
	t.Add(s)
	t.echo.Add(s.Method, echoPath(s.Path), fn)
}

package api

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"reflect"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"
	"github.com/labstack/echo/v4"

	"paas/api/rest"
	"paas/cluster"
	"paas/identity"
)

// HandlerConfig is what the API needs to be served.
type HandlerConfig struct {
	Services Services
	// Authenticate returns whom a token stands for; KindUnauthenticated if nobody. It
	// is asked for every request, also from those who are told to stop guessing.
	Authenticate func(ctx context.Context, bearer string) (rest.Actor, error)
	// Called returns the present name of the app that had a name before, and any other name as it is; nil:
	// no app was ever renamed.
	Called func(cluster.AppName) cluster.AppName
	// Git serves /git/…, Prometheus /prometheus/api/v1/… and Exposition /metrics;
	// nil: no such routes. They get authorised requests only, with their Actor in the
	// context.
	Git, Prometheus, Exposition http.Handler

	Version string
	Logger  *slog.Logger
	// Servers are the addresses of all servers, host:port, for clients to remember;
	// nil, or fewer than two: there is nothing to remember.
	Servers func() []string
}

// NewHandler returns the API as an http.Handler and the live route table, by
// path. The handler streams: the server that it runs in must set no write
// timeout, and must cancel its base context to end streams when it stops.
func NewHandler(cfg HandlerConfig) (http.Handler, []rest.Route, error) {
	if cfg.Authenticate == nil || cfg.Logger == nil {
		return nil, nil, errors.New("api handler needs Authenticate and Logger")
	}
	t := rest.NewTable(rest.Config{
		Authenticate: cfg.Authenticate, CurrentName: cfg.Called, AnyHost: anyHost, AliasTypes: aliasEnums,
		Servers: cfg.Servers, Version: cfg.Version, Logger: cfg.Logger.With("component", "api"),
	})

	services := cfg.Services.withDefault((*Client)(nil)) // a missing service fails only when it is called
	addMetaRoutes(t)
	addServiceRoutes(t, &services)
	if cfg.Git != nil {
		addGitRoutes(t, cfg.Git, "/git/{app}.git", "git-", rest.OnApp)
		addGitRoutes(t, cfg.Git, "/git/projects/{project}.git", "git-project-", rest.Filtered) // it checks the role in the project
	}
	if cfg.Prometheus != nil {
		addPrometheusRoutes(t, cfg.Prometheus)
	}
	if cfg.Exposition != nil {
		rest.Foreign(t, rest.Spec{
			Method: http.MethodGet, Path: "/metrics", Name: "metrics",
			Summary: "Get the latest metrics of all nodes in Prometheus format", Rule: rest.Filtered(cluster.RoleViewer),
		}, func(c echo.Context) error {
			cfg.Exposition.ServeHTTP(c.Response(), c.Request())
			return nil
		})
	}
	handler, err := t.Handler()
	return handler, t.Routes(), err
}

// aliasEnums lets the schemas of enumerations list their words.
func aliasEnums(r huma.Registry) {
	aliasEnum[cluster.Scope](r)
	aliasEnum[cluster.Role](r)
	aliasEnum[cluster.ReleaseState](r)
	aliasEnum[cluster.BuildState](r)
	aliasEnum[cluster.DeploymentState](r)
	aliasEnum[cluster.DesiredState](r)
	aliasEnum[cluster.AllocationState](r)
	aliasEnum[cluster.NodeState](r)
	aliasEnum[cluster.CheckKind](r)
	aliasEnum[cluster.Protocol](r)
	aliasEnum[identity.Role](r)
	aliasEnum[cluster.NotificationKind](r)
	r.RegisterTypeAlias(reflect.TypeFor[cluster.Rate](), reflect.TypeFor[rateSchema]())
}

func aliasEnum[T wordEnum](r huma.Registry) {
	r.RegisterTypeAlias(reflect.TypeFor[T](), reflect.TypeFor[enumSchema[T]]())
}

type wordEnum interface {
	~uint8
	String() string
	MarshalText() ([]byte, error)
}

// enumSchema stands for an enumeration T in the API's description.
type enumSchema[T wordEnum] struct{}

// Schema lists T's words, from its zero value up.
func (enumSchema[T]) Schema(huma.Registry) *huma.Schema {
	s := &huma.Schema{Type: huma.TypeString}
	for v := T(0); ; v++ {
		word := v.String()
		if len(word) > 8 && word[:8] == "unknown(" {
			return s
		}
		s.Enum = append(s.Enum, word)
	}
}

var listRoutesRoute = rest.Declare[noInput, []rest.Route]("GET /v1/routes", "list-routes",
	"List all routes and their required permissions", rest.AgentsRead(rest.Filtered(cluster.RoleViewer)))

// addMetaRoutes adds what describes the API itself.
func addMetaRoutes(t *rest.Table) {
	ok := map[string]*huma.Response{"200": {Description: "The server is running."}}
	rest.Raw(t, rest.Spec{
		Method: http.MethodGet, Path: "/healthz", Name: "healthz",
		Summary: "Check that the server is running",
		Rule:    rest.Public("load balancers and service managers call it; it only returns ok"),
	}, ok,
		func(c echo.Context) error { return c.String(http.StatusOK, "ok\n") })
	describe := sync.OnceValues(func() ([]byte, error) { return json.Marshal(t.OpenAPI()) })
	rest.Raw(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/openapi.json", Name: "get-openapi",
		Summary: "Get the OpenAPI 3.1 description of this API", Rule: rest.AgentsRead(rest.Filtered(cluster.RoleViewer)),
	}, map[string]*huma.Response{"200": {Description: "OpenAPI 3.1"}},
		func(c echo.Context) error {
			body, err := describe()
			if err != nil {
				return err
			}
			return c.Blob(http.StatusOK, "application/openapi+json", body)
		})
	rest.Handle(t, listRoutesRoute, func(context.Context, *noInput) ([]rest.Route, error) { return t.Routes(), nil })
}

// addGitRoutes mounts git's smart HTTP protocol: reading needs the read scope,
// pushing the deploy scope.
func addGitRoutes(t *rest.Table, git http.Handler, root, prefix string, rule func(cluster.Role) rest.Rule) {
	serve := func(c echo.Context) error {
		git.ServeHTTP(c.Response(), c.Request())
		return nil
	}
	t.Add(rest.Spec{
		Method: http.MethodGet, Path: root + "/info/refs", Query: "service=git-upload-pack",
		Name:    prefix + "upload-pack-refs",
		Summary: "List refs to fetch", Rule: rule(cluster.RoleViewer),
	})
	rest.Foreign(t, rest.Spec{
		Method: http.MethodGet, Path: root + "/info/refs", Query: "service=git-receive-pack",
		Name:    prefix + "receive-pack-refs",
		Summary: "List refs to push", Rule: rule(cluster.RoleDeveloper),
	}, serve)
	rest.Foreign(t, rest.Spec{
		Method: http.MethodPost, Path: root + "/git-upload-pack", Name: prefix + "upload-pack",
		Summary: "Fetch", Accepts: []string{"application/x-git-upload-pack-request"}, Unlimited: true,
		Rule: rule(cluster.RoleViewer),
	}, serve)
	rest.Foreign(t, rest.Spec{
		Method: http.MethodPost, Path: root + "/git-receive-pack", Name: prefix + "receive-pack",
		Summary: "Push, build and deploy", Accepts: []string{"application/x-git-receive-pack-request"}, Unlimited: true,
		Rule: rule(cluster.RoleDeveloper),
	}, serve)
	files := root + "/info/lfs/objects/"
	rest.Foreign(t, rest.Spec{
		Method: http.MethodPost, Path: files + "batch", Name: prefix + "lfs-batch",
		Summary: "Request Git LFS transfers (batch API)",
		Accepts: []string{"application/vnd.git-lfs+json", rest.JSONType}, Rule: rule(cluster.RoleViewer),
	}, serve)
	rest.Foreign(t, rest.Spec{
		Method: http.MethodGet, Path: files + "{id}", Name: prefix + "lfs-download",
		Summary: "Download a Git LFS object", Rule: rule(cluster.RoleViewer),
	}, serve)
	rest.Foreign(t, rest.Spec{
		Method: http.MethodPut, Path: files + "{id}", Name: prefix + "lfs-upload",
		Summary: "Upload a Git LFS object", Accepts: []string{"application/octet-stream"}, Unlimited: true,
		Rule: rule(cluster.RoleDeveloper),
	}, serve)
}

// inApp is the path parameter of everything that belongs to an app.
type inApp struct {
	App cluster.AppName `path:"app" doc:"The app's name"`
}

type noInput struct{}

// withBody is the input of a route that has only a body.
type withBody[T any] struct{ Body T }

// appBody is the input of a route that has an app and a body.
type appBody[T any] struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body T
}

// WithDashboard routes the API's paths to the API, and all others to the dashboard.
func WithDashboard(pages, paths http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isAPIPath(r.URL.Path) {
			paths.ServeHTTP(w, r)
			return
		}
		pages.ServeHTTP(w, r)
	})
}

// isAPIPath reports whether a path belongs to the API.
func isAPIPath(path string) bool {
	for _, root := range []string{"/v1", "/git", prometheusRoot, "/metrics", "/healthz"} {
		if rest, ok := strings.CutPrefix(path, root); ok && (rest == "" || rest[0] == '/') {
			return true
		}
	}
	return false
}

// anyHost reports whether a path is served under every host name, even without a token. Git sends its token only when
// asked. Webhooks and ID tokens are signed, and arrive at the cluster's domain.
func anyHost(path string) bool {
	return strings.HasPrefix(path, "/git/") || strings.HasPrefix(path, "/v1/hooks/") || path == tokenExchangePath
}

package api_test

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	. "paas/api"
	"paas/api/apitest"
	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// fake is an apitest.Fake without a dataset, so it accepts any input except a wrong password or join token. Tests
// script its streams with the hooks.
type fake struct {
	apitest.Fake
	deploy func(ctx context.Context, in DeploySource, report func(Progress)) (*DeployResult, error)
	plan   *ProjectPlan
	watch  func(report func(Progress)) error
	follow func(ctx context.Context, since uint64, send func(cluster.Event) error) error
	logs   func(ctx context.Context, in mesh.LogsRequest, send func(mesh.LogLine) error) error
	run    func(ctx context.Context, in mesh.RunRequest, t mesh.Terminal) (int, error)
	exec   func(ctx context.Context, in mesh.ExecRequest, t mesh.Terminal) (int, error) // also for Copy and Connect
}

func (f *fake) DeploySource(ctx context.Context, app cluster.AppName, in DeploySource,
	report func(Progress)) (*DeployResult, error) {
	if f.deploy != nil {
		return f.deploy(ctx, in, report)
	}
	return f.Fake.DeploySource(ctx, app, in, report)
}

func (f *fake) PlanProject(ctx context.Context, in Project) (*ProjectPlan, error) {
	if f.plan != nil {
		return f.plan, nil
	}
	return f.Fake.PlanProject(ctx, in)
}

func (f *fake) WatchDeployment(ctx context.Context, app cluster.AppName, id cluster.DeploymentID,
	report func(Progress)) error {
	if f.watch != nil {
		return f.watch(report)
	}
	return f.Fake.WatchDeployment(ctx, app, id, report)
}

func (f *fake) FollowEvents(ctx context.Context, app cluster.AppName, since uint64,
	send func(cluster.Event) error) error {
	if f.follow != nil {
		return f.follow(ctx, since, send)
	}
	return f.Fake.FollowEvents(ctx, app, since, send)
}

func (f *fake) Logs(ctx context.Context, in mesh.LogsRequest, send func(mesh.LogLine) error) error {
	if f.logs != nil {
		return f.logs(ctx, in, send)
	}
	return f.Fake.Logs(ctx, in, send)
}

func (f *fake) Run(ctx context.Context, in mesh.RunRequest, t mesh.Terminal) (int, error) {
	return f.run(ctx, in, t)
}

func (f *fake) Exec(ctx context.Context, in mesh.ExecRequest, t mesh.Terminal) (int, error) {
	return f.exec(ctx, in, t)
}

func (f *fake) Copy(ctx context.Context, in mesh.CopyRequest, t mesh.Terminal) (int, error) {
	return f.exec(ctx, mesh.ExecRequest{App: in.App, Instance: in.Instance, Allocation: in.Allocation}, t)
}

func (f *fake) Connect(ctx context.Context, in mesh.ConnectRequest, t mesh.Terminal) (int, error) {
	return f.exec(ctx, mesh.ExecRequest{App: in.App, Instance: in.Instance, Allocation: in.Allocation}, t)
}

func (f *fake) Join(ctx context.Context, in JoinRequest) (*Joined, error) {
	if in.Secret != "good" {
		return nil, cluster.Errorf(cluster.KindUnauthenticated, "join", "the join string is not good")
	}
	return f.Fake.Join(ctx, in)
}

func (f *fake) CreateSession(ctx context.Context, in CreateSession) (*NewSession, error) {
	if in.Password != "correct horse battery" {
		return nil, cluster.Errorf(cluster.KindUnauthenticated, rest.CodeWrongPassword, "you are not logged in")
	}
	return f.Fake.CreateSession(ctx, in)
}

// Tokens of the tests, and what they stand for.
var testActors = map[string]rest.Actor{
	"admin":  {Name: "admin", Scope: cluster.ScopeAdmin},
	"deploy": {Name: "deploy", Scope: cluster.ScopeDeploy},
	"read":   {Name: "read", Scope: cluster.ScopeRead},
	"none":   {Name: "none", Scope: cluster.ScopeNone},
	"blog":   {Name: "blog", Scope: cluster.ScopeAdmin, Apps: []cluster.AppName{"blog"}},
	"shop":   {Name: "shop", Scope: cluster.ScopeAdmin, Apps: []cluster.AppName{"shop"}},
	"once":   {Name: "once", Scope: cluster.ScopeAdmin, Once: true},
}

func testAuthenticate(_ context.Context, bearer string) (rest.Actor, error) {
	if a, ok := testActors[bearer]; ok {
		return a, nil
	}
	return rest.Actor{}, cluster.Errorf(cluster.KindUnauthenticated, "token", "no such token")
}

// server is the real handler over real TLS and HTTP/2, in front of a fake.
type server struct {
	*httptest.Server
	fake   *fake
	routes []rest.Route
	log    *fixture.Log
}

// openClient returns a client that is closed when the test ends.
func openClient(t testing.TB, cfg ClientConfig) *Client {
	t.Helper()
	c, err := NewClient(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func newServer(t testing.TB) *server {
	t.Helper()
	s := &server{fake: &fake{}, log: &fixture.Log{}}
	git := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, "git "+r.URL.Path) })
	h, routes, err := NewHandler(HandlerConfig{Services: apitest.Services(s.fake), Authenticate: testAuthenticate, Git: git,
		Version: "test", Logger: slog.New(slog.NewTextHandler(s.log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	s.routes = routes
	s.Server = httptest.NewUnstartedServer(h)
	s.EnableHTTP2 = true
	ctx, cancel := context.WithCancel(context.Background())
	s.Config.BaseContext = func(net.Listener) context.Context { return ctx }
	s.Config.ErrorLog = slog.NewLogLogger(slog.NewTextHandler(io.Discard, nil), slog.LevelDebug)
	s.StartTLS()
	t.Cleanup(func() {
		cancel()
		s.Server.Close()
	})
	return s
}

// client is the real client, as the holder of token.
func (s *server) client(t testing.TB, token string) *Client {
	t.Helper()
	return s.clientWith(t, ClientConfig{Token: cluster.Redacted(token)})
}

func (s *server) clientWith(t testing.TB, cfg ClientConfig) *Client {
	t.Helper()
	cfg.URL, cfg.TLS = s.URL, s.Server.Client().Transport.(*http.Transport).TLSClientConfig
	return openClient(t, cfg)
}

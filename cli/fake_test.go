package cli

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"sync"
	"testing"
	"time"

	"paas/api"
	"paas/api/apitest"
	"paas/api/mesh"
	"paas/api/rest"
	"paas/cluster"
	"paas/cluster/logline"
	"paas/cluster/metric"
	alertnotify "paas/server/observe/notify"
)

// fake serves fakeData, and scripts what a dataset cannot express: deploys, terminals, refusals, and responses that
// depend on the input.
type fake struct {
	apitest.Fake

	mu    sync.Mutex
	asked chan struct{} // closed when a client has seen what the queue waits for; guarded by mu
	looks int           // guarded by mu
}

const (
	fakeToken = "paas_0123456789ab_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
	onceToken = "paas_ba9876543210_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
)

// newFake serves a cluster with the app "blog".
func newFake() (*httptest.Server, error) {
	h, err := fakeHandler()
	if err != nil {
		return nil, err
	}
	return httptest.NewServer(h), nil
}

// serveFake runs newFake until the test ends.
func serveFake(t *testing.T) *httptest.Server {
	t.Helper()
	srv, err := newFake()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(srv.Close)
	return srv
}

func fakeHandler() (http.Handler, error) { return handlerWith(fakeData()) }

func handlerWith(data *apitest.Data) (http.Handler, error) {
	return handlerOf(apitest.Services(&fake{Fake: apitest.Fake{Data: data}}))
}

func handlerOf(services api.Services) (http.Handler, error) {
	h, _, err := api.NewHandler(api.HandlerConfig{Logger: slog.New(slog.DiscardHandler), Version: programVersion(),
		Services: services,
		Authenticate: func(_ context.Context, bearer string) (rest.Actor, error) {
			if bearer == onceToken {
				return rest.Actor{Name: "console", Scope: cluster.ScopeAdmin, Once: true}, nil
			}
			if bearer != fakeToken {
				return rest.Actor{}, cluster.Errorf(cluster.KindUnauthenticated, "token", "a valid token is needed").
					WithHint("log in with: paas login")
			}
			return rest.Actor{Name: "maria", Scope: cluster.ScopeAdmin}, nil
		}})
	return h, err
}

func (f *fake) App(ctx context.Context, app cluster.AppName) (*api.AppInfo, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.asked != nil {
		if f.looks++; f.looks == 2 { // the first may still be on its way to who waits
			close(f.asked)
			f.asked = nil
		}
	}
	return f.Fake.App(ctx, app)
}

// queue makes a change wait for a deployment that continues until a client has seen it, or forever.
func (f *fake) queue(ctx context.Context, app cluster.AppName, until string) error {
	err := f.Change(app, func(a *apitest.App) error {
		a.Info.Deployment = &cluster.Deployment{ID: "d-8", App: app, Release: 3, State: cluster.DeploymentRolling}
		return nil
	})
	if err != nil {
		return err
	}
	asked := make(chan struct{})
	f.mu.Lock()
	if f.asked = nil; until != "ever" {
		f.asked = asked
	}
	f.mu.Unlock()
	select {
	case <-asked:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// ChangeConfig gives the variables QUEUED, EARLY and SLOW a special meaning.
func (f *fake) ChangeConfig(ctx context.Context, app cluster.AppName, in api.ChangeConfig) (*api.DeployResult, error) {
	if v, ok := in.Set["QUEUED"]; ok {
		if err := f.queue(ctx, app, v.Reveal()); err != nil {
			return nil, err
		}
	}
	if in.Set["EARLY"] != "" { // as before the first release
		return &api.DeployResult{App: app}, nil
	}
	res, err := f.Fake.ChangeConfig(ctx, app, in)
	res.Release, res.Deployment, res.URL = 3, "d-9", "https://blog.localhost:8443"
	if in.Set["SLOW"] != "" {
		res.Deployment = "d-slow"
	}
	return res, err
}

func (f *fake) Scale(ctx context.Context, app cluster.AppName, in api.Scale) (*api.ProcessList, error) {
	for _, c := range in.Changes {
		if c.Quantity > 17 {
			return nil, cluster.Errorf(cluster.KindUnplaceable, "unplaceable",
				"only 17 of %d replicas can be placed; nothing was changed", c.Quantity).
				Because("node-1 (zone a): 0 MiB free, needs 256 MiB").
				WithHint("scale to fewer, or see what the nodes have to give with: paas nodes")
		}
	}
	return f.Fake.Scale(ctx, app, in)
}

func news(name string, v cluster.ReleaseVersion, s cluster.AllocationState, reason string) api.Progress {
	return api.Progress{At: born, Kind: api.ProgressInstance,
		Instance: &api.InstanceNews{Name: name, Node: "node-1", Zone: "a", Release: v, State: s,
			Desired: cluster.DesiredRun, Reason: reason}}
}

func (f *fake) Rollback(_ context.Context, app cluster.AppName, _ api.Rollback) (*api.DeployResult, error) {
	return &api.DeployResult{App: app, Release: 4, Deployment: "d-9", URL: "https://blog.localhost:8443"}, nil
}

func (f *fake) DeploySource(_ context.Context, app cluster.AppName, in api.DeploySource,
	report func(api.Progress)) (*api.DeployResult, error) {
	if _, err := io.Copy(io.Discard, in.Archive); err != nil {
		return nil, err
	}
	report(api.Progress{At: born, Kind: api.ProgressStep, Text: "Static site (index.html)"})
	report(api.Progress{At: born, Kind: api.ProgressLine, Text: "COPY site/ /site/"})
	return f.deploy(app, report)
}

func (f *fake) DeployImage(ctx context.Context, app cluster.AppName, in api.DeployImage,
	report func(api.Progress)) (*api.DeployResult, error) {
	switch in.Image {
	case "migrates":
		report(api.Progress{At: born, Kind: api.ProgressStep, Text: "Running the release command of v3",
			Result: &api.DeployResult{App: app, Release: 3, Deployment: "d-7"}})
		<-ctx.Done()
		return nil, ctx.Err()
	case "unbuildable":
		return nil, cluster.Errorf(cluster.KindBuildFailed, "image", "image unbuildable cannot be used").
			Because("nobody has it")
	case "crashes":
		err := cluster.Errorf(cluster.KindRolloutFailed, "rollout.crashed", "v3 did not start; v2 still serves").
			Because("web.1 on node-1 exited with code 1 after 0.8s").WithHint("mend it and deploy again")
		report(news("web.1", 3, cluster.AllocationBackoff, "exited with code 1"))
		report(api.Progress{At: born, Kind: api.ProgressFailed, Error: err,
			Log: []string{"Error: Cannot find module './config/prod'\x1b[2J"}})
		return &api.DeployResult{App: app}, err
	}
	return f.deploy(app, report)
}

func (f *fake) deploy(app cluster.AppName, report func(api.Progress)) (*api.DeployResult, error) {
	report(api.Progress{At: born, Kind: api.ProgressStep, Text: "Rolling out v2 → v3"})
	report(news("web.1", 3, cluster.AllocationHealthy, ""))
	res := &api.DeployResult{App: app, Build: "b-8", Release: 3, Deployment: "d-9",
		URL: "https://" + string(app) + ".localhost:8443"}
	report(api.Progress{At: born, Kind: api.ProgressDone, Result: res, Took: time.Second})
	return res, nil
}

func (f *fake) WatchDeployment(ctx context.Context, app cluster.AppName, id cluster.DeploymentID,
	report func(api.Progress)) error {
	if id == "d-slow" {
		<-ctx.Done()
		return ctx.Err()
	}
	_, err := f.deploy(app, report)
	return err
}

func (f *fake) CancelDeployment(context.Context, cluster.AppName, cluster.DeploymentID) error {
	return cluster.Conflict("ended", "deployment d-9 cannot be cancelled").Because("it has succeeded already")
}

// Rebuild knows an app that nothing changes for, and one whose source is gone.
func (f *fake) Rebuild(_ context.Context, app cluster.AppName, in api.Rebuild,
	report func(api.Progress)) (*api.DeployResult, error) {
	if !in.Since.IsZero() && !in.Since.Equal(born) {
		return nil, errors.New("since is not a time of the server")
	}
	if app == "still" && in.Latest && in.Since.IsZero() {
		return nil, errors.New("the base images are checked again")
	}
	switch app {
	case "still":
		return &api.DeployResult{App: app, Build: "b-8"}, nil
	case "lost":
		return nil, cluster.Conflict("source_not_kept", "app lost cannot be rebuilt").
			Because("v1 came from a folder, of which no copy is kept").
			WithHint("send the folder again: paas deploy --fresh DIR -a lost")
	}
	return f.deploy(app, report)
}

func (f *fake) Logs(ctx context.Context, in mesh.LogsRequest, send func(mesh.LogLine) error) error {
	if in.App == "deaf" {
		return errors.New("disk on fire")
	}
	err := send(mesh.LogLine{At: born, Instance: "web.1", Source: "app",
		Text: fmt.Sprintf("listening (last %d of %s%s)", in.Lines, in.Type, in.Instance)})
	if in.Follow && in.Lines > 0 { // else as if the app were gone
		<-ctx.Done()
	}
	return err
}

// SearchOutput returns one line of web.1, unless the search is for another process type.
func (f *fake) SearchOutput(_ context.Context, q logline.Search, send func(mesh.LogLine) error) error {
	if q.Process != "" && q.Process != "web" {
		return nil
	}
	return send(mesh.LogLine{At: born, App: "blog", Instance: "web.1", Source: "app", Text: "found"})
}

// Metrics lists one metric name and returns no series for other queries.
func (f *fake) Metrics(_ context.Context, q api.MetricsQuery) ([]api.Series, error) {
	if !strings.Contains(q.Query, "count by (__name__)") {
		return []api.Series{}, nil
	}
	return []api.Series{{Labels: map[string]string{"__name__": "paas_node_up"},
		Points: []api.Point{{At: q.End, Value: 1}}}}, nil
}

// Run echoes its input in upper case and ends with the code that its arguments name.
func (f *fake) Run(ctx context.Context, in mesh.RunRequest, t mesh.Terminal) (int, error) {
	hello := strings.Join(in.Command, "|") + "\n"
	if in.TTY {
		hello = fmt.Sprintf("tty %dx%d\n", in.Cols, in.Rows)
	}
	if err := t.Send(ctx, mesh.Frame{Kind: mesh.FrameStderr, Data: []byte(hello)}); err != nil {
		return 0, err
	}
	for {
		frame, err := t.Recv(ctx)
		if err != nil {
			return 0, err
		}
		if frame.Kind == mesh.FrameEOF {
			code := 0
			_, err := fmt.Sscanf(in.Command[len(in.Command)-1], "exit%d", &code)
			if err != nil {
				code = 0
			}
			return code, nil
		}
		answer := strings.ToUpper(string(frame.Data))
		switch frame.Kind {
		case mesh.FrameResize:
			answer = fmt.Sprintf("resized %dx%d\n", frame.Cols, frame.Rows)
		case mesh.FrameSignal:
			answer = "signal " + string(frame.Data) + "\n"
		}
		if answer == "Q" {
			return 3, nil
		}
		if err := t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: []byte(answer)}); err != nil {
			return 0, err
		}
	}
}

func (f *fake) Exec(ctx context.Context, in mesh.ExecRequest, t mesh.Terminal) (int, error) {
	return f.Run(ctx, mesh.RunRequest{App: in.App, Command: append([]string{in.Instance}, in.Command...)}, t)
}

// Copy takes what comes, and sends a file with one line.
func (f *fake) Copy(ctx context.Context, in mesh.CopyRequest, t mesh.Terminal) (int, error) {
	if in.In {
		_, err := io.Copy(io.Discard, mesh.Input(ctx, t))
		return 0, err
	}
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	text := "from " + in.Instance + in.Path + "\n"
	header := &tar.Header{Name: path.Base(in.Path), Typeflag: tar.TypeReg, Size: int64(len(text))}
	if err := w.WriteHeader(header); err != nil {
		return 0, err
	}
	if _, err := io.WriteString(w, text); err != nil {
		return 0, err
	}
	return 0, errors.Join(w.Close(), t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: b.Bytes()}))
}

// Connect answers in upper case.
func (f *fake) Connect(ctx context.Context, _ mesh.ConnectRequest, t mesh.Terminal) (int, error) {
	text, err := io.ReadAll(mesh.Input(ctx, t))
	if err != nil {
		return 0, err
	}
	return 0, t.Send(ctx, mesh.Frame{Kind: mesh.FrameStdout, Data: bytes.ToUpper(text)})
}

func (f *fake) Backup(_ context.Context, in api.MakeBackup, w io.Writer) error {
	if len(in.Passphrase) < 8 {
		return cluster.Invalid("passphrase", "the passphrase is too short")
	}
	return writeReleasedBackup(w, in.Passphrase)
}

func (f *fake) PurgeCache(_ context.Context, app cluster.AppName, in api.PurgeCache) (*api.CachePurge, error) {
	p := &api.CachePurge{App: app, Routers: 2, Answers: 12, Copies: 3}
	if len(in.Paths) > 0 {
		p.Answers = 0
		for _, path := range in.Paths {
			if strings.HasPrefix(path, "/news") { // it has one answer
				p.Answers++
			}
		}
		p.Silent = []string{"node-3"}
	}
	return p, cluster.ValidateCachePaths(in.Paths)
}

func (f *fake) CheckAlertRule(_ context.Context, name cluster.AlertName, in api.SetAlertRule) (*api.AlertCheck, error) {
	r := cluster.AlertRule{Name: name, Query: in.Query, For: in.For, Severity: in.Severity, Summary: in.Summary}
	out := &api.AlertCheck{Total: 1,
		Found: []api.FoundAlert{{Labels: map[string]string{"app": "blog"},
			Summary: r.Fill(map[string]string{"app": "blog"}, "120")}}}
	if strings.Contains(in.Query, "relase") {
		out = &api.AlertCheck{UnknownMetrics: []metric.UnknownMetric{{Name: "paas_app_relase",
			Near: []string{metric.AppRelease}}}}
	}
	return out, r.Validate()
}

func (f *fake) SetAlertTarget(_ context.Context, name cluster.TargetName,
	in api.SetAlertTarget) (*api.SavedAlertTarget, error) {
	a := alertnotify.Access{URL: in.URL.Reveal(), To: in.To, From: cmp.Or(in.From, in.To), SMTP: in.SMTP, User: in.User,
		Password: in.Password.Reveal()}
	shown, err := a.Check(in.Kind)
	if err != nil {
		return nil, err
	}
	t := &api.SavedAlertTarget{AlertTarget: cluster.AlertTarget{Name: name, Kind: in.Kind, Shown: shown,
		Access: cluster.Secret{Key: "k", Box: []byte("b")}}, Key: "KEY"}
	if name == "ops" {
		t.Replaced = "slack, https://chat.example.com"
	}
	return t, t.Validate()
}

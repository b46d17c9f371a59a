package mcp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/modelcontextprotocol/go-sdk/jsonrpc"
	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"paas/api"
	"paas/api/apitest"
	"paas/api/mesh"
	"paas/api/rest"
	"paas/cli/command"
	"paas/cluster"
	"paas/internal/testutil/fixture"
)

// fake has the app blog, whose newest deployment has failed.
type fake struct {
	apitest.Fake
	// build is how long a deployment takes, and lines is the log.
	build time.Duration
	lines []string
	// ended receives the error with which each deployment ends.
	ended chan error
	// databases are those that were created.
	databases []api.CreateService
	// user is set if the token is not that of an agent.
	user bool
}

func (f *fake) CreateService(ctx context.Context, in api.CreateService, report func(api.Progress)) (*api.DeployResult, error) {
	f.databases = append(f.databases, in)
	return f.Fake.CreateService(ctx, in, report)
}

var errCrashed = cluster.Errorf(cluster.KindRolloutFailed, "rollout.crashed", "v2 did not start").
	Because("web.1 exited with code 1").WithHint("see its output: paas logs -a blog")

func (f *fake) DeploySource(ctx context.Context, app cluster.AppName, in api.DeploySource, report func(api.Progress)) (*api.DeployResult, error) {
	_, _ = io.Copy(io.Discard, in.Archive)
	res := &api.DeployResult{App: app, Release: 3, Deployment: "d-3"}
	report(api.Progress{Kind: api.ProgressStep, Text: "Starting v3", Result: res})
	select {
	case <-time.After(f.build):
	case <-ctx.Done():
	}
	f.ended <- ctx.Err()
	return res, ctx.Err()
}

func (f *fake) Diagnose(context.Context, cluster.AppName) (*api.Diagnosis, error) {
	return &api.Diagnosis{Deployment: "d-2", Log: []string{"\x1b[31mAPI_KEY is not set"},
		Fixes: []api.Fix{{Kind: api.FixVariables, Title: "Set API_KEY", Commands: []string{"paas config set API_KEY=…"}}}}, nil
}

func (f *fake) WatchDeployment(context.Context, cluster.AppName, cluster.DeploymentID, func(api.Progress)) error {
	return errCrashed
}

func (f *fake) Logs(_ context.Context, _ mesh.LogsRequest, send func(mesh.LogLine) error) error {
	for _, text := range f.lines {
		if err := send(mesh.LogLine{Instance: "web.1", Text: text}); err != nil {
			return err
		}
	}
	return nil
}

// pipes is a listener for a synctest bubble.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if c, open := <-p; open {
		return c, nil
	}
	return nil, net.ErrClosed
}
func (p pipes) Close() error   { close(p); return nil }
func (p pipes) Addr() net.Addr { return &net.TCPAddr{} }

// session is an MCP client whose server uses a fake.
type session struct {
	*sdk.ClientSession
	t    *testing.T
	fake *fake
	dir  string
}

func inSession(t *testing.T, change func(*config), test func(*session)) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		app := api.AppInfo{App: cluster.App{Name: "blog", Current: 1, Config: map[string]cluster.Secret{"SECRET": {}}}}
		f := &fake{ended: make(chan error, 10), Fake: apitest.Fake{Data: &apitest.Data{Apps: []apitest.App{{Info: app}},
			Alerts: api.AlertList{Alerts: []cluster.Alert{{Rule: "errors", Summary: "blog fails", Labels: map[string]string{"app": "blog"}},
				{Rule: "errors", Summary: "shop fails", Labels: map[string]string{"app": "shop"}}}}}}}
		c := config{client: serveAPI(t, f), program: &command.Program{Version: "test"}, app: "blog", dir: dir,
			explain: func(err error) error { return err }}
		if change != nil {
			change(&c)
		}
		ours, theirs := sdk.NewInMemoryTransports()
		served := make(chan error)
		go func() { served <- newServer(c).run(t.Context(), theirs) }()
		client, err := sdk.NewClient(&sdk.Implementation{Name: "test"}, nil).Connect(t.Context(), ours, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = client.Close(); <-served }()
		test(&session{client, t, f, dir})
	})
}

func serveAPI(t *testing.T, f *fake) *api.Client {
	handler, _, err := api.NewHandler(api.HandlerConfig{Logger: slog.New(slog.DiscardHandler), Services: apitest.Services(f),
		Authenticate: func(context.Context, string) (rest.Actor, error) {
			if f.user {
				return rest.Actor{Name: "maria", Scope: cluster.ScopeDeploy}, nil
			}
			return rest.Actor{Name: "coder", Scope: cluster.ScopeDeploy, Restriction: cluster.RestrictionAgent}, nil
		}})
	if err != nil {
		t.Fatal(err)
	}
	listener, web := make(pipes), &http.Server{Handler: handler}
	go func() { _ = web.Serve(listener) }()
	client, err := api.NewClient(api.ClientConfig{URL: "http://127.0.0.1:1", Token: "token", Dial: func(context.Context) (net.Conn, error) {
		ours, theirs := net.Pipe()
		listener <- theirs
		return ours, nil
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close(); _ = web.Close() })
	return client
}

// call returns the text of a result, which must contain wants.
func (s *session) call(tool, arguments string, wants ...string) (text string, failed bool) {
	s.t.Helper()
	res, err := s.CallTool(s.t.Context(), &sdk.CallToolParams{Name: tool, Arguments: json.RawMessage(arguments)})
	if err != nil {
		s.t.Fatalf("%s %s: %v", tool, arguments, err)
	}
	text = res.Content[0].(*sdk.TextContent).Text
	if len(text) > maxResultBytes || !json.Valid([]byte(text)) {
		s.t.Errorf("%s returned %d bytes: %.200s", tool, len(text), text)
	}
	for _, want := range wants {
		if !strings.Contains(text, want) {
			s.t.Errorf("%s %s lacks %s: %s", tool, arguments, want, text)
		}
	}
	return text, res.IsError
}

func TestToolsAreFewAndShort(t *testing.T) {
	const reads = "apps events help logs metrics more plan releases status"
	for readOnly, writes := range map[bool]string{false: "apply config_set create deploy rehearse restart rollback scale", true: ""} {
		inSession(t, func(c *config) { c.readOnly = readOnly }, func(s *session) {
			list, err := s.ListTools(s.t.Context(), nil)
			if err != nil {
				s.t.Fatal(err)
			}
			names := map[bool][]string{}
			for _, tool := range list.Tools {
				marked := tool.Annotations != nil && tool.Annotations.ReadOnlyHint
				names[marked] = append(names[marked], tool.Name)
			}
			if strings.Join(names[true], " ") != reads || strings.Join(names[false], " ") != writes {
				s.t.Errorf("the tools are %v, by whether they are read-only", names)
			}
			// Tokenizers need about 4 bytes for each token of such JSON, so 3 leaves a margin.
			text, _ := json.Marshal(list.Tools)
			if tokens := (len(text) + len(instructions)) / 3; tokens >= 3000 {
				s.t.Errorf("the descriptions may take %d tokens", tokens)
			}
		})
	}
}

func TestBadArgumentsAreToolErrorsAndChangeNothing(t *testing.T) {
	inSession(t, nil, func(s *session) {
		for _, line := range []string{`create {"database":"oracle"}`, `events {"limit":-1}`, `status []`, `status {"app":7}`, `status {"app":"../x"}`, `status {"ap":"blog"}`,
			`logs {"lines":-1}`, `logs {"lines":2001}`, `logs {"grep":"("}`, `logs {"since":"soon"}`, `logs {"source":"disk"}`,
			`metrics {"since":"1s"}`, `help {"topic":"--man /tmp"}`, `more {}`, `apply {}`, `scale {}`, `scale {"replicas":-1}`,
			`scale {"replicas":1.5}`, `scale {"replicas":1,"memory":"1G"}`, `scale {"memory":"much"}`, `config_set {"values":{}}`,
			`config_set {"values":{"A":null}}`, `config_set {"values":{"A":"1"},"unset":["B"]}`, `rollback {"release":"v1"}`,
			`deploy {"image":"a:1","dir":"."}`, `deploy {"port":70000}`} {
			tool, arguments, _ := strings.Cut(line, " ")
			if r, err := s.CallTool(s.t.Context(), &sdk.CallToolParams{Name: tool, Arguments: json.RawMessage(arguments)}); err != nil || !r.IsError {
				s.t.Errorf("%s: %v, %v", line, r, err)
			}
		}
		_, err := s.CallTool(s.t.Context(), &sdk.CallToolParams{Name: "destroy"})
		if e, ok := errors.AsType[*jsonrpc.Error](err); !ok || e.Code != jsonrpc.CodeInvalidParams {
			s.t.Errorf("an unknown tool: %v", err)
		}
		if calls := s.fake.Calls(); len(calls) > 0 {
			s.t.Errorf("the server was asked: %v", calls)
		}
		s.call("apps", `{}`, `"default_app":"blog"`)
	})
}

func TestCreateAddsWhatIsMissing(t *testing.T) {
	inSession(t, nil, func(s *session) {
		s.call("create", `{"database":"postgres"}`, `"succeeded"`, "DATABASE_URL")
		s.call("restart", `{}`, `"succeeded"`)
		calls := strings.Join(s.fake.Calls(), "\n")
		if strings.Contains(calls, "CreateApp") || !strings.Contains(calls, "CreateService blog-db") || !strings.Contains(calls, "Restart blog") {
			s.t.Errorf("the calls were:\n%s", calls)
		}
	})
}

func TestADatabaseJoinsTheProjectOfItsAppIfTheTokenAllowsThat(t *testing.T) {
	for _, c := range []struct {
		agent, review bool
		want          cluster.ProjectName
	}{{want: "shop"}, {agent: true}, {review: true}} {
		inSession(t, nil, func(s *session) {
			app := &s.fake.Data.Apps[0].Info
			app.Project, app.InReviewEnvironment, s.fake.user = &cluster.ProjectMember{Name: "shop", Adopted: true}, c.review, !c.agent
			text, _ := s.call("create", `{"database":"postgres"}`, `"succeeded"`)
			if all := s.fake.databases; len(all) != 1 || all[0].InProject != c.want {
				s.t.Errorf("%+v: created %+v", c, all)
			}
			if strings.Contains(text, "paas projects add shop blog-db") != c.agent {
				s.t.Errorf("%+v: got %s", c, text)
			}
		})
	}
}

func TestAFailureHasItsCodeReasonAndHint(t *testing.T) {
	inSession(t, nil, func(s *session) {
		if _, failed := s.call("status", `{"app":"blob"}`, `"code":"app"`, `"reason":"nearest: blog"`, `"hint":"list them`); !failed {
			s.t.Error("the result is not marked as an error")
		}
	})
}

func TestStatusExplainsAFailureInOneCall(t *testing.T) {
	inSession(t, nil, func(s *session) {
		text, failed := s.call("status", `{}`, `"code":"rollout.crashed"`, "exited with code 1", "see its output", "Set API_KEY", "blog fails",
			`"variable_names":["SECRET"]`, `"untrusted_log":["API_KEY is not set"]`)
		if failed || strings.Contains(text, "shop fails") || strings.Contains(text, "unavailable") {
			s.t.Errorf("status: %s", text)
		}
	})
}

func TestLongResultsContinueWithACursor(t *testing.T) {
	inSession(t, nil, func(s *session) {
		for i := range 1500 {
			s.fake.lines = append(s.fake.lines, fmt.Sprintf(`%d "<é>" %s`, i, strings.Repeat("x", i%200)))
		}
		want := slices.Clone(s.fake.lines)
		text, _ := s.call("logs", `{"lines":2000}`, "next_cursor")
		s.fake.lines = nil // later pages do not depend on the server
		var got []string
		for {
			var page struct {
				Lines  []string `json:"untrusted_log"`
				Cursor string   `json:"next_cursor"`
			}
			if err := json.Unmarshal([]byte(text), &page); err != nil {
				s.t.Fatal(err)
			}
			got = append(got, page.Lines...)
			if page.Cursor == "" {
				break
			}
			text, _ = s.call("more", fmt.Sprintf(`{"cursor":%q}`, page.Cursor))
		}
		if !slices.EqualFunc(got, want, strings.HasSuffix) {
			s.t.Errorf("the pages have %d of %d lines, or other ones", len(got), len(want))
		}
		for _, cursor := range []string{"", "1.99", "1.-1", "2.1"} {
			s.call("more", fmt.Sprintf(`{"cursor":%q}`, cursor), "unknown cursor")
		}
	})
}

func FuzzPagesStayWithinTheLimit(f *testing.F) {
	f.Add(`"\`, uint16(60000), uint8(3))
	f.Add("\x00é", uint16(3000), uint8(200))
	f.Fuzz(func(t *testing.T, text string, repeats uint16, items uint8) {
		value := strings.Repeat(text[:min(len(text), 4)], int(repeats))
		var p pages
		first, err := p.first(map[string]any{"one": value, "list": slices.Repeat([]string{value}, int(items%20)), "none": []int{}})
		for _, page := range append(p.kept[1], json.RawMessage(first)) {
			if err != nil || len(page) > maxResultBytes || !json.Valid(page) {
				t.Fatalf("a page has %d bytes: %v", len(page), err)
			}
		}
	})
}

func TestASlowDeploymentReturnsItsIDAndContinues(t *testing.T) {
	inSession(t, nil, func(s *session) {
		s.fake.build = 80 * time.Second
		began := time.Now()
		if _, failed := s.call("deploy", `{}`, `"state":"in_progress"`, `"deployment":"d-3"`, "call status"); failed || time.Since(began) >= time.Minute {
			s.t.Errorf("deploy returned after %s; failed: %t", time.Since(began), failed)
		}
		s.call("status", `{}`, `"last_operation":{"state":"in_progress"`)
		s.call("status", `{"wait":true}`, `"last_operation":{"state":"succeeded"`)
		if err := <-s.fake.ended; err != nil {
			s.t.Errorf("the deployment was interrupted: %v", err)
		}
	})
}

func TestCancellingACallOrTheSessionEndsTheBuild(t *testing.T) {
	inSession(t, nil, func(s *session) {
		s.fake.build = time.Hour
		ctx, cancel := context.WithTimeout(s.t.Context(), time.Second)
		defer cancel()
		if _, err := s.CallTool(ctx, &sdk.CallToolParams{Name: "deploy"}); err == nil || <-s.fake.ended == nil {
			s.t.Errorf("the build outlived its call: %v", err)
		}
		s.call("deploy", `{}`, "in_progress")
		_ = s.Close()
		if <-s.fake.ended == nil {
			s.t.Error("the build outlived the session")
		}
	})
}

func TestOnlyTheWorkingDirectoryIsRead(t *testing.T) {
	outside := t.TempDir()
	fixture.AddFile(t, outside, "compose.yaml", "services: {}")
	inSession(t, nil, func(s *session) {
		fixture.AddFile(s.t, s.dir, "site/index.html", "hello")
		if err := os.Symlink(outside, filepath.Join(s.dir, "link")); err != nil {
			s.t.Fatal(err)
		}
		for _, path := range []string{"..", "site/../..", outside, "link", "/", "../missing"} {
			s.call("deploy", fmt.Sprintf(`{"dir":%q}`, path), "not in the working directory")
		}
		s.call("plan", `{"file":"link/compose.yaml"}`, "not in the working directory")
		s.call("deploy", `{"dir":"missing"}`, "not found")
		s.call("deploy", `{"dir":"site/index.html"}`, "not a directory")
		if len(s.fake.ended) > 0 {
			s.t.Error("something was uploaded")
		}
		s.call("deploy", `{"dir":"site"}`, `"state":"succeeded"`)
	})
	inSession(t, func(c *config) { c.home = c.dir }, func(s *session) { s.call("deploy", `{}`, "holds more than a project") })
}

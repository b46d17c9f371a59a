package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/coder/websocket"
	"github.com/danielgtaylor/huma/v2"
	"github.com/labstack/echo/v4"

	"paas/api/mesh"
	"paas/cluster"
)

// TerminalService runs commands with streams attached, over one WebSocket each.
type TerminalService interface {
	// Run starts a new container of the current release; it is removed when the
	// command ends or the caller goes. It returns the command's exit code.
	Run(ctx context.Context, in mesh.RunRequest, t mesh.Terminal) (int, error)
	// Exec runs a command inside a live replica.
	Exec(ctx context.Context, in mesh.ExecRequest, t mesh.Terminal) (int, error)
	// Copy carries a tar into a live replica or out of it, and Connect a TCP connection to
	// one of its ports; both return 0.
	Copy(ctx context.Context, in mesh.CopyRequest, t mesh.Terminal) (int, error)
	Connect(ctx context.Context, in mesh.ConnectRequest, t mesh.Terminal) (int, error)
}

const (
	// maxRequestFrame bounds the first message, which carries arguments and
	// environment; maxFrame all others.
	maxRequestFrame = 1 << 20
	maxFrame        = 64 << 10
	// terminalOpening is how long the first message may take.
	terminalOpening = 10 * time.Second
)

func addTerminalRoutes(t *table, s TerminalService) {
	upgraded := map[string]*huma.Response{"101": {Description: "A WebSocket of binary CBOR messages: the request, " +
		"followed by frames"}}
	raw(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/run", name: "run",
		summary: "Run a command in a new container (WebSocket)",
		rule:    onApp(cluster.RoleDeveloper)}, upgraded, func(c echo.Context) error {
		return serveSocket(c, func(ctx context.Context, app cluster.AppName, in mesh.RunRequest, t mesh.Terminal) (int, error) {
			in.App, in.Assignment = app, nil // the path was authorised; the assignment is the server's to make
			return s.Run(ctx, in, t)
		})
	})
	raw(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/exec", name: "exec",
		summary: "Run a command in a running replica (WebSocket)",
		rule:    onApp(cluster.RoleDeveloper)}, upgraded, func(c echo.Context) error {
		return serveSocket(c, func(ctx context.Context, app cluster.AppName, in mesh.ExecRequest, t mesh.Terminal) (int, error) {
			in.App, in.Allocation = app, ""
			return s.Exec(ctx, in, t)
		})
	})
	raw(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/copy", name: "copy",
		summary: "Copy files to or from a running replica as tar (WebSocket)",
		rule:    onApp(cluster.RoleDeveloper)}, upgraded, func(c echo.Context) error {
		return serveSocket(c, func(ctx context.Context, app cluster.AppName, in mesh.CopyRequest, t mesh.Terminal) (int, error) {
			in.App, in.Allocation = app, ""
			return s.Copy(ctx, in, t)
		})
	})
	raw(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/connect", name: "connect",
		summary: "Connect to a port of a running replica (WebSocket)",
		rule:    onApp(cluster.RoleDeveloper)}, upgraded, func(c echo.Context) error {
		return serveSocket(c, func(ctx context.Context, app cluster.AppName, in mesh.ConnectRequest,
			t mesh.Terminal) (int, error) {
			in.App, in.Allocation = app, ""
			return s.Connect(ctx, in, t)
		})
	})
}

// serveSocket accepts a WebSocket, reads the request from it and attaches the
// command to the rest.
func serveSocket[T any](c echo.Context, run func(context.Context, cluster.AppName, T, mesh.Terminal) (int, error)) error {
	r := c.Request()
	if !c.IsWebSocket() {
		return refuse(http.StatusUpgradeRequired, cluster.Invalid("upgrade", "this route requires a WebSocket").
			WithHint("use: paas run, exec, cp or proxy"))
	}
	app := appOf(c)
	// The gate has already refused foreign origins.
	conn, err := websocket.Accept(c.Response(), r, &websocket.AcceptOptions{InsecureSkipVerify: true})
	if err != nil {
		return &toldError{cluster.Invalid("upgrade", "cannot open the WebSocket").Wrap(err)}
	}
	defer func() { _ = conn.CloseNow() }()
	c.Response().Committed = true // nothing but frames can be said from here on
	ctx := r.Context()
	socket := &socketWire{conn: conn}
	opening, cancel := context.WithTimeout(ctx, terminalOpening)
	defer cancel()
	conn.SetReadLimit(maxRequestFrame)
	var in T
	if err := socket.ReadMessage(opening, &in); err != nil {
		_ = conn.Close(websocket.StatusPolicyViolation, "the first message must be the request")
		return nil
	}
	conn.SetReadLimit(maxFrame)
	say := func(err error) *cluster.Error { return publicError(err, RequestID(ctx)) }
	err = mesh.ServeTerminal(ctx, socket, say, func(ctx context.Context, t mesh.Terminal) (int, error) { return run(ctx, app, in, t) })
	_ = conn.Close(websocket.StatusNormalClosure, "")
	if err != nil {
		return &toldError{err}
	}
	return nil
}

// socketWire carries frames over a WebSocket.
type socketWire struct{ conn *websocket.Conn }

func (s *socketWire) ReadMessage(ctx context.Context, v any) error {
	kind, body, err := s.conn.Read(ctx)
	if err != nil {
		return err
	}
	if kind != websocket.MessageBinary {
		return errors.New("expected a binary frame, got a text message")
	}
	return mesh.Unmarshal(body, v)
}

func (s *socketWire) WriteMessage(ctx context.Context, v any) error {
	body, err := mesh.Marshal(v)
	if err != nil {
		return err
	}
	return s.conn.Write(ctx, websocket.MessageBinary, body)
}

func (s *socketWire) Ping(ctx context.Context) error { return s.conn.Ping(ctx) }

// Run implements TerminalService.
func (c *Client) Run(ctx context.Context, in mesh.RunRequest, t mesh.Terminal) (int, error) {
	return c.attach(ctx, appPath(in.App, "run"), in, t)
}

// Exec implements TerminalService.
func (c *Client) Exec(ctx context.Context, in mesh.ExecRequest, t mesh.Terminal) (int, error) {
	return c.attach(ctx, appPath(in.App, "exec"), in, t)
}

// Copy implements TerminalService.
func (c *Client) Copy(ctx context.Context, in mesh.CopyRequest, t mesh.Terminal) (int, error) {
	return c.attach(ctx, appPath(in.App, "copy"), in, t)
}

// Connect implements TerminalService.
func (c *Client) Connect(ctx context.Context, in mesh.ConnectRequest, t mesh.Terminal) (int, error) {
	return c.attach(ctx, appPath(in.App, "connect"), in, t)
}

// attach is attachOnce, at another server if the first one knows no leader.
func (c *Client) attach(ctx context.Context, path string, in any, t mesh.Terminal) (int, error) {
	code, err := c.attachOnce(ctx, path, in, t)
	if err != nil && c.switchServer(ctx, err) {
		return c.attachOnce(ctx, path, in, t)
	}
	return code, err
}

// attachOnce opens a WebSocket, sends the request and relays frames until the
// command ends.
func (c *Client) attachOnce(ctx context.Context, path string, in any, t mesh.Terminal) (int, error) {
	h := http.Header{}
	c.identify(h)
	dialing, cancel := context.WithTimeoutCause(ctx, answerTimeout, errNoAnswer)
	defer cancel()
	options := &websocket.DialOptions{HTTPClient: c.upgrade, HTTPHeader: h}
	if c.config.TLS != nil {
		options.Host = pinnedHost
	}
	conn, res, err := websocket.Dial(dialing, c.base.String()+path, options)
	if err != nil {
		if res != nil && res.StatusCode != http.StatusSwitchingProtocols {
			return 0, c.refused(res)
		}
		if context.Cause(dialing) == errNoAnswer {
			err = errNoAnswer
		}
		return 0, c.unreachableError(ctx, err)
	}
	defer func() { _ = conn.CloseNow() }()
	conn.SetReadLimit(maxFrame)
	socket := &socketWire{conn: conn}
	if err := socket.WriteMessage(ctx, in); err != nil {
		return 0, c.interruptedError(ctx, err)
	}
	code, err := mesh.RelayTerminal(ctx, socket, t)
	if errors.Is(err, mesh.ErrGone) {
		return 0, c.interruptedError(ctx, err)
	}
	_ = conn.Close(websocket.StatusNormalClosure, "") // the command's end is known: nothing depends on the farewell
	return code, err
}

// RunService starts detached one-off commands, and lists and stops all one-off commands. Detached commands
// survive a leader change.
type RunService interface {
	// StartRun returns when the command is about to start. Its logs are stored with the app's, under the process type
	// run.
	StartRun(ctx context.Context, app cluster.AppName, in StartRun) (*OneOffRun, error)
	// Runs lists the one-off commands that run now, oldest first.
	Runs(ctx context.Context, app cluster.AppName) ([]OneOffRun, error)
	// StopRun stops a one-off command or a run of a cron job.
	StopRun(ctx context.Context, app cluster.AppName, instance string) error
}

// StartRun is a command for a new container.
type StartRun struct {
	Command []string                    `json:"command"`       // argument vector
	Env     map[string]cluster.Redacted `json:"env,omitempty"` // in addition to the release's config
}

// OneOffRun is a running one-off command. The command line is omitted, because it may hold secrets.
type OneOffRun struct {
	Instance  string                 `json:"instance"` // "run.4711"
	App       cluster.AppName        `json:"app"`
	Release   cluster.ReleaseVersion `json:"release"`
	NodeName  string                 `json:"node_name"`
	StartedAt time.Time              `json:"started_at"`
	StartedBy string                 `json:"started_by"`
	// Detached is set if the command keeps running without its caller.
	Detached bool `json:"detached"`
}

type startRunInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body StartRun
}

type runInput struct {
	App      cluster.AppName `path:"app" doc:"The app's name"`
	Instance string          `path:"instance" doc:"The job's name, such as run.4711"`
}

func addRunRoutes(t *table, s RunService) {
	handle(t, spec{method: http.MethodPost, path: "/v1/apps/{app}/runs", name: "start-run",
		summary: "Start a detached one-off job",
		rule:    onApp(cluster.RoleDeveloper)}, func(ctx context.Context, in *startRunInput) (*OneOffRun, error) {
		return s.StartRun(ctx, in.App, in.Body)
	})
	handle(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/runs", name: "list-runs",
		summary: "List running one-off jobs",
		rule:    onApp(cluster.RoleViewer)}, func(ctx context.Context, in *inApp) ([]OneOffRun, error) { return list(s.Runs(ctx, in.App)) })
	perform(t, spec{method: http.MethodDelete, path: "/v1/apps/{app}/runs/{instance}", name: "stop-run",
		summary: "Stop a one-off job",
		rule:    onApp(cluster.RoleDeveloper)}, func(ctx context.Context, in *runInput) error { return s.StopRun(ctx, in.App, in.Instance) })
}

func (c *Client) StartRun(ctx context.Context, app cluster.AppName, in StartRun) (*OneOffRun, error) {
	return call[*OneOffRun](ctx, c, request{method: http.MethodPost, path: appPath(app, "runs"), in: in})
}

func (c *Client) Runs(ctx context.Context, app cluster.AppName) ([]OneOffRun, error) {
	return call[[]OneOffRun](ctx, c, request{path: appPath(app, "runs")})
}

func (c *Client) StopRun(ctx context.Context, app cluster.AppName, instance string) error {
	return c.send(ctx, request{method: http.MethodDelete, path: appPath(app, "runs", instance)})
}

package api

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/labstack/echo/v4"

	"paas/api/mesh"
	"paas/api/rest"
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

var (
	runRoute = rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/run", Name: "run",
		Summary: "Run a command in a new container (WebSocket)", Rule: rest.OnApp(cluster.RoleDeveloper),
	}
	execRoute = rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/exec", Name: "exec",
		Summary: "Run a command in a running replica (WebSocket)", Rule: rest.OnApp(cluster.RoleDeveloper),
	}
	copyRoute = rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/copy", Name: "copy",
		Summary: "Copy files to or from a running replica as tar (WebSocket)", Rule: rest.OnApp(cluster.RoleDeveloper),
	}
	connectRoute = rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/connect", Name: "connect",
		Summary: "Connect to a port of a running replica (WebSocket)", Rule: rest.OnApp(cluster.RoleDeveloper),
	}
)

func addTerminalRoutes(t *rest.Table, s TerminalService) {
	upgraded := map[string]*huma.Response{"101": {Description: "A WebSocket of binary CBOR messages: the request, " +
		"followed by frames"}}
	rest.Raw(t, runRoute, upgraded, func(c echo.Context) error {
		return rest.ServeSocket(c, func(ctx context.Context, app cluster.AppName, in mesh.RunRequest, t mesh.Terminal) (int, error) {
			in.App, in.Assignment = app, nil // the path was authorised; the assignment is the server's to make
			return s.Run(ctx, in, t)
		})
	})
	rest.Raw(t, execRoute, upgraded, func(c echo.Context) error {
		return rest.ServeSocket(c, func(ctx context.Context, app cluster.AppName, in mesh.ExecRequest, t mesh.Terminal) (int, error) {
			in.App, in.Allocation = app, ""
			return s.Exec(ctx, in, t)
		})
	})
	rest.Raw(t, copyRoute, upgraded, func(c echo.Context) error {
		return rest.ServeSocket(c, func(ctx context.Context, app cluster.AppName, in mesh.CopyRequest, t mesh.Terminal) (int, error) {
			in.App, in.Allocation = app, ""
			return s.Copy(ctx, in, t)
		})
	})
	rest.Raw(t, connectRoute, upgraded, func(c echo.Context) error {
		return rest.ServeSocket(c, func(ctx context.Context, app cluster.AppName, in mesh.ConnectRequest,
			t mesh.Terminal) (int, error) {
			in.App, in.Allocation = app, ""
			return s.Connect(ctx, in, t)
		})
	})
}

func (c *Client) Run(ctx context.Context, in mesh.RunRequest, t mesh.Terminal) (int, error) {
	return c.rest.Attach(ctx, runRoute.At(string(in.App)).Path, in, t)
}

func (c *Client) Exec(ctx context.Context, in mesh.ExecRequest, t mesh.Terminal) (int, error) {
	return c.rest.Attach(ctx, execRoute.At(string(in.App)).Path, in, t)
}

func (c *Client) Copy(ctx context.Context, in mesh.CopyRequest, t mesh.Terminal) (int, error) {
	return c.rest.Attach(ctx, copyRoute.At(string(in.App)).Path, in, t)
}

func (c *Client) Connect(ctx context.Context, in mesh.ConnectRequest, t mesh.Terminal) (int, error) {
	return c.rest.Attach(ctx, connectRoute.At(string(in.App)).Path, in, t)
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

type runInput struct {
	App      cluster.AppName `path:"app" doc:"The app's name"`
	Instance string          `path:"instance" doc:"The job's name, such as run.4711"`
}

var (
	startRunRoute = rest.Declare[appBody[StartRun], *OneOffRun]("POST /v1/apps/{app}/runs", "start-run",
		"Start a detached one-off job", rest.OnApp(cluster.RoleDeveloper))
	listRunsRoute = rest.Declare[inApp, []OneOffRun]("GET /v1/apps/{app}/runs", "list-runs",
		"List running one-off jobs", rest.OnApp(cluster.RoleViewer))
	stopRunRoute = rest.Declare[runInput, rest.NoContent]("DELETE /v1/apps/{app}/runs/{instance}", "stop-run",
		"Stop a one-off job", rest.OnApp(cluster.RoleDeveloper))
)

func addRunRoutes(t *rest.Table, s RunService) {
	rest.Handle(t, startRunRoute, s.StartRun)
	rest.Handle(t, listRunsRoute, s.Runs)
	rest.Perform(t, stopRunRoute, s.StopRun)
}

func (c *Client) StartRun(ctx context.Context, app cluster.AppName, in StartRun) (*OneOffRun, error) {
	return startRunRoute.Call(ctx, c.rest, appBody[StartRun]{app, in})
}

func (c *Client) Runs(ctx context.Context, app cluster.AppName) ([]OneOffRun, error) {
	return listRunsRoute.Call(ctx, c.rest, inApp{app})
}

func (c *Client) StopRun(ctx context.Context, app cluster.AppName, instance string) error {
	return stopRunRoute.Send(ctx, c.rest, runInput{app, instance})
}

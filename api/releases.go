package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"paas/api/rest"
	"paas/cluster"
)

// ReleaseService lists releases and goes back to one.
type ReleaseService interface {
	// Releases lists newest first, at most limit; 0 means 15.
	Releases(ctx context.Context, app cluster.AppName, limit int) ([]cluster.Release, error)
	Release(ctx context.Context, app cluster.AppName, v cluster.ReleaseVersion) (*cluster.Release, error)
	// PlanRollback returns what Rollback would do, and changes nothing.
	PlanRollback(ctx context.Context, app cluster.AppName, in Rollback) (*RollbackPlan, error)
	// Rollback makes a new release from an old one; To 0 means the one before. It returns KindConflict if the plan has
	// moves, unless MoveData is set.
	Rollback(ctx context.Context, app cluster.AppName, in Rollback) (*DeployResult, error)
	// Promote releases the image of another app, with this app's config, and follows the rollout like a deploy. It
	// needs the developer role in both apps. It returns KindConflict if the image was built with other values than
	// this app's config has.
	Promote(ctx context.Context, app cluster.AppName, in Promote, report func(Progress)) (*DeployResult, error)
	// ReleaseOutput copies to w what the release command of v printed, following it
	// while it runs. KindNotFound: v has none, or its output is not kept any more.
	ReleaseOutput(ctx context.Context, app cluster.AppName, v cluster.ReleaseVersion, w io.Writer) error
}

// Rollback names the release to return to.
type Rollback struct {
	To cluster.ReleaseVersion `json:"to,omitempty"`
	// Again tries a release once more that failed.
	Again bool `json:"again,omitempty"`
	// MoveData confirms RollbackPlan.Moves.
	MoveData bool `json:"move_data,omitempty" doc:"Confirm that the app moves to another database or volume"`
}

// RollbackPlan is the preview of a rollback.
type RollbackPlan struct {
	// Release is the earlier release with the config and the processes that it would run with.
	Release cluster.Release `json:"release"`
	// Kept lists the variables that differ in the earlier release, but stay as they are.
	Kept []KeptVariable `json:"kept,omitempty"`
	// Mounts describes each volume that is mounted at a new path.
	Mounts []string   `json:"mounts,omitempty"`
	Moves  []DataMove `json:"moves,omitempty"`
}

// KeptVariable is a variable that a rollback does not change.
type KeptVariable struct {
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// DataMove is a change after which an app uses another database or volume. It needs a confirmation of its own.
type DataMove struct {
	App cluster.AppName `json:"app"`
	// At is a variable, the path of a file, or the path of a mount.
	At string `json:"at"`
	// From and To name the data, as in "database db" or "volume uploads".
	From string `json:"from"`
	To   string `json:"to"`
}

func (m DataMove) String() string {
	return fmt.Sprintf("%s of %s moves from %s to %s", m.At, m.App, m.From, m.To)
}

// DescribeMoves returns the warning for a change with moves.
func DescribeMoves(moves []DataMove) string {
	var text strings.Builder
	for _, m := range moves {
		text.WriteString(m.String() + "; ")
	}
	return text.String() + "no data is copied"
}

type planRollbackInput struct {
	App   cluster.AppName        `path:"app" doc:"The app's name"`
	To    cluster.ReleaseVersion `query:"to" minimum:"0" doc:"The release's number, without v; 0 means the previous one"`
	Again bool                   `query:"again" doc:"Retry a release that failed"`
}

// Promote names the release of another app to promote.
type Promote struct {
	From    cluster.AppName        `json:"from" doc:"The app whose image to release"`
	Release cluster.ReleaseVersion `json:"release,omitempty" minimum:"0" doc:"Its release; by default the current one"`
	Canary  string                 `json:"canary,omitempty" doc:"The initial share of requests for a canary, such as 10%"`
	Anyway  bool                   `json:"anyway,omitempty" doc:"Accept an image that was built with other config values"`
}

type promoteInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body Promote
}

type releasesInput struct {
	App   cluster.AppName `path:"app" doc:"The app's name"`
	Limit int             `query:"limit" minimum:"0" maximum:"1000" doc:"Maximum number of releases; 0 means 15"`
}

type releaseInput struct {
	App     cluster.AppName        `path:"app" doc:"The app's name"`
	Version cluster.ReleaseVersion `path:"version" minimum:"1" doc:"The release's number, without v"`
}

type rollbackInput struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body Rollback
}

func addReleaseRoutes(t *rest.Table, s ReleaseService) {
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/releases", Name: "list-releases",
		Summary: "List releases, newest first", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *releasesInput) ([]cluster.Release, error) {
		return list(s.Releases(ctx, in.App, in.Limit))
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/releases/{version}", Name: "show-release",
		Summary: "Show a release", Rule: rest.OnApp(cluster.RoleViewer),
	}, func(ctx context.Context, in *releaseInput) (*cluster.Release, error) {
		return s.Release(ctx, in.App, in.Version)
	})
	// A command may print secrets, so reading is not enough.
	rest.Stream(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/releases/{version}/output", Name: "read-release-output",
		Summary: "Stream the output of a release command", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, rest.Text, func(ctx context.Context, in *releaseInput, w *rest.StreamWriter) error {
		return s.ReleaseOutput(ctx, in.App, in.Version, w)
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodGet, Path: "/v1/apps/{app}/rollback/plan", Name: "plan-rollback",
		Summary: "Preview a rollback", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *planRollbackInput) (*RollbackPlan, error) {
		return s.PlanRollback(ctx, in.App, Rollback{To: in.To, Again: in.Again})
	})
	rest.Handle(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/rollback", Name: "rollback",
		Summary: "Roll back to an earlier release", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, func(ctx context.Context, in *rollbackInput) (*DeployResult, error) {
		return s.Rollback(ctx, in.App, in.Body)
	})
	rest.Stream(t, rest.Spec{
		Method: http.MethodPost, Path: "/v1/apps/{app}/promote", Name: "promote",
		Summary: "Release the image of another app", Rule: rest.OnApp(cluster.RoleDeveloper),
	}, rest.NDJSON, func(ctx context.Context, in *promoteInput, w *rest.StreamWriter) error {
		return serveProgress(ctx, w, func(report func(Progress)) (*DeployResult, error) { return s.Promote(ctx, in.App, in.Body, report) })
	})
}

func (c *Client) Releases(ctx context.Context, app cluster.AppName, limit int) ([]cluster.Release, error) {
	return rest.Call[[]cluster.Release](ctx, c.rest, rest.Request{
		Path: appPath(app, "releases"), Query: limitQuery(limit),
	})
}

func (c *Client) Release(ctx context.Context, app cluster.AppName, v cluster.ReleaseVersion) (*cluster.Release, error) {
	return rest.Call[*cluster.Release](ctx, c.rest, rest.Request{Path: appPath(app, "releases", strconv.Itoa(int(v)))})
}

// PlanRollback returns the unchanged release if the server is too old to have plans, because that is what it restores.
func (c *Client) PlanRollback(ctx context.Context, app cluster.AppName, in Rollback) (*RollbackPlan, error) {
	plan, err := rest.Call[*RollbackPlan](ctx, c.rest, rest.Request{Path: appPath(app, "rollback", "plan"),
		Query: url.Values{"to": {strconv.Itoa(int(in.To))}, "again": {strconv.FormatBool(in.Again)}}})
	if e, ok := errors.AsType[*cluster.Error](err); !ok || e.Code != "route" || in.To == 0 {
		return plan, err
	}
	r, err := c.Release(ctx, app, in.To)
	if err != nil {
		return nil, err
	}
	return &RollbackPlan{Release: *r}, nil
}

func (c *Client) Rollback(ctx context.Context, app cluster.AppName, in Rollback) (*DeployResult, error) {
	return rest.Call[*DeployResult](ctx, c.rest, rest.Request{
		Method: http.MethodPost, Path: appPath(app, "rollback"), Body: in, Timeout: rest.LongTimeout,
	})
}

func (c *Client) ReleaseOutput(ctx context.Context, app cluster.AppName, v cluster.ReleaseVersion, w io.Writer) error {
	return c.rest.CopyTo(ctx, rest.Request{Path: appPath(app, "releases", strconv.Itoa(int(v)), "output")}, w)
}

func limitQuery(limit int) url.Values {
	if limit == 0 {
		return nil
	}
	return url.Values{"limit": {strconv.Itoa(limit)}}
}

func (c *Client) Promote(ctx context.Context, app cluster.AppName, in Promote, report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, rest.Request{Method: http.MethodPost, Path: appPath(app, "promote"), Body: in}, report)
}

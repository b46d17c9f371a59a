package api

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"paas/cluster"
)

// ReleaseService lists releases and goes back to one.
type ReleaseService interface {
	// Releases lists newest first, at most limit; 0 means 15.
	Releases(ctx context.Context, app cluster.AppName, limit int) ([]cluster.Release, error)
	Release(ctx context.Context, app cluster.AppName, v cluster.ReleaseVersion) (*cluster.Release, error)
	// Rollback makes a new release from an old one; To 0 means the one before.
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

func addReleaseRoutes(t *table, s ReleaseService) {
	handle(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/releases", name: "list-releases", summary: "List releases, newest first",
		rule: onApp(cluster.RoleViewer)}, func(ctx context.Context, in *releasesInput) ([]cluster.Release, error) {
		return list(s.Releases(ctx, in.App, in.Limit))
	})
	handle(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/releases/{version}", name: "show-release", summary: "Show a release",
		rule: onApp(cluster.RoleViewer)}, func(ctx context.Context, in *releaseInput) (*cluster.Release, error) {
		return s.Release(ctx, in.App, in.Version)
	})
	// A command may print secrets, so reading is not enough.
	stream(t, spec{method: http.MethodGet, path: "/v1/apps/{app}/releases/{version}/output", name: "read-release-output", summary: "Stream the output of a release command",
		rule: onApp(cluster.RoleDeveloper)}, textForm, func(ctx context.Context, in *releaseInput, w *streamWriter) error {
		return s.ReleaseOutput(ctx, in.App, in.Version, w)
	})
	handle(t, spec{method: http.MethodPost, path: "/v1/apps/{app}/rollback", name: "rollback", summary: "Roll back to an earlier release",
		rule: onApp(cluster.RoleDeveloper)}, func(ctx context.Context, in *rollbackInput) (*DeployResult, error) {
		return s.Rollback(ctx, in.App, in.Body)
	})
	stream(t, spec{method: http.MethodPost, path: "/v1/apps/{app}/promote", name: "promote", summary: "Release the image of another app",
		rule: onApp(cluster.RoleDeveloper)}, ndjsonForm, func(ctx context.Context, in *promoteInput, w *streamWriter) error {
		return progress(ctx, w, func(report func(Progress)) (*DeployResult, error) { return s.Promote(ctx, in.App, in.Body, report) })
	})
}

// Releases implements ReleaseService.
func (c *Client) Releases(ctx context.Context, app cluster.AppName, limit int) ([]cluster.Release, error) {
	return call[[]cluster.Release](ctx, c, request{path: appPath(app, "releases"), query: limitQuery(limit)})
}

// Release implements ReleaseService.
func (c *Client) Release(ctx context.Context, app cluster.AppName, v cluster.ReleaseVersion) (*cluster.Release, error) {
	return call[*cluster.Release](ctx, c, request{path: appPath(app, "releases", strconv.Itoa(int(v)))})
}

// Rollback implements ReleaseService.
func (c *Client) Rollback(ctx context.Context, app cluster.AppName, in Rollback) (*DeployResult, error) {
	return call[*DeployResult](ctx, c, request{method: http.MethodPost, path: appPath(app, "rollback"), in: in, wait: patience})
}

// ReleaseOutput implements ReleaseService.
func (c *Client) ReleaseOutput(ctx context.Context, app cluster.AppName, v cluster.ReleaseVersion, w io.Writer) error {
	return c.copyTo(ctx, request{path: appPath(app, "releases", strconv.Itoa(int(v)), "output")}, w)
}

func limitQuery(limit int) url.Values {
	if limit == 0 {
		return nil
	}
	return url.Values{"limit": {strconv.Itoa(limit)}}
}

func (c *Client) Promote(ctx context.Context, app cluster.AppName, in Promote, report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, request{method: http.MethodPost, path: appPath(app, "promote"), in: in}, report)
}

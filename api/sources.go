package api

import (
	"context"
	"io"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/labstack/echo/v4"

	"paas/cluster"
)

// SourceService connects apps to Git repositories on other servers. An app without a source is KindNotFound. A
// repository that cannot be reached or read is KindConflict.
type SourceService interface {
	Source(ctx context.Context, app cluster.AppName) (*SourceStatus, error)
	// SetSource makes an app deploy each new commit of a branch, starting with the current one. It first checks the URL,
	// the credentials and the branch with the server, and changes nothing if one is wrong.
	SetSource(ctx context.Context, app cluster.AppName, in SourceSettings) (*SourceSetup, error)
	UpdateSource(ctx context.Context, app cluster.AppName, in SourceUpdate) (*SourceStatus, error)
	// CheckSource reads the branch now. It does not wait for the deploy of a new commit.
	CheckSource(ctx context.Context, app cluster.AppName) (*SourceStatus, error)
	RemoveSource(ctx context.Context, app cluster.AppName) error
	GitDeployService
}

// GitDeployService starts deploys from Git repositories.
type GitDeployService interface {
	// DeployGit deploys one commit like DeployService.DeploySource. For the URL of the app's source, it uses the stored
	// credentials.
	DeployGit(ctx context.Context, app cluster.AppName, in DeployGit, report func(Progress)) (*DeployResult, error)
	// ReceiveHook verifies a webhook delivery, and has its sources checked soon. An unknown id is KindNotFound, and a
	// wrong signature KindUnauthenticated.
	ReceiveHook(ctx context.Context, id string, header http.Header, body io.Reader) error
}

// RepositoryAccess names a Git repository and its credentials.
type RepositoryAccess struct {
	URL      string           `json:"url" doc:"The clone URL, without credentials"`
	Token    cluster.Redacted `json:"token,omitempty" doc:"An access token"`
	Username string           `json:"username,omitempty" doc:"The token's user, for servers that check it"`
	CA       string           `json:"ca,omitempty" doc:"PEM certificates to trust instead of the host's"`
}

// SourceSettings is a request to follow a repository. If the app follows it already, omitted settings are kept.
type SourceSettings struct {
	RepositoryAccess
	Branch    string        `json:"branch,omitempty" doc:"Sets the app's deploy branch"`
	Forge     cluster.Forge `json:"forge,omitempty" doc:"github, gitlab, gitea or none; detected by default"`
	GitHubApp bool          `json:"github_app,omitempty" doc:"Use the cluster's GitHub App; requires the cluster-wide developer role"`
	After     *[]string     `json:"after,omitempty" doc:"The CI checks that a commit must pass"`
	NoHook    bool          `json:"no_hook,omitempty" doc:"Do not create a webhook"`
	Paused    bool          `json:"paused,omitempty" doc:"Deploy no commit until the source is resumed"`
}

// SourceUpdate pauses or resumes the deploys of a source.
type SourceUpdate struct {
	Paused bool `json:"paused"`
}

// SourceStatus describes an app's source.
type SourceStatus struct {
	App     cluster.AppName `json:"app"`
	Source  cluster.Source  `json:"source"`
	HookURL string          `json:"hook_url"`
	// HostFingerprint identifies the pinned host key of an ssh:// source.
	HostFingerprint string         `json:"host_fingerprint,omitempty"`
	Activity        SourceActivity `json:"activity"`
}

// SourceActivity is what the leader has seen of a source since its election.
type SourceActivity struct {
	CheckedAt time.Time `json:"checked_at,omitzero"`
	// Branch and Head are the result of the last successful check.
	Branch string `json:"branch,omitempty"`
	Head   string `json:"head,omitempty"`
	// Error is the failure of the last check, and StatusError that of the last commit status.
	Error       *cluster.Error `json:"error,omitempty"`
	StatusError *cluster.Error `json:"status_error,omitempty"`
	// HookAt is the time of the last valid delivery, and HookRejectedAt of the last with a wrong signature.
	HookAt         time.Time `json:"hook_at,omitzero"`
	HookRejectedAt time.Time `json:"hook_rejected_at,omitzero"`
}

// SourceSetup is the result of setting a source.
type SourceSetup struct {
	SourceStatus
	// HookSecret is set only if the user has to create the webhook.
	HookSecret cluster.Redacted `json:"hook_secret,omitempty"`
	Warnings   []string         `json:"warnings,omitempty"`
}

// DeployGit is a deploy of one commit of a Git repository.
type DeployGit struct {
	RepositoryAccess
	Ref         string `json:"ref,omitempty" doc:"A branch, a tag or a full hash; by default the app's deploy branch, or else HEAD"`
	Description string `json:"description,omitempty"`
	Canary      string `json:"canary,omitempty" doc:"The initial share of requests for a canary, such as 10%"`
	Fresh       bool   `json:"fresh,omitempty" doc:"Pull base images again and build without the cache"`
	NoTest      bool   `json:"no_test,omitempty" doc:"Skip the test step"`
}

const (
	// HookPath is the path of a webhook without its ID.
	HookPath = "/v1/hooks/"
	// maxHookBody is the size of GitHub's largest delivery, and hookBodyTime limits the time to send it.
	maxHookBody  = 25 << 20
	hookBodyTime = 30 * time.Second
	// sourceWait covers the requests to a Git server that precede a response.
	sourceWait = 3 * time.Minute
)

type sourceInput[T any] struct {
	App  cluster.AppName `path:"app" doc:"The app's name"`
	Body T
}

func addSourceRoutes(t *table, s SourceService) {
	const path = "/v1/apps/{app}/source"
	developer := onApp(cluster.RoleDeveloper)
	handle(t, spec{method: http.MethodGet, path: path, name: "get-source", summary: "Get the Git source and its last commit",
		rule: onApp(cluster.RoleViewer)}, func(ctx context.Context, in *inApp) (*SourceStatus, error) { return s.Source(ctx, in.App) })
	handle(t, spec{method: http.MethodPut, path: path, name: "set-source", summary: "Deploy each commit of a Git repository",
		rule: developer}, func(ctx context.Context, in *sourceInput[SourceSettings]) (*SourceSetup, error) {
		return s.SetSource(ctx, in.App, in.Body)
	})
	handle(t, spec{method: http.MethodPatch, path: path, name: "update-source", summary: "Pause or resume the Git source",
		rule: developer}, func(ctx context.Context, in *sourceInput[SourceUpdate]) (*SourceStatus, error) {
		return s.UpdateSource(ctx, in.App, in.Body)
	})
	handle(t, spec{method: http.MethodPost, path: path + "/check", name: "check-source", summary: "Check the Git source for a new commit",
		rule: developer}, func(ctx context.Context, in *inApp) (*SourceStatus, error) { return s.CheckSource(ctx, in.App) })
	perform(t, spec{method: http.MethodDelete, path: path, name: "remove-source", summary: "Remove the Git source",
		rule: developer}, func(ctx context.Context, in *inApp) error { return s.RemoveSource(ctx, in.App) })
	stream(t, spec{method: http.MethodPost, path: "/v1/apps/{app}/deploys/git", name: "deploy-git",
		summary: "Deploy one commit of a Git repository",
		rule:    developer}, ndjsonForm, func(ctx context.Context, in *sourceInput[DeployGit], w *streamWriter) error {
		return progress(ctx, w, func(report func(Progress)) (*DeployResult, error) { return s.DeployGit(ctx, in.App, in.Body, report) })
	})
	raw(t, spec{method: http.MethodPost, path: HookPath + "{id}", name: "receive-hook",
		summary: "Receive a webhook delivery of GitHub, GitLab or Gitea", describe: describeHook,
		accepts: []string{jsonType, "application/x-www-form-urlencoded"}, unlimited: true,
		rule: public("forges call it; a delivery is signed with the webhook's secret, and only triggers a check")},
		map[string]*huma.Response{"202": {Description: "The source will be checked."}},
		func(c echo.Context) error { return serveHook(c, t.throttle, s) })
}

func describeHook(op *huma.Operation, _ huma.Registry) {
	op.Parameters = append(op.Parameters, &huma.Param{Name: "id", In: "path", Required: true,
		Description: "The source's ID, or github for the GitHub App", Schema: &huma.Schema{Type: huma.TypeString}})
}

func serveHook(c echo.Context, throttle *throttle, s SourceService) error {
	r := c.Request()
	_ = http.NewResponseController(c.Response()).SetReadDeadline(time.Now().Add(hookBodyTime)) // fails only on a dead connection
	err := s.ReceiveHook(r.Context(), c.Param("id"), r.Header, http.MaxBytesReader(c.Response(), r.Body, maxHookBody))
	if err != nil {
		return throttle.guessed(r.Context(), err)
	}
	return c.NoContent(http.StatusAccepted)
}

func (c *Client) Source(ctx context.Context, app cluster.AppName) (*SourceStatus, error) {
	return call[*SourceStatus](ctx, c, request{path: appPath(app, "source")})
}

func (c *Client) SetSource(ctx context.Context, app cluster.AppName, in SourceSettings) (*SourceSetup, error) {
	return call[*SourceSetup](ctx, c, request{method: http.MethodPut, path: appPath(app, "source"), in: in, wait: sourceWait})
}

func (c *Client) UpdateSource(ctx context.Context, app cluster.AppName, in SourceUpdate) (*SourceStatus, error) {
	return call[*SourceStatus](ctx, c, request{method: http.MethodPatch, path: appPath(app, "source"), in: in})
}

func (c *Client) CheckSource(ctx context.Context, app cluster.AppName) (*SourceStatus, error) {
	return call[*SourceStatus](ctx, c, request{method: http.MethodPost, path: appPath(app, "source", "check"), wait: sourceWait})
}

func (c *Client) RemoveSource(ctx context.Context, app cluster.AppName) error {
	return c.send(ctx, request{method: http.MethodDelete, path: appPath(app, "source")})
}

func (c *Client) DeployGit(ctx context.Context, app cluster.AppName, in DeployGit, report func(Progress)) (*DeployResult, error) {
	return c.progress(ctx, request{method: http.MethodPost, path: appPath(app, "deploys", "git"), in: in}, report)
}

func (c *Client) ReceiveHook(ctx context.Context, id string, header http.Header, body io.Reader) error {
	return c.send(ctx, request{method: http.MethodPost, path: escapedPath("/v1/hooks", id), header: header, upload: body, media: jsonType})
}

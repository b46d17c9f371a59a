package api

import (
	"context"
	"net/http"
	"time"

	"paas/cluster"
)

// GitHubService manages the cluster's GitHub App, which is created from a manifest in a browser.
type GitHubService interface {
	// GitHubApp returns the App, or KindNotFound.
	GitHubApp(ctx context.Context) (*GitHubAppInfo, error)
	// GitHubManifest returns the form that a browser must post to GitHub. It changes nothing and does not contact
	// GitHub. It returns KindConflict if the cluster has an App.
	GitHubManifest(ctx context.Context, in GitHubManifestRequest) (*GitHubManifest, error)
	// CreateGitHubApp redeems the code with which GitHub redirected the browser, and stores the App's credentials. The
	// caller must use the same token as for GitHubManifest.
	CreateGitHubApp(ctx context.Context, in CreateGitHubApp) (*GitHubAppInfo, error)
	// RemoveGitHubApp deletes the credentials. The App still exists at GitHub.
	RemoveGitHubApp(ctx context.Context) error
}

// GitHubCallbackPath is the dashboard's page to which GitHub redirects with the code.
const GitHubCallbackPath = "/github/callback"

// GitHubAppInfo is the App with the apps that use it.
type GitHubAppInfo struct {
	cluster.GitHubApp
	InstallURL string `json:"install_url"`
	// HookURL is empty if the App has no webhook, so that sources are only polled.
	HookURL string            `json:"hook_url,omitempty"`
	Apps    []cluster.AppName `json:"apps"`
}

// GitHubManifestRequest selects where the App is created.
type GitHubManifestRequest struct {
	URL          string `json:"url,omitempty" doc:"A GitHub Enterprise server; by default https://github.com"`
	Organization string `json:"organization,omitempty" doc:"The App's owner; by default the user who is signed in at GitHub"`
	Redirect     string `json:"redirect" doc:"The URL to which GitHub sends the browser, with the parameters code and state"`
}

// GitHubManifest is a form with the field "manifest".
type GitHubManifest struct {
	// Action is the form's URL, including the state.
	Action    string    `json:"action"`
	Manifest  string    `json:"manifest"`
	ExpiresAt time.Time `json:"expires_at"`
	// Webhook is false if GitHub cannot reach the cluster's domain.
	Webhook bool `json:"webhook"`
}

// CreateGitHubApp holds the parameters of GitHub's redirect.
type CreateGitHubApp struct {
	Code  cluster.Redacted `json:"code"`
	State string           `json:"state"`
}

type gitHubManifestInput struct{ Body GitHubManifestRequest }

type createGitHubAppInput struct{ Body CreateGitHubApp }

const gitHubAppPath = "/v1/github-app"

func addGitHubRoutes(t *table, s GitHubService) {
	handle(t, spec{method: http.MethodGet, path: gitHubAppPath, name: "show-github-app", summary: "Show the cluster's GitHub App",
		rule: onCluster(cluster.RoleDeveloper)}, func(ctx context.Context, _ *noInput) (*GitHubAppInfo, error) {
		return s.GitHubApp(ctx)
	})
	handle(t, spec{method: http.MethodPost, path: gitHubAppPath + "/manifest", name: "create-github-manifest",
		summary: "Get the form that registers a GitHub App",
		rule:    onCluster(cluster.RoleOwner)}, func(ctx context.Context, in *gitHubManifestInput) (*GitHubManifest, error) {
		return s.GitHubManifest(ctx, in.Body)
	})
	handle(t, spec{method: http.MethodPost, path: gitHubAppPath, name: "create-github-app",
		summary: "Complete the registration of a GitHub App",
		rule:    onCluster(cluster.RoleOwner)}, func(ctx context.Context, in *createGitHubAppInput) (*GitHubAppInfo, error) {
		return s.CreateGitHubApp(ctx, in.Body)
	})
	perform(t, spec{method: http.MethodDelete, path: gitHubAppPath, name: "remove-github-app",
		summary: "Remove the cluster's GitHub App",
		rule:    onCluster(cluster.RoleOwner)}, func(ctx context.Context, _ *noInput) error { return s.RemoveGitHubApp(ctx) })
}

func (c *Client) GitHubApp(ctx context.Context) (*GitHubAppInfo, error) {
	return call[*GitHubAppInfo](ctx, c, request{path: gitHubAppPath})
}

func (c *Client) GitHubManifest(ctx context.Context, in GitHubManifestRequest) (*GitHubManifest, error) {
	return call[*GitHubManifest](ctx, c, request{method: http.MethodPost, path: gitHubAppPath + "/manifest", in: in})
}

func (c *Client) CreateGitHubApp(ctx context.Context, in CreateGitHubApp) (*GitHubAppInfo, error) {
	return call[*GitHubAppInfo](ctx, c, request{method: http.MethodPost, path: gitHubAppPath, in: in})
}

func (c *Client) RemoveGitHubApp(ctx context.Context) error {
	return c.send(ctx, request{method: http.MethodDelete, path: gitHubAppPath})
}

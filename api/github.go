package api

import (
	"context"
	"time"

	"paas/api/rest"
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
	// GitHubRepositories returns the URLs of up to 1,000 repositories on which the App is installed, sorted.
	GitHubRepositories(ctx context.Context) ([]string, error)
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

var (
	showGitHubAppRoute = rest.Declare[noInput, *GitHubAppInfo]("GET /v1/github-app", "show-github-app",
		"Show the cluster's GitHub App", rest.OnCluster(cluster.RoleDeveloper))
	createGitHubManifestRoute = rest.Declare[withBody[GitHubManifestRequest], *GitHubManifest](
		"POST /v1/github-app/manifest", "create-github-manifest", "Get the form that registers a GitHub App",
		rest.OnCluster(cluster.RoleOwner))
	createGitHubAppRoute = rest.Declare[withBody[CreateGitHubApp], *GitHubAppInfo]("POST /v1/github-app",
		"create-github-app", "Complete the registration of a GitHub App", rest.OnCluster(cluster.RoleOwner))
	listGitHubRepositoriesRoute = rest.Declare[noInput, []string]("GET /v1/github-app/repositories", "list-github-repositories",
		"List the repositories that the GitHub App can read", rest.OnCluster(cluster.RoleDeveloper))
	removeGitHubAppRoute = rest.Declare[noInput, rest.NoContent]("DELETE /v1/github-app", "remove-github-app",
		"Remove the cluster's GitHub App", rest.OnCluster(cluster.RoleOwner))
)

func addGitHubRoutes(t *rest.Table, s GitHubService) {
	rest.Handle(t, showGitHubAppRoute, s.GitHubApp)
	rest.Handle(t, createGitHubManifestRoute, s.GitHubManifest)
	rest.Handle(t, createGitHubAppRoute, s.CreateGitHubApp)
	rest.Handle(t, listGitHubRepositoriesRoute, s.GitHubRepositories)
	rest.Perform(t, removeGitHubAppRoute, s.RemoveGitHubApp)
}

func (c *Client) GitHubApp(ctx context.Context) (*GitHubAppInfo, error) {
	return showGitHubAppRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) GitHubManifest(ctx context.Context, in GitHubManifestRequest) (*GitHubManifest, error) {
	return createGitHubManifestRoute.Call(ctx, c.rest, withBody[GitHubManifestRequest]{in})
}

func (c *Client) CreateGitHubApp(ctx context.Context, in CreateGitHubApp) (*GitHubAppInfo, error) {
	return createGitHubAppRoute.Call(ctx, c.rest, withBody[CreateGitHubApp]{in})
}

func (c *Client) GitHubRepositories(ctx context.Context) ([]string, error) {
	return listGitHubRepositoriesRoute.Call(ctx, c.rest, noInput{})
}

func (c *Client) RemoveGitHubApp(ctx context.Context) error {
	return removeGitHubAppRoute.Send(ctx, c.rest, noInput{})
}

package cluster

// Source is a Git repository whose commits an app deploys.
type Source struct {
	// URL has no credentials.
	URL string `json:"url"`
	// GitHubApp takes the repository's token from the cluster's GitHub App.
	GitHubApp bool `json:"github_app,omitempty"`
}

package cluster

import (
	"strings"
	"time"
)

// GitHubApp is the cluster's registration as a GitHub App, through which sources get their tokens.
type GitHubApp struct {
	// URL is GitHubURL, or the address of a GitHub Enterprise server.
	URL  string `json:"url"`
	ID   int64  `json:"id"`
	Name string `json:"name"`
	// Owner is the user or organization that the App belongs to.
	Owner string `json:"owner"`
	// PageURL is the App's page at GitHub.
	PageURL    string `json:"page_url"`
	PrivateKey Secret `json:"private_key"`
	// HookSecret is empty if the App has no webhook.
	HookSecret Secret    `json:"hook_secret,omitzero"`
	CreatedAt  time.Time `json:"created_at"`
	CreatedBy  string    `json:"created_by"`
}

// Validate checks that a is complete, and that its page is on its own server.
func (a *GitHubApp) Validate() error {
	if err := ValidateIssuer(a.URL); err != nil {
		return err
	}
	if a.ID <= 0 || len(a.PrivateKey.Box) == 0 || ValidateLine("name", a.Name) != nil || ValidateLine("owner", a.Owner) != nil ||
		ValidateIssuer(a.PageURL) != nil || !strings.HasPrefix(a.PageURL, a.URL+"/") {
		return Invalid("github_app", "the GitHub App is not valid").Because("its ID, name, owner, page or key is missing or invalid")
	}
	return nil
}

// InstallURL returns the page at GitHub where an administrator selects the App's repositories.
func (a *GitHubApp) InstallURL() string { return a.PageURL + "/installations/new" }

// GitHubApp returns the cluster's GitHub App, or nil.
func (s *State) GitHubApp() *GitHubApp { return s.gitHubApp }

// PutGitHubApp replaces the GitHub App. Nil removes it.
func (d *Draft) PutGitHubApp(a *GitHubApp) { d.s.gitHubApp = a }

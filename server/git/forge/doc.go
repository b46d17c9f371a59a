// Package forge is a client for the REST APIs of GitHub, GitLab and Gitea (or Forgejo), and verifies their webhook
// deliveries. It covers pull requests, commit statuses, CI checks and webhooks of one repository. The caller supplies
// the HTTP transport, and thereby decides which hosts may be reached.
package forge

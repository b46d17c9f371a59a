package githubapp

import (
	"context"

	"paas/cluster"
	"paas/server/control"
)

// Manager owns the cluster's GitHub App.
type Manager struct{ *control.Plane }

// New returns a Manager. It starts nothing.
func New(p *control.Plane) *Manager { return &Manager{p} }

// Part returns the API service.
func (m *Manager) Part() control.Part { return control.Part{} }

// Token returns an installation token that is limited to the repository at url. It fails if the cluster has no App,
// if url is on another host than the App, or if the App is not installed there.
func (m *Manager) Token(ctx context.Context, url string) (cluster.Redacted, error) {
	return "", cluster.NotFound("github_app", "the cluster has no GitHub App")
}

// HookSecret returns the secret with which GitHub signs the App's deliveries to /v1/hooks/github.
func (m *Manager) HookSecret() (cluster.Redacted, error) {
	return "", cluster.NotFound("github_app", "the cluster has no GitHub App")
}

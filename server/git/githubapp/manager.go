package githubapp

import (
	"context"
	"sync"

	"paas/api"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

// The purposes for which the App's secrets are sealed.
const (
	keyPurpose  = "github-app/key"
	hookPurpose = "github-app/hook"
)

// Manager owns the cluster's GitHub App. It is safe for concurrent use.
type Manager struct {
	*control.Plane

	mu     sync.Mutex
	tokens map[tokenKey]cachedToken // guarded by mu
}

// New returns a Manager. It starts nothing.
func New(p *control.Plane) *Manager { return &Manager{Plane: p, tokens: map[tokenKey]cachedToken{}} }

// Part returns the API service.
func (m *Manager) Part() control.Part {
	return control.Part{API: func(s *api.Services) { s.GitHub = m }}
}

func appIn(st *cluster.State) (*cluster.GitHubApp, error) {
	if a := st.GitHubApp(); a != nil {
		return a, nil
	}
	return nil, cluster.NotFound("github_app", "the cluster has no GitHub App").
		WithFix("an owner can create one", "paas source github create")
}

// HookSecret returns the secret with which GitHub signs the App's deliveries to /v1/hooks/github. It returns
// KindNotFound if there is no App, or if the App has no webhook.
func (m *Manager) HookSecret() (cluster.Redacted, error) {
	a, err := appIn(m.Store.State())
	if err != nil {
		return "", err
	}
	if len(a.HookSecret.Box) == 0 {
		return "", cluster.NotFound("github_app", "the cluster's GitHub App has no webhook")
	}
	secret, err := m.Sealer.Open(a.HookSecret, hookPurpose)
	return cluster.Redacted(secret), err
}

func (m *Manager) hookURL(st *cluster.State) string { return m.HomeURL(st) + "/v1/hooks/github" }

func (m *Manager) GitHubApp(ctx context.Context) (*api.GitHubAppInfo, error) {
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	a, err := appIn(st)
	if err != nil {
		return nil, err
	}
	info := &api.GitHubAppInfo{GitHubApp: *a, InstallURL: a.InstallURL(), Apps: []cluster.AppName{}}
	if len(a.HookSecret.Box) > 0 {
		info.HookURL = m.hookURL(st)
	}
	for app := range st.Apps() {
		if app.Source != nil && app.Source.GitHubApp {
			info.Apps = append(info.Apps, app.Name)
		}
	}
	return info, nil
}

func (m *Manager) RemoveGitHubApp(ctx context.Context) error {
	_, err := m.Store.Propose(ctx, command.RemoveGitHubApp{By: m.By(ctx)})
	return err
}

package githubapp

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control"
	"paas/store/command"
)

const (
	// registrationTime is how long GitHub gives a user to complete the manifest flow.
	registrationTime = time.Hour
	statePurpose     = "github-app/state"
	// maxNameLength is GitHub's limit for an App's name.
	maxNameLength = 34
	// unusedHookURL replaces a private domain, which GitHub may reject. An inactive webhook still requires a URL.
	unusedHookURL = "https://example.com/unused"
)

var (
	accountRE = cluster.Pattern(`^[A-Za-z0-9][A-Za-z0-9_-]{0,38}$`)
	codeRE    = cluster.Pattern(`^[A-Za-z0-9_-]{1,200}$`)
)

// registration is a manifest flow in progress. It travels encrypted in the parameter "state", so that any leader can
// complete it.
type registration struct {
	// Session is the token that began the flow.
	Session cluster.TokenID `json:"session"`
	URL     string          `json:"url"`
	Webhook bool            `json:"webhook"`
	Until   time.Time       `json:"until"`
}

func (m *Manager) GitHubManifest(ctx context.Context, in api.GitHubManifestRequest) (*api.GitHubManifest, error) {
	server := strings.ToLower(strings.TrimSuffix(cmp.Or(in.URL, cluster.GitHubURL), "/"))
	if err := validateRequest(server, in); err != nil {
		return nil, err
	}
	st, err := m.ReadState(ctx)
	if err != nil {
		return nil, err
	}
	// GitHub must not create an App that the cluster would refuse to store.
	if err := cmp.Or(command.CheckLevel(st, command.SetGitHubApp{}), command.CheckNoGitHubApp(st)); err != nil {
		return nil, err
	}
	r := registration{Session: rest.ActorFrom(ctx).Token, URL: server, Webhook: !st.Settings().Domain.Private(),
		Until: time.Now().UTC().Add(registrationTime)}
	state, err := m.sealState(r)
	if err != nil {
		return nil, err
	}
	manifest, err := json.Marshal(m.manifest(st, r, in.Redirect))
	if err != nil {
		return nil, fmt.Errorf("encode the manifest: %w", err)
	}
	if in.Organization != "" {
		server += "/organizations/" + in.Organization
	}
	return &api.GitHubManifest{Action: server + "/settings/apps/new?state=" + state, Manifest: string(manifest),
		ExpiresAt: r.Until, Webhook: r.Webhook}, nil
}

func validateRequest(server string, in api.GitHubManifestRequest) error {
	if u, err := url.Parse(server); err != nil || u.Path != "" || cluster.ValidateIssuer(server) != nil {
		return cluster.Invalid("github_url", "%.100q is not a valid GitHub URL", in.URL).
			Because("it must be https:// and a host, without a path").WithHint("for example: https://github.example.com")
	}
	if in.Organization != "" && !accountRE().MatchString(in.Organization) {
		return cluster.Invalid("organization", "%.60q is not a valid GitHub organization", in.Organization).
			WithHint("use the name in the organization's URL, such as acme")
	}
	if cluster.ValidateIssuer(in.Redirect) != nil {
		return cluster.Invalid("redirect", "the redirect URL is not valid").
			Because("it must use HTTPS or be on localhost, and have no query")
	}
	return nil
}

func (m *Manager) manifest(st *cluster.State, r registration, redirect string) map[string]any {
	hook := map[string]any{"url": m.hookURL(st), "active": r.Webhook}
	if !r.Webhook {
		hook["url"] = unusedHookURL
	}
	return map[string]any{
		"name":            fmt.Sprintf("%.*s", maxNameLength, "paas "+st.Settings().Domain),
		"url":             m.HomeURL(st),
		"redirect_url":    redirect,
		"public":          false,
		"hook_attributes": hook,
		"default_events":  []string{"push", "pull_request", "status", "check_run"},
		"default_permissions": map[string]string{"contents": "read", "metadata": "read", "pull_requests": "read",
			"actions": "read", "checks": "read", "statuses": "write"},
	}
}

func (m *Manager) sealState(r registration) (string, error) {
	plain, err := json.Marshal(r)
	if err != nil {
		return "", fmt.Errorf("encode the state: %w", err)
	}
	sealed, err := m.Sealer.Seal(plain, statePurpose)
	return base64.RawURLEncoding.EncodeToString(sealed.Box), err
}

// openState returns the registration that the caller's session began.
func (m *Manager) openState(ctx context.Context, state string) (r registration, _ error) {
	box, _ := base64.RawURLEncoding.DecodeString(state) // Open refuses what is left of invalid text
	plain, err := m.Sealer.Open(cluster.Secret{Key: m.Sealer.KeyID(), Box: box}, statePurpose)
	if err != nil || json.Unmarshal(plain, &r) != nil || r.Session != rest.ActorFrom(ctx).Token || time.Now().After(r.Until) {
		return r, cluster.Invalid("github_state", "the GitHub App was not saved").
			Because("the registration is older than 1 hour, or was not started in this session").
			WithFix("delete the App at GitHub if it was created, and start again", "paas source github create")
	}
	return r, nil
}

func (m *Manager) CreateGitHubApp(ctx context.Context, in api.CreateGitHubApp) (*api.GitHubAppInfo, error) {
	r, err := m.openState(ctx, in.State)
	if err != nil {
		return nil, err
	}
	if !codeRE().MatchString(in.Code.Reveal()) {
		return nil, cluster.Invalid("github_code", "the GitHub App was not saved").Because("GitHub's code is missing or invalid").
			WithFix("start again", "paas source github create")
	}
	st, err := m.Store.Read(ctx)
	if err != nil {
		return nil, err
	}
	if err := command.CheckNoGitHubApp(st); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*control.CleanupTime) // the code works only once
	defer cancel()
	app, err := m.convert(ctx, r, in.Code)
	if err != nil {
		return nil, err
	}
	if _, err := m.Store.Propose(ctx, command.SetGitHubApp{By: m.By(ctx), App: app}); err != nil {
		return nil, err
	}
	return m.GitHubApp(ctx)
}

// convert redeems GitHub's code, and returns the App with its secrets sealed.
func (m *Manager) convert(ctx context.Context, r registration, code cluster.Redacted) (app cluster.GitHubApp, err error) {
	var made struct {
		ID    int64  `json:"id"`
		Name  string `json:"name"`
		Owner struct {
			Login string `json:"login"`
			Slug  string `json:"slug"` // of an enterprise
		} `json:"owner"`
		PageURL    string `json:"html_url"`
		PEM        string `json:"pem"`
		HookSecret string `json:"webhook_secret"`
	}
	resp, err := m.call(ctx, request{server: r.URL, method: http.MethodPost,
		path: "/app-manifests/" + code.Reveal() + "/conversions"}, &made)
	if resp.status == http.StatusNotFound {
		return app, cluster.Invalid("github_code", "the GitHub App was not saved").
			Because("GitHub's code has expired or was already used").WithFix("start again", "paas source github create")
	}
	if err != nil {
		return app, err
	}
	if _, err := parseKey([]byte(made.PEM)); err != nil {
		return app, unavailable(r.URL, "it returned no valid private key")
	}
	app = cluster.GitHubApp{URL: r.URL, ID: made.ID, Name: control.PlainLine(made.Name),
		Owner: cmp.Or(made.Owner.Login, made.Owner.Slug), PageURL: made.PageURL}
	if app.PrivateKey, err = m.Sealer.Seal([]byte(made.PEM), keyPurpose); err == nil && r.Webhook && made.HookSecret != "" {
		app.HookSecret, err = m.Sealer.Seal([]byte(made.HookSecret), hookPurpose)
	}
	return app, err
}

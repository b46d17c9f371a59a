package githubapp

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/server/control/controltest"
	"paas/server/git/githubapp/githubtest"
)

const redirect = "https://apps.example.com" + api.GitHubCallbackPath

func session(t *testing.T, id cluster.TokenID) context.Context {
	return rest.WithActor(t.Context(), rest.Actor{Token: id, Name: "maria", Scope: cluster.ScopeAdmin})
}

// postManifest does what a browser does, and returns the parameters of GitHub's redirect.
func postManifest(ctx context.Context, t *testing.T, m *Manager, fake *githubtest.Server) api.CreateGitHubApp {
	t.Helper()
	form, err := m.GitHubManifest(ctx, api.GitHubManifestRequest{URL: fake.URL + "/", Organization: "acme", Redirect: redirect})
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.PostForm(form.Action, url.Values{"manifest": {form.Manifest}})
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("post the manifest: %v, %v", resp, err)
	}
	defer resp.Body.Close()
	_, code := fake.Registration()
	return api.CreateGitHubApp{Code: cluster.Redacted(code), State: resp.Request.URL.Query().Get("state")}
}

func newApp(t *testing.T) (*Manager, *githubtest.Server) {
	m, fake, ctx := New(controltest.New(t)), githubtest.Start(t), session(t, "000000000001")
	if _, err := m.CreateGitHubApp(ctx, postManifest(ctx, t, m, fake)); err != nil {
		t.Fatal(err)
	}
	return m, fake
}

func TestManifestFlowStoresSealedCredentials(t *testing.T) {
	m, fake := newApp(t)
	manifest, _ := fake.Registration()
	const want = "{paas apps.example.com https://apps.example.com " + redirect + " false {https://apps.example.com/v1/hooks/github true} " +
		"[push pull_request status check_run] map[actions:read checks:read contents:read metadata:read pull_requests:read statuses:write]}"
	if got := fmt.Sprint(manifest); got != want {
		t.Errorf("the manifest is\n%s, want\n%s", got, want)
	}
	if secret, err := m.HookSecret(); err != nil || secret != githubtest.HookSecret {
		t.Errorf("HookSecret = %q, %v", secret.Reveal(), err)
	}
	info, err := m.GitHubApp(t.Context())
	if err != nil || info.InstallURL != fake.URL+"/github-apps/paas/installations/new" || info.CreatedBy != "maria" {
		t.Fatalf("GitHubApp = %+v, %v", info, err)
	}
	stored := m.Store.State().Snapshot().State().GitHubApp()
	text, _ := json.Marshal(info)
	if all := string(slices.Concat(text, stored.PrivateKey.Box, stored.HookSecret.Box)); strings.Contains(all, "PRIVATE") ||
		strings.Contains(all, githubtest.HookSecret) {
		t.Errorf("a secret is readable in %q", all)
	}
	_, err = m.GitHubManifest(t.Context(), api.GitHubManifestRequest{URL: fake.URL, Redirect: redirect})
	controltest.WantError(t, err, cluster.KindConflict, "github_app")
}

func TestRegistrationIsBoundToItsSession(t *testing.T) {
	m, fake, ctx := New(controltest.New(t)), githubtest.Start(t), session(t, "000000000001")
	good := postManifest(ctx, t, m, fake)
	_, err := m.CreateGitHubApp(session(t, "000000000002"), good)
	controltest.WantError(t, err, cluster.KindInvalid, "github_state")
	late, _ := m.sealState(registration{Session: "000000000001", URL: fake.URL, Until: time.Now().Add(-time.Second)})
	for in, code := range map[api.CreateGitHubApp]string{
		{Code: good.Code}:                    "github_state",
		{Code: good.Code, State: late}:       "github_state",
		{Code: "../../x", State: good.State}: "github_code",
		{Code: "unknown", State: good.State}: "github_code",
	} {
		_, err := m.CreateGitHubApp(ctx, in)
		controltest.WantError(t, err, cluster.KindInvalid, code)
	}
	if _, err := m.CreateGitHubApp(ctx, good); err != nil {
		t.Errorf("the refused attempts have used up the code: %v", err)
	}
}

func TestInvalidManifestRequests(t *testing.T) {
	m := New(controltest.New(t))
	for in, code := range map[api.GitHubManifestRequest]string{
		{URL: "http://github.example.com", Redirect: redirect}:        "github_url",
		{URL: "https://github.example.com/acme", Redirect: redirect}:  "github_url",
		{URL: "https://a.example.com;script-src", Redirect: redirect}: "github_url",
		{Organization: "acme/../x", Redirect: redirect}:               "organization",
		{Redirect: "javascript:alert(1)"}:                             "redirect",
	} {
		_, err := m.GitHubManifest(t.Context(), in)
		controltest.WantError(t, err, cluster.KindInvalid, code)
	}
}

func TestRepositoriesAreListedWithATokenForMetadata(t *testing.T) {
	m, fake := newApp(t)
	got, err := m.GitHubRepositories(t.Context())
	if err != nil || !slices.Equal(got, []string{fake.URL + "/acme/shop.git"}) {
		t.Errorf("got %q, %v", got, err)
	}
	if limits := fake.TokenLimits(); !slices.Equal(limits, []string{`{"permissions":{"metadata":"read"}}`}) {
		t.Errorf("the tokens were limited to %q", limits)
	}
}

func TestTokensAreLimitedToOneRepositoryAndCached(t *testing.T) {
	m, fake := newApp(t)
	want := func(path string, token cluster.Redacted) {
		t.Helper()
		if got, err := m.Token(t.Context(), fake.URL+path); err != nil || got != token {
			t.Errorf("Token(%s) = %q, %v; want %s", path, got.Reveal(), err, token.Reveal())
		}
	}
	want("/acme/shop.git", "ghs_1")
	want("/Acme/Shop", "ghs_1")
	want("/"+githubtest.Renamed, "ghs_2")
	for key, token := range m.tokens {
		m.tokens[key] = cachedToken{token.text, token.until.Add(-tokenReuse)}
	}
	want("/acme/shop", "ghs_3")
	limits := []string{`{"repositories":["shop"]}`, `{"repository_ids":[77]}`, `{"repositories":["shop"]}`}
	if got := fake.TokenLimits(); !slices.Equal(got, limits) {
		t.Errorf("the tokens were limited to %q", got)
	}
	_, err := m.Token(t.Context(), fake.URL+"/acme/blog.git")
	controltest.WantError(t, err, cluster.KindNotFound, "github_installation")
	_, err = m.Token(t.Context(), "https://git.example.com/acme/shop.git")
	controltest.WantError(t, err, cluster.KindInvalid, "github_url")

	if err := m.RemoveGitHubApp(t.Context()); err != nil {
		t.Fatal(err)
	}
	_, err = m.Token(t.Context(), fake.URL+"/acme/shop")
	controltest.WantError(t, err, cluster.KindNotFound, "github_app")
	_, err = m.HookSecret()
	controltest.WantError(t, err, cluster.KindNotFound, "github_app")
}

func FuzzRepositoryAt(f *testing.F) {
	for _, path := range []string{"/acme/shop.git", "/acme/..", "/a/b/c", "@example.com/a/b", "/a/b%2f..", ".example.com/a/b"} {
		f.Add(cluster.GitHubURL + path)
	}
	f.Fuzz(func(t *testing.T, address string) {
		repository, err := repositoryAt(cluster.GitHubURL, address)
		if err != nil {
			return
		}
		u, _ := url.Parse(address)
		if joined, _ := url.JoinPath("/repos", repository); !strings.EqualFold(u.Host, "github.com") || strings.Count(joined, "/") != 3 {
			t.Errorf("%q is accepted as %q", address, repository)
		}
	})
}

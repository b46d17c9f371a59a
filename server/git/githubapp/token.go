package githubapp

import (
	"context"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"

	"paas/cluster"
)

// tokenReuse is how long a token is handed out. GitHub's tokens last 1 hour, which leaves a caller time for a long
// fetch, and a token that was revoked with its installation is replaced soon.
const tokenReuse = 15 * time.Minute

type tokenKey struct {
	server     string
	app        int64
	repository string // "owner/name" in lower case
}

type cachedToken struct {
	text  cluster.Redacted
	until time.Time
}

// Token returns an installation token that is limited to the repository at url. It fails if the cluster has no App,
// if url is on another host than the App, or if the App is not installed there.
func (m *Manager) Token(ctx context.Context, url string) (cluster.Redacted, error) {
	a, err := appIn(m.Store.State())
	if err != nil {
		return "", err
	}
	repository, err := repositoryAt(a.URL, url)
	if err != nil {
		return "", err
	}
	key := tokenKey{a.URL, a.ID, strings.ToLower(repository)}
	if text := m.cached(key); text != "" {
		return text, nil
	}
	text, err := m.newToken(ctx, a, repository)
	if err != nil {
		return "", err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.tokens[key] = cachedToken{text, time.Now().Add(tokenReuse)}
	return text, nil
}

func (m *Manager) cached(key tokenKey) cluster.Redacted {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.tokens, func(_ tokenKey, t cachedToken) bool { return time.Now().After(t.until) })
	return m.tokens[key].text
}

var (
	repositoryRE = cluster.Pattern(`^[A-Za-z0-9][A-Za-z0-9_-]{0,38}/[A-Za-z0-9._-]{1,100}$`)
	// movedRE matches the path to which GitHub redirects the requests for a renamed repository.
	movedRE = cluster.Pattern(`/repositories/([0-9]{1,18})/installation$`)
)

// repositoryAt returns "owner/name" if address is a repository of server. A token must never go to another host.
func repositoryAt(server, address string) (string, error) {
	bad := cluster.Invalid("github_url", "the GitHub App cannot be used for this repository")
	u, err := url.Parse(address)
	if err != nil || !strings.EqualFold(u.Scheme+"://"+u.Host, server) {
		return "", bad.Because("the App belongs to %s", server).WithHint("use a URL at that server, or a token instead of the App")
	}
	repository := strings.TrimSuffix(strings.Trim(u.Path, "/"), ".git")
	if !repositoryRE().MatchString(repository) || strings.HasSuffix(repository, "/.") || strings.HasSuffix(repository, "/..") {
		return "", bad.Because("its URL must be %s/OWNER/NAME", server)
	}
	return repository, nil
}

// newToken finds the repository's installation, and requests a token for that repository alone.
func (m *Manager) newToken(ctx context.Context, a *cluster.GitHubApp, repository string) (cluster.Redacted, error) {
	jwt, err := m.signJWT(a, time.Now())
	if err != nil {
		return "", err
	}
	var installation struct {
		ID int64 `json:"id"`
	}
	resp, err := m.call(ctx, request{server: a.URL, method: http.MethodGet, jwt: jwt,
		path: "/repos/" + repository + "/installation"}, &installation)
	if resp.status == http.StatusNotFound {
		return "", cluster.NotFound("github_installation", "the GitHub App %s is not installed on %s", a.Name, repository).
			WithHint("check the repository's URL, and select the repository at " + a.InstallURL())
	}
	if err != nil {
		return "", err
	}
	_, name, _ := strings.Cut(repository, "/")
	var limit any = map[string][]string{"repositories": {name}}
	if moved := movedRE().FindStringSubmatch(resp.path); moved != nil {
		limit = map[string][]json.Number{"repository_ids": {json.Number(moved[1])}}
	}
	var made struct {
		Token string `json:"token"`
	}
	if _, err := m.call(ctx, request{server: a.URL, method: http.MethodPost, jwt: jwt, body: limit,
		path: fmt.Sprintf("/app/installations/%d/access_tokens", installation.ID)}, &made); err != nil {
		return "", err
	}
	if made.Token == "" {
		return "", unavailable(a.URL, "it returned no token")
	}
	return cluster.Redacted(made.Token), nil
}

// signJWT returns the App's own credential. GitHub allows an expiry of at most 10 minutes ahead; the margins of 1 minute
// allow for clock drift.
func (m *Manager) signJWT(a *cluster.GitHubApp, now time.Time) (cluster.Redacted, error) {
	text, err := m.Sealer.Open(a.PrivateKey, keyPurpose)
	if err != nil {
		return "", err
	}
	key, err := parseKey(text)
	if err != nil {
		return "", fmt.Errorf("read the GitHub App's key: %w", err)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: key}, (&jose.SignerOptions{}).WithType("JWT"))
	if err != nil {
		return "", fmt.Errorf("sign a JWT: %w", err)
	}
	signed, err := signer.Sign(fmt.Appendf(nil, `{"iat":%d,"exp":%d,"iss":%d}`,
		now.Add(-time.Minute).Unix(), now.Add(9*time.Minute).Unix(), a.ID))
	if err != nil {
		return "", fmt.Errorf("sign a JWT: %w", err)
	}
	jwt, err := signed.CompactSerialize()
	return cluster.Redacted(jwt), err
}

// parseKey reads the PKCS #1 key that GitHub generates.
func parseKey(text []byte) (*rsa.PrivateKey, error) {
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, errors.New("not PEM")
	}
	return x509.ParsePKCS1PrivateKey(block.Bytes)
}

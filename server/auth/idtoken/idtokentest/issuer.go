package idtokentest

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	// Commit is the claim "sha" of every job.
	Commit = "4f2c9e1b7a0d4c3e8f6a5b2d1c0e9f8a7b6c5d4e"
	// RunnerToken is the bearer that a job sends to RunnerURL.
	RunnerToken = "runner-token"
)

// Claims are the payload of an ID token.
type Claims map[string]any

// With returns a copy of c with one claim changed. A nil value removes the claim.
func (c Claims) With(name string, value any) Claims {
	c = maps.Clone(c)
	c[name] = value
	if value == nil {
		delete(c, name)
	}
	return c
}

// GitHub returns the claims of a push to main in repository 456789. Forgejo uses the same names.
func GitHub() Claims {
	return Claims{"sub": "repo:acme/shop:ref:refs/heads/main", "repository": "acme/shop", "repository_id": "456789",
		"repository_owner": "acme", "repository_owner_id": "65", "ref": "refs/heads/main", "ref_type": "branch",
		"event_name": "push", "sha": Commit, "run_id": "9001", "run_number": "12", "actor": "maria"}
}

// GitLab returns the claims of a push to main in project 20.
func GitLab() Claims {
	return Claims{"sub": "project_path:acme/shop:ref_type:branch:ref:main", "project_path": "acme/shop", "project_id": "20",
		"ref": "main", "ref_type": "branch", "ref_path": "refs/heads/main", "ref_protected": "true",
		"pipeline_source": "push", "sha": Commit, "pipeline_id": "574", "job_id": "302", "runner_id": 1}
}

// Issuer signs ID tokens with RS256, and publishes its key. It is safe for concurrent use.
type Issuer struct {
	// URL is the claim "iss".
	URL string

	mu       sync.Mutex
	key      *rsa.PrivateKey
	keyID    string
	requests int
}

// New returns an Issuer that the caller serves at url.
func New(url string) *Issuer {
	i := &Issuer{URL: url}
	i.Rotate()
	return i
}

// Start serves an Issuer on loopback until the test ends. path is the path of its URL, such as Forgejo's /api/actions.
func Start(t testing.TB, path string) *Issuer {
	server := httptest.NewUnstartedServer(nil)
	i := New("http://" + server.Listener.Addr().String() + path)
	server.Config.Handler = i
	server.Start()
	t.Cleanup(server.Close)
	return i
}

// Rotate replaces the key.
func (i *Issuer) Rotate() {
	key, err := rsa.GenerateKey(rand.Reader, 1024) // the smallest size that package rsa accepts, for speed
	if err != nil {
		panic(err)
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.key, i.keyID = key, rand.Text()
}

// Requests returns the number of requests so far.
func (i *Issuer) Requests() int {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.requests
}

// RunnerURL is the ACTIONS_ID_TOKEN_REQUEST_URL of a job with the claims of GitHub.
func (i *Issuer) RunnerURL() string { return i.URL + "/idtoken?api-version=2.0" }

func encode(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return base64.RawURLEncoding.EncodeToString(text)
}

// Sign returns an ID token that is valid for 5 minutes. c may override the standard claims.
func (i *Issuer) Sign(audience string, c Claims) string {
	i.mu.Lock()
	defer i.mu.Unlock()
	now := time.Now().Unix()
	all := Claims{"iss": i.URL, "aud": audience, "iat": now, "nbf": now - 5, "exp": now + 300, "jti": rand.Text()}
	maps.Copy(all, c)
	text := encode(Claims{"alg": "RS256", "typ": "JWT", "kid": i.keyID}) + "." + encode(all)
	sum := sha256.Sum256([]byte(text))
	signature, err := rsa.SignPKCS1v15(nil, i.key, crypto.SHA256, sum[:])
	if err != nil {
		panic(err)
	}
	return text + "." + base64.RawURLEncoding.EncodeToString(signature)
}

func (i *Issuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	i.requests++
	key := Claims{"kty": "RSA", "alg": "RS256", "use": "sig", "kid": i.keyID, "e": "AQAB",
		"n": base64.RawURLEncoding.EncodeToString(i.key.N.Bytes())}
	i.mu.Unlock()
	var body Claims
	switch path := r.URL.Path; {
	case strings.HasSuffix(path, "/.well-known/openid-configuration"):
		body = Claims{"issuer": i.URL, "jwks_uri": i.URL + "/.well-known/jwks", "response_types_supported": []string{"id_token"},
			"id_token_signing_alg_values_supported": []string{"RS256"}}
	case strings.HasSuffix(path, "/.well-known/jwks"):
		body = Claims{"keys": []Claims{{"kty": "unknown"}, key}}
	case strings.HasSuffix(path, "/idtoken") && r.URL.Query().Has("api-version") &&
		strings.EqualFold(r.Header.Get("Authorization"), "bearer "+RunnerToken):
		body = Claims{"value": i.Sign(r.URL.Query().Get("audience"), GitHub())}
	default:
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body) // fails only if the client has left
}

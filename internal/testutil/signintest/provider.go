package signintest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"paas/internal/testutil/heldport"
)

// Provider is an OpenID Connect provider on loopback with one logged-in user.
type Provider struct {
	*httptest.Server
	t        *testing.T
	key      *ecdsa.PrivateKey
	mu       sync.Mutex
	claims   map[string]any        // the user's claims; guarded by mu
	requests map[string]url.Values // authorization requests by code; guarded by mu
}

// ClientID and ClientSecret are the only credentials that a Provider accepts.
const ClientID, ClientSecret = "paas", "a-secret-of-the-client"

// NewProvider starts a provider that runs until the test ends.
func NewProvider(t *testing.T) *Provider {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	p := &Provider{t: t, key: key, requests: map[string]url.Values{}}
	describes := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "1",
		Algorithm: "ES256"}}, Algorithms: []string{"ES256"}}
	mux := http.NewServeMux()
	mux.Handle("/", describes)
	mux.HandleFunc("GET /auth", p.login)
	mux.HandleFunc("POST /token", p.token)
	p.Server = heldport.Server(t, mux)
	t.Cleanup(p.Close)
	describes.SetIssuer(p.URL)
	p.SetClaims(nil)
	return p
}

// SetClaims changes the user's claims. A nil value removes a claim.
func (p *Provider) SetClaims(changes map[string]any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.claims = map[string]any{"sub": "42", "email": "Maria@example.com", "email_verified": true, "name": "Maria Silva",
		"groups": []string{"devs", "all"}}
	maps.Copy(p.claims, changes)
	maps.DeleteFunc(p.claims, func(_ string, v any) bool { return v == nil })
}

// login redirects immediately, because the user is logged in.
func (p *Provider) login(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	if q.Get("client_id") != ClientID || q.Get("code_challenge_method") != "S256" ||
		q.Get("response_type") != "code" || !strings.HasPrefix(q.Get("scope"), "openid") {
		p.t.Errorf("the provider was asked %v", q)
	}
	code := rand.Text()
	p.mu.Lock()
	p.requests[code] = q
	p.mu.Unlock()
	http.Redirect(w, r, q.Get("redirect_uri")+"?"+url.Values{"code": {code}, "state": {q.Get("state")}}.Encode(), http.StatusFound)
}

// token exchanges a code for an ID token, once.
func (p *Provider) token(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	id, secret, _ := r.BasicAuth()
	q, known := p.requests[r.PostFormValue("code")]
	delete(p.requests, r.PostFormValue("code"))
	sum := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
	w.Header().Set("Content-Type", "application/json")
	if !known || id != ClientID || secret != ClientSecret ||
		base64.RawURLEncoding.EncodeToString(sum[:]) != q.Get("code_challenge") ||
		r.PostFormValue("redirect_uri") != q.Get("redirect_uri") {
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, `{"error":"invalid_grant"}`)
		return
	}
	claims := map[string]any{"iss": p.URL, "aud": ClientID, "nonce": q.Get("nonce"), "iat": time.Now().Unix(),
		"exp": time.Now().Add(time.Minute).Unix()}
	maps.Copy(claims, p.claims)
	text, err := json.Marshal(claims)
	if err != nil {
		p.t.Error(err)
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"access_token": "a", "token_type": "Bearer",
		"id_token": oidctest.SignIDToken(p.key, "1", "ES256", string(text))})
}

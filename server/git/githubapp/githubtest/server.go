package githubtest

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	// AppID is the ID of the App that a manifest creates.
	AppID = 4242
	// HookSecret is the secret of an active webhook.
	HookSecret = "secret-of-the-webhook"
	// Installed is the only repository with an installation. Renamed is its former name.
	Installed, Renamed = "acme/shop", "acme/store"
)

// Manifest has the fields of an App's manifest.
type Manifest struct {
	Name        string `json:"name"`
	URL         string `json:"url"`
	RedirectURL string `json:"redirect_url"`
	Public      bool   `json:"public"`
	Hook        struct {
		URL    string `json:"url"`
		Active bool   `json:"active"`
	} `json:"hook_attributes"`
	Events      []string          `json:"default_events"`
	Permissions map[string]string `json:"default_permissions"`
}

// Server is a running fake. It is safe for concurrent use.
type Server struct {
	URL string
	key *rsa.PrivateKey

	mu       sync.Mutex
	manifest Manifest
	code     string   // "" after it was redeemed
	limits   []string // the body of each request for a token
}

// Start serves a fake on loopback until the test ends.
func Start(t testing.TB) *Server {
	key, err := rsa.GenerateKey(rand.Reader, 1024) // the smallest size that package rsa accepts, for speed
	if err != nil {
		t.Fatal(err)
	}
	s, mux := &Server{key: key}, http.NewServeMux()
	mux.HandleFunc("POST /settings/apps/new", s.confirm)
	mux.HandleFunc("POST /organizations/acme/settings/apps/new", s.confirm)
	mux.HandleFunc("GET /github-apps/paas/installations/new", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprint(w, "<html><h1>Select repositories</h1>")
	})
	mux.HandleFunc("POST /api/v3/app-manifests/{code}/conversions", s.convert)
	mux.Handle("GET /api/v3/repos/"+Renamed+"/installation", http.RedirectHandler("/api/v3/repositories/77/installation", http.StatusMovedPermanently))
	found := s.asApp(func(w http.ResponseWriter, _ *http.Request) {
		respond(w, http.StatusOK, object{"id": 5, "app_id": AppID})
	})
	mux.Handle("GET /api/v3/repos/"+Installed+"/installation", found)
	mux.Handle("GET /api/v3/repositories/77/installation", found)
	mux.Handle("POST /api/v3/app/installations/5/access_tokens", s.asApp(s.issue))
	mux.Handle("GET /api/v3/app/installations", s.asApp(func(w http.ResponseWriter, _ *http.Request) {
		respond(w, http.StatusOK, []object{{"id": 5, "suspended_at": nil}, {"id": 6, "suspended_at": "2026-01-02T03:04:05Z"}})
	}))
	mux.HandleFunc("GET /api/v3/installation/repositories", listRepositories)
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		respond(w, http.StatusNotFound, object{"message": "Not Found"})
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

type object map[string]any

func respond(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client has left
}

// listRepositories requires an installation token.
func listRepositories(w http.ResponseWriter, r *http.Request) {
	if !strings.HasPrefix(r.Header.Get("Authorization"), "Bearer ghs_") {
		respond(w, http.StatusUnauthorized, object{"message": "Bad credentials"})
		return
	}
	respond(w, http.StatusOK, object{"total_count": 1, "repositories": []object{{"full_name": Installed}}})
}

// Registration returns the last manifest, and its code if that is still valid.
func (s *Server) Registration() (_ Manifest, code string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.manifest, s.code
}

// TokenLimits returns the JSON body of each request for an installation token.
func (s *Server) TokenLimits() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.limits
}

// confirm shows the page whose button leads back to the manifest's redirect URL.
func (s *Server) confirm(w http.ResponseWriter, r *http.Request) {
	var m Manifest
	fields := json.NewDecoder(strings.NewReader(r.PostFormValue("manifest")))
	fields.DisallowUnknownFields()
	if fields.Decode(&m) != nil || m.URL == "" || m.Hook.URL == "" || len(m.Name) > 34 {
		http.Error(w, "Invalid GitHub App configuration", http.StatusUnprocessableEntity)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.manifest, s.code = m, rand.Text()
	back := m.RedirectURL + "?" + url.Values{"code": {s.code}, "state": {r.URL.Query().Get("state")}}.Encode()
	_, _ = fmt.Fprintf(w, `<html><a href="%s">Create GitHub App</a>`, html.EscapeString(back))
}

func (s *Server) convert(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.PathValue("code") != s.code {
		respond(w, http.StatusNotFound, object{"message": "Not Found"})
		return
	}
	s.code = ""
	app := object{"id": AppID, "slug": "paas", "name": s.manifest.Name, "owner": object{"login": "acme"},
		"html_url": s.URL + "/github-apps/paas", "client_id": "Iv1.0", "client_secret": "unused", "webhook_secret": nil,
		"pem": string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(s.key)}))}
	if s.manifest.Hook.Active {
		app["webhook_secret"] = HookSecret
	}
	respond(w, http.StatusCreated, app)
}

// asApp requires the App's JWT: RS256, issued in the past, and expiring within 10 minutes.
func (s *Server) asApp(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		parts := strings.Split(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")+"..", ".")
		payload, _ := base64.RawURLEncoding.DecodeString(parts[1]) // invalid text fails below
		signature, _ := base64.RawURLEncoding.DecodeString(parts[2])
		sum, now := sha256.Sum256([]byte(parts[0]+"."+parts[1])), time.Now().Unix()
		var claims struct{ Iat, Exp, Iss int64 }
		if rsa.VerifyPKCS1v15(&s.key.PublicKey, crypto.SHA256, sum[:], signature) != nil || json.Unmarshal(payload, &claims) != nil ||
			claims.Iss != AppID || claims.Iat > now || claims.Exp <= now || claims.Exp > now+600 {
			respond(w, http.StatusUnauthorized, object{"message": "A JSON web token could not be decoded"})
			return
		}
		next(w, r)
	}
}

func (s *Server) issue(w http.ResponseWriter, r *http.Request) {
	var limit json.RawMessage
	_ = json.NewDecoder(r.Body).Decode(&limit) // without a body, the token is for all repositories
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limits = append(s.limits, string(limit))
	respond(w, http.StatusCreated, object{"token": fmt.Sprintf("ghs_%d", len(s.limits)),
		"expires_at": time.Now().Add(time.Hour).UTC().Format(time.RFC3339), "repository_selection": "selected"})
}

package signin

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"paas/cluster"
	"paas/server/control/outgoing"
)

// shape describes a provider's behavior and a user's claims, as recorded from the provider or taken from its
// documentation.
type shape struct {
	path      string         // of the issuer
	describes map[string]any // discovery fields other than the endpoints
	takes     string         // where the client secret is accepted: "header", "body", or "" for no secret
	says      map[string]any // ID token claims in addition to the standard claims
	more      map[string]any // UserInfo claims; nil if there is no such endpoint
	trust     bool           // the owner trusts its email addresses
}

// serve starts a provider that behaves like s, and returns its settings.
func (s shape) serve(t *testing.T) (p *cluster.Provider, secret string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	answer := func(w http.ResponseWriter, status int, body any) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(body)
	}
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	issuer := server.URL + s.path
	mux.HandleFunc("GET "+strings.TrimSuffix(s.path, "/")+wellKnown, func(w http.ResponseWriter, _ *http.Request) {
		all := map[string]any{"issuer": issuer, "authorization_endpoint": server.URL + "/auth",
			"token_endpoint": server.URL + "/token", "jwks_uri": server.URL + "/keys",
			"id_token_signing_alg_values_supported": []string{"ES256"}}
		if s.more != nil {
			all["userinfo_endpoint"] = server.URL + "/me"
		}
		maps.Copy(all, s.describes)
		answer(w, http.StatusOK, all)
	})
	mux.Handle("GET /keys", &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "1", Algorithm: "ES256"}}})
	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		id, inHeader, basic := r.BasicAuth()
		inBody := r.PostFormValue("client_secret")
		if known := map[string]bool{"header": id == "paas" && inHeader == url.QueryEscape("s:/+") &&
			inBody == "", "body": !basic && inBody == "s:/+", "": !basic && r.PostFormValue("client_id") == "paas" &&
			inBody == ""}; !known[s.takes] {
			answer(w, http.StatusUnauthorized, map[string]any{"error": "invalid_client"})
			return
		}
		says := map[string]any{"iss": issuer, "sub": "42", "aud": "paas", "nonce": "n", "iat": time.Now().Unix(),
			"exp": time.Now().Add(time.Hour).Unix()}
		maps.Copy(says, s.says)
		text, err := json.Marshal(says)
		if err != nil {
			t.Error(err)
		}
		answer(w, http.StatusOK, map[string]any{"access_token": "a", "token_type": "Bearer", "expires_in": 3600,
			"id_token": oidctest.SignIDToken(key, "1", "ES256", string(text))})
	})
	mux.HandleFunc("GET /me", func(w http.ResponseWriter, _ *http.Request) { answer(w, http.StatusOK, s.more) })
	if s.takes != "" {
		secret = "s:/+"
	}
	return &cluster.Provider{Issuer: issuer, Name: "Example ID", ClientID: "paas", GroupsClaim: "groups",
		Groups: []cluster.GroupRole{{Group: "ops", Role: cluster.RoleOperator}}, TrustEmail: s.trust}, secret
}

// signIn performs a full login, except for the provider's own pages.
func (s shape) signIn(t *testing.T) (*User, error) {
	t.Helper()
	p, secret := s.serve(t)
	c := New(outgoing.Guard{Inside: true})
	issuer, err := c.Discover(t.Context(), strings.TrimSuffix(p.Issuer, "/"), "")
	if err != nil || issuer != p.Issuer {
		t.Fatalf("%s calls itself %s, %v", p.Issuer, issuer, err)
	}
	_, q, err := c.Begin(t.Context(), p, "https://paas.example.com/answer")
	if err != nil {
		t.Fatal(err)
	}
	q.Nonce = "n"
	return c.Finish(t.Context(), p, secret, q, "code")
}

var bothWays = map[string]any{"token_endpoint_auth_methods_supported": []string{"client_secret_basic", "client_secret_post", "none"}}

func TestUsersOfManyProvidersSignIn(t *testing.T) {
	maria := map[string]any{"sub": "42", "email": "Maria@example.com", "email_verified": true, "name": "Maria Silva",
		"groups": []string{"ops", "all"}}
	for name, s := range map[string]shape{
		"oidc-provider says all in userinfo": {takes: "header", describes: bothWays, more: maria},
		"a client without a secret":          {describes: bothWays, more: maria},
		"only the body for this client":      {takes: "body", describes: bothWays, more: maria},
		"only the body for all clients": {takes: "body",
			describes: map[string]any{"token_endpoint_auth_methods_supported": []string{"client_secret_post"}}, more: maria},
		"nothing said about clients": {takes: "header", more: maria},
		"zitadel has a list of audiences": {takes: "header", describes: bothWays,
			says: map[string]any{"aud": []string{"paas"}, "azp": "paas", "amr": []string{"pwd"}}, more: maria},
		"Keycloak has a realm": {path: "/realms/main", takes: "header",
			says: map[string]any{"email": "maria@example.com", "email_verified": true, "name": "Maria Silva",
				"groups": []string{"ops", "all"}}},
		"Authentik verifies no address": {path: "/application/o/paas/", takes: "header", trust: true,
			says: map[string]any{"email": "maria@example.com", "email_verified": false, "name": "Maria Silva",
				"groups": []string{"all", "ops"}}},
		"GitLab has groups in userinfo": {takes: "header",
			says: map[string]any{"email": "maria@example.com", "email_verified": true, "groups_direct": []string{"ops"}}, more: maria},
		"Microsoft knows the domain": {path: "/tenant/v2.0", takes: "header",
			says: map[string]any{"email": "maria@example.com", "xms_edov": true, "name": "Maria Silva",
				"groups": []string{"all", "ops"}}},
	} {
		want := &User{Subject: "42", Email: "maria@example.com", Claimed: "maria@example.com", Name: "Maria Silva",
			Groups: []string{"all", "ops"}}
		if got, err := s.signIn(t); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

// The test uses Microsoft's response for a user in more than 200 groups.
func TestTooManyGroupsChangeNoRole(t *testing.T) {
	said := map[string]any{"email": "maria@example.com", "_claim_names": map[string]any{"groups": "src1"},
		"_claim_sources": map[string]any{"src1": map[string]any{"endpoint": "https://graph.example.com/getMemberObjects"}}}
	s := shape{takes: "header", says: said, more: map[string]any{"sub": "42"}}
	if who, err := s.signIn(t); cluster.KindOf(err) != cluster.KindUnauthenticated ||
		!strings.Contains(err.Error(), "omitted your groups") {
		t.Errorf("%+v, %v", who, err)
	}
	s.more["groups"] = []string{"ops"}
	if who, err := s.signIn(t); err != nil || len(who.Groups) != 1 {
		t.Errorf("userinfo names them, too: %+v, %v", who, err)
	}
}

func TestWrongAddressesAreExplained(t *testing.T) {
	for calls, want := range map[string]string{
		"https://login.microsoftonline.com/{tenantid}/v2.0": "all organizations",
		"https://sts.windows.net/9122040d/":                 "legacy v1.0 endpoint",
		"https://id.example.com":                            "its issuer is https://id.example.com",
	} {
		p, _ := shape{describes: map[string]any{"issuer": calls}}.serve(t)
		if _, err := New(outgoing.Guard{Inside: true}).Discover(t.Context(), p.Issuer,
			""); cluster.KindOf(err) != cluster.KindInvalid || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", calls, err)
		}
	}
	p, _ := shape{path: "/realms/main"}.serve(t)
	_, err := New(outgoing.Guard{Inside: true}).Discover(t.Context(), strings.TrimSuffix(p.Issuer, "/realms/main"), "")
	if cluster.KindOf(err) != cluster.KindUnavailable || !strings.Contains(err.Error(), "did not respond as an identity provider") {
		t.Errorf("without its path: %v", err)
	}
}

// Anyone can create a Google account with any address.
func TestGoogleVouchesForItsOwnAddresses(t *testing.T) {
	p := &cluster.Provider{Issuer: cluster.GoogleIssuer, GroupsClaim: "groups"}
	for email, c := range map[string]struct {
		domain string
		want   bool
	}{"maria@gmail.com": {"", true}, "maria@example.com": {"example.com", true}, "sam@example.com": {"", false}} {
		who, err := claims{"email": email, "email_verified": true, "hd": c.domain}.user(p, "42")
		if err != nil || (who.Email != "") != c.want {
			t.Errorf("%s: %+v, %v", email, who, err)
		}
	}
}

func TestGroupsScopeIsRequestedOnlyIfNeeded(t *testing.T) {
	p, _ := shape{describes: map[string]any{"scopes_supported": []string{"openid", "groups"}}}.serve(t)
	for want, change := range map[string]func(*cluster.Provider){
		"openid email profile groups": func(*cluster.Provider) {},
		"openid email profile":        func(p *cluster.Provider) { p.Groups = nil },
		"openid email roles":          func(p *cluster.Provider) { p.Scopes = []string{"email", "openid", "roles"} },
	} {
		changed := *p
		change(&changed)
		address, _, err := New(outgoing.Guard{Inside: true}).Begin(t.Context(), &changed, "https://paas.example.com/answer")
		if u, _ := url.Parse(address); err != nil || u.Query().Get("scope") != want {
			t.Errorf("%s, %v, want the scopes %s", address, err, want)
		}
	}
}

// Okta's ID token has the address, and only its UserInfo has email_verified.
func TestVerificationIsReadFromUserInfo(t *testing.T) {
	for email, want := range map[string]string{"Maria@example.com": "maria@example.com", "sam@example.com": ""} {
		who, err := shape{takes: "header", says: map[string]any{"email": "maria@example.com", "groups": []string{"ops"}},
			more: map[string]any{"sub": "42", "email": email, "email_verified": true}}.signIn(t)
		if err != nil || who.Email != want {
			t.Errorf("with %s in UserInfo: %+v, %v", email, who, err)
		}
	}
}

func TestProviderWithoutSigningKeyIsExplained(t *testing.T) {
	p, _ := shape{describes: map[string]any{"id_token_signing_alg_values_supported": []string{"HS256"}}}.serve(t)
	_, atSet := New(outgoing.Guard{Inside: true}).Discover(t.Context(), p.Issuer, "")
	token := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"HS256"}`)) + ".e30.c2ln"
	for _, err := range []error{atSet, tokenError(p, token, errors.New("unexpected algorithm"))} {
		if e, ok := errors.AsType[*cluster.Error](err); !ok || !strings.Contains(e.Reason, "HS256") || e.Hint != signingKeyHint {
			t.Errorf("got %v", err)
		}
	}
}

func TestGitHubAPIURL(t *testing.T) {
	for issuer, want := range map[string]string{"https://github.com": "https://api.github.com",
		"https://acme.ghe.com": "https://api.acme.ghe.com", "https://git.example.com": "https://git.example.com/api/v3"} {
		if got := GitHubAPIURL(issuer); got != want {
			t.Errorf("%s: %s, want %s", issuer, got, want)
		}
	}
}

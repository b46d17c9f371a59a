package auth

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/oauth2"

	"paas/api"
	"paas/cluster"
	"paas/server/control/controltest"
)

type object = map[string]any

// fakeGitHub is a GitHub Enterprise Server with one OAuth app and one user, after GitHub's documentation of the web
// application flow and the REST API.
type fakeGitHub struct {
	*httptest.Server
	id    int
	lists map[string][]object // by the last element of the path
	// authorized holds the parameters of the last authorization request.
	authorized url.Values
}

func newGitHub(t *testing.T) *fakeGitHub {
	g := &fakeGitHub{id: 42, lists: map[string][]object{"emails": {
		{"email": "maria@example.org", "primary": true, "verified": true, "visibility": "private"},
		{"email": "sam@example.com", "primary": false, "verified": false, "visibility": nil},
		{"email": "Maria@example.com", "primary": false, "verified": true, "visibility": nil},
	}, "orgs": {{"login": "Acme", "id": 1}}}}
	for i := range 130 {
		g.lists["teams"] = append(g.lists["teams"], object{"name": fmt.Sprint("Team ", i), "slug": fmt.Sprint("team-", i),
			"organization": object{"login": "Acme"}})
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /login/oauth/access_token", g.serveToken)
	mux.HandleFunc("GET /api/v3/user", g.serveAPI)
	mux.HandleFunc("GET /api/v3/user/{list}", g.serveAPI)
	g.Server = httptest.NewServer(mux)
	t.Cleanup(g.Close)
	return g
}

// serveToken responds with a form, and with status 200 also for errors.
func (g *fakeGitHub) serveToken(w http.ResponseWriter, r *http.Request) {
	out := url.Values{"access_token": {"gho_token"}, "token_type": {"bearer"}}
	switch {
	case r.FormValue("client_id") != "paas" || r.FormValue("client_secret") != "secret":
		out = url.Values{"error": {"incorrect_client_credentials"}}
	case r.FormValue("code") != "code" || r.FormValue("redirect_uri") != g.authorized.Get("redirect_uri") ||
		oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) != g.authorized.Get("code_challenge"):
		out = url.Values{"error": {"bad_verification_code"}}
	}
	w.Header().Set("Content-Type", "application/x-www-form-urlencoded; charset=utf-8")
	fmt.Fprint(w, out.Encode())
}

func (g *fakeGitHub) serveAPI(w http.ResponseWriter, r *http.Request) {
	name := r.PathValue("list")
	scope := map[string]string{"emails": "user:email", "orgs": "read:org", "teams": "read:org"}[name]
	list, exists := g.lists[name]
	switch {
	case r.Header.Get("Authorization") != "Bearer gho_token":
		http.Error(w, `{"message":"Bad credentials"}`, http.StatusUnauthorized)
	case name == "":
		_ = json.NewEncoder(w).Encode(object{"login": "maria", "id": g.id, "name": nil, "email": nil})
	case !exists || !slices.Contains(strings.Fields(g.authorized.Get("scope")), scope):
		http.Error(w, `{"message":"Forbidden"}`, http.StatusForbidden)
	default:
		page, _ := strconv.Atoi(r.FormValue("page"))
		size, _ := strconv.Atoi(r.FormValue("per_page"))
		size = min(size, 100)
		if list = list[(page-1)*size:]; len(list) > size {
			w.Header().Set("Link", fmt.Sprintf(`<%s%s?page=%d>; rel="next"`, g.URL, r.URL.Path, page+1))
		}
		_ = json.NewEncoder(w).Encode(list[:min(size, len(list))])
	}
}

func (g *fakeGitHub) settings(groups ...string) api.SetProvider {
	in := api.SetProvider{Issuer: g.URL + "/", GitHub: true, ClientID: "paas", ClientSecret: "secret"}
	for _, text := range groups {
		role, _ := cluster.ParseGroupRole(text)
		in.Groups = append(in.Groups, role)
	}
	return in
}

func newUserService(t *testing.T, in api.SetProvider) *userService {
	t.Helper()
	var services api.Services
	New(controltest.New(t), Config{}).Part().API(&services)
	s := services.Provider.(*userService)
	if _, err := s.SetProvider(t.Context(), in); err != nil {
		t.Fatal(err)
	}
	return s
}

// signIn approves the app as a browser would, and returns the user that paas has signed in.
func (g *fakeGitHub) signIn(t *testing.T, s *userService) (*cluster.User, error) {
	t.Helper()
	begun, err := s.BeginSignIn(t.Context(), api.BeginSignIn{Redirect: "https://paas.example.com" + api.SignInPath})
	if err != nil {
		t.Fatal(err)
	}
	query, ok := strings.CutPrefix(begun.URL, g.URL+"/login/oauth/authorize?")
	if g.authorized, err = url.ParseQuery(query); !ok || err != nil {
		t.Fatalf("the browser is sent to %s", begun.URL)
	}
	made, err := s.FinishSignIn(t.Context(),
		api.FinishSignIn{Ticket: begun.Ticket, Code: "code", State: g.authorized.Get("state"), Name: "browser"})
	if err != nil {
		return nil, err
	}
	return s.Store.State().User(made.User)
}

func TestGitHubOrganizationsAndTeamsAreGroups(t *testing.T) {
	g := newGitHub(t)
	s := newUserService(t, g.settings("ACME=viewer", "acme/Team-129=operator", "other/team-1=owner"))
	wantRole := func(want cluster.Role) {
		t.Helper()
		if u, err := g.signIn(t, s); err != nil || u.Name != "maria@example.org" || u.Role != want || u.Account.Subject != "42" {
			t.Fatalf("got %+v, %v, want the role %s", u, err, want)
		}
	}
	wantRole(cluster.RoleOperator) // the team is on the second page

	delete(g.lists, "teams")
	_, err := g.signIn(t, s)
	controltest.WantError(t, err, cluster.KindUnavailable, "provider")
	if u, _ := s.Store.State().User("maria@example.org"); u.Role != cluster.RoleOperator {
		t.Errorf("an error of GitHub changed the role to %s", u.Role)
	}
	g.lists["teams"] = []object{}
	wantRole(cluster.RoleViewer)

	g.id = 43 // another account with the same login name and addresses
	_, err = g.signIn(t, s)
	controltest.WantError(t, err, cluster.KindConflict, "account")
	g.id, g.lists["orgs"] = 42, []object{}
	_, err = g.signIn(t, s)
	controltest.WantError(t, err, cluster.KindForbidden, api.CodeNoRole)
}

func TestOnlyVerifiedGitHubAddressesIdentifyUsers(t *testing.T) {
	g := newGitHub(t)
	in := g.settings()
	in.Default, in.Domains = cluster.RoleViewer, []string{"example.com"}
	s := newUserService(t, in)
	if u, err := g.signIn(t, s); err != nil || u.Name != "maria@example.com" || g.authorized.Get("scope") != "user:email" {
		t.Errorf("got %+v, %v with the scopes %s", u, err, g.authorized["scope"])
	}
	g.id, g.lists["emails"] = 43, []object{{"email": "sam@example.com", "primary": true, "verified": false}}
	_, err := g.signIn(t, s)
	controltest.WantError(t, err, cluster.KindForbidden, "email")
}

func TestWrongGitHubSettingsChangeNothing(t *testing.T) {
	g := newGitHub(t)
	s := newUserService(t, g.settings("acme=viewer"))
	before := s.Store.State().Provider()
	for code, change := range map[string]func(*api.SetProvider){
		"client_id":     func(in *api.SetProvider) { in.ClientSecret = "wrong" },
		"client_secret": func(in *api.SetProvider) { in.ClientID, in.ClientSecret = "other", "" },
		"scopes":        func(in *api.SetProvider) { in.Scopes = []string{"repo"} },
		"group":         func(in *api.SetProvider) { in.Groups = g.settings("acme/Team 1=viewer").Groups },
	} {
		in := g.settings()
		change(&in)
		_, err := s.SetProvider(t.Context(), in)
		controltest.WantError(t, err, cluster.KindInvalid, code)
	}
	if s.Store.State().Provider() != before {
		t.Error("the provider has changed")
	}
}

func TestPublicGitHubIsRecognizedAndOpenToAll(t *testing.T) {
	p := newProvider(api.SetProvider{Issuer: "https://GitHub.com/"})
	if !p.GitHub || p.Name != "GitHub" || !hasOpenSignup(p.Issuer) {
		t.Errorf("got %+v", p)
	}
}

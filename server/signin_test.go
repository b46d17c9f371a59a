package server

import (
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/signintest"
)

// browser returns an HTTP client with a cookie jar that trusts h's CA.
func (h *host) browser() *http.Client {
	jar, err := cookiejar.New(nil)
	if err != nil {
		h.t.Fatal(err)
	}
	transport := h.transport()
	h.t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, Jar: jar, Timeout: longEnough}
}

// visit gets a page and follows redirects. It returns the final URL, status and body.
func (h *host) visit(b *http.Client, path string) (at *url.URL, status int, text string) {
	h.t.Helper()
	address := path
	if strings.HasPrefix(path, "/") {
		address = "https://" + h.server.Addr().String() + path
	}
	resp, err := b.Get(address)
	if err != nil {
		h.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		h.t.Fatal(err)
	}
	return resp.Request.URL, resp.StatusCode,
		regexp.MustCompile(`\s+`).ReplaceAllString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(string(body), " "), " ")
}

// useProvider configures p as h's SSO provider.
func (h *host) useProvider(p *signintest.Provider, change func(*api.SetProvider)) *api.ProviderInfo {
	h.t.Helper()
	in := api.SetProvider{Issuer: p.URL, Name: "Example ID", ClientID: signintest.ClientID, ClientSecret: signintest.ClientSecret,
		Groups: []cluster.GroupRole{{Group: "devs", Role: cluster.RoleDeveloper}, {Group: "ops", Role: cluster.RoleOperator}}}
	if change != nil {
		change(&in)
	}
	info, err := h.client.SetProvider(h.t.Context(), in)
	if err != nil {
		h.t.Fatal(err)
	}
	return info
}

func (h *host) role(name cluster.UserName) string {
	u, err := h.server.Store.State().User(name)
	if err != nil {
		return "unknown"
	}
	return u.Rights.String()
}

func TestUsersSignInThroughTheProvider(t *testing.T) {
	t.Parallel()
	h, p := newHost(t), signintest.NewProvider(t)
	if at, _, text := h.visit(h.browser(), "/login"); at.Path != "/login" || strings.Contains(text, "Sign in with") {
		t.Errorf("before there is a provider, %s shows %s", at, text)
	}
	info := h.useProvider(p, nil)
	if !info.HasSecret || len(info.ClientSecret.Box) > 0 ||
		!slices.Contains(info.Redirects, "https://"+h.server.Addr().String()+api.SignInPath) {
		t.Errorf("provider is %+v", info)
	}
	b := h.browser()
	if _, _, text := h.visit(b, "/login?to=/account"); !strings.Contains(text, "Sign in with Example ID") {
		t.Errorf("the login page shows %s", text)
	}
	at, status, text := h.visit(b, "/login/provider?to=/account")
	if at.Path != "/account" || status != http.StatusOK || !strings.Contains(text, "Signed in as maria@example.com") {
		t.Fatalf("the login leads to %s, %d: %s", at, status, text)
	}
	if got := h.role("maria@example.com"); got != "developer" {
		t.Errorf("maria is %s", got)
	}

	people, err := h.client.Users(t.Context())
	if err != nil || len(people) != 1 || people[0].Provider != "Example ID" || people[0].FullName != "Maria Silva" ||
		people[0].HasPassword {
		t.Errorf("people: %+v, %v", people, err)
	}
	tokens, err := h.client.Tokens(t.Context())
	if i := slices.IndexFunc(tokens, func(x cluster.Token) bool { return x.User != "" }); err != nil || i < 0 ||
		time.Until(tokens[i].ExpiresAt) > 24*time.Hour {
		t.Errorf("tokens: %+v, %v", tokens, err)
	}

	p.SetClaims(map[string]any{"groups": []string{"ops"}, "email": "new@example.com", "email_verified": false}) // the account is known by its subject now
	if at, _, text := h.visit(h.browser(), "/login/provider"); at.Path != "/" || h.role("maria@example.com") != "operator" {
		t.Errorf("with another group maria is %s, at %s: %s", h.role("maria@example.com"), at, text)
	}
	p.SetClaims(map[string]any{"groups": []string{"all", "guests"}})
	_, status, text = h.visit(h.browser(), "/login/provider")
	if h.role("maria@example.com") != "none" || status != http.StatusForbidden ||
		!strings.Contains(text, "in the groups all, guests. Ask an owner of this cluster for a role") {
		t.Errorf("without a group maria is %s: %d %s", h.role("maria@example.com"), status, text)
	}
	if log := h.log.String(); strings.Contains(log, signintest.ClientSecret) {
		t.Error("the log holds the client's secret")
	}
}

// Each case changes one claim of a valid response.
func TestInvalidProviderResponsesAreRefused(t *testing.T) {
	t.Parallel()
	h, p := newHost(t), signintest.NewProvider(t)
	h.useProvider(p, func(in *api.SetProvider) { in.Default = cluster.RoleViewer })
	for name, c := range map[string]struct {
		says map[string]any
		want string
	}{
		"another nonce":    {map[string]any{"nonce": "x"}, "belongs to another sign-in"},
		"another audience": {map[string]any{"aud": "x"}, "cannot be verified"},
		"another issuer":   {map[string]any{"iss": "https://id.example.com"}, "cannot be verified"},
		"an expired token": {map[string]any{"exp": time.Now().Add(-time.Minute).Unix()}, "cannot be verified"},
		"an unverified email": {map[string]any{"email_verified": false},
			"did not report the email address maria@example.com as verified"},
		"nothing about it": {map[string]any{"email_verified": nil},
			"did not report the email address maria@example.com as verified"},
		"no email at all":      {map[string]any{"email": nil}, "did not provide your email address"},
		"a name that is taken": {map[string]any{"email": "scheduler"}, "not valid"},
		"nobody":               {map[string]any{"sub": ""}, "did not identify you"},
	} {
		p.SetClaims(c.says)
		if at, status, text := h.visit(h.browser(), "/login/provider"); !strings.Contains(text, c.want) || status/100 != 4 ||
			!strings.Contains(text, "Password") {
			t.Errorf("%s leads to %s, %d: %s", name, at, status, text)
		}
	}
	if people, err := h.client.Users(t.Context()); err != nil || len(people) != 0 {
		t.Errorf("people: %+v, %v", people, err)
	}
	p.SetClaims(map[string]any{"email_verified": nil})
	h.useProvider(p, func(in *api.SetProvider) { in.TrustEmail, in.ClientSecret = true, "" }) // the secret stays
	if at, _, text := h.visit(h.browser(), "/login/provider"); at.Path != "/" {
		t.Errorf("with trusted addresses the login leads to %s: %s", at, text)
	}
}

func TestProviderResponsesWorkOnceAndInOneBrowser(t *testing.T) {
	t.Parallel()
	h, p := newHost(t), signintest.NewProvider(t)
	h.useProvider(p, nil)
	b := h.browser()
	var answer *url.URL
	b.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if r.URL.Path != api.SignInPath {
			return nil
		}
		answer = r.URL
		return http.ErrUseLastResponse
	}
	h.visit(b, "/login/provider")
	if answer == nil {
		t.Fatal("the provider did not answer")
	}
	own := b.Jar.Cookies(answer)
	if _, status, text := h.visit(h.browser(), answer.String()); status != http.StatusUnauthorized ||
		!strings.Contains(text, "not started here") {
		t.Errorf("another browser: %d %s", status, text)
	}
	b.CheckRedirect = nil
	if at, _, text := h.visit(b, answer.String()); at.Path != "/" {
		t.Errorf("the answer leads to %s: %s", at, text)
	}
	again := h.browser()
	again.Jar.SetCookies(answer, own)
	if _, status, text := h.visit(again, answer.String()); status != http.StatusUnauthorized ||
		!strings.Contains(text, "Example ID returned invalid_grant") {
		t.Errorf("the answer comes again: %d %s", status, text)
	}
	other := *answer
	other.RawQuery = url.Values{"code": {"x"}, "state": {"x"}}.Encode()
	again.Jar.SetCookies(answer, own)
	if _, status, text := h.visit(again, other.String()); status != http.StatusUnauthorized ||
		!strings.Contains(text, "belongs to another sign-in") {
		t.Errorf("an answer to another question: %d %s", status, text)
	}
	if _, status, text := h.visit(b, api.SignInPath+"?error=access_denied&error_description=call+me"); status != http.StatusUnauthorized || !strings.Contains(text, "returned: access denied") || strings.Contains(text, "call me") {
		t.Errorf("a refusal: %d %s", status, text)
	}
}

// Users from before SSO was configured, including an owner, keep their password logins.
func TestPasswordsWorkWithoutTheProvider(t *testing.T) {
	t.Parallel()
	h, p := newHost(t), signintest.NewProvider(t)
	ctx := t.Context()
	maria := h.invite(api.CreateUser{Name: "maria@example.com", Role: cluster.RoleOwner})
	if err := maria.ChangePassword(ctx, api.ChangePassword{New: "correct horse battery"}); err != nil {
		t.Fatal(err)
	}
	h.useProvider(p, nil)
	if at, _, text := h.visit(h.browser(), "/login/provider"); at.Path != "/" || h.role("maria@example.com") != "owner" {
		t.Errorf("the last owner is %s at %s: %s", h.role("maria@example.com"), at, text)
	}

	p.SetClaims(map[string]any{"sub": "43", "email": "sam@example.com"})
	b := h.browser()
	h.visit(b, "/login/provider")
	address, err := url.Parse("https://" + h.server.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(b.Jar.Cookies(address), func(c *http.Cookie) bool { return strings.HasPrefix(c.Value, "paas_") })
	if i < 0 {
		t.Fatal("sam is not logged in")
	}
	sam := h.as(b.Jar.Cookies(address)[i].Value)
	wantKind(t, sam.ChangePassword(ctx, api.ChangePassword{New: "correct horse battery"}), cluster.KindForbidden, "provider")
	if f, err := sam.Factors(ctx); err != nil || !f.ProviderOnly {
		t.Errorf("%+v, %v: the server says nothing of the password that it refuses", f, err)
	}

	p.Close()
	h.restart() // the server repeats the discovery
	if _, status, text := h.visit(h.browser(), "/login/provider"); status != http.StatusServiceUnavailable ||
		!strings.Contains(text, "Example ID is not responding") || !strings.Contains(text, "Password") {
		t.Errorf("without the provider: %d %s", status, text)
	}
	if _, err := h.as("").CreateSession(ctx, api.CreateSession{User: "maria@example.com",
		Password: "correct horse battery", Name: "Firefox"}); err != nil {
		t.Error(err)
	}
	_, err = h.client.SetProvider(ctx, api.SetProvider{Issuer: p.URL, ClientID: "x"})
	wantKind(t, err, cluster.KindUnavailable, "provider")
	if err := h.client.RemoveProvider(ctx); err != nil {
		t.Error(err)
	}
	if info, err := h.client.Provider(ctx); err != nil || info.Issuer != "" || len(info.Redirects) == 0 {
		t.Errorf("%+v, %v", info, err)
	}
	wantKind(t, h.client.RemoveProvider(ctx), cluster.KindNotFound, "provider")
}

// An SSO user approves a device code.
func TestSSOUsersLogInFromTheCLI(t *testing.T) {
	t.Parallel()
	h, p := newHost(t), signintest.NewProvider(t)
	h.useProvider(p, func(in *api.SetProvider) { in.Session = time.Hour })
	ctx := t.Context()
	started, err := h.as("").StartDevice(ctx, api.StartDevice{Name: "laptop"})
	if err != nil {
		t.Fatal(err)
	}
	b := h.browser()
	page := "/device?code=" + started.Code
	at, _, text := h.visit(b, "/login/provider?"+url.Values{"to": {page}}.Encode())
	if at.RequestURI() != page || !strings.Contains(text, "Approve CLI login") {
		t.Fatalf("the login leads to %s: %s", at, text)
	}
	cookies := b.Jar.Cookies(at)
	session := cookies[slices.IndexFunc(cookies, func(c *http.Cookie) bool { return strings.HasPrefix(c.Value, "paas_") })].Value
	if err := h.as(session).AllowDevice(ctx, started.Code); err != nil {
		t.Fatal(err)
	}
	got, err := h.as("").DeviceToken(ctx, api.DeviceSecret{Secret: started.Secret})
	if err != nil {
		t.Fatal(err)
	}
	made, err := h.as(got.Token.Reveal()).Login(ctx, api.Login{Name: "laptop"})
	if err != nil || made.User != "maria@example.com" || time.Until(made.ExpiresAt) > time.Hour {
		t.Errorf("the command line has %+v, %v", made, err)
	}
}

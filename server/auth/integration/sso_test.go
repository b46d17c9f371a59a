package integration

import (
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"paas/api"
	"paas/cluster"
	"paas/internal/testutil/signintest"
	"paas/server/servertest"
)

// visitPage gets a page and follows redirects. It returns the final URL, status and body.
func visitPage(h *servertest.Host, b *http.Client, path string) (at *url.URL, status int, text string) {
	h.T.Helper()
	address := path
	if strings.HasPrefix(path, "/") {
		address = "https://" + h.Server.Addr().String() + path
	}
	resp, err := b.Get(address)
	if err != nil {
		h.T.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		h.T.Fatal(err)
	}
	return resp.Request.URL, resp.StatusCode,
		regexp.MustCompile(`\s+`).ReplaceAllString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(string(body), " "), " ")
}

// useProvider configures p as h's SSO provider.
func useProvider(h *servertest.Host, p *signintest.Provider, change func(*api.SetProvider)) *api.ProviderInfo {
	h.T.Helper()
	in := api.SetProvider{Issuer: p.URL, Name: "Example ID", ClientID: signintest.ClientID, ClientSecret: signintest.ClientSecret,
		Groups: []cluster.GroupRole{{Group: "devs", Role: cluster.RoleDeveloper}, {Group: "ops", Role: cluster.RoleOperator}}}
	if change != nil {
		change(&in)
	}
	info, err := h.Client.SetProvider(h.T.Context(), in)
	if err != nil {
		h.T.Fatal(err)
	}
	return info
}

func roleOf(h *servertest.Host, name cluster.UserName) string {
	u, err := h.Server.Store.State().User(name)
	if err != nil {
		return "unknown"
	}
	return u.Rights.String()
}

func TestUsersSignInThroughTheProvider(t *testing.T) {
	t.Parallel()
	h, p := servertest.NewHost(t), signintest.NewProvider(t)
	if at, _, text := visitPage(h, h.Browser(), "/login"); at.Path != "/login" || strings.Contains(text, "Sign in with") {
		t.Errorf("before there is a provider, %s shows %s", at, text)
	}
	info := useProvider(h, p, nil)
	if !info.HasSecret || len(info.ClientSecret.Box) > 0 ||
		!slices.Contains(info.Redirects, "https://"+h.Server.Addr().String()+api.SignInPath) {
		t.Errorf("provider is %+v", info)
	}
	b := h.Browser()
	if _, _, text := visitPage(h, b, "/login?to=/account"); !strings.Contains(text, "Sign in with Example ID") {
		t.Errorf("the login page shows %s", text)
	}
	at, status, text := visitPage(h, b, "/login/provider?to=/account")
	if at.Path != "/account" || status != http.StatusOK || !strings.Contains(text, "Signed in as maria@example.com") {
		t.Fatalf("the login leads to %s, %d: %s", at, status, text)
	}
	if got := roleOf(h, "maria@example.com"); got != "developer" {
		t.Errorf("maria is %s", got)
	}

	people, err := h.Client.Users(t.Context())
	if err != nil || len(people) != 1 || people[0].Provider != "Example ID" || people[0].FullName != "Maria Silva" ||
		people[0].HasPassword {
		t.Errorf("people: %+v, %v", people, err)
	}
	tokens, err := h.Client.Tokens(t.Context())
	if i := slices.IndexFunc(tokens, func(x cluster.Token) bool { return x.User != "" }); err != nil || i < 0 ||
		time.Until(tokens[i].ExpiresAt) > 24*time.Hour {
		t.Errorf("tokens: %+v, %v", tokens, err)
	}

	p.SetClaims(map[string]any{"groups": []string{"ops"}, "email": "new@example.com", "email_verified": false}) // the account is known by its subject now
	if at, _, text := visitPage(h, h.Browser(), "/login/provider"); at.Path != "/" || roleOf(h, "maria@example.com") != "operator" {
		t.Errorf("with another group maria is %s, at %s: %s", roleOf(h, "maria@example.com"), at, text)
	}
	p.SetClaims(map[string]any{"groups": []string{"all", "guests"}})
	_, status, text = visitPage(h, h.Browser(), "/login/provider")
	if roleOf(h, "maria@example.com") != "none" || status != http.StatusForbidden ||
		!strings.Contains(text, "in the groups all, guests. Ask an owner of this cluster for a role") {
		t.Errorf("without a group maria is %s: %d %s", roleOf(h, "maria@example.com"), status, text)
	}
	if log := h.Log.String(); strings.Contains(log, signintest.ClientSecret) {
		t.Error("the log holds the client's secret")
	}
}

// Each case changes one claim of a valid response.
func TestInvalidProviderResponsesAreRefused(t *testing.T) {
	t.Parallel()
	h, p := servertest.NewHost(t), signintest.NewProvider(t)
	useProvider(h, p, func(in *api.SetProvider) { in.Default = cluster.RoleViewer })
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
		if at, status, text := visitPage(h, h.Browser(), "/login/provider"); !strings.Contains(text, c.want) || status/100 != 4 ||
			!strings.Contains(text, "Password") {
			t.Errorf("%s leads to %s, %d: %s", name, at, status, text)
		}
	}
	if people, err := h.Client.Users(t.Context()); err != nil || len(people) != 0 {
		t.Errorf("people: %+v, %v", people, err)
	}
	p.SetClaims(map[string]any{"email_verified": nil})
	useProvider(h, p, func(in *api.SetProvider) { in.TrustEmail, in.ClientSecret = true, "" }) // the secret stays
	if at, _, text := visitPage(h, h.Browser(), "/login/provider"); at.Path != "/" {
		t.Errorf("with trusted addresses the login leads to %s: %s", at, text)
	}
}

func TestProviderResponsesWorkOnceAndInOneBrowser(t *testing.T) {
	t.Parallel()
	h, p := servertest.NewHost(t), signintest.NewProvider(t)
	useProvider(h, p, nil)
	b := h.Browser()
	var answer *url.URL
	b.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if r.URL.Path != api.SignInPath {
			return nil
		}
		answer = r.URL
		return http.ErrUseLastResponse
	}
	visitPage(h, b, "/login/provider")
	if answer == nil {
		t.Fatal("the provider did not answer")
	}
	own := b.Jar.Cookies(answer)
	if _, status, text := visitPage(h, h.Browser(), answer.String()); status != http.StatusUnauthorized ||
		!strings.Contains(text, "not started here") {
		t.Errorf("another browser: %d %s", status, text)
	}
	b.CheckRedirect = nil
	if at, _, text := visitPage(h, b, answer.String()); at.Path != "/" {
		t.Errorf("the answer leads to %s: %s", at, text)
	}
	again := h.Browser()
	again.Jar.SetCookies(answer, own)
	if _, status, text := visitPage(h, again, answer.String()); status != http.StatusUnauthorized ||
		!strings.Contains(text, "Example ID returned invalid_grant") {
		t.Errorf("the answer comes again: %d %s", status, text)
	}
	other := *answer
	other.RawQuery = url.Values{"code": {"x"}, "state": {"x"}}.Encode()
	again.Jar.SetCookies(answer, own)
	if _, status, text := visitPage(h, again, other.String()); status != http.StatusUnauthorized ||
		!strings.Contains(text, "belongs to another sign-in") {
		t.Errorf("an answer to another question: %d %s", status, text)
	}
	if _, status, text := visitPage(h, b, api.SignInPath+"?error=access_denied&error_description=call+me"); status != http.StatusUnauthorized || !strings.Contains(text, "returned: access denied") || strings.Contains(text, "call me") {
		t.Errorf("a refusal: %d %s", status, text)
	}
}

// Users from before SSO was configured, including an owner, keep their password logins.
func TestPasswordsWorkWithoutTheProvider(t *testing.T) {
	t.Parallel()
	h, p := servertest.NewHost(t), signintest.NewProvider(t)
	ctx := t.Context()
	maria := h.Invite(api.CreateUser{Name: "maria@example.com", Role: cluster.RoleOwner})
	if err := maria.ChangePassword(ctx, api.ChangePassword{New: "correct horse battery"}); err != nil {
		t.Fatal(err)
	}
	useProvider(h, p, nil)
	if at, _, text := visitPage(h, h.Browser(), "/login/provider"); at.Path != "/" || roleOf(h, "maria@example.com") != "owner" {
		t.Errorf("the last owner is %s at %s: %s", roleOf(h, "maria@example.com"), at, text)
	}

	p.SetClaims(map[string]any{"sub": "43", "email": "sam@example.com"})
	b := h.Browser()
	visitPage(h, b, "/login/provider")
	address, err := url.Parse("https://" + h.Server.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(b.Jar.Cookies(address), func(c *http.Cookie) bool { return strings.HasPrefix(c.Value, "paas_") })
	if i < 0 {
		t.Fatal("sam is not logged in")
	}
	sam := h.As(b.Jar.Cookies(address)[i].Value)
	servertest.WantKind(t, sam.ChangePassword(ctx, api.ChangePassword{New: "correct horse battery"}), cluster.KindForbidden, "provider")
	if f, err := sam.Factors(ctx); err != nil || !f.ProviderOnly {
		t.Errorf("%+v, %v: the server says nothing of the password that it refuses", f, err)
	}

	p.Close()
	h.Restart() // the server repeats the discovery
	if _, status, text := visitPage(h, h.Browser(), "/login/provider"); status != http.StatusServiceUnavailable ||
		!strings.Contains(text, "Example ID is not responding") || !strings.Contains(text, "Password") {
		t.Errorf("without the provider: %d %s", status, text)
	}
	if _, err := h.As("").CreateSession(ctx, api.CreateSession{User: "maria@example.com",
		Password: "correct horse battery", Name: "Firefox"}); err != nil {
		t.Error(err)
	}
	_, err = h.Client.SetProvider(ctx, api.SetProvider{Issuer: p.URL, ClientID: "x"})
	servertest.WantKind(t, err, cluster.KindUnavailable, "provider")
	if err := h.Client.RemoveProvider(ctx); err != nil {
		t.Error(err)
	}
	if info, err := h.Client.Provider(ctx); err != nil || info.Issuer != "" || len(info.Redirects) == 0 {
		t.Errorf("%+v, %v", info, err)
	}
	servertest.WantKind(t, h.Client.RemoveProvider(ctx), cluster.KindNotFound, "provider")
}

// An SSO user approves a device code.
func TestSSOUsersLogInFromTheCLI(t *testing.T) {
	t.Parallel()
	h, p := servertest.NewHost(t), signintest.NewProvider(t)
	useProvider(h, p, func(in *api.SetProvider) { in.Session = time.Hour })
	ctx := t.Context()
	started, err := h.As("").StartDevice(ctx, api.StartDevice{Name: "laptop"})
	if err != nil {
		t.Fatal(err)
	}
	b := h.Browser()
	page := "/device?code=" + started.Code
	at, _, text := visitPage(h, b, "/login/provider?"+url.Values{"to": {page}}.Encode())
	if at.RequestURI() != page || !strings.Contains(text, "Approve CLI login") {
		t.Fatalf("the login leads to %s: %s", at, text)
	}
	cookies := b.Jar.Cookies(at)
	session := cookies[slices.IndexFunc(cookies, func(c *http.Cookie) bool { return strings.HasPrefix(c.Value, "paas_") })].Value
	if err := h.As(session).AllowDevice(ctx, started.Code); err != nil {
		t.Fatal(err)
	}
	got, err := h.As("").DeviceToken(ctx, api.DeviceSecret{Secret: started.Secret})
	if err != nil {
		t.Fatal(err)
	}
	made, err := h.As(got.Token.Reveal()).Login(ctx, api.Login{Name: "laptop"})
	if err != nil || made.User != "maria@example.com" || time.Until(made.ExpiresAt) > time.Hour {
		t.Errorf("the command line has %+v, %v", made, err)
	}
}

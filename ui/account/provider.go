package account

import (
	"context"
	"encoding/base64"
	"net/http"
	"net/url"
	"strings"
	"time"

	"paas/api"
	"paas/api/rest"
	"paas/cluster"
	"paas/ui/web"
)

const (
	// providerNameTimeout bounds how long the login page waits for the provider's name.
	providerNameTimeout = 4 * time.Second
	// maxReturn limits the return URL in a cookie, in bytes. Routers keep to it when they send a visitor here.
	maxReturn = 2000
)

// providerName returns the identity provider's name for the login page. On an error it returns "", since passwords
// still work.
func (h handler) providerName(r *http.Request) string {
	ctx, cancel := context.WithTimeout(r.Context(), providerNameTimeout)
	defer cancel()
	client := h.API.As("", r.RemoteAddr, func(error) {}) // a stale response is acceptable
	ways, err := client.SignInWays(ctx)
	if err != nil {
		h.Log.Debug("login page without provider", "err", err)
		return ""
	}
	return ways.Provider
}

// signInCookie holds a pending sign-in until the provider's callback: the request's state, which only servers can
// decrypt, and the return URL.
func (h handler) signInCookie(r *http.Request, value string, ends time.Time) *http.Cookie {
	c := &http.Cookie{Name: h.CookieName(r) + "-provider", Value: value, Path: "/", Expires: ends, HttpOnly: true,
		Secure: web.Secure(r), SameSite: http.SameSiteLaxMode}
	if value == "" {
		c.MaxAge = -1
	}
	return c
}

// toProvider redirects the browser to the identity provider.
func (h handler) toProvider(w http.ResponseWriter, r *http.Request) {
	to := web.OwnAddress(r.URL.Query().Get("to"))
	if len(to) > maxReturn {
		to = "/"
	}
	begun, err := h.Anonymous(r).BeginSignIn(r.Context(),
		api.BeginSignIn{Redirect: web.Origin(r) + api.SignInPath})
	if err != nil {
		h.signInFailed(w, r, err, to)
		return
	}
	http.SetCookie(w, h.signInCookie(r, begun.Ticket.Reveal()+"."+base64.RawURLEncoding.EncodeToString([]byte(to)),
		begun.ExpiresAt))
	http.Redirect(w, r, begun.URL, http.StatusSeeOther)
}

// fromProvider handles the provider's callback.
func (h handler) fromProvider(w http.ResponseWriter, r *http.Request) {
	question, to := "", "/"
	if c, err := r.Cookie(h.signInCookie(r, "", time.Time{}).Name); err == nil {
		text, page, _ := strings.Cut(c.Value, ".")
		if plain, err := base64.RawURLEncoding.DecodeString(page); err == nil {
			question, to = text, web.OwnAddress(string(plain))
		}
	}
	http.SetCookie(w, h.signInCookie(r, "", time.Time{}))
	answer := r.URL.Query()
	if code := answer.Get("error"); code != "" {
		h.signInFailed(w, r, providerError(code), to)
		return
	}
	made, err := h.Anonymous(r).FinishSignIn(r.Context(),
		api.FinishSignIn{Ticket: cluster.Redacted(question),
			Code: cluster.Redacted(answer.Get("code")), State: answer.Get("state"), Name: browserName(r.UserAgent())})
	if err != nil {
		h.signInFailed(w, r, err, to)
		return
	}
	h.KeepSession(w, r, made)
	http.Redirect(w, r, to, http.StatusSeeOther)
}

// providerError converts the error code in a callback. Anyone can forge such a link, so only short codes are displayed.
func providerError(code string) error {
	e := cluster.Errorf(cluster.KindUnauthenticated, "sign_in", "sign-in failed")
	if len(code) > 50 || strings.Trim(code, "abcdefghijklmnopqrstuvwxyz_") != "" {
		return e.Because("the identity provider refused the request")
	}
	e = e.Because("the identity provider returned: %s", strings.ReplaceAll(code, "_", " "))
	if code == "invalid_scope" {
		return e.WithFlags("ask an owner of this cluster to set the provider again", "scopes=email,profile")
	}
	return e
}

// signInFailed shows the login page again with the error.
func (h handler) signInFailed(w http.ResponseWriter, r *http.Request, err error, to string) {
	problem := web.Explain(err)
	h.renderLogin(w, r, rest.StatusOf(cluster.KindOf(err)), loginPage{Title: "Sign in", Problem: problem, Login: true, To: to})
}

type providerPage struct {
	*api.ProviderInfo
	Groups string
	Roles  []cluster.Role
}

func showProvider(ctx context.Context, v *web.Visit) (*web.View, error) {
	p, err := v.API.Provider(ctx)
	if err != nil {
		return nil, err
	}
	body := &providerPage{ProviderInfo: p, Roles: roles()}
	var lines []string
	for _, g := range p.Groups {
		lines = append(lines, g.String())
	}
	body.Groups = strings.Join(lines, "\n")
	page := v.ClusterView("provider", "Identity provider", "/people")
	page.Command, page.Request, page.Body = "paas users provider", "/v1/provider", body
	return page, nil
}

// setProvider updates the settings that the form has, and keeps the others.
func setProvider(ctx context.Context, v *web.Visit) (string, error) {
	p, err := v.API.Provider(ctx)
	if err != nil {
		return "", err
	}
	in := api.SetProvider{CA: p.CA, GroupsClaim: p.GroupsClaim, Session: p.Session}
	field := func(name string) string { return strings.TrimSpace(v.Request.PostFormValue(name)) }
	in.Issuer, in.Name, in.ClientID, in.ClientSecret = field("issuer"), field("name"), field("client"),
		cluster.Redacted(field("secret"))
	in.Domains, in.TrustEmail = strings.Fields(field("domains")), field("trust") != ""
	in.GitHub = field("github") != ""
	if in.Issuer == p.Issuer {
		in.Scopes = p.Scopes
	} else if in.GitHub || strings.TrimRight(in.Issuer, "/") == cluster.GitHubURL {
		in.GroupsClaim = "" // it belongs to the previous provider, and the form cannot change it
	}
	if err := in.Default.UnmarshalText([]byte(field("default"))); err != nil {
		return "", err
	}
	for line := range strings.Lines(field("groups")) {
		if line = strings.TrimSpace(line); line == "" {
			continue
		}
		g, err := cluster.ParseGroupRole(line)
		if err != nil {
			return "", err
		}
		in.Groups = append(in.Groups, g)
	}
	_, err = v.API.SetProvider(ctx, in)
	return "/provider", err
}

func askRemoveProvider(_ context.Context, v *web.Visit) (*web.View, error) {
	return web.Confirm(v.ClusterView("", "Identity provider", "/people"), &web.Confirmation{Question: "Remove the identity provider?",
		Text: []string{"Users can no longer sign in with SSO. Their accounts and roles are kept. Users without a " +
			"password will need an invitation."},
		Action: "/provider/remove", Button: "Remove", Keep: "Cancel", Back: "/provider", Risky: true},
		"paas users provider remove"), nil
}

func removeProvider(ctx context.Context, v *web.Visit) (string, error) {
	return "/people", v.API.RemoveProvider(ctx)
}

// ProviderURL returns the URL that signs in through the provider and then returns to p.To.
func (p loginPage) ProviderURL() string {
	to := web.OwnAddress(p.To)
	if to == "/" {
		return "/login/provider"
	}
	return "/login/provider?" + url.Values{"to": {to}}.Encode()
}

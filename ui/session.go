package ui

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"paas/api"
	"paas/cluster"
)

// cookieName differs by cluster, because cookies of one host are shared by all of its
// ports, and by scheme, because pages over HTTP may not replace a cookie of HTTPS.
func (d *Dashboard) cookieName(r *http.Request) string {
	name := "paas-" + strings.ToLower(string(d.config.Cluster))
	if secure(r) {
		return "__Host-" + name
	}
	return name
}

// secure reports whether the browser uses TLS, to this server or to a router.
func secure(r *http.Request) bool { return r.TLS != nil }

// sessionOf returns the request's session token, or "".
func (d *Dashboard) sessionOf(r *http.Request) cluster.Redacted {
	c, err := r.Cookie(d.cookieName(r))
	if err != nil {
		return ""
	}
	return cluster.Redacted(c.Value)
}

func (d *Dashboard) keepSession(w http.ResponseWriter, r *http.Request, t *api.NewToken) {
	http.SetCookie(w, &http.Cookie{Name: d.cookieName(r), Value: t.Text, Path: "/", Expires: t.ExpiresAt,
		HttpOnly: true, Secure: secure(r), SameSite: http.SameSiteLaxMode})
}

func (d *Dashboard) dropSession(w http.ResponseWriter, r *http.Request) {
	http.SetCookie(w, &http.Cookie{Name: d.cookieName(r), Path: "/", MaxAge: -1, HttpOnly: true, Secure: secure(r),
		SameSite: http.SameSiteLaxMode})
}

// formKey returns the CSRF token that every form of a session carries. Another site's page cannot know it.
func formKey(session cluster.Redacted) string {
	mac := hmac.New(sha256.New, []byte(session.Reveal()))
	mac.Write([]byte("form"))
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

// checkForm refuses a form that did not come from a page of this session.
func (v *visit) checkForm() error {
	if err := v.request.ParseForm(); err != nil {
		if _, big := errors.AsType[*http.MaxBytesError](err); big {
			return cluster.Invalid("form", "nothing was changed").Because("the form is larger than 1 MB").
				WithHint("submit fewer changes at a time")
		}
		return cluster.Invalid("form", "nothing was changed").Because("the form data is invalid").
			WithHint("reload the page and try again").Wrap(err)
	}
	if hmac.Equal([]byte(v.request.PostFormValue("key")), []byte(formKey(v.session))) {
		return nil
	}
	return cluster.Errorf(cluster.KindForbidden, "form", "nothing was changed").Because("the form is from a previous session").
		WithHint("reload the page and try again")
}

// showEnter shows a form instead of signing in, so that link previews do not use up a single-use link. The script
// submits the form automatically.
func (d *Dashboard) showEnter(w http.ResponseWriter, r *http.Request) {
	token := r.URL.Query().Get("token")
	if token == "" { // the form's action URL, from the browser's history
		http.Redirect(w, r, "/", http.StatusSeeOther)
		return
	}
	d.renderLogin(w, r, http.StatusOK, loginPage{Title: "Open the dashboard", Token: token, To: r.URL.Query().Get("to")})
}

// enter exchanges a one-time token for a session.
func (d *Dashboard) enter(w http.ResponseWriter, r *http.Request) {
	client := d.config.API.As(cluster.Redacted(r.PostFormValue("token")), r.RemoteAddr, nil)
	made, err := client.Login(r.Context(), api.Login{Name: browserName(r.UserAgent()), Session: true})
	if err != nil {
		why := "This link has expired or was already used."
		if cluster.KindOf(err) != cluster.KindUnauthenticated {
			why = sentence(err)
		}
		d.renderLogin(w, r, api.StatusOf(cluster.KindOf(err)), loginPage{Title: "Sign in", Problem: why})
		return
	}
	d.keepSession(w, r, made)
	to := ownAddress(r.PostFormValue("to"))
	if made.Invited {
		to = "/account" // an invited user chooses a password first
	}
	http.Redirect(w, r, to, http.StatusSeeOther)
}

func (d *Dashboard) showLogin(w http.ResponseWriter, r *http.Request) {
	d.renderLogin(w, r, http.StatusOK, loginPage{Title: "Sign in", Login: true, To: r.URL.Query().Get("to")})
}

// logout ends the session on all servers.
func (d *Dashboard) logout(w http.ResponseWriter, r *http.Request) {
	v, err := d.visit(r)
	if err == nil {
		err = v.checkForm()
	}
	if err == nil {
		err = v.api.Logout(r.Context())
	}
	if err != nil && err != errLoggedOut {
		d.fail(w, r, v, err)
		return
	}
	d.dropSession(w, r)
	http.Redirect(w, r, "/login", http.StatusSeeOther)
}

// browserName derives a session's label from the User-Agent header.
func browserName(agent string) string {
	browser, system := "browser", ""
	for _, b := range [][2]string{{"Edg/", "Edge"}, {"OPR/", "Opera"}, {"Firefox/", "Firefox"}, {"Chrome/", "Chrome"},
		{"Safari/", "Safari"}} {
		if strings.Contains(agent, b[0]) {
			browser = b[1]
			break
		}
	}
	for _, s := range [][2]string{{"Android", "Android"}, {"iPhone", "iPhone"}, {"iPad", "iPad"}, {"Windows", "Windows"},
		{"Mac OS X", "macOS"}, {"Linux", "Linux"}} {
		if strings.Contains(agent, s[0]) {
			system = " on " + s[1]
			break
		}
	}
	return browser + system
}

// loginFor returns the login URL that returns to the requested page.
func loginFor(r *http.Request) string {
	if r.Method != http.MethodGet || r.URL.Path == "/" {
		return "/login"
	}
	return "/login?" + url.Values{"to": {r.URL.RequestURI()}}.Encode()
}

// themeOf returns the user's choice of the light or dark theme; "" follows the system.
func themeOf(r *http.Request) string {
	if c, err := r.Cookie("paas-theme"); err == nil && (c.Value == "light" || c.Value == "dark") {
		return c.Value
	}
	return ""
}

// signIn checks a password and, if needed, the second factor. Some password managers submit both together.
func (d *Dashboard) signIn(w http.ResponseWriter, r *http.Request) {
	client := d.config.API.As("", r.RemoteAddr, nil)
	made, err := client.CreateSession(r.Context(),
		api.CreateSession{User: cluster.UserName(strings.TrimSpace(r.PostFormValue("user"))),
			Password: cluster.Redacted(r.PostFormValue("password")), Name: browserName(r.UserAgent())})
	if err != nil {
		d.renderLogin(w, r, api.StatusOf(cluster.KindOf(err)),
			loginPage{Title: "Sign in", Problem: sentence(err), Login: true, To: r.PostFormValue("to")})
		return
	}
	switch {
	case made.SecondFactor == nil:
		d.signedIn(w, r, made.NewToken)
	case r.PostFormValue("code") == "":
		d.renderLogin(w, r, http.StatusOK,
			loginPage{Title: "Two-factor authentication", Second: made.SecondFactor, To: r.PostFormValue("to")})
	default:
		d.showFactor(w, r, made.SecondFactor)
	}
}

// finishSignIn checks the second factor after the password.
func (d *Dashboard) finishSignIn(w http.ResponseWriter, r *http.Request) {
	d.showFactor(w, r, &api.SecondFactor{Ticket: cluster.Redacted(r.PostFormValue("ticket")),
		User: cluster.UserName(r.PostFormValue("user"))})
}

// showFactor completes a login with the code in the form, or asks for another one.
func (d *Dashboard) showFactor(w http.ResponseWriter, r *http.Request, second *api.SecondFactor) {
	made, err := d.config.API.As("", r.RemoteAddr, nil).FinishSession(r.Context(),
		api.FinishSession{User: second.User, Ticket: second.Ticket,
			Code: cluster.Redacted(r.PostFormValue("code")), Name: browserName(r.UserAgent())})
	if err == nil {
		d.signedIn(w, r, made)
		return
	}
	page := loginPage{Title: "Two-factor authentication", Problem: sentence(err), Second: second, To: r.PostFormValue("to")}
	if codeOf(err) == api.CodeTicket {
		page.Title, page.Login, page.Second = "Sign in", true, nil
	}
	d.renderLogin(w, r, api.StatusOf(cluster.KindOf(err)), page)
}

func (d *Dashboard) signedIn(w http.ResponseWriter, r *http.Request, made *api.NewToken) {
	d.keepSession(w, r, made)
	http.Redirect(w, r, ownAddress(r.PostFormValue("to")), http.StatusSeeOther)
}

// ownAddress returns to if it is a URL of the dashboard, and the overview otherwise. This prevents open redirects.
func ownAddress(to string) string {
	u, err := url.Parse(to)
	if err != nil || u.Scheme != "" || u.Host != "" || u.Opaque != "" || !strings.HasPrefix(u.Path, "/") ||
		strings.HasPrefix(u.Path, "//") || strings.Contains(to, `\`) {
		return "/"
	}
	return u.RequestURI()
}

// askDevice asks the user to approve a CLI login.
func askDevice(ctx context.Context, v *visit) (*view, error) {
	code := strings.ToUpper(strings.TrimSpace(v.request.URL.Query().Get("code")))
	x, err := v.api.Device(ctx, code)
	if cluster.KindOf(err) == cluster.KindNotFound && v.request.URL.Query().Has("done") {
		return &view{page: "device", Title: "CLI logged in", Here: "/", Rail: v.rail(), Body: struct{}{}}, nil
	}
	if err != nil {
		return nil, err
	}
	return confirm(v.clusterView("", "CLI login", "/account"),
		&confirmation{Question: fmt.Sprintf("Approve CLI login %s?", code),
			Text: []string{fmt.Sprintf("%s at %s requested a login %s ago. It will have the same permissions as you.", x.Name, x.Source,
				ago(x.StartAt, v.now))},
			Warning: "Approve only if you started this login and the CLI shows the same code.",
			Action:  "/device", Fields: map[string]string{"code": code}, Button: "Approve", Keep: "Cancel", Back: "/"}, ""), nil
}

func allowDevice(ctx context.Context, v *visit) (string, error) {
	code := v.request.PostFormValue("code")
	return "/device?" + url.Values{"code": {code}, "done": {"yes"}}.Encode(), v.api.AllowDevice(ctx, code)
}

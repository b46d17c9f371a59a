package web

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"paas/api"
	"paas/cluster"
)

// Origin returns the dashboard's origin as the browser sees it.
func Origin(r *http.Request) string {
	if Secure(r) {
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

// CookieName differs by cluster, because cookies of one host are shared by all of its
// ports, and by scheme, because pages over HTTP may not replace a cookie of HTTPS.
func (s *Site) CookieName(r *http.Request) string {
	name := "paas-" + strings.ToLower(string(s.cluster))
	if Secure(r) {
		return "__Host-" + name
	}
	return name
}

// Secure reports whether the browser uses TLS, to this server or to a router.
func Secure(r *http.Request) bool { return r.TLS != nil }

// sessionOf returns the request's session token, or "".
func (s *Site) sessionOf(r *http.Request) cluster.Redacted {
	c, err := r.Cookie(s.CookieName(r))
	if err != nil {
		return ""
	}
	return cluster.Redacted(c.Value)
}

// KeepSession stores a token in the session cookie.
func (s *Site) KeepSession(w http.ResponseWriter, r *http.Request, t *api.NewToken) {
	http.SetCookie(w, &http.Cookie{Name: s.CookieName(r), Value: t.Text, Path: "/", Expires: t.ExpiresAt,
		HttpOnly: true, Secure: Secure(r), SameSite: http.SameSiteLaxMode})
}

// DropSession deletes the session cookie.
func (s *Site) DropSession(w http.ResponseWriter, r *http.Request) {
	http.SetCookie(w, &http.Cookie{Name: s.CookieName(r), Path: "/", MaxAge: -1, HttpOnly: true, Secure: Secure(r),
		SameSite: http.SameSiteLaxMode})
}

// formKey returns the CSRF token that every form of a session carries. Another site's page cannot know it.
func formKey(session cluster.Redacted) string {
	mac := hmac.New(sha256.New, []byte(session.Reveal()))
	mac.Write([]byte("form"))
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

// FormKey returns the CSRF token for a form outside the usual page frame.
func (v *Visit) FormKey() string { return formKey(v.session) }

// CheckForm refuses a form that did not come from a page of this session.
func (v *Visit) CheckForm() error {
	if err := v.Request.ParseForm(); err != nil {
		if _, big := errors.AsType[*http.MaxBytesError](err); big {
			return cluster.Invalid("form", "nothing was changed").Because("the form is larger than 1 MiB").
				WithHint("submit fewer changes at a time")
		}
		return InvalidForm(err)
	}
	return v.checkKey(v.Request.PostFormValue("key"))
}

// InvalidForm returns the error for a form that cannot be read.
func InvalidForm(cause error) error {
	return cluster.Invalid("form", "nothing was changed").Because("the form data is invalid").
		WithHint("reload the page and try again").Wrap(cause)
}

func (v *Visit) checkKey(key string) error {
	if hmac.Equal([]byte(key), []byte(formKey(v.session))) {
		return nil
	}
	return cluster.Errorf(cluster.KindForbidden, "form", "nothing was changed").Because("the form is from a previous session").
		WithHint("reload the page and try again")
}

// loginFor returns the login URL that returns to the requested page.
func loginFor(r *http.Request) string {
	if r.Method != http.MethodGet || r.URL.Path == "/" {
		return "/login"
	}
	return "/login?" + url.Values{"to": {r.URL.RequestURI()}}.Encode()
}

// ThemeOf returns the user's choice of the light or dark theme; "" follows the system.
func ThemeOf(r *http.Request) string {
	if c, err := r.Cookie("paas-theme"); err == nil && (c.Value == "light" || c.Value == "dark") {
		return c.Value
	}
	return ""
}

// OwnAddress returns to if it is a URL of the dashboard, and the overview otherwise. This prevents open redirects.
func OwnAddress(to string) string {
	u, err := url.Parse(to)
	if err != nil || u.Scheme != "" || u.Host != "" || u.Opaque != "" || !strings.HasPrefix(u.Path, "/") ||
		strings.HasPrefix(u.Path, "//") || strings.Contains(to, `\`) {
		return "/"
	}
	return u.RequestURI()
}

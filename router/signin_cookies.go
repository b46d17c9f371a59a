package router

import (
	"bytes"
	"cmp"
	"net/http"
	"strings"
	"time"

	"paas/router/wire"
)

const (
	// signInCookie is part of the names of both cookies.
	signInCookie = "paas_sign_in"
	// maxSignInCookies limits the signatures that one request makes the router check.
	maxSignInCookies = 16
	// browserCookieLife is longer than any session.
	browserCookieLife = 400 * 24 * time.Hour
)

// takeSignInCookies moves the router's cookies from a Cookie header to ex, and returns the rest. It runs for all apps:
// browsers also send them to other apps on the same host name, and after sign-in was turned off.
func (ex *exchange) takeSignInCookies(header []byte) []byte {
	if !bytes.Contains(header, []byte(signInCookie)) {
		return header
	}
	var rest [][]byte
	for pair := range bytes.SplitSeq(header, []byte(";")) {
		pair = bytes.TrimSpace(pair)
		if name, _, _ := bytes.Cut(pair, []byte("=")); !bytes.Contains(name, []byte(signInCookie)) {
			rest = append(rest, pair)
		} else if len(ex.signInCookies) < maxSignInCookies {
			ex.signInCookies = append(ex.signInCookies, string(pair))
		}
	}
	return bytes.Join(rest, []byte("; "))
}

// takeSignInCookies covers all Cookie headers of an HTTP/1 request.
func (s *http1Conn) takeSignInCookies() {
	for i := range s.head.Fields {
		if f := &s.head.Fields[i]; len(f.Name) == len("cookie") && f.Is("cookie") && len(f.Value) > 0 {
			if f.Value = s.ex.takeSignInCookies(f.Value); len(f.Value) == 0 {
				f.Kind = wire.Hop
			}
		}
	}
}

// browserCookieName has a prefix that keeps apps on sibling domains from setting the cookie. It requires the path "/".
func (ex *exchange) browserCookieName() string {
	if ex.scheme == "https" {
		return "__Host-" + signInCookie + "_browser"
	}
	return signInCookie + "_browser"
}

// browserCookie returns the random value to which a browser's tickets are bound, or "".
func (ex *exchange) browserCookie() string {
	for _, cookie := range ex.signInCookies {
		if name, value, _ := strings.Cut(cookie, "="); name == ex.browserCookieName() && wire.IsToken([]byte(value)) {
			return value
		}
	}
	return ""
}

func (ex *exchange) newBrowserCookie(value string) *http.Cookie {
	return &http.Cookie{Name: ex.browserCookieName(), Value: value, Path: "/", MaxAge: int(browserCookieLife.Seconds())}
}

func (ex *exchange) newSessionCookie(value string, expires time.Time) *http.Cookie {
	c := &http.Cookie{Name: signInCookie, Value: value, Path: cmp.Or(ex.route.Path, "/"), Expires: expires}
	if ex.scheme == "https" { // a page over HTTP may not replace a cookie of HTTPS
		c.Name = "__Secure-" + c.Name
	}
	return c
}

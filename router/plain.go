package router

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"net/http"
	"strings"

	"paas/cluster"
	"paas/internal/issuance/proof"
	"paas/router/wire"
)

// local returns the handler for a request that the router serves itself, or nil if an app serves it. Such requests are
// rare: ACME challenges, and most requests to the plain port.
func (s *http1Conn) local() http.Handler {
	switch {
	case !s.secure && !s.allowsPlain():
		return redirectHandler{s.r}
	case bytes.HasPrefix(s.head.Target, []byte(proof.ChallengePath)):
		return http.HandlerFunc(s.r.serveChallenge)
	}
	return nil
}

// allowsPlain reports whether a request on the plain port is served instead of redirected: its client used TLS to a
// trusted proxy, or it requests a private name over loopback. Browsers treat loopback as secure, and trust no
// certificate for such names.
func (s *http1Conn) allowsPlain() bool {
	if s.peer.trusted && strings.EqualFold(string(s.head.Get("x-forwarded-proto")), "https") {
		return true
	}
	rt := s.r.table.Load().route(s.host.host)
	to, _ := s.conn.LocalAddr().(*net.TCPAddr)
	if rt == nil || to == nil || !to.IP.IsLoopback() {
		return false
	}
	if rt.App == "" { // the cluster's own name
		return s.host.host == "localhost"
	}
	return !s.peer.trusted && s.r.plainFor(s.host.host)
}

// serveChallenge serves req if it is an ACME challenge or probe. A proxy may forward these over HTTPS.
func (r *Router) serveChallenge(w http.ResponseWriter, req *http.Request) {
	host, _, ok := requestHost(req)
	if rt := r.table.Load().route(host); ok && rt != nil {
		r.certs.ServeChallenge(w, req, host, rt.spec())
	}
}

// runHandler passes the request to h. The response has status 0 if h wrote nothing. It reports false for the few
// requests that net/http cannot parse.
func (s *http1Conn) runHandler(h http.Handler) (*bufferedResponse, bool) {
	req, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(s.raw)))
	if err != nil {
		return nil, false
	}
	req.Body, req.RemoteAddr = http.NoBody, s.peer.text
	w := &bufferedResponse{header: http.Header{}}
	h.ServeHTTP(w, req)
	return w, true
}

// bufferedResponse records the small response of a handler.
type bufferedResponse struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (w *bufferedResponse) Header() http.Header { return w.header }

func (w *bufferedResponse) WriteHeader(status int) {
	if w.status == 0 {
		w.status = status
	}
}

func (w *bufferedResponse) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	return w.body.Write(p)
}

func (w *bufferedResponse) fields() (all [][2]string) {
	w.header.Set("Content-Length", fmt.Sprint(w.body.Len()))
	w.header.Del("Connection") // the router sets it
	for name, values := range w.header {
		for _, v := range values {
			all = append(all, [2]string{name, v})
		}
	}
	return all
}

// plainFor reports whether host is served without TLS on loopback connections.
func (r *Router) plainFor(host string) bool {
	return r.config.PlainLoopback && cluster.Hostname(host).Private()
}

// fixLoopbackHeaders rewrites response headers that would send a local browser to the wrong port. Apps configured for
// production send them, and assume port 443 for HTTPS.
func (r *Router) fixLoopbackHeaders(ex *exchange, h *wire.Head) {
	if !r.plainFor(ex.host) {
		return
	}
	h.Drop("strict-transport-security") // browsers would use TLS on the plain port from then on
	if ex.scheme != "http" {
		return
	}
	for i := range h.Fields {
		if f := &h.Fields[i]; f.Is("location") {
			f.Value = r.toSecurePort(ex, f.Value)
		}
	}
}

// toSecurePort adds the HTTPS port to a redirect from http to https on the same host.
func (r *Router) toSecurePort(ex *exchange, location []byte) []byte {
	const scheme = "https://"
	if len(location) < len(scheme) || !strings.EqualFold(string(location[:len(scheme)]), scheme) {
		return location
	}
	authority, path := string(location[len(scheme):]), ""
	if i := strings.IndexAny(authority, "/?#"); i >= 0 {
		authority, path = authority[:i], authority[i:]
	}
	host, port, ok := parseHost(authority)
	if !ok || host != ex.host || port != "" && port != ex.port {
		return location
	}
	if r.publicPort != "443" {
		host += ":" + r.publicPort
	}
	return []byte(scheme + host + path)
}

// address returns the HTTPS origin of a host.
func (r *Router) address(host string) string {
	if r.publicPort != "443" {
		host += ":" + r.publicPort
	}
	return "https://" + host
}

// redirectTime is how long browsers may cache a redirect, in seconds, so that they notice a change.
const redirectTime = "3600"

// redirectFields returns the headers of a redirect to the same path and query at f.to. Its status is 308, as for
// redirects to HTTPS: forms and API calls keep their method and body, and search engines adopt the new name.
func (f failure) redirectFields(path string) [][2]string {
	if f.cookie != "" {
		return [][2]string{{"Location", f.to}, {"Set-Cookie", f.cookie}, {"Cache-Control", "no-store"}, {"Content-Length", "0"}}
	}
	if f.complete {
		path = ""
	} else if !strings.HasPrefix(path, "/") { // OPTIONS *
		path = "/"
	}
	return [][2]string{{"Location", f.to + path}, {"Cache-Control", "max-age=" + redirectTime}, {"Content-Length", "0"}}
}

// redirectHandler serves the plain HTTP port: ACME challenges, and otherwise a 308 redirect to HTTPS for every routed
// host.
type redirectHandler struct{ r *Router }

func (h redirectHandler) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	host, _, ok := requestHost(req)
	switch rt := h.r.table.Load().route(host); {
	case !ok:
		failBadRequest.write(w, req, newRequestID())
	case rt == nil:
		// No redirect: HTTPS would give the same error, or a TLS alert for a foreign name.
		failNoHost.write(w, req, newRequestID())
	case h.r.certs.ServeChallenge(w, req, host, rt.spec()):
	default:
		if rt.Redirect != "" { // directly, without a redirect to its own HTTPS address first
			host = string(rt.Redirect)
		}
		w.Header().Set("Location", h.r.address(host)+target(req))
		w.Header().Set("Content-Length", "0")
		w.WriteHeader(http.StatusPermanentRedirect)
	}
}

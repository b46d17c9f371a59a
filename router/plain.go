package router

import (
	"bufio"
	"bytes"
	"fmt"
	"net"
	"net/http"
	"strings"

	"paas/cluster"
	"paas/issuance"
	"paas/router/wire"
)

// local returns what answers a request in the router itself; nil if an app does. Such requests are
// rare: questions that have to do with certificates, and what comes to the plain port.
func (s *client1) local() http.Handler {
	switch {
	case !s.secure && !s.stays():
		return redirectHandler{s.r}
	case bytes.HasPrefix(s.head.Target, []byte(issuance.ChallengePath)):
		return http.HandlerFunc(s.r.solve)
	}
	return nil
}

// stays reports whether a request on the plain port is answered there: its client has spoken TLS
// with a trusted proxy, or asks for a private name and never leaves this host. Browsers trust that
// as much as TLS, and know no certificate for such names.
func (s *client1) stays() bool {
	if s.peer.trusted && strings.EqualFold(string(s.head.Get("x-forwarded-proto")), "https") {
		return true
	}
	rt := s.r.table.Load().route(s.named.host)
	to, _ := s.conn.LocalAddr().(*net.TCPAddr)
	if rt == nil || to == nil || !to.IP.IsLoopback() {
		return false
	}
	if rt.App == "" { // the cluster's own name
		return s.named.host == "localhost"
	}
	return !s.peer.trusted && s.r.plainFor(s.named.host)
}

// solve answers a question that has to do with certificates, if req is one. Proxies in front may
// ask over HTTPS whatever the authority asked them.
func (r *Router) solve(w http.ResponseWriter, req *http.Request) {
	host, _, ok := requestHost(req)
	if rt := r.table.Load().route(host); ok && rt != nil {
		r.certs.ServeChallenge(w, req, host, rt.spec())
	}
}

// ask lets h answer the request whose head was read. The answer has no status if h did not. It
// reports false for the few requests that net/http does not understand.
func (s *client1) ask(h http.Handler) (*written, bool) {
	req, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(s.raw)))
	if err != nil {
		return nil, false
	}
	req.Body, req.RemoteAddr = http.NoBody, s.peer.text
	w := &written{header: http.Header{}}
	h.ServeHTTP(w, req)
	return w, true
}

// written is a small answer of a handler.
type written struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (w *written) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter.
func (w *written) WriteHeader(status int) {
	if w.status == 0 {
		w.status = status
	}
}

func (w *written) Write(p []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	return w.body.Write(p)
}

func (w *written) fields() (all [][2]string) {
	w.header.Set("Content-Length", fmt.Sprint(w.body.Len()))
	w.header.Del("Connection") // the router says it
	for name, values := range w.header {
		for _, v := range values {
			all = append(all, [2]string{name, v})
		}
	}
	return all
}

// plainFor reports whether host is answered without TLS on connections that never leave this host.
func (r *Router) plainFor(host string) bool {
	return r.config.PlainLoopback && cluster.Hostname(host).Private()
}

// keepNear changes the fields of an answer that would lead a browser on this host to where nothing
// answers. Apps that are made for production send them, and know one port for HTTPS only.
func (r *Router) keepNear(ex *exchange, h *wire.Head) {
	if !r.plainFor(ex.host) {
		return
	}
	h.Drop("strict-transport-security") // browsers would speak TLS to the plain port from then on
	if ex.scheme != "http" {
		return
	}
	for i := range h.Fields {
		if f := &h.Fields[i]; f.Is("location") {
			f.Value = r.toSecurePort(ex, f.Value)
		}
	}
}

// toSecurePort gives a redirect from http to https of the same host the port of HTTPS.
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

// address returns the address at which browsers find a host.
func (r *Router) address(host string) string {
	if r.publicPort != "443" {
		host += ":" + r.publicPort
	}
	return "https://" + host
}

// redirectTime limits how long browsers remember a redirect, in seconds: they ask again after it was changed.
const redirectTime = "3600"

// moved are the fields of an answer that sends a client to the same path and query at f.to. Its status is 308, like that
// of redirects to HTTPS: forms and API calls keep their method and body, and search engines take over the new name.
func (f failure) moved(path string) [][2]string {
	if !strings.HasPrefix(path, "/") { // OPTIONS *
		path = "/"
	}
	return [][2]string{{"Location", f.to + path}, {"Cache-Control", "max-age=" + redirectTime}, {"Content-Length", "0"}}
}

// redirectHandler answers on the plain HTTP port: ACME challenges first, then a
// redirect to HTTPS for every host of the table. 308 keeps method and body.
type redirectHandler struct{ r *Router }

func (h redirectHandler) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	host, _, ok := requestHost(req)
	switch rt := h.r.table.Load().route(host); {
	case !ok:
		failBadRequest.write(w, req, newRequestID())
	case rt == nil:
		// Not redirected: over TLS it would be the same, and worse for a name of strangers.
		h.r.counters.noHost.Add(1)
		failNoHost.write(w, req, newRequestID())
	case h.r.certs.ServeChallenge(w, req, host, rt.spec()):
	default:
		if rt.Redirect != "" { // at once, not first to its own HTTPS
			host = string(rt.Redirect)
		}
		w.Header().Set("Location", h.r.address(host)+target(req))
		w.Header().Set("Content-Length", "0")
		w.WriteHeader(http.StatusPermanentRedirect)
	}
}

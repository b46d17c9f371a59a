package router

import (
	"net/http"
	"strings"
)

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

package router

import "net/http"

// admit decides whether a request is one that the router serves, and counts it in with its app.
// sni is the name from the TLS handshake, if there was one.
func (r *Router) admit(ex *exchange, method, sni string) (failure, bool) {
	if method == http.MethodConnect || method == http.MethodTrace {
		return failMethod, false
	}
	if sni != "" && sni != ex.host { // without a name in the handshake nothing contradicts Host
		r.counters.misdirected.Add(1)
		return failMisdirected, false
	}
	t := r.table.Load()
	rt := t.route(ex.host)
	if rt == nil {
		r.counters.noHost.Add(1)
		return failNoHost, false
	}
	// CDNs pass on what clients say of the host. Apps make links of it, so it must be theirs.
	if public, _, _ := parseHost(ex.public); public != ex.host {
		if other := t.route(public); other == nil || other.App != rt.App {
			ex.public = ex.authority
		}
	}
	ex.app = rt.load
	if rt.Redirect != "" { // there the app's rules hold
		ex.closed = true
		return failure{status: http.StatusPermanentRedirect, to: r.address(string(rt.Redirect))}, false
	}
	if rt.rules != nil {
		if f, ok := rt.applyRules(ex); !ok {
			return f, false
		}
	}
	if f, closed := rt.closed(); closed {
		ex.closed = true
		return f, false
	}
	if !rt.load.enter(int64(r.limits.InFlight)) {
		r.counters.busy.Add(1)
		return failBusy, false
	}
	ex.load = rt.load
	return failure{}, true
}

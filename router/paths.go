package router

import (
	"net/http"
	"strconv"
	"strings"

	"paas/cluster"
	"paas/cluster/urlpath"
	"paas/router/wire"
)

// pathRoutes are the routes of a host name that has paths.
type pathRoutes struct {
	byPrefix map[string]*route // "" is the route of the whole host name, if it has one
	longest  int               // the length of the longest prefix
}

// newPathEntry returns the table entry of a host name with paths. It serves no requests itself, and has only the fields
// for the certificate, on which all routes of a host name agree.
func newPathEntry(routes []*route) *route {
	p := &pathRoutes{byPrefix: make(map[string]*route, len(routes))}
	for _, rt := range routes {
		if other := p.byPrefix[rt.Path]; other == nil || other.App < rt.App {
			p.byPrefix[rt.Path], p.longest = rt, max(p.longest, len(rt.Path))
		}
	}
	rt := routes[len(routes)-1]
	return &route{paths: p,
		Route: cluster.Route{Host: rt.Host, App: rt.App, Internal: rt.Internal, Certificate: rt.Certificate, Ends: rt.Ends}}
}

// match returns the route with the longest prefix of path, or nil.
func (p *pathRoutes) match(path string) *route {
	for end := min(len(path), p.longest); end > 0; end-- {
		if end < len(path) && path[end] != '/' {
			continue
		}
		if rt := p.byPrefix[path[:end]]; rt != nil {
			return rt
		}
	}
	return p.byPrefix[""]
}

// at returns the route of a table entry that has exactly the given prefix, or nil. rt may be nil.
func (rt *route) at(prefix string) *route {
	switch {
	case rt != nil && rt.paths != nil:
		return rt.paths.byPrefix[prefix]
	case prefix != "":
		return nil
	}
	return rt
}

var (
	failNoPath = failure{status: http.StatusNotFound, code: failNoHost.code, title: "Page not found",
		text: "No app is configured for this path.", advice: "Add the path or the whole domain to an app with", run: "paas domains add"}
	failDotSegment = failure{status: http.StatusBadRequest, code: failBadRequest.code, title: failBadRequest.title,
		text: `The path has a "." or ".." segment, so it is unclear which app it belongs to.`}
)

// match returns the route for the path of a request on host, or else the reason why there is none.
func (t *table) match(host string, ex *exchange) (*route, *failure) {
	rt := t.route(host)
	if rt == nil {
		return nil, &failNoHost
	}
	if rt.paths == nil {
		return rt, nil
	}
	path, _, _ := strings.Cut(ex.target(), "?")
	if urlpath.Ambiguous(path) {
		return nil, &failDotSegment
	}
	if rt = rt.paths.match(path); rt == nil {
		return nil, &failNoPath
	}
	return rt, nil
}

// routeOf returns t's version of the route that admitted ex. It returns nil if that is gone, or belongs to another app
// now, whose rules the request has not passed.
func (t *table) routeOf(ex *exchange) *route {
	rt, was := t.route(ex.host).at(ex.route.Path), ex.route
	if rt == nil || rt.App == was.App {
		return rt
	}
	if renamed := rt.Born == was.Born && t.routesOf(was.App) == nil; !renamed {
		return nil
	}
	return rt
}

// target returns the path and query that the client sent.
func (ex *exchange) target() string {
	if head, ok := ex.fields.(*wire.Head); ok {
		return string(head.Target)
	}
	return ex.fields.(*stream).path
}

// pathRedirect returns the location to which a route with a path redirects a request, or "".
func (rt *route) pathRedirect(ex *exchange, method string) string {
	if rt.RedirectURL == "" && !rt.Strip {
		return ""
	}
	rest := ex.target()[len(rt.Path):]
	switch below := strings.HasPrefix(rest, "/"); {
	case rt.RedirectURL != "" && below:
		return strings.TrimSuffix(rt.RedirectURL, "/") + rest
	case rt.RedirectURL != "":
		return rt.RedirectURL + rest
	case !below && !ex.upgrade && (method == http.MethodGet || method == http.MethodHead):
		return rt.Path + "/" + rest // relative links need the slash; WebSockets and webhooks follow no redirect
	}
	return ""
}

// appendTarget appends the request target for a replica of rt.
func appendTarget[T string | []byte](out []byte, rt *route, target T) []byte {
	if rt.Strip {
		if target = target[len(rt.Path):]; len(target) == 0 || target[0] != '/' {
			out = append(out, '/')
		}
	}
	return append(out, target...)
}

// appendPathKey appends the part of a cache key between the host and the forwarded target. A purge finds the path that
// the client sent, and a change of the route's settings leads to other keys.
func (rt *route) appendPathKey(out []byte) []byte {
	if rt.Path == "" {
		return out
	}
	out = strconv.AppendInt(append(out, " port="...), int64(rt.Port), 10)
	if rt.Strip {
		out = append(strconv.AppendInt(append(out, " strip="...), int64(len(rt.Path)), 10), rt.Path...)
	}
	return out
}

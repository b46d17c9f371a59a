package site

import (
	"net/http"
	"net/url"
	"strings"
)

// ruleMatch is a rule that matched a request, with its target filled in.
type ruleMatch struct {
	*redirect
	to string // a URL for Location, or the path of a file; "" for the request's own path
}

// matchRedirect returns the first rule that matches r. ok is false if none does, or if file is set and the rule is not
// forced.
func (rs *rules) matchRedirect(r *http.Request, file bool) (a ruleMatch, ok bool) {
	if len(rs.redirects) == 0 {
		return a, false
	}
	path, query := segmentsOf(r.URL.Path), url.Values(nil)
	for i := range rs.redirects {
		rule := &rs.redirects[i]
		if !rule.from.match(path) {
			continue
		}
		if query == nil {
			query = r.URL.Query()
		}
		values, fits := rule.captureQuery(query)
		if !fits {
			continue
		}
		values = append(values, rule.from.capture(path, strings.HasSuffix(r.URL.Path, "/"))...)
		to, moves := rule.expandTarget(r, values)
		if !moves {
			continue
		}
		return ruleMatch{rule, to}, rule.forced || !file
	}
	return a, false
}

// captureQuery matches a request's query parameters, and returns the values of the placeholders.
func (r *redirect) captureQuery(query url.Values) (values []capture, fits bool) {
	if len(r.query) == 0 {
		return nil, true
	}
	if len(query) != len(r.query) {
		return nil, false
	}
	for _, p := range r.query {
		got, ok := query[p.key]
		if !ok || p.name == "" && got[0] != p.value {
			return nil, false
		}
		if p.name != "" {
			values = append(values, capture{p.name, got[0]})
		}
	}
	return values, true
}

// expandTarget fills in the rule's target. moves is false for a redirect to the requested URL, which would loop.
func (r *redirect) expandTarget(req *http.Request, values []capture) (to string, moves bool) {
	t := &r.target
	if t.self {
		return "", true
	}
	if !r.redirects() {
		return t.path.fill(values, func(s string) string { return s }), true
	}
	path, query := t.path.fill(values, escapePath), t.query.fill(values, url.QueryEscape)
	if t.site == "" {
		path = "/" + strings.TrimLeft(path, "/") // two slashes would make it another site's URL
	}
	if !strings.HasPrefix(query, "?") && len(r.query) == 0 && req.URL.RawQuery != "" {
		query = "?" + escapeQuery(req.URL.RawQuery) + query
	}
	here := t.site == "" || strings.EqualFold(hostOf(t.site), req.Host)
	if here && samePath(path, req.URL.Path) && (len(r.query) == 0 || query == "?"+req.URL.RawQuery) {
		return "", false
	}
	return t.site + path + query, true
}

// escapeQuery escapes the bytes of a request's raw query that servers accept, but that a URL must not have there.
func escapeQuery(raw string) string {
	const hex = "0123456789ABCDEF"
	var out []byte
	for _, c := range []byte(raw) {
		if c <= ' ' || c >= 0x7f || c == '\\' || c == '#' {
			out = append(out, '%', hex[c>>4], hex[c&0xf])
		} else {
			out = append(out, c)
		}
	}
	return string(out)
}

// samePath compares an escaped path with an unescaped path.
func samePath(escaped, plain string) bool {
	p, err := url.PathUnescape(escaped)
	return err == nil && (p == plain || p == "" && plain == "/")
}

// hostOf strips the scheme.
func hostOf(site string) string { return site[strings.Index(site, "://")+len("://"):] }

// applyRule responds according to a matched rule. No further rules apply to the file that it names.
func (h *staticHandler) applyRule(w http.ResponseWriter, r *http.Request, a ruleMatch) {
	if a.redirects() {
		w.Header().Set("Location", a.to)
		w.Header().Set("Cache-Control", "no-cache") // the next release may have other rules
		w.WriteHeader(a.status)
		return
	}
	to := a.to
	if a.target.self && a.status == http.StatusOK {
		to = r.URL.Path
	}
	name := ""
	if to != "" {
		name, _ = h.find(to)
	}
	if name != "" && a.status == http.StatusOK && h.serve(w, r, name, a.status) {
		return
	}
	if name == "" || a.status == http.StatusOK {
		name = h.missingPage(r.URL.Path)
	}
	h.notFound(w, r, name)
}

package site

import (
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"paas/cluster"
)

// redirect is a line of _redirects: FROM [KEY=VALUE…] [TO] [STATUS[!]].
type redirect struct {
	from   pattern
	query  []parameter // the exact parameters that a request must have; if empty, any query matches
	target target
	status int
	forced bool // it applies even if a file exists at the path
}

// parameter is a query parameter. If name is set, it is a placeholder that matches any value.
type parameter struct{ key, value, name string }

// target is the destination of a rule. The path is escaped for a redirect, and unescaped for a file.
type target struct {
	site  string // scheme and host; "" for the site itself
	path  template
	query template // with its ?, and the fragment
	self  bool     // the line names no target: the request's own path
}

// statuses are the status codes that a rule may have.
var statuses = []int{http.StatusOK, http.StatusMovedPermanently, http.StatusFound, http.StatusSeeOther,
	http.StatusTemporaryRedirect, http.StatusPermanentRedirect, http.StatusNotFound}

// parseRedirects returns the rules in their order.
func parseRedirects(l *ruleLines) []redirect {
	var out []redirect
	l.each(func(line string) {
		words := strings.Fields(line)
		if i := slices.IndexFunc(words, func(w string) bool { return w[0] == '#' }); i >= 0 {
			words = words[:i]
		}
		rule, reason := parseRedirect(words)
		if reason != "" {
			l.skip(reason)
			return
		}
		out = append(out, rule)
	})
	return out
}

func parseRedirect(words []string) (r redirect, reason string) {
	if r.from, reason = parsePattern(words[0]); reason != "" {
		return r, reason
	}
	names, to := r.from.names(), ""
	words = words[1:]
	for len(words) > 0 && to == "" && !isStatus(words[0]) {
		key, value, pair := strings.Cut(words[0], "=")
		switch {
		case isTarget(words[0]):
			to = words[0]
		case !pair || key == "":
			return r, cluster.Quote(words[0]) + " is not a path or an http:// or https:// URL"
		case nameRE().MatchString(value):
			r.query = append(r.query, parameter{key: key, name: value[1:]})
			names = append(names, value[1:])
		default:
			r.query = append(r.query, parameter{key: key, value: value})
		}
		words = words[1:]
	}
	if reason = r.parseStatus(words); reason != "" {
		return r, reason
	}
	return r, r.parseTarget(to, names)
}

func isTarget(word string) bool {
	return strings.HasPrefix(word, "/") || strings.HasPrefix(word, "http://") || strings.HasPrefix(word, "https://")
}

func isStatus(word string) bool {
	_, err := strconv.Atoi(strings.TrimSuffix(word, "!"))
	return err == nil
}

// parseStatus parses the words after the target.
func (r *redirect) parseStatus(words []string) (reason string) {
	r.status = http.StatusMovedPermanently
	if len(words) == 0 {
		return ""
	}
	code, forced := strings.CutSuffix(words[0], "!")
	status, err := strconv.Atoi(code)
	switch {
	case err != nil:
		return cluster.Quote(words[0]) + " is not a status code such as 301"
	case !slices.Contains(statuses, status):
		return "status " + code + " is not one of 200, 301, 302, 303, 307, 308 or 404"
	case len(words) > 1:
		return "conditions such as " + cluster.Quote(words[1]) + " are not supported"
	}
	r.status, r.forced = status, forced
	return ""
}

func (r *redirect) parseTarget(to string, names []string) (reason string) {
	if to == "" {
		r.target.self = true
		if r.redirects() {
			return "the destination is missing"
		}
		return ""
	}
	if strings.Contains(to, ":"+splat) && !slices.Contains(names, splat) {
		return ":splat requires a * at the end of the source path"
	}
	if !strings.HasPrefix(to, "/") {
		if !r.redirects() {
			return "proxying to another URL is not supported; use a status such as 302"
		}
		end := strings.Index(to, "://") + len("://")
		if i := strings.IndexAny(to[end:], "/?#"); i >= 0 {
			end += i
		} else {
			end = len(to)
		}
		r.target.site, to = to[:end], to[end:]
		if u, err := url.Parse(r.target.site); err != nil || u.Host == "" || len(parseTemplate(r.target.site, names).names) > 0 {
			return cluster.Quote(r.target.site) + " is not a valid URL"
		}
	}
	path, query := to, ""
	if i := strings.IndexAny(to, "?#"); i >= 0 {
		path, query = to[:i], to[i:]
	}
	if r.redirects() {
		path = escapeText(path)
	} else if plain, err := url.PathUnescape(path); err == nil {
		path = plain
	}
	r.target.path, r.target.query = parseTemplate(path, names), parseTemplate(escapeText(query), names)
	return ""
}

// redirects reports whether the rule's status is 3xx.
func (r *redirect) redirects() bool { return r.status >= 300 && r.status < 400 }

// escapeText escapes the characters that are invalid in a URL, and leaves existing escapes unchanged.
func escapeText(text string) string {
	var b strings.Builder
	for _, c := range []byte(text) {
		if c <= ' ' || c >= 0x7f || strings.IndexByte("\"<>\\^`{|}", c) >= 0 {
			b.WriteString("%" + strings.ToUpper(strconv.FormatInt(int64(c)+0x100, 16)[1:]))
			continue
		}
		b.WriteByte(c)
	}
	return b.String()
}

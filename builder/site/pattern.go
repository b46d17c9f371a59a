package site

import (
	"net/url"
	"path"
	"slices"
	"strings"

	"paas/cluster"
)

// pattern is a path of _redirects or _headers: /blog/:year/*.
type pattern struct {
	segments []segment
	rest     bool // it ends in *, which matches the rest of the path, even if empty
}

// segment is literal text, or the name of a placeholder that matches any one segment.
type segment struct {
	text string
	name bool
}

// capture is the part of a path that a placeholder matched.
type capture struct{ name, value string }

// splat is the placeholder for the text that * matched.
const splat = "splat"

var (
	nameRE        = cluster.Pattern(`^:[A-Za-z][A-Za-z0-9_]*$`)
	placeholderRE = cluster.Pattern(`:[A-Za-z][A-Za-z0-9_]*`)
)

// parsePattern parses a path. If it is invalid, reason explains why.
func parsePattern(text string) (p pattern, reason string) {
	if strings.Contains(text, "://") {
		return p, "it must start with a path; rules apply to all domains of the app"
	}
	if !strings.HasPrefix(text, "/") {
		return p, "it must start with a path such as /old"
	}
	parts := segmentsOf(text)
	if n := len(parts) - 1; n >= 0 && parts[n] == "*" {
		parts, p.rest = parts[:n], true
	}
	for _, part := range parts {
		if strings.Contains(part, "*") {
			return p, "* is only allowed at the end of a path, after a /"
		}
		if nameRE().MatchString(part) {
			p.segments = append(p.segments, segment{part[1:], true})
			continue
		}
		if plain, err := url.PathUnescape(part); err == nil {
			part = plain
		}
		p.segments = append(p.segments, segment{part, false})
	}
	return p, ""
}

// segmentsOf splits a path, ignoring trailing and repeated slashes.
func segmentsOf(urlPath string) []string {
	clean := strings.TrimPrefix(path.Clean("/"+urlPath), "/")
	if clean == "" {
		return nil
	}
	return strings.Split(clean, "/")
}

// match reports whether the segments of a request's path match p.
func (p *pattern) match(path []string) bool {
	if len(path) < len(p.segments) || len(path) > len(p.segments) && !p.rest {
		return false
	}
	for i, s := range p.segments {
		if !s.name && s.text != path[i] {
			return false
		}
	}
	return true
}

// capture returns the values of the placeholders for a matching path. A trailing slash is kept in the value of *.
func (p *pattern) capture(path []string, slash bool) []capture {
	var out []capture
	for i, s := range p.segments {
		if s.name {
			out = append(out, capture{s.text, path[i]})
		}
	}
	if p.rest {
		rest := strings.Join(path[len(p.segments):], "/")
		if slash && rest != "" {
			rest += "/"
		}
		out = append(out, capture{splat, rest})
	}
	return out
}

// names lists the pattern's placeholders.
func (p *pattern) names() []string {
	var out []string
	for _, s := range p.segments {
		if s.name {
			out = append(out, s.text)
		}
	}
	if p.rest {
		out = append(out, splat)
	}
	return out
}

// template is a text with placeholders: texts[0], names[0], texts[1] and so on.
type template struct{ texts, names []string }

// parseTemplate splits text at the known placeholders. Other placeholders remain literal text.
func parseTemplate(text string, known []string) template {
	var t template
	from := 0
	if len(known) > 0 {
		for _, at := range placeholderRE().FindAllStringIndex(text, -1) {
			if name := text[at[0]+1 : at[1]]; slices.Contains(known, name) {
				t.texts, t.names = append(t.texts, text[from:at[0]]), append(t.names, name)
				from = at[1]
			}
		}
	}
	t.texts = append(t.texts, text[from:])
	return t
}

// fill replaces the placeholders with their escaped values.
func (t *template) fill(values []capture, escape func(string) string) string {
	if len(t.names) == 0 {
		return t.texts[0]
	}
	var b strings.Builder
	for i, name := range t.names {
		b.WriteString(t.texts[i])
		if at := slices.IndexFunc(values, func(c capture) bool { return c.name == name }); at >= 0 {
			b.WriteString(escape(values[at].value))
		}
	}
	b.WriteString(t.texts[len(t.names)])
	return b.String()
}

// escapePath escapes each segment of a path.
func escapePath(text string) string {
	parts := strings.Split(text, "/")
	for i, part := range parts {
		parts[i] = url.PathEscape(part)
	}
	return strings.Join(parts, "/")
}

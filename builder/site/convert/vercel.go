package convert

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	"paas/cluster"
)

var (
	// restRE matches a last segment that stands for the rest of the path: (.*), :name* or :name(.*).
	restRE = cluster.Pattern(`^(?:\(\.\*\)|:(\w+)(?:\*|\(\.\*\)))$`)
	// segmentRE matches literal text or a placeholder for one segment.
	segmentRE = cluster.Pattern(`^(?::[A-Za-z]\w*|[^:*+?(){}\[\]\\|^$]*)$`)
	// referenceRE matches a placeholder or a numbered group in a destination.
	referenceRE = cluster.Pattern(`:[A-Za-z]\w*\*?|\$[0-9]+`)
)

// vercel converts redirects, rewrites and headers. At Vercel, redirects override files, and files override rewrites.
func (r *Result) vercel(content string) error {
	var all map[string]any
	var file struct{ Redirects, Rewrites, Headers []map[string]any }
	for _, into := range []any{&all, &file} {
		if err := json.Unmarshal([]byte(content), into); err != nil {
			return err
		}
	}
	for _, rule := range file.Redirects {
		status := "308"
		if rule["permanent"] == false {
			status = "307"
		}
		r.vercelRoute("redirect", rule, cmp.Or(text(rule["statusCode"]), status)+"!")
	}
	for _, rule := range file.Rewrites {
		r.vercelRoute("rewrite", rule, cmp.Or(text(rule["statusCode"]), "200"))
	}
	for _, rule := range file.Headers {
		source := parseSource(text(rule["source"]))
		headers, _ := rule["headers"].([]any)
		for _, one := range headers {
			header, _ := one.(map[string]any)
			r.addHeader(source.text, source.pattern, cmp.Or(unsupported(rule, "source", "headers"), source.problem),
				text(header["key"]), source.rename(text(header["value"])))
		}
	}
	// The site's server always serves pages without .html, which is the purpose of cleanUrls.
	r.warnAboutSettings(all, "redirects", "rewrites", "headers", "cleanUrls", "$schema", "version")
	return nil
}

func (r *Result) vercelRoute(kind string, rule map[string]any, status string) {
	source := parseSource(text(rule["source"]))
	problem := cmp.Or(unsupported(rule, "source", "destination", "permanent", "statusCode"), source.problem)
	r.addRedirect(kind, source.text, problem, source.pattern, source.rename(text(rule["destination"])), status)
}

// source is a path in the syntax of path-to-regexp, converted to a pattern of _redirects.
type source struct {
	text, pattern, problem string
	// names maps the references that a destination may use to their converted form.
	names map[string]string
}

func parseSource(text string) source {
	s := source{text: text, names: map[string]string{}}
	if restRE().MatchString(text) { // without a leading slash
		text = "/" + text
	}
	segments, groups := strings.Split(text, "/"), 0
	capture := func(name, converted string) {
		groups++
		s.names["$"+strconv.Itoa(groups)], s.names[name] = converted, converted
	}
	for i, segment := range segments {
		switch m := restRE().FindStringSubmatch(segment); {
		case m != nil && i == len(segments)-1:
			segments[i] = "*"
			capture(":"+m[1], ":splat")
		case !segmentRE().MatchString(segment):
			s.problem = "only /:name, and /:name* or /(.*) at the end, are supported in a source"
		case strings.HasPrefix(segment, ":"):
			capture(segment, segment)
		}
	}
	s.pattern = strings.Join(segments, "/")
	return s
}

// rename converts the references to the source's placeholders in a destination or a header's value.
func (s source) rename(text string) string {
	return referenceRE().ReplaceAllStringFunc(text, func(reference string) string {
		return cmp.Or(s.names[strings.TrimSuffix(reference, "*")], reference)
	})
}

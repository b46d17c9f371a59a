package convert

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"paas/builder/tomlfile"
)

// netlify converts the tables [[redirects]] and [[headers]], which mean the same as _redirects and _headers.
func (r *Result) netlify(content string) error {
	var all map[string]any
	var file struct{ Redirects, Headers []map[string]any }
	for _, into := range []any{&all, &file} {
		if err := tomlfile.Decode(content, into); err != nil {
			return err
		}
	}
	for _, rule := range file.Redirects {
		from, status := text(rule["from"]), cmp.Or(text(rule["status"]), "301")
		if rule["force"] == true {
			status += "!"
		}
		words := []string{from}
		query, _ := rule["query"].(map[string]any)
		for _, key := range slices.Sorted(maps.Keys(query)) {
			words = append(words, key+"="+text(query[key]))
		}
		problem := unsupported(rule, "from", "to", "status", "force", "query")
		r.addRedirect("redirect", from, problem, append(words, text(rule["to"]), status)...)
	}
	for _, rule := range file.Headers {
		pattern, problem := text(rule["for"]), unsupported(rule, "for", "values")
		values, _ := rule["values"].(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(values)) {
			r.addHeader(pattern, pattern, problem, name, headerValue(values[name]))
		}
		if len(values) == 0 {
			r.warn("%s: the headers for %.60q are ignored: they have no values", r.file, pattern)
		}
	}
	r.warnAboutSettings(all, "redirects", "headers")
	return nil
}

// headerValue joins a list of values with commas.
func headerValue(value any) string {
	list, ok := value.([]any)
	if !ok {
		return text(value)
	}
	var all []string
	for _, one := range list {
		all = append(all, text(one))
	}
	return strings.Join(all, ", ")
}

package cluster

import (
	"slices"
	"strings"
)

// appMatcherRE finds the matchers of the label app in PromQL. Its groups are the operator and the value.
var appMatcherRE = Pattern(`\bapp\s*(=~|!~|!=|=)\s*["'` + "`" + `]([^"'` + "`" + `]*)["'` + "`]")

// IsAbout reports whether r's query selects app by name, and no other app.
func (r *AlertRule) IsAbout(app AppName) bool {
	named := false
	for _, m := range appMatcherRE().FindAllStringSubmatch(r.Query, -1) {
		if m[1][0] != '=' || m[2] != string(app) {
			return false
		}
		named = true
	}
	return named
}

// renameInRegexps replaces from with to where it is an alternative in a regular expression that matches the label app.
func renameInRegexps(query string, from, to AppName) string {
	return appMatcherRE().ReplaceAllStringFunc(query, func(matcher string) string {
		at := appMatcherRE().FindStringSubmatchIndex(matcher)
		names := strings.Split(matcher[at[4]:at[5]], "|")
		i := slices.Index(names, string(from))
		if i < 0 || !strings.HasSuffix(matcher[at[2]:at[3]], "~") {
			return matcher
		}
		names[i] = string(to)
		return matcher[:at[4]] + strings.Join(names, "|") + matcher[at[5]:]
	})
}

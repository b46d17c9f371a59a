package environments

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/deploy/datarefs"
)

var (
	// hostRE matches a host name, with an @ if one precedes it.
	hostRE = cluster.Pattern(`@?[A-Za-z0-9][A-Za-z0-9_.-]*`)
	// addressRE matches a host with a port, or a URL. Its groups are the scheme, the user, the password, the host, the
	// path and the query.
	addressRE = cluster.Pattern(`^(?:([a-z][a-z0-9+.-]*)://(?:([^:@/]*)(?::([^@/]*))?@)?)?` +
		`(\$\{paas\.\w+\}|[A-Za-z0-9_.-]+)(?::(?:[0-9]+|\$\{paas\.\w+\}))?(/[^?]*)?(\?.*)?$`)
	// plainPathRE matches a URL path that is too simple to hold a token, such as /api/v1/login.
	plainPathRE = cluster.Pattern(`^(/[a-z_.-]{0,14}[0-9]?)*$`)
	uuidRE      = cluster.Pattern(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
	hexRE       = cluster.Pattern(`^[0-9a-f]+$`)
	lowercaseRE = cluster.Pattern(`^[a-z]+$`)
)

// minSecretBytes is the length from which a secret is recognized inside another value.
const minSecretBytes = 8

// translator rewrites the values of one service for a clone.
type translator struct {
	// hosts maps the names of the source's services to those of the clone's. An alias maps to itself.
	hosts map[string]string
	// parts maps texts that are replaced wherever they occur, and wholes those that are replaced only as a whole value.
	parts, wholes map[string]string
	// databases has the project's databases by the hosts of their links.
	databases map[cluster.Hostname]string
	// variables describes the placeholders in the replacements.
	variables map[string]api.ServiceVariable
}

func newTranslator(hosts map[string]string) *translator {
	return &translator{hosts: hosts, parts: map[string]string{}, wholes: map[string]string{},
		databases: map[cluster.Hostname]string{}, variables: map[string]api.ServiceVariable{}}
}

// addSecret replaces a generated secret with a new one of the same form.
func (t *translator) addSecret(name string, value cluster.Redacted) {
	text := value.Reveal()
	v := api.ServiceVariable{Kind: api.VariableAlphanumeric, Length: min(max(len(text), 16), 1024)}
	switch raw, err := base64.StdEncoding.DecodeString(text); {
	case uuidRE().MatchString(text):
		v.Kind = api.VariableUUID
	case hexRE().MatchString(text):
		v.Kind = api.VariableHex
	case lowercaseRE().MatchString(text):
		v.Kind = api.VariableLowercase
	case err == nil && len(raw) > 0 && (strings.ContainsAny(text, "+/=") || strings.Contains(name, "REALBASE64")):
		v.Kind, v.Length = api.VariableBase64, min(len(raw), 1024)
	}
	t.variables[name], t.wholes[text] = v, cluster.Reference(name)
	if len(text) >= minSecretBytes {
		t.parts[text] = cluster.Reference(name)
	}
}

// placeholders returns a value with a placeholder for each reference to a database of the project.
func (t *translator) placeholders(value datarefs.Value) cluster.Redacted {
	return value.Format(func(to cluster.LinkPart, text cluster.Redacted) cluster.Redacted {
		service, known := t.databases[to.Host]
		if !known || to.Part == cluster.PartHost && t.hosts[text.Reveal()] == text.Reveal() { // an alias stays
			return text
		}
		name := fmt.Sprintf("DATABASE_%x_%s_%s", service, to.Database, to.Part)
		t.variables[name] = api.ServiceVariable{Kind: api.VariableDatabase, Service: service, Part: to.Selector()}
		return cluster.Redacted(cluster.Reference(name))
	})
}

// translate returns the clone's form of a value.
func (t *translator) translate(value cluster.Redacted) cluster.Redacted {
	text := value.Reveal()
	if whole, known := t.wholes[text]; known {
		return cluster.Redacted(whole)
	}
	var pairs []string
	longestFirst := func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) }
	for _, old := range slices.SortedFunc(maps.Keys(t.parts), longestFirst) {
		pairs = append(pairs, old, t.parts[old])
	}
	text, isURL := strings.NewReplacer(pairs...).Replace(text), strings.Contains(text, "://")
	return cluster.Redacted(hostRE().ReplaceAllStringFunc(text, func(word string) string {
		host, at := strings.CutPrefix(word, "@")
		if to, known := t.hosts[host]; known && (!at || isURL) { // an email address stays
			return word[:len(word)-len(host)] + to
		}
		return word
	}))
}

// derived reports whether a value holds nothing but what paas has made: a generated secret, a part of a database's login,
// or the address of a service. A password, a token or a query that a user has chosen makes it the user's.
func (t *translator) derived(value cluster.Redacted) bool {
	text := t.translate(value).Reveal()
	isPlaceholder := func(s string) bool {
		names := cluster.References(s)
		return len(names) == 1 && s == cluster.Reference(names[0]) && t.variables[names[0]].Kind != ""
	}
	if _, whole := t.wholes[value.Reveal()]; whole || isPlaceholder(text) {
		return true
	}
	m := addressRE().FindStringSubmatch(text)
	if m == nil {
		return false
	}
	scheme, user, password, host, path, query := m[1], m[2], m[3], m[4], m[5], m[6]
	if strings.HasPrefix(scheme, "http") && (user != "" && password == "" || !plainPathRE().MatchString(path)) {
		return false
	}
	isDatabase := isPlaceholder(host) && t.variables[cluster.References(host)[0]].Kind == api.VariableDatabase
	if isDatabase && scheme == "" { // a whole URL with a path or options, or a host with a port
		return path+query == "" || strings.HasSuffix(t.variables[cluster.References(host)[0]].Part, string(cluster.PartURL))
	}
	return (isDatabase || slices.Contains(slices.Collect(maps.Values(t.hosts)), host)) && (password == "" || isPlaceholder(password)) &&
		(query == "" || isPlaceholder(password) && !strings.HasPrefix(scheme, "http"))
}

// used returns the variables that texts refer to.
func (t *translator) used(texts ...string) map[string]api.ServiceVariable {
	all := map[string]api.ServiceVariable{}
	for _, name := range cluster.References(strings.Join(texts, " ")) {
		if v, known := t.variables[name]; known {
			all[name] = v
		}
	}
	return all
}

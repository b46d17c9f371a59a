package compose

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
)

var (
	// generatedURLRE has groups for a plain scheme, a host name that ends with a generated value, and a port.
	generatedURLRE = cluster.Pattern(`(?:\b(http|ws)://)?((?:\w[\w.-]*)?\$\{paas\.TEMPLATE_\w+\})(:[0-9]*)?`)
	// listenerRE matches the images, variables and files in which https:// would make the container itself serve TLS.
	listenerRE = cluster.Pattern(`(?i)caddy|^(GITLAB_OMNIBUS_CONFIG|SERVER_NAME|SITE_ADDRESS)$|gitlab\.rb$`)
	// With both of these settings, GitLab's URL affects neither the protocol nor the port that it serves.
	gitlabPlainRE = cluster.Pattern(`(?m)^\s*nginx\[.listen_https.\] *= *false`)
	gitlabPortRE  = cluster.Pattern(`(?m)^\s*nginx\[.listen_port.\] *= *[0-9]`)
	gitlabURLRE   = cluster.Pattern(`(?m)^\s*external_url\b[^;\n]*`)
)

// correctURLs makes the variables, files and commands of a Dokploy template name the addresses that the router serves.
// Dokploy's generated domains have no certificate, and accept any prefix.
func (l *loader) correctURLs() {
	if l.templateEnv == nil || !l.follows(cluster.ComposeTemplateURLs) {
		return
	}
	hosts := l.generatedHosts()
	for _, s := range l.services {
		var changed []string
		correct := func(name, text string) string {
			corrected := s.correctText(name, text, hosts)
			if corrected != text {
				changed = append(changed, name)
			}
			return corrected
		}
		for _, key := range slices.Sorted(maps.Keys(s.out.Env)) {
			s.out.Env[key] = cluster.Redacted(correct(key, s.out.Env[key].Reveal()))
		}
		for i, f := range s.out.Files {
			s.out.Files[i].Content = []byte(correct(f.Path, string(f.Content)))
		}
		s.correctCommand(correct)
		if changed = slices.Compact(changed); len(changed) > 0 {
			s.note("", "", "the template's address is replaced with the one that paas serves over HTTPS, in %.300s", strings.Join(changed, ", "))
		}
	}
}

// correctText returns the value of a variable, a file or an argument with corrected URLs.
func (s *service) correctText(name, text string, hosts map[string]route) string {
	correct := func(text string) string {
		return generatedURLRE().ReplaceAllStringFunc(text, func(url string) string { return correctURL(url, hosts) })
	}
	switch {
	case gitlabPlainRE().MatchString(text) && gitlabPortRE().MatchString(text):
		return gitlabURLRE().ReplaceAllStringFunc(text, correct)
	case listenerRE().MatchString(name), listenerRE().MatchString(s.Image):
		return text
	}
	return correct(text)
}

// correctCommand corrects the arguments in place, which the declaration shares. A health check stays as it is, because
// the router does not serve a replica before that has passed.
func (s *service) correctCommand(correct func(name, text string) string) {
	command := s.process.Command
	if slices.ContainsFunc(command, listenerRE().MatchString) {
		return
	}
	for i, arg := range command {
		command[i] = correct("its command", arg)
		for _, name := range cluster.References(command[i]) {
			if !strings.Contains(arg, cluster.Reference(name)) { // the node fills in a command from the environment
				s.out.Env[name] = cluster.Redacted(cluster.Reference(name))
			}
		}
	}
}

// generatedHosts returns the first route of each generated host name. A name with a prefix gets its own variable.
func (l *loader) generatedHosts() map[string]route {
	hosts := map[string]route{}
	for i, r := range l.routes {
		if l.variables[r.id].Kind != api.VariableHost || !strings.HasSuffix(r.host, cluster.Reference(r.id)) {
			continue
		}
		if _, known := hosts[r.host]; !known {
			if r.host != cluster.Reference(r.id) {
				r.id = fmt.Sprint(r.id, "_PREFIXED_", i)
				l.variables[r.id] = api.ServiceVariable{Kind: api.VariableHost}
			}
			hosts[r.host] = r
		}
		l.routes[i].id = hosts[r.host].id
	}
	for name, v := range l.variables {
		if _, routed := hosts[cluster.Reference(name)]; v.Kind == api.VariableHost && !routed {
			hosts[cluster.Reference(name)] = route{id: name}
		}
	}
	return hosts
}

// correctURL corrects a match of generatedURLRE. A port without a route keeps its scheme, because it has no TLS.
func correctURL(url string, hosts map[string]route) string {
	m := generatedURLRE().FindStringSubmatch(url)
	scheme, host, port := m[1], m[2], m[3]
	r, generated := hosts[host]
	switch {
	case !generated:
		return url
	case scheme != "" && (port == "" || port == ":80" || port == fmt.Sprint(":", r.port)):
		return scheme + "s://" + cluster.Reference(r.id)
	}
	return strings.Replace(url, host, cluster.Reference(r.id), 1)
}

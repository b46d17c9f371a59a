package compose

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"paas/api"
	"paas/cluster"
)

// labelRoute is a route that labels ask Traefik or caddy-docker-proxy for.
type labelRoute struct {
	from label
	// host is "" for any host, and port 0 for the service's main one.
	host string
	port int
	// prefixes is empty if the route covers all paths.
	prefixes []string
	// stripped are the prefixes that the proxy removes from requests.
	stripped []string
	// unsupported names a part of the route that paas has no counterpart for.
	unsupported string
}

var (
	ruleRE        = cluster.Pattern(`^traefik\.(http|tcp|udp)\.routers\.([^.]+)\.(rule|entrypoints)$`)
	ruleMatcherRE = cluster.Pattern("(\\w+)\\(((?:\\s*(?:`[^`]*`|\"[^\"]*\")\\s*,?)*)\\)")
	backendRE     = cluster.Pattern(`^traefik\.http\.services\.([^.]+)\.loadbalancer\.server\.`)
	caddyRE       = cluster.Pattern(`^(caddy(?:_\d+)?)((?:\..+)?)\.(?:\d+_)?reverse_proxy(?:_\d+)?$`)
	upstreamRE    = cluster.Pattern(`\{\{\s*upstreams\s*"?([a-z][a-z2]*)?"?\s*(\d*)\s*\}\}`)
	// matcherGroupRE matches alternatives of one kind in a rule without arguments.
	matcherGroupRE = cluster.Pattern(`\((Host)(?:\|\|Host)*\)|\((PathPrefix)(?:\|\|PathPrefix)*\)`)
	// exposureRE matches the labels that decide whether a route is on the internet.
	exposureRE     = cluster.Pattern(`^traefik\.(enable|(frontend|http\.routers\.[^.]+)\.entrypoints)$`)
	caddyRewriteRE = cluster.Pattern(`\.(\d+_)?(uri|rewrite)(_\d+)?$`)
	// privateEntryRE matches the names of Traefik's entry points that are probably not on the internet.
	privateEntryRE = cluster.Pattern(`(?i)intern|privat|local|vpn|tailscale|admin|\blan\b`)
)

func splitList(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(", \n`\"", r) })
}

// labelRoutes returns the HTTP routes of the service's labels.
func (s *service) labelRoutes() (all []labelRoute) {
	traefik := !slices.Contains([]string{"false", "f", "0"}, strings.ToLower(s.labels["traefik.enable"].value))
	for _, name := range slices.Sorted(maps.Keys(s.labels)) {
		l := s.labels[name]
		if m := caddyRE().FindStringSubmatch(name); m != nil {
			all = append(all, s.caddyRoutes(l, m[1], m[2])...)
		}
		switch m := ruleRE().FindStringSubmatch(name); {
		case !traefik:
		case name == "traefik.frontend.rule":
			all = append(all, s.frontendRoutes(l)...)
		case m == nil:
		case m[1] == "http" && m[3] == "rule":
			all = append(all, s.routerRoutes(l, "traefik.http.routers."+m[2])...)
		case m[1] == "udp" && len(s.ext.UDP) == 0:
			s.differs(l.place(), "open the port with x-paas.udp, or remove the label", "%.120s is a UDP route, and paas reads only HTTP routes", l.name)
		case m[1] == "tcp" && m[3] == "rule" && len(s.ext.TCP) == 0:
			s.differs(l.place(), "open the port with x-paas.tcp, or remove the label", "%.120s is a TCP route, and paas reads only HTTP routes", l.name)
		}
	}
	return all
}

// routerRoutes reads a router of Traefik 2 or 3.
func (s *service) routerRoutes(rule label, router string) (all []labelRoute) {
	backend, provider, _ := strings.Cut(strings.ToLower(s.labels[router+".service"].value), "@")
	if provider == "internal" { // Traefik's own dashboard
		return nil
	}
	foreign := s.unsupportedBackend(backend, provider)
	for _, name := range slices.Sorted(maps.Keys(s.labels)) {
		if m := backendRE().FindStringSubmatch(name); m != nil {
			backend = cmp.Or(backend, m[1])
		}
	}
	server := "traefik.http.services." + backend + ".loadbalancer.server."
	base := labelRoute{from: rule, port: s.labelPort(server + "port"), stripped: s.middlewareValues(router, "stripprefix.prefixes"),
		unsupported: cmp.Or(unsupportedRule(rule.value), foreign, s.unsupportedScheme(s.labels[server+"scheme"].value), s.unsupportedOption(router))}
	alternatives := strings.Split(rule.value, "||")
	if strings.Contains(ruleShape(rule.value), "(") { // with groups, each path limits each host
		alternatives = []string{rule.value}
	}
	for _, alternative := range alternatives {
		matchers := map[string][]string{}
		for _, m := range ruleMatcherRE().FindAllStringSubmatch(alternative, -1) {
			matchers[m[1]] = append(matchers[m[1]], splitList(m[2])...)
		}
		all = append(all, base.matching(matchers)...)
	}
	return all
}

// ruleShape returns a rule without spaces and arguments, such as "Host&&PathPrefix".
func ruleShape(rule string) string {
	return strings.Join(strings.Fields(ruleMatcherRE().ReplaceAllString(rule, "$1")), "")
}

// unsupportedRule names a part of a rule that a list of hosts and prefixes cannot express, or returns "".
func unsupportedRule(rule string) string {
	shape := ruleShape(rule)
	flat := matcherGroupRE().ReplaceAllString(shape, "$1$2")
	withoutPath := func(m []string) bool { return m[1] == "PathPrefix" && len(splitList(m[2])) == 0 }
	switch {
	case strings.Trim(ruleMatcherRE().ReplaceAllString(rule, ""), "()!&| \t\r\n") != "",
		slices.ContainsFunc(ruleMatcherRE().FindAllStringSubmatch(rule, -1), withoutPath):
		return unknownSyntax
	case strings.Contains(strings.ReplaceAll(shape, "!ClientIP", ""), "!"):
		return "a negation"
	case strings.Contains(shape, "(") && strings.Contains(shape, "PathPrefix") && strings.Contains(flat, "||"):
		return "nested alternatives with paths"
	}
	for alternative := range strings.SplitSeq(flat, "||") {
		if strings.Count(alternative, "PathPrefix") > 1 {
			return "several path prefixes that must all match"
		}
	}
	return ""
}

// unsupportedBackend returns "" unless a router sends its requests to another container.
func (s *service) unsupportedBackend(backend, provider string) string {
	defines := func(o *service) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(o.labels)), func(name string) bool {
			return strings.HasPrefix(name, "traefik.http.services."+backend+".")
		})
	}
	if provider != "" && !among("docker swarm", provider) || !defines(s) && slices.ContainsFunc(s.services, defines) {
		return "a service that is defined elsewhere"
	}
	return ""
}

// unsupportedOption names an option of a router without which the service would get other requests, or returns "".
func (s *service) unsupportedOption(router string) string {
	if privateEntryRE().MatchString(s.labels[router+".entrypoints"].value) {
		return privateEntry
	}
	for option := range strings.FieldsSeq("addprefix.prefix replacepath.path replacepathregex.regex stripprefixregex.regex") {
		if s.middlewareValues(router, option) != nil {
			return rewritesPaths
		}
	}
	return ""
}

const (
	rewritesPaths = "a middleware that rewrites paths"
	privateEntry  = "a private entry point"
	unknownSyntax = "an unknown syntax"
)

// middlewareValues returns the values of an option in the middlewares of a router. Any service may define them.
func (s *service) middlewareValues(router, option string) (all []string) {
	for _, used := range splitList(strings.ToLower(s.labels[router+".middlewares"].value)) {
		used, _, _ = strings.Cut(used, "@")
		for _, o := range s.services {
			all = append(all, splitList(o.labels["traefik.http.middlewares."+used+"."+option].value)...)
		}
	}
	return all
}

// withoutFinalSlashes returns prefixes in the form of paas. The prefix of all paths becomes "".
func withoutFinalSlashes(prefixes ...[]string) (all []string) {
	for _, prefix := range slices.Concat(prefixes...) {
		all = append(all, strings.TrimSuffix(prefix, "/"))
	}
	return all
}

func (s *service) unsupportedScheme(scheme string) string {
	if scheme == "" || scheme == "http" || scheme == "h2c" && s.ext.settings["protocol"] != nil {
		return ""
	}
	return fmt.Sprintf("%.10s to the container", scheme)
}

// labelPort returns the port in a label, or 0 without that label.
func (s *service) labelPort(name string) int {
	l := s.labels[name]
	port, err := strconv.ParseUint(l.value, 10, 16)
	if cluster.References(l.value) != nil && s.follows(cluster.ComposeLabelRoutes) {
		s.checkPlaceholders(l.key, l.value)
	} else if err != nil && l.value != "" {
		s.differs(l.place(), "", "%.120s must be a port number", l.name)
	}
	return int(port)
}

// frontendRoutes reads a rule of Traefik 1, such as "Host:a.example.com;PathPrefix:/api".
func (s *service) frontendRoutes(rule label) []labelRoute {
	matchers := map[string][]string{}
	for part := range strings.SplitSeq(rule.value, ";") {
		name, values, _ := strings.Cut(strings.TrimSpace(part), ":")
		matchers[name] = splitList(values)
	}
	return labelRoute{from: rule, port: s.labelPort("traefik.port"),
		unsupported: cmp.Or(s.unsupportedScheme(s.labels["traefik.protocol"].value), s.unsupportedOption("traefik.frontend"))}.matching(matchers)
}

// matching returns a copy of r for each host of a rule. matchers has their arguments by Traefik's names.
func (r labelRoute) matching(matchers map[string][]string) (all []labelRoute) {
	if len(matchers) == 0 {
		r.unsupported = unknownSyntax
	}
	for _, name := range slices.Sorted(maps.Keys(matchers)) {
		if !among("Host PathPrefix PathPrefixStrip ClientIP", name) { // reviewLabels covers the last
			r.unsupported = fmt.Sprintf("the matcher %.30s", name)
		}
	}
	if prefixes := withoutFinalSlashes(matchers["PathPrefix"], matchers["PathPrefixStrip"]); !slices.Contains(prefixes, "") {
		r.prefixes = prefixes
	}
	r.stripped = withoutFinalSlashes(r.stripped, matchers["PathPrefixStrip"])
	for _, stripped := range r.stripped { // paas strips a route's whole prefix or nothing
		partly := func(p string) bool {
			return p != stripped && (strings.HasPrefix(p, stripped) || strings.HasPrefix(stripped, p))
		}
		if stripped != "" && (r.prefixes == nil || slices.ContainsFunc(r.prefixes, partly)) {
			r.unsupported = rewritesPaths
		}
	}
	for _, r.host = range matchers["Host"] {
		all = append(all, r)
	}
	if all == nil {
		return []labelRoute{r}
	}
	return all
}

// caddyRoutes reads a reverse_proxy directive of a site. block is the directive around it, such as ".handle_path", or "".
func (s *service) caddyRoutes(proxy label, site, block string) []labelRoute {
	r := labelRoute{from: cmp.Or(s.labels[site], proxy), unsupported: "an upstream other than {{upstreams}}"}
	if m := upstreamRE().FindStringSubmatch(proxy.value); m != nil {
		r.port, _ = strconv.Atoi(cmp.Or(m[2], "80"))
		r.unsupported = s.unsupportedScheme(m[1])
	}
	matchers := map[string][]string{"Host": nil}
	words := strings.Fields(proxy.value)
	for outer := block; outer != ""; outer = outer[:strings.LastIndex(outer, ".")] {
		words = append(words, strings.Fields(s.labels[site+outer].value)...)
	}
	for _, word := range words {
		if word[0] == '/' && word != "/" && !strings.HasSuffix(word, "*") {
			r.unsupported = "an exact path"
		} else if word[0] == '/' {
			matchers["PathPrefix"] = append(matchers["PathPrefix"], strings.TrimSuffix(word, "*"))
		} else if word[0] == '@' {
			r.unsupported = "a named matcher"
		}
	}
	directivePaths := len(matchers["PathPrefix"])
	for _, address := range splitList(s.labels[site].value) {
		address, prefix, limited := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(address, "http://"), "https://"), "/")
		host, _, _ := strings.Cut(address, ":")
		matchers["Host"] = append(matchers["Host"], host)
		if limited {
			matchers["PathPrefix"] = append(matchers["PathPrefix"], "/"+strings.TrimSuffix(prefix, "*"))
		}
	}
	if limited := len(matchers["PathPrefix"]) - directivePaths; limited > 0 && limited < len(matchers["Host"]) {
		r.unsupported = "addresses with different paths"
	}
	if slices.ContainsFunc(splitList(s.labels[site+".bind"].value), isPrivateBind) {
		r.unsupported = privateEntry
	}
	prefixes := slices.Compact(slices.Clone(matchers["PathPrefix"]))
	if strings.Contains(block, "handle_path") {
		r.stripped = prefixes
	}
	if len(prefixes) > 1 {
		r.unsupported = "several paths for one upstream"
	}
	for name := range s.labels { // any of them: order does not matter
		if len(prefixes) > 0 && strings.HasPrefix(name, site+block+".") && caddyRewriteRE().MatchString(name) {
			r.unsupported = rewritesPaths
		}
	}
	return r.matching(matchers)
}

// isPrivateBind reports whether an address of Caddy's bind directive may be unreachable from the internet.
func isPrivateBind(address string) bool {
	_, ip, _ := strings.Cut(address, "/") // after a network, as in tcp4/0.0.0.0
	return !among("0.0.0.0 :: [::]", cmp.Or(ip, address))
}

// readLabelRoutes adds the ports and domains of labels, and reports whether they make the service public. With
// x-paas.domains or x-paas.public, labels only provide the port.
func (s *service) readLabelRoutes() bool {
	if s.out.Database != nil || s.ext.Public != nil && !*s.ext.Public {
		return false
	}
	routes, stated := s.labelRoutes(), len(s.ext.Domains) > 0 || s.ext.Public != nil
	switch {
	case len(routes) == 0 || !s.follows(cluster.ComposeLabelRoutes) && stated:
		return false
	case !s.follows(cluster.ComposeLabelRoutes):
		s.note(routes[0].from.place(), "to use it, add "+routes[0].replacement(), "the route is ignored, because %s", legacyReason)
		return false
	case stated:
		if port := routes[0].port; port != 0 && len(s.public) == 0 && s.ext.settings["port"] == nil {
			s.public = []int{port}
		}
		return true
	}
	for _, name := range slices.Sorted(maps.Keys(s.labels)) {
		if l := s.labels[name]; exposureRE().MatchString(name) && cluster.References(l.value) != nil {
			s.checkPlaceholders(l.key, l.value)
		}
	}
	// The main port is that of a whole host, if there is one.
	slices.SortStableFunc(routes, func(a, b labelRoute) int { return min(len(a.prefixes), 1) - min(len(b.prefixes), 1) })
	for _, r := range routes {
		if r.unsupported != "" {
			s.refuse(r.from.place(), "to publish the service without that, add "+r.replacement(),
				"%.120s uses %s, which paas does not support", r.from.name, r.unsupported)
		} else {
			s.addLabelRoute(r)
		}
	}
	s.noteMiddlewares()
	return true
}

func (r labelRoute) replacement() string {
	host, _ := r.domain()
	return strings.Replace(fmt.Sprintf("x-paas: {domains: [%q], port: %d}", cmp.Or(host, "HOST"), r.port), ", port: 0", "", 1)
}

// domain returns the host of r, unless it is not a name that visitors can use.
func (r labelRoute) domain() (cluster.Hostname, bool) {
	host, err := api.ParseHost(r.host)
	if err != nil || host.ValidateRoute() != nil || !strings.Contains(string(host), ".") || strings.HasSuffix(string(host), ".localhost") {
		return "", false
	}
	return host, true
}

func (s *service) addLabelRoute(r labelRoute) {
	s.fromLabels = append(s.fromLabels, r)
	if r.port != 0 && !slices.Contains(s.public, r.port) && (r.prefixes == nil || len(s.fromLabels) == 1) {
		s.public = append(s.public, r.port)
	}
	generated := func(name string) bool {
		return addressRE().MatchString(name) || s.variables[name].Kind == api.VariableHost
	}
	switch host, valid := r.domain(); {
	case r.host == "" || slices.ContainsFunc(cluster.References(r.host), generated):
	case cluster.References(r.host) != nil:
		s.checkPlaceholders(r.from.key, r.host)
	case !valid:
		reason := "is not a fully qualified domain name"
		if strings.HasSuffix("."+strings.ToLower(r.host), ".localhost") {
			reason = "resolves to each visitor's own machine"
		}
		s.note(r.from.place(), "add your own with x-paas.domains", "it gets a default host name instead of %.80s, which %s", r.host, reason)
	case r.prefixes == nil && !slices.ContainsFunc(s.ext.Domains, func(d domain) bool { return d.Host == host }):
		s.ext.Domains = append(s.ext.Domains, domain{Host: host, Port: r.port})
	}
}

var responseLabelRE = cluster.Pattern(`^traefik\.http\.middlewares\.[^.]+\.(headers|redirectregex|errors)|^caddy(_\d+)?\.(\d+_)?(header|redir|rewrite|respond)`)

// noteMiddlewares names the first label that would change requests or responses.
func (s *service) noteMiddlewares() {
	for _, name := range slices.Sorted(maps.Keys(s.labels)) {
		if responseLabelRE().MatchString(name) {
			s.note(s.labels[name].place(), "set them in the app", "the headers, redirects and rewrites of labels are not applied")
			return
		}
	}
}

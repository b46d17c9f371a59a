package compose

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
)

// label is a label of a service. key is the key of the file that has it.
type label struct{ key, name, value string }

// place returns the key for a note about l.
func (l label) place() string { return l.key + ":" + l.name }

// restriction is a kind of access rule that a label asks a reverse proxy to enforce.
type restriction string

const (
	byPassword restriction = "requires a password"
	bySignIn   restriction = "requires a sign-in"
	byAddress  restriction = "restricts client addresses"
	byRate     restriction = "limits the request rate"
	byOther    restriction = "may restrict access"
)

// The patterns match the labels of Traefik 1 to 3, and of caddy-docker-proxy.
var (
	middlewareRE = cluster.Pattern(`^traefik\.(?:http|tcp)\.middlewares\.([^.]+)\.([^.]+)`)
	routerRE     = cluster.Pattern(`^traefik\.(?:http|tcp)\.routers\.[^.]+\.(middlewares|rule|tls\.options)`)
	otherProxyRE = cluster.Pattern(`^(?:caddy(?:_\d+)?|traefik(?:\.[^.]+)?\.frontend)(\..*)`)
	directiveRE  = cluster.Pattern(`[._ ](basic_?auth|forward_auth|auth\.forward|auth\.basic|auth|authorize|whitelist|remote_ip|client_ip|rate_?limit|import|abort)`)
	// denialRE matches the name and value of a directive with which Caddy turns requests away.
	denialRE  = cluster.Pattern(`\.(\d+_)?(respond|error)(_\d+)? (.* )?40[1345]\b`)
	matcherRE = cluster.Pattern(`(Headers?|Query|Method)(Regexp)?\(|!`)
)

// harmlessMiddlewares are the types of Traefik's middlewares that turn no client away.
const harmlessMiddlewares = `addprefix buffering circuitbreaker compress contenttype errors grpcweb headers inflightconn inflightreq
	passtlsclientcert redirectregex redirectscheme replacepath replacepathregex retry stripprefix stripprefixregex`

func (s *service) readLabels() {
	s.labels = map[string]label{}
	add := func(key string, all map[string]string) {
		for name, value := range all {
			s.labels[strings.ToLower(name)] = label{key, name, value}
		}
	}
	for _, name := range s.LabelFiles {
		all, err := s.readEnvFile(resolve(s.root, name), "raw", nil)
		s.accept("label_file", err)
		s.listFile(s.name, resolve(s.root, name), "labels")
		add("label_file", all)
	}
	add("labels", s.Labels)
	add("deploy.labels", s.deploy().Labels)
}

// definedMiddlewares returns the restriction of each middleware of the project, or "" for one without. A service can
// use those that another one defines.
func (l *loader) definedMiddlewares() map[string]restriction {
	all := map[string]restriction{}
	for _, s := range l.services {
		for _, name := range slices.Sorted(maps.Keys(s.labels)) {
			if m := middlewareRE().FindStringSubmatch(name); m != nil {
				all[m[1]] = cmp.Or(all[m[1]], restrictionOf(m[2]))
			}
		}
	}
	return all
}

// restrictionOf classifies a type of middleware, or a directive. An unknown one counts as a restriction.
func restrictionOf(kind string) restriction {
	switch {
	case among("basicauth basic_auth auth.basic digestauth", kind):
		return byPassword
	case among("ipallowlist ipwhitelist whitelist remote_ip client_ip", kind):
		return byAddress
	case among("forwardauth forward_auth auth.forward", kind):
		return bySignIn
	case among("ratelimit rate_limit", kind):
		return byRate
	case among(harmlessMiddlewares, kind):
		return ""
	}
	return byOther
}

// restrictions returns those of a label, which may include "".
func (l *loader) restrictions(name, value string) (all []restriction) {
	if m := middlewareRE().FindStringSubmatch(name); m != nil {
		return []restriction{restrictionOf(m[2])}
	}
	if m := otherProxyRE().FindStringSubmatch(name); m != nil {
		if denialRE().MatchString(name+" "+value) && !strings.Contains(name, "handle_errors") {
			all = append(all, byOther)
		}
		if strings.Contains(name, "@") { // a matcher can be written in the value
			m[1] += " " + value
		}
		for _, directive := range directiveRE().FindAllStringSubmatch(m[1], -1) {
			all = append(all, restrictionOf(directive[1]))
		}
		return all
	}
	switch m := routerRE().FindStringSubmatch(name); {
	case m == nil:
	case m[1] == "middlewares":
		for used := range strings.FieldsSeq(strings.ReplaceAll(strings.ToLower(value), ",", " ")) {
			r, defined := l.middlewares[strings.TrimSuffix(strings.TrimSuffix(used, "@docker"), "@swarm")]
			if !defined {
				r = byOther
			}
			all = append(all, r)
		}
	case m[1] == "tls.options" && value != "default", matcherRE().MatchString(value):
		return []restriction{byOther}
	case strings.Contains(value, "ClientIP("):
		return []restriction{byAddress}
	}
	return all
}

// reviewLabels refuses to publish a service without the access rules of its labels. It never shows their values, which
// may be password hashes.
func (s *service) reviewLabels() {
	traffic := cmp.Or(s.process.Traffic, &cluster.TrafficRules{})
	done := map[restriction]bool{"": true, bySignIn: traffic.SignIn, byAddress: len(traffic.Allow) > 0, byRate: traffic.Rate != cluster.Rate{}}
	report := s.noteWithFixes
	if s.processType() == cluster.ProcessWeb || len(s.out.Ports) > 0 {
		report = s.refuseWithFixes
	}
	for _, name := range slices.Sorted(maps.Keys(s.labels)) {
		l := s.labels[name]
		for _, r := range s.restrictions(name, l.value) {
			if !done[r] {
				report(l.place(), s.replacement(r), "%.120s %s, and paas does not enforce labels", l.name, r)
			}
			done[r] = true
		}
	}
}

// replacement returns the fixes that name the rule of paas for a restriction.
func (s *service) replacement(r restriction) cluster.Fixes {
	switch r {
	case byPassword:
		return offer("apply with x-paas: {public: false}, set a password, and then remove that key and the label",
			"paas traffic set --basic-auth USER -a %s", s.out.App)
	case bySignIn:
		return cluster.TextOnly("admit only users with a role in the app, with x-paas: {traffic: {sign_in: true}}")
	case byAddress:
		return cluster.TextOnly("list the addresses in x-paas: {traffic: {allow: [192.0.2.0/24]}}")
	case byRate:
		return cluster.TextOnly("set the limit in x-paas: {traffic: {rate: 20/s}}")
	}
	return offer("keep the service private with x-paas: {public: false}, or remove the label; for sign-in and other access rules",
		"paas help traffic")
}

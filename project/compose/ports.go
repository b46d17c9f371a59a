package compose

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/api"
	"paas/cluster"
)

// maxHTTPPorts limits the public HTTP ports of a service, each of which needs a certificate.
const maxHTTPPorts = 10

// route is a public port that a template declares. A port of 0 is the service's main one.
type route struct {
	service string
	port    int
	// id is the NAME of SERVICE_URL_NAME, or the variable with a Dokploy template's domain.
	id string
	// host is equal for routes that share a host name. path is the prefix that the route is limited to, if any.
	host, path string
	// strip removes path from requests. rewritten is set if the template adds another prefix to them.
	strip, rewritten bool
}

var headerPortRE = cluster.Pattern(`(?m)^# port: *([0-9]{1,5})$`)

// declaresRoute reports whether an entry of environment is an address without a value, or with only a path or itself.
func declaresRoute(key string, value *string) bool {
	return addressRE().MatchString(key) && (value == nil || *value == "" || strings.HasPrefix(*value, "/") || *value == cluster.Reference(key))
}

// findRoutes adds the routes that variables declare: a service with the key SERVICE_URL_NAME_PORT is public.
func (l *loader) findRoutes() {
	for _, s := range l.services {
		for _, key := range slices.Sorted(maps.Keys(s.Environment)) {
			m := addressRE().FindStringSubmatch(key)
			if !declaresRoute(key, s.Environment[key]) {
				continue
			}
			port, _ := strconv.Atoi(m[3]) // 0 if there is none
			r := route{service: s.name, port: port, id: m[2], host: m[2]}
			if path := s.Environment[key]; path != nil && strings.HasPrefix(*path, "/") {
				r.path = strings.TrimSuffix(*path, "/")
			}
			l.routes = append(l.routes, r)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(l.variables)) {
		m := addressRE().FindStringSubmatch(name)
		if m == nil || slices.ContainsFunc(l.routes, func(r route) bool { return r.id == m[2] }) {
			continue
		}
		if s := l.named(m[2]); s != nil {
			port, _ := strconv.Atoi(m[3])
			l.routes = append(l.routes, route{service: s.name, port: port, id: m[2], host: m[2]})
		}
	}
	if l.follows(cluster.ComposeTemplatePaths) { // the route of a whole host name provides its address and the main port
		slices.SortStableFunc(l.routes, func(a, b route) int { return min(len(a.path), 1) - min(len(b.path), 1) })
	}
}

// addWebDomains gives Options.WebDomains to the main public service.
func (l *loader) addWebDomains() {
	if len(l.WebDomains) == 0 {
		return
	}
	s := l.mainService()
	if s == nil {
		l.Refusals = append(l.Refusals, api.PlanNote{File: l.shown(l.documents[0].path),
			Text: "the domain has no service, because the template does not tell which one is its website"}.
			WithFix("leave the domain out, and add it afterwards", "paas domains add HOST -a APP"))
		return
	}
	for _, host := range l.WebDomains {
		s.ext.Domains = append(s.ext.Domains, domain{Host: host})
	}
}

// mainService returns the service web, unless only others have routes. Otherwise it returns that of the first route, or
// the only one with ports, or nil.
func (l *loader) mainService() *service {
	var routed []*service
	for _, r := range l.routes {
		if s := l.find(r.service); s != nil {
			routed = append(routed, s)
		}
	}
	if web := l.find("web"); web != nil && (routed == nil || slices.Contains(routed, web)) {
		return web
	}
	if published := slices.DeleteFunc(slices.Clone(l.services), func(s *service) bool { return len(s.Ports) == 0 }); len(published) == 1 {
		routed = append(routed, published[0])
	}
	return cmp.Or(routed...)
}

// named returns the service that a part of a variable's name refers to, or nil.
func (l *loader) named(id string) *service {
	plain := strings.NewReplacer("-", "", "_", "", ".", "").Replace
	if i := slices.IndexFunc(l.services, func(s *service) bool { return strings.EqualFold(plain(s.name), plain(id)) }); i >= 0 {
		return l.services[i]
	}
	return nil
}

// resolveAddresses completes the variables that refer to services. One that refers to none is unset.
func (l *loader) resolveAddresses() {
	for name, v := range l.variables {
		if m := databaseRE().FindStringSubmatch(name); m != nil {
			v.Kind = api.VariableUnset
			if s := l.named(m[2]); s != nil && s.out.Database != nil {
				v = api.ServiceVariable{Kind: api.VariableDatabase, Service: s.name, Part: strings.ToLower(m[1])}
			}
		} else if m := addressRE().FindStringSubmatch(name); m != nil {
			port, _ := strconv.Atoi(m[3])
			v = l.address(map[string]api.VariableKind{"URL": api.VariableURL, "FQDN": api.VariableHost}[m[1]], m[2], port)
		} else if v.Kind == api.VariableHost {
			v = l.address(api.VariableHost, name, 0)
		}
		l.variables[name] = v
	}
}

// address returns the variable for the public address of a route. A Dokploy domain without a route is that of the first.
func (l *loader) address(kind api.VariableKind, id string, port int) api.ServiceVariable {
	routes := slices.DeleteFunc(slices.Clone(l.routes), func(r route) bool { return l.find(r.service) == nil })
	i := slices.IndexFunc(routes, func(r route) bool { return r.id == id && (port == 0 || r.port == port) })
	if i < 0 {
		i = slices.IndexFunc(routes, func(r route) bool { return r.id == id })
	}
	if len(routes) == 0 || i < 0 && !strings.HasPrefix(id, "TEMPLATE_") {
		return api.ServiceVariable{Kind: api.VariableUnset}
	}
	r := routes[max(i, 0)]
	s := l.find(r.service)
	v := api.ServiceVariable{Kind: kind, Service: r.service}
	if len(s.public) > 0 && r.port != s.public[0] {
		v.Port = r.port
	}
	if i := slices.IndexFunc(s.out.Domains, func(d api.AddDomain) bool { return d.Port == v.Port && d.Redirect == "" }); i >= 0 {
		v.Host = s.out.Domains[i].Host
	}
	return v
}

// readPortVariable takes PORT out of the environment, because paas sets it from the process's port.
func (s *service) readPortVariable() {
	value, set := s.out.Env["PORT"]
	if !set {
		return
	}
	delete(s.out.Env, "PORT")
	value = cluster.Redacted(s.emptied(value.Reveal()))
	port, err := strconv.ParseUint(value.Reveal(), 10, 16)
	s.envPort = int(port)
	switch {
	case cluster.References(value.Reveal()) != nil:
		s.checkPlaceholders("environment.PORT", value.Reveal())
	case err != nil && value != "":
		s.refuse("environment.PORT", "", "it must be a port number, because paas sets it too")
	}
}

// readPorts decides which ports are public.
func (s *service) readPorts() {
	s.readPublicPorts("tcp", s.ext.TCP)
	s.readPublicPorts("udp", s.ext.UDP)
	for _, r := range s.routes {
		if r.service == s.name && r.port != 0 && !slices.Contains(s.public, r.port) {
			s.public = append(s.public, r.port)
		}
	}
	routed := slices.ContainsFunc(s.routes, func(r route) bool { return r.service == s.name })
	routed = s.readLabelRoutes() || routed
	declared := len(s.public) > 0 && s.follows(cluster.ComposeWebPorts)
	for _, p := range s.rankedPorts() {
		switch {
		case p.Protocol != "udp" && slices.Contains(s.public, int(p.Target)), !s.publishes(p):
		case p.Published == "" && (routed && len(s.public) > 0 || !routed && s.templateEnv != nil): // no route leads there
		default:
			s.public = append(s.public, int(p.Target))
		}
	}
	stated, _ := s.ext.settings["port"].(int)
	switch wanted := routed || len(s.public)+len(s.ext.Domains) > 0; {
	case s.out.Database != nil:
		s.public = nil
		return
	case s.ext.Public != nil && !*s.ext.Public && (len(s.ext.Domains) > 0 || s.ext.Code == pushedCode):
		s.refuse("x-paas.public", "remove one of the two", "a service with domains is public, and so is the web process of pushed code")
	case s.ext.Public != nil && !*s.ext.Public, s.ext.Public == nil && !wanted:
		s.public = nil
		return
	}
	if slices.Contains(s.public, s.envPort) && !declared {
		stated = cmp.Or(stated, s.envPort)
	}
	first := cmp.Or(stated, cmp.Or(s.public...), s.envPort, s.privatePort())
	if m := headerPortRE().FindStringSubmatch(s.documents[0].text); m != nil && first == 0 && len(s.routes) == 1 {
		first, _ = strconv.Atoi(m[1])
	}
	s.public = append([]int{first}, slices.DeleteFunc(s.public, func(port int) bool { return port == first })...)
	s.readDomains()
}

// publishes reports whether an entry of ports is public HTTP. If it is not, it notes why.
func (s *service) publishes(p types.ServicePortConfig) bool {
	port := fmt.Sprint(p.Target)
	key := "ports:" + port
	address, _ := netip.ParseAddr(p.HostIP) // the zero value if there is none
	isHTTP := strings.HasPrefix(p.AppProtocol, "http")
	chosen := isHTTP || s.ext.settings["port"] == int(p.Target)
	const webHint = "if it serves a website, write the port in the long syntax, with app_protocol: http"
	switch {
	case s.ext.Public != nil && !*s.ext.Public:
	case slices.ContainsFunc(s.out.Ports, func(o cluster.PublicPort) bool { return o.Target == int(p.Target) && o.UDP == (p.Protocol == "udp") }):
	case p.Protocol == "udp":
		if !address.IsLoopback() && !among(tlsPorts, port) { // HTTP/3 is the router's job
			s.notePrivateUDP(key, p)
		}
	case address.IsValid() && !address.IsUnspecified():
		if isWebPort(port) && s.ext.Public == nil && len(s.ext.Domains) == 0 || !address.IsLoopback() {
			s.note(key, "to serve it over HTTPS, add x-paas: {public: true}", "port %s stays private, because it is bound to %s", port, address)
		}
	case p.Protocol != "tcp" && p.Protocol != "":
		if !slices.ContainsFunc(s.Refusals, func(n api.PlanNote) bool { return n.Service == s.name && n.Key == "ports" }) {
			s.refuse(key, "remove it", "port %s/%s cannot be public: paas routes only HTTP, TCP and UDP", port, p.Protocol)
		}
	case among(tlsPorts, port) && !isHTTP, among(moreTLSPorts, port) && !chosen && s.follows(cluster.ComposeWebPorts):
		s.note(key, "publish the service's plain HTTP port", "port %s stays private: the router terminates TLS", port)
	case !chosen && among(debuggerPorts, port):
		s.note(key, webHint, "port %s is not public, because a debugger there would let anyone run code", port)
	case !chosen && s.isSidePort(p) && int(p.Target) != s.envPort:
		s.note(key, webHint, "port %s stays private, because it usually serves metrics, a debugger or an admin API", port)
	case s.out.Database != nil, !isHTTP && (!chosen || !s.follows(cluster.ComposeWebPorts)) && s.speaksOtherProtocol(p):
		s.note(key, fmt.Sprintf(`to open it, add x-paas: {tcp: [{port: "%s:%s", allow: [CIDR]}]}`, cmp.Or(p.Published, port), port),
			"port %s stays private, because it is not a web port", port)
	default:
		return true
	}
	return false
}

// privatePort returns the service's only TCP port, or 0.
func (s *service) privatePort() int {
	var all []int
	for _, text := range s.Expose {
		port, _ := strconv.Atoi(strings.TrimSuffix(text, "/tcp")) // a range or a UDP port counts as 0
		all = append(all, port)
	}
	for _, p := range s.Ports {
		if p.Protocol != "udp" && (!s.follows(cluster.ComposeWebPorts) && len(s.Ports) > 1 || !among(debuggerPorts, fmt.Sprint(p.Target))) {
			all = append(all, int(p.Target))
		}
	}
	slices.Sort(all)
	if len(slices.Compact(all)) != 1 {
		return 0
	}
	return all[0]
}

// readDomains lists the stated domains, and a default one for each further port that has none.
func (s *service) readDomains() {
	for _, d := range s.ext.Domains {
		if d.Port == s.public[0] {
			d.Port = 0
		}
		s.accept("x-paas.domains:"+cmp.Or(string(d.Host), d.Path), s.readDomain(d))
	}
	if len(s.public) > maxHTTPPorts {
		s.refuse("ports", "publish only the HTTP ports", "the service publishes %d ports; the limit is %d", len(s.public), maxHTTPPorts)
		return
	}
	for _, port := range s.public[1:] {
		if !slices.ContainsFunc(s.out.Domains, func(d api.AddDomain) bool { return d.Port == port }) {
			s.out.Domains = append(s.out.Domains, api.AddDomain{Port: port})
		}
	}
}

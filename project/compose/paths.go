package compose

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"paas/api"
	"paas/cluster"
)

// readDomain adds an entry of x-paas.domains to the service's domains or paths.
func (s *service) readDomain(entry domain) error {
	d, err := api.ParseDomain(string(entry.Host))
	switch {
	case err != nil:
		return err
	case d.Path != "" && entry.Path != "":
		return invalid("the domain has two paths").WithHint("remove the one in host")
	case entry.Service != "" && (d.Host != "" || len(entry.Path) < 2):
		return invalid("a domain with a service needs a path, and no host").WithHint("write it as {service: web, path: /api}")
	case entry.Service != "" && s.find(entry.Service) == nil:
		return invalid("there is no service %.60q", entry.Service)
	}
	d.Path, d.Strip, d.Port = cmp.Or(d.Path, strings.TrimSuffix(entry.Path, "/")), entry.Strip, entry.Port
	if err := d.SetRedirect(entry.Redirect); err != nil {
		return err
	}
	if d.Host == "" && d.Path != "" {
		return s.addPath(api.ServicePath{AddDomain: d, Service: cmp.Or(entry.Service, s.name)})
	}
	if err := cmp.Or(d.Host.ValidateRoute(), d.Domain().ValidatePath()); err != nil {
		return err
	}
	if d.Path != "" {
		return s.addPath(api.ServicePath{AddDomain: d})
	}
	s.out.Domains = append(s.out.Domains, d)
	return nil
}

// addPath adds a path to a public service, unless the service has it already.
func (s *service) addPath(p api.ServicePath) error {
	if p.Port == s.public[0] {
		p.Port = 0
	}
	if err := p.Domain().ValidatePath(); err != nil || slices.Contains(s.out.Paths, p) {
		return err
	}
	if slices.ContainsFunc(s.out.Paths, func(o api.ServicePath) bool { return o.Host == p.Host && o.Service == p.Service && o.Path == p.Path }) {
		return invalid("path %s has two routes with different settings", p.Path).WithHint("remove one of them")
	}
	s.out.Paths = append(s.out.Paths, p)
	return nil
}

// addPathBelow adds a path to every domain at which root serves its main port.
func (s *service) addPathBelow(root *service, d api.AddDomain) error {
	err := s.addPath(api.ServicePath{AddDomain: d, Service: root.name})
	for _, custom := range root.out.Domains {
		d.Host = custom.Host
		if custom.Port == 0 && custom.Redirect == "" {
			addErr := s.addPath(api.ServicePath{AddDomain: d})
			err = cmp.Or(err, addErr)
		}
	}
	return err
}

// readPaths adds the paths of labels and templates. It needs the ports and domains of all services.
func (l *loader) readPaths() {
	for _, r := range l.routes {
		if l.find(r.service) == nil {
			l.Notes = append(l.Notes, api.PlanNote{File: dokployFile,
				Text: fmt.Sprintf("a domain is ignored, because there is no service %.60q", r.service)})
		}
	}
	for _, s := range l.services {
		if len(s.public) == 0 {
			continue
		}
		for _, r := range l.routes {
			if r.service == s.name && r.path != "" {
				s.addTemplatePath(r)
			} else if r.service == s.name && r.rewritten && s.ext.Public == nil && len(s.ext.Domains) == 0 {
				s.differs("", "to publish all of its paths, add x-paas: {public: true}",
					"the template serves only an internalPath, which paas does not support")
			}
		}
		for _, r := range s.fromLabels {
			s.addLabelPaths(r)
		}
		s.removePortDomains()
		whole := slices.ContainsFunc(s.fromLabels, func(r labelRoute) bool { return r.prefixes == nil }) ||
			slices.ContainsFunc(l.routes, func(r route) bool { return r.service == s.name && r.path == "" })
		if len(s.out.Paths) > 0 && len(s.ext.Domains) == 0 && !whole {
			s.note("", "", "the service also gets a default domain, at which all of its paths are public")
		}
	}
}

// removePortDomains removes the default domain of each further port of which a template serves only paths.
func (s *service) removePortDomains() {
	s.out.Domains = slices.DeleteFunc(slices.Clone(s.out.Domains), func(d api.AddDomain) bool {
		switch {
		case d.Host != "" || !s.servesOnlyPaths(d.Port):
			return false
		case s.hasAddressVariable(d.Port):
			s.note("", "", "a variable needs the address of port %d, so it gets a domain at which all of its paths are public", d.Port)
			return false
		}
		return true
	})
}

func (s *service) servesOnlyPaths(port int) bool {
	return slices.ContainsFunc(s.out.Paths, func(p api.ServicePath) bool { return p.Port == port }) &&
		!slices.ContainsFunc(s.routes, func(r route) bool { return r.service == s.name && r.port == port && r.path == "" }) &&
		!slices.ContainsFunc(s.fromLabels, func(r labelRoute) bool { return r.port == port && r.prefixes == nil }) &&
		!slices.ContainsFunc(s.Ports, func(p types.ServicePortConfig) bool { return int(p.Target) == port && p.Published != "" })
}

// hasAddressVariable reports whether a variable will resolve to the domain of a further port.
func (s *service) hasAddressVariable(port int) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(s.variables)), func(name string) bool {
		id, stated := name, 0
		if m := addressRE().FindStringSubmatch(name); m != nil {
			id = m[2]
			stated, _ = strconv.Atoi(m[3]) // 0 if there is none
		} else if s.variables[name].Kind != api.VariableHost {
			return false
		}
		v := s.address(api.VariableHost, id, stated)
		return v.Service == s.name && v.Port == port
	})
}

func (s *service) addLabelPaths(r labelRoute) {
	host, valid := r.domain()
	for _, prefix := range r.prefixes {
		d := api.AddDomain{Host: host, Path: prefix, Port: r.port, Strip: slices.Contains(r.stripped, prefix)}
		if valid {
			s.accept(r.from.place(), s.addPath(api.ServicePath{AddDomain: d}))
		} else {
			s.accept(r.from.place(), s.addPathBelow(s.labelRoot(r.host), d))
		}
	}
}

// labelRoot returns the service whose default domain replaces a host of s's labels: the one that has the whole host, or
// else the first with a path there.
func (s *service) labelRoot(host string) (root *service) {
	for _, other := range s.services {
		for _, r := range other.fromLabels {
			if r.host == host && r.prefixes == nil {
				return other
			} else if r.host == host {
				root = cmp.Or(root, other)
			}
		}
	}
	for _, name := range cluster.References(host) {
		if m := addressRE().FindStringSubmatch(name); m != nil {
			name = m[2]
		}
		if i := slices.IndexFunc(s.routes, func(r route) bool { return r.id == name }); i >= 0 {
			return cmp.Or(s.find(s.routes[i].service), root)
		}
	}
	return root
}

// addTemplatePath adds a route of a template that covers only a path. The first route of its host name gets the rest.
func (s *service) addTemplatePath(r route) {
	const ownHost = "to accept a host name of its own, add x-paas: {public: true}"
	first := s.routes[slices.IndexFunc(s.routes, func(o route) bool { return o.host == r.host && s.find(o.service) != nil })]
	root, stated := s.find(first.service), s.ext.Public != nil || len(s.ext.Domains) > 0
	switch {
	case stated && (root != s || !s.follows(cluster.ComposeTemplatePaths) || r.rewritten):
	case !s.follows(cluster.ComposeTemplatePaths):
		s.note("", "to use it, add it to x-paas.domains", "the template's path %.80s is ignored, because %s", r.path, legacyReason)
	case r.rewritten:
		s.refuse("", ownHost, "the template rewrites %.80s to an internalPath, which paas does not support", r.path)
	case root == s && first.port == r.port && !r.strip:
		if first.path != "" && !stated {
			s.note("", "", "the template serves only %.80s, but all of its paths will be public", r.path)
		}
	case len(root.public) == 0 || first.port != 0 && first.port != root.public[0]:
		if !stated {
			s.refuse("", ownHost, "the template serves it at %.80s of a host name that is not the main one of %s", r.path, root.name)
		}
	default:
		s.accept("", s.addPathBelow(root, api.AddDomain{Path: r.path, Port: r.port, Strip: r.strip}))
		if s.templateEnv == nil {
			s.note("", "to strip it, list it in x-paas.domains with strip: true", "requests keep the path %.80s, which Coolify may strip", r.path)
		}
	}
}

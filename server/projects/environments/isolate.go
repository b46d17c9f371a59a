package environments

import (
	"fmt"
	"maps"
	"slices"

	"paas/api"
	"paas/cluster"
)

// isolate changes a project so that it can run next to the original under another name. Its services get apps of their own,
// default domains and at most one replica, and lose their public ports and their links to other apps. It returns a note for
// each thing that is left out.
func isolate(p *api.Project, name cluster.ProjectName) (notes []api.PlanNote) {
	services, owners := map[string]bool{}, map[cluster.Hostname]string{}
	for _, s := range p.Services {
		services[s.Name] = true
		for _, d := range s.Domains {
			owners[d.Host] = s.Name
		}
	}
	p.Name, p.Services = name, slices.Clone(p.Services)
	for i := range p.Services {
		s := &p.Services[i]
		note := func(format string, args ...any) {
			notes = append(notes, api.PlanNote{Service: s.Name, Text: fmt.Sprintf(format, args...)})
		}
		for _, port := range s.Ports {
			note("the public %s port %d is left out", port.Protocol(), port.Public)
		}
		s.Links = slices.DeleteFunc(slices.Clone(s.Links), func(l api.ServiceLink) bool {
			if !services[l.To] {
				note("the link to %s is left out, because it leaves the project", l.To)
			}
			return !services[l.To]
		})
		s.App, s.Adopt, s.Ports, s.Autoscale = name.AppName(s.Name), false, nil, nil
		s.Replicas, s.Variables = maps.Clone(s.Replicas), maps.Clone(s.Variables)
		for t, n := range s.Replicas {
			s.Replicas[t] = min(n, 1)
		}
		for key, v := range s.Variables {
			v.Host = ""
			s.Variables[key] = v
		}
		if s.Database != nil {
			s.Database = new(*s.Database)
			s.Database.Standby, s.Database.Reuse, s.Database.Disk = "", false, ""
		}
		useDefaultDomains(s, owners, note)
	}
	return notes
}

// useDefaultDomains replaces the custom domains of a service. owners has the service of each domain.
func useDefaultDomains(s *api.ProjectService, owners map[cluster.Hostname]string, note func(string, ...any)) {
	domains, paths := s.Domains, s.Paths
	s.Domains, s.Paths = nil, nil
	for _, d := range domains {
		if own := (api.AddDomain{Port: d.Port}); d.Port != 0 && !slices.Contains(s.Domains, own) {
			s.Domains = append(s.Domains, own)
		}
	}
	for _, path := range paths {
		if path.Host != "" {
			if owners[path.Host] == "" {
				note("the path %s is left out, because no service has that domain", path.Domain().HostPath())
				continue
			}
			path.Host, path.Service = "", owners[path.Host]
		}
		if !slices.ContainsFunc(s.Paths, func(o api.ServicePath) bool { return o.Service == path.Service && o.Path == path.Path }) {
			s.Paths = append(s.Paths, path)
		}
	}
}

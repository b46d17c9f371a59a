package projects

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/cluster/effect"
	"paas/store/command"
)

// hostOf returns the host of a domain, which is the default one if the file names none.
func (p *pass) hostOf(app cluster.AppName, d api.AddDomain) cluster.Hostname {
	settings := p.st.Settings()
	switch {
	case d.Host != "":
		return d.Host
	case d.Port != 0:
		return settings.PortHost(app, d.Port)
	}
	return settings.Host(app)
}

// addedHost returns the main domain for an address variable if the file names none: the oldest one that a user has added to
// its port, so that further domains do not move a site. It returns "" if there is none.
func (p *pass) addedHost(v api.ServiceVariable) cluster.Hostname {
	app := p.st.LookupApp(p.apps[v.Service])
	if app == nil || v.Host != "" || v.Kind != api.VariableURL && v.Kind != api.VariableHost {
		return ""
	}
	var oldest cluster.Domain
	for d := range p.st.DomainsOf(app.Name) {
		if d.Port == v.Port && d.Redirect == "" && !d.Host.Wildcard() && d.Host != p.hostOf(app.Name, api.AddDomain{Port: v.Port}) &&
			(oldest.Host == "" || d.CreatedAt.Before(oldest.CreatedAt)) {
			oldest = *d
		}
	}
	return oldest.Host
}

// noteAddedHosts explains changes that may have their cause outside the file.
func (p *pass) noteAddedHosts(s *service) {
	if !slices.ContainsFunc(s.plan.Changes, func(c api.PlanChange) bool {
		return c.Op == change && slices.Contains([]string{"env", "files", "build"}, c.Subject)
	}) {
		return
	}
	users := map[cluster.Hostname][]string{}
	for name, v := range s.Variables {
		if host := p.addedHost(v); host != "" {
			users[host] = append(users[host], name)
		}
	}
	for _, host := range slices.Sorted(maps.Keys(users)) {
		p.note(s, "", "to choose another, list it first in x-paas.domains", "the added domain %s is used for %s",
			host, strings.Join(sorted(users[host]), ", "))
	}
}

// domains returns the domains and paths that a service needs in addition to its default one, with redirects last.
func (p *pass) domains(s *service) (all []api.AddDomain) {
	for _, d := range s.Domains {
		if d.Host = p.hostOf(s.plan.App, d); d.Host != p.st.Settings().Host(s.plan.App) {
			all = append(all, d)
		}
	}
	for _, d := range s.Paths {
		d.Host = cmp.Or(d.Host, p.st.Settings().Host(p.apps[d.Service]))
		all = append(all, d.AddDomain)
	}
	slices.SortStableFunc(all, func(a, b api.AddDomain) int { return cmp.Compare(a.Redirect, b.Redirect) })
	return all
}

// withdraw removes the domains and ports that have left the service, so that another service can take them.
func (p *pass) withdraw(s *service) error {
	app, wanted := p.app(s), p.domains(s)
	var gone []*cluster.Domain
	for _, name := range app.Project.Owned.Domains {
		i := slices.IndexFunc(wanted, func(w api.AddDomain) bool { return w.Domain().HostPath() == name })
		if d := p.st.LookupDomain(name); d != nil && d.App == app.Name && (i < 0 || wanted[i].Redirect != d.Redirect) {
			gone = append(gone, d)
		}
	}
	slices.SortStableFunc(gone, func(a, b *cluster.Domain) int { return cmp.Compare(b.Redirect, a.Redirect) })
	for _, d := range gone {
		s.record(remove, "domain", "%s", d.HostPath())
		if err := p.do(command.RemoveDomain{By: p.by, App: app.Name, Host: d.Host, Path: d.Path}); err != nil {
			return err
		}
	}
	kept := slices.DeleteFunc(slices.Clone(app.Ports), func(port cluster.PublicPort) bool {
		closed := app.Project.Owned.HasPort(port) && indexOfPort(s.Ports, port) < 0
		if closed {
			s.record(remove, port.Protocol()+" port", "%d", port.Public)
		}
		return closed
	})
	if len(kept) == len(app.Ports) {
		return nil
	}
	return p.do(command.SetPorts{By: p.by, App: app.Name, Ports: kept})
}

func indexOfPort(ports []cluster.PublicPort, port cluster.PublicPort) int {
	return slices.IndexFunc(ports, port.SameName)
}

func (p *pass) addDomains(s *service) error {
	settings := p.st.Settings()
	for _, d := range s.Paths {
		if _, known := p.apps[d.Service]; d.Host == "" && !known {
			return cluster.NotFound("project", "path %.60q is on the domain of service %.60q, which is skipped or does not exist", d.Path, d.Service)
		}
	}
	for _, d := range p.domains(s) {
		op := add
		if old := p.st.LookupDomain(d.Domain().HostPath()); old != nil && old.App == s.plan.App {
			op = change
			if api.DomainRequest(old) == d {
				continue
			}
		}
		label, below := strings.CutSuffix(string(d.Host), "."+string(settings.Domain))
		if op == add && d.Path == "" &&
			(d.Host == settings.Domain || below && !strings.Contains(label, ".") && d.Host != settings.PortHost(s.plan.App, d.Port)) {
			return cluster.Conflict("domain_reserved", "domain %s is reserved", d.Host).
				Because("names directly under %s belong to apps", settings.Domain).WithHint("name the app instead, with x-paas.app")
		}
		if err := p.do(command.AddDomain{By: p.by, App: s.plan.App, Host: d.Host, Redirect: d.Redirect, Port: d.Port,
			Path: d.Path, Strip: d.Strip, RedirectURL: d.RedirectURL}); err != nil {
			return err
		}
		text := d.Domain().HostPath()
		if d.Port != 0 {
			text += fmt.Sprintf(" → port %d", d.Port)
		} else if to := d.Domain().RedirectTarget(); to != "" {
			text += " redirects to " + to
		}
		if d.Strip {
			text += ", with the path stripped"
		}
		s.record(op, "domain", "%s", text)
		s.plan.Public = append(s.plan.Public, p.config.URL(d.Host)+d.Path)
	}
	return nil
}

func (p *pass) openPorts(s *service) error {
	wanted, err := cluster.NormalizePorts(s.Ports)
	if err != nil {
		return err
	}
	app := p.app(s)
	all := slices.Clone(app.Ports)
	for _, port := range wanted {
		op, i := add, indexOfPort(all, port)
		if i < 0 {
			if err := p.config.CheckPort(port); err != nil {
				return err
			}
			all = append(all, port)
		} else {
			op, all[i] = change, port
			if cluster.SamePorts(app.Ports[i:i+1], all[i:i+1]) {
				continue
			}
		}
		s.record(op, port.Protocol()+" port", "%d → %d", port.Public, port.Target)
		s.plan.Public = append(s.plan.Public, describePort(port))
	}
	if cluster.SamePorts(all, app.Ports) {
		return nil
	}
	return p.do(command.SetPorts{By: p.by, App: app.Name, Ports: all})
}

// describePort returns the entry of a port in api.ServicePlan.Public.
func describePort(port cluster.PublicPort) string {
	return fmt.Sprintf("%s port %d, for %s", port.Protocol(), port.Public, strings.Join(port.Allow, ", "))
}

// noteRestrictions records who can use the service's new addresses after the apply. A port has only its own allowlist.
func (p *pass) noteRestrictions(s *service) error {
	app, ofPort := p.app(s), map[string]*cluster.TrafficRules{}
	for _, port := range app.Ports {
		ofPort[describePort(port)] = &cluster.TrafficRules{Allow: port.Allow}
	}
	s.plan.Restricted = map[string]string{}
	for _, address := range s.plan.Public {
		if by := effect.Restrictions(cmp.Or(ofPort[address], p.st.TrafficOf(app))); by != "" {
			s.plan.Restricted[address] = by
		}
	}
	return nil
}

package projects

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/store/command"
)

// prepare makes the changes that need no release. Each step runs for all services before the next one, because
// services refer to each other, and domains and ports can move between them.
func (p *pass) prepare(ctx context.Context) {
	p.each("", p.checkApp)
	p.each("x-paas.managed", func(s *service) error { return p.ensureDatabase(ctx, s) })
	p.each("", p.create)
	p.each("volumes", p.resolveMounts)
	p.each("", p.join)
	p.each("volumes", p.createVolumes)
	p.each("volumes", p.arrange)
	p.eachIndependent("x-paas.updates", p.setUpdates)
	p.eachIndependent("x-paas.setup", p.awaitSetup)
	p.each("x-paas.domains", p.withdraw)
	p.eachIndependent("x-paas.domains", p.addDomains)
	p.eachIndependent("x-paas.tcp", p.openPorts)
	if p.report == nil && p.actor.Restriction != "" { // an apply stores the file last, which is too late for a refusal
		p.try(&service{}, "", func(*service) error { return p.storeFile() })
	}
}

// eachIndependent is each for a step that no later one needs, so that a plan lists their refusals too.
func (p *pass) eachIndependent(key string, step func(*service) error) {
	for _, s := range p.services {
		refused := s.refused
		p.try(s, key, step)
		s.refused = refused
	}
}

// checkApp refuses a service whose app belongs to another service, or is of another kind.
func (p *pass) checkApp(s *service) error {
	rename := cluster.NewFix("choose another name for the app with x-paas.app, or for the project", "paas apply --dry-run -p NAME")
	name, app := s.plan.App, p.app(s)
	refused := cluster.Conflict("project", "the service cannot use app %s", name)
	for _, other := range p.services {
		if other != s && other.plan.App == name {
			return refused.Because("service %s uses it too", other.Name).WithFixes(rename)
		}
	}
	switch {
	case app == nil:
		return name.Validate()
	case app.Destroying:
		return refused.Because("it is being destroyed").WithHint("try again in a moment")
	case app.Project != nil && app.Project.Name != p.project.Name:
		return refused.Because("it belongs to project %s", app.Project.Name).WithFixes(rename)
	case (app.Project == nil || app.Project.Service != s.Name) && !s.Adopt:
		rename.Text = "or " + rename.Text
		return refused.Because("the app exists, and is not this service").WithFixes(rename.After("to take it over, add x-paas: {app: %s}", name))
	case (app.Service != nil) != (s.Database != nil):
		return refused.Because("a managed database and a container cannot replace each other, because the data would not follow").
			WithFix("add a service with another name, and copy the data", "paas databases import --help")
	case s.Database == nil && s.Declaration == nil && p.current(s) != nil && p.current(s).Declaration != nil:
		return refused.Because("the file has defined its process, so it cannot change to code: push").
			WithHint("use code: keep, which also lets you push its code")
	case s.Adopt && s.App != name:
		if _, err := p.st.App(s.App); err == nil {
			return refused.Because("x-paas.app names %s, which is another app", s.App).
				WithHint(fmt.Sprintf("to use %s instead, also give the service a new name in the file", s.App))
		}
		if p.st.HasData(s.App) {
			return refused.Because("x-paas.app names the destroyed app %s", s.App).
				WithFix("to return to the data of "+string(s.App)+", first destroy the app", "paas apps destroy %s", name)
		}
		return refused.Because("x-paas.app names %s", s.App).WithFix("rename the app first", "paas apps rename %s -a %s", s.App, name)
	}
	// A client of revision 1 only omits corrections, which its plan shows.
	if rule := cluster.ComposeAwareClients; app.Project != nil && rule.AppliesTo(app.Project.Revision) && !rule.AppliesTo(p.project.Revision) {
		return cluster.Conflict("upgrade", "this CLI would read the file differently").
			Because("a newer version of paas has created the project").WithFix("install the version that the server runs", "paas version")
	}
	if app.Project != nil && app.Project.Service != s.Name {
		delete(p.apps, app.Project.Service) // the service was renamed
	}
	return nil
}

// member returns the app's membership, with the names that the file has now.
func (p *pass) member(s *service) cluster.ProjectMember {
	var m cluster.ProjectMember
	if app := p.app(s); app != nil && app.Project != nil {
		m = *app.Project
	}
	m.Name, m.Service, m.Aliases, m.DependsOn = p.project.Name, s.Name, sorted(s.Aliases), sorted(s.DependsOn)
	m.Adopted = s.Added
	if p.st.Supports(cluster.LevelProjectRevisions) {
		m.Revision = max(m.Revision, p.project.Revision)
	}
	m.Declared = s.declared() && p.st.Supports(cluster.LevelOrigins)
	return m
}

// declared reports whether a file defines the service's process. The clone of an app without a release has no declaration
// to copy, and waits for one like its original.
func (s *service) declared() bool {
	return s.Declaration != nil || s.CopyOf == nil && s.Original != nil && s.Original.Project.Declared
}

// create creates or adopts the app. Adoption alone is not a change, because nothing that runs is affected.
func (p *pass) create(s *service) error {
	app, m := p.app(s), p.member(s)
	if app != nil && app.Project != nil && !slices.Equal(app.Project.Aliases, m.Aliases) {
		s.record(change, "host names", "%s", cmp.Or(strings.Join(m.Aliases, ", "), "none"))
	}
	if err := p.do(command.JoinProject{By: p.by, App: s.plan.App, Member: m, Create: app == nil}); err != nil {
		return err
	}
	return p.copyBuildSettings(s)
}

// join generates the service's random values and adds its links. It records ownership before later steps set anything.
func (p *pass) join(s *service) error {
	c := command.JoinProject{By: p.by, App: s.plan.App, Member: p.member(s)}
	links, err := p.links(s)
	if err != nil {
		return at("x-paas.links", err)
	}
	was, now := c.Member.Owned, p.owned(s, links)
	c.Member.Owned = cluster.Owned{Keys: sorted(was.Keys, now.Keys), Domains: sorted(was.Domains, now.Domains),
		Links: sorted(was.Links, now.Links), Ports: sorted(was.Ports, now.Ports), Mounts: sorted(was.Mounts, now.Mounts),
		UDPPorts: sorted(was.UDPPorts, now.UDPPorts), Volumes: now.Volumes, Autoscale: sorted(was.Autoscale, now.Autoscale),
		Settings: sorted(was.Settings, now.Settings)}
	if err := p.generate(s, &c); err != nil {
		return err
	}
	c.Links, c.Unlinks = p.connect(s, links)
	return p.do(c)
}

// owned returns what the file sets now.
func (p *pass) owned(s *service, links []link) cluster.Owned {
	o := cluster.Owned{Keys: slices.Collect(maps.Keys(s.Env)), Volumes: p.member(s).Owned.Volumes,
		Autoscale: sorted(slices.Collect(maps.Keys(s.Autoscale))), Settings: s.ownedSettings()}
	for _, l := range links {
		o.Links = append(o.Links, l.host)
		if l.variable != "" {
			o.Keys = append(o.Keys, l.variable)
		}
	}
	for _, d := range p.domains(s) {
		o.Domains = append(o.Domains, d.Domain().HostPath())
	}
	for _, port := range s.Ports {
		if port.UDP {
			o.UDPPorts = sorted(o.UDPPorts, []int{port.Public})
		} else {
			o.Ports = append(o.Ports, port.Public)
		}
	}
	for _, m := range s.Mounts {
		o.Mounts = append(o.Mounts, m.Path)
	}
	for _, user := range p.services {
		for _, m := range user.mounts {
			named := func(o api.ServiceMount) bool { return o.Volume == m.Volume && o.Owner == "" }
			if m.Owner == s.plan.App && slices.ContainsFunc(user.Mounts, named) {
				o.Volumes = sorted(o.Volumes, []cluster.VolumeName{m.Volume})
			}
		}
	}
	o.Keys, o.Links, o.Domains, o.Ports, o.Mounts = sorted(o.Keys), sorted(o.Links), sorted(o.Domains), sorted(o.Ports), sorted(o.Mounts)
	return p.keepOrigins(s, o, links)
}

// finish makes the changes that must follow the release, and clears the ownership of what has left the file.
func (p *pass) finish(s *service) error {
	if err := p.autoscale(s); err != nil {
		return at("x-paas.autoscale", err)
	}
	if err := p.scale(s); err != nil {
		return at("deploy.replicas", err)
	}
	links, err := p.links(s)
	if err != nil {
		return at("x-paas.links", err)
	}
	c := command.JoinProject{By: p.by, App: s.plan.App, Member: p.member(s)}
	if c.Variables, c.Unlinks, err = p.finishLinks(s, links); err != nil {
		return err
	}
	c.Member.Owned = p.owned(s, links)
	return p.do(c)
}

func (p *pass) autoscale(s *service) error {
	app := p.app(s)
	for _, t := range sorted(app.Project.Owned.Autoscale, slices.Collect(maps.Keys(s.Autoscale))) {
		c := command.SetAutoscale{By: p.by, App: app.Name, Of: t}
		old, had := app.Autoscale[t]
		switch policy, wanted := s.Autoscale[t]; {
		case wanted && (!had || !old.Equal(policy)):
			c.Policy = &policy
			s.record(change, "autoscale", "%s: %s", t, &policy)
		case !wanted && had:
			s.record(remove, "autoscale", "%s", t)
		default:
			continue
		}
		if err := p.do(c); err != nil {
			return err
		}
	}
	return nil
}

// listOrphans plans the services that have left the file. The client destroys them last.
func (p *pass) listOrphans() {
	for _, name := range slices.Sorted(maps.Keys(p.apps)) {
		app := p.st.LookupApp(p.apps[name])
		if p.service(name) != nil || slices.Contains(p.project.Skipped, name) || app != nil && app.Project != nil && app.Project.Adopted {
			continue
		}
		s := &service{plan: api.ServicePlan{Service: name, App: p.apps[name], Action: api.ActionOrphan}}
		s.Name = name
		if p.project.Prune {
			s.plan.Action = api.ActionDestroy
		}
		p.orphans = append(p.orphans, s.plan)
	}
	if p.project.Prune && len(p.refusals) == 0 {
		p.prune()
	}
}

// prune orders the orphans so that an app is destroyed before those whose links or volumes it uses.
func (p *pass) prune() {
	destroy := func(o api.ServicePlan) error {
		for v := range p.st.VolumesOf(o.App) {
			o.Changes = append(o.Changes, api.PlanChange{Op: remove, Subject: "volume", Text: string(v.Name) + " is detached; its data is kept"})
		}
		o.Changes = append(o.Changes, p.lostSecrets(o.App)...)
		err := p.do(command.DestroyApp{By: p.by, Name: o.App})
		if e, ours := errors.AsType[*cluster.Error](err); ours && e.Code == "volume_used" {
			return e.WithHint(fmt.Sprintf("%s owns the volume, so keep it in the file with deploy.replicas: 0", o.Service))
		}
		if err == nil {
			p.orphans = append(p.orphans, o)
		}
		return err
	}
	left := p.orphans
	p.orphans = nil
	for n := -1; n != len(left); {
		n, left = len(left), slices.DeleteFunc(left, func(o api.ServicePlan) bool { return destroy(o) == nil })
	}
	for _, o := range left {
		p.try(&service{ProjectService: api.ProjectService{Name: o.Service}}, "", func(*service) error { return destroy(o) })
	}
}

// service returns a service of the file, or nil.
func (p *pass) service(name string) *service {
	if i := slices.IndexFunc(p.services, func(s *service) bool { return s.Name == name }); i >= 0 {
		return p.services[i]
	}
	return nil
}

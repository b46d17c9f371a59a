package projects

import (
	"cmp"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/server/deploy/datarefs"
	"paas/services"
	"paas/store/command"
)

// link is a resolved api.ServiceLink.
type link struct {
	to       *cluster.App
	host     cluster.Hostname
	variable string
}

// links resolves the links that the file states for a service. An explicit variable precedes a default one.
func (p *pass) links(s *service) (all []link, err error) {
	taken := func(variable string) bool {
		_, set := s.Env[variable]
		return set || slices.ContainsFunc(all, func(l link) bool { return l.variable == variable }) ||
			slices.ContainsFunc(s.Links, func(l api.ServiceLink) bool { return l.Variable == variable })
	}
	app := p.app(s)
	for _, l := range s.Links {
		name := cmp.Or(p.apps[l.To], cluster.AppName(l.To))
		if other := p.service(l.To); other != nil && other.refused || p.apps[l.To] == "" && slices.Contains(p.project.Skipped, l.To) {
			continue
		}
		denied := command.Authorize(p.st, command.LinkApp{By: p.by, App: app.Name, To: name})
		to, err := p.st.App(name)
		if err != nil || denied != nil && !command.KeepsLink(app, name, "") {
			return nil, cmp.Or(denied, err)
		}
		if _, set := s.Env[l.Variable]; set {
			return nil, cluster.Invalid("link", "%s is set twice", l.Variable).Because("it is in environment, and the variable of a link")
		}
		existing, _ := app.LinkTo(name)
		if l.Default {
			l.Variable = defaultVariable(to, existing, s, taken)
		}
		if denied != nil && !command.KeepsLink(app, name, l.Variable) {
			return nil, denied
		}
		all = append(all, link{to, existing.Host, l.Variable})
	}
	return all, nil
}

// linkURL returns the value for the variable of a link to an app or a database.
func (p *pass) linkURL(s *service, l link) (datarefs.Value, error) {
	if l.to.Service == nil {
		return datarefs.Literal(cluster.Redacted("http://" + l.host)), nil
	}
	refs, err := datarefs.NewResolver(p.Plane, p.st, p.app(s))
	if err != nil {
		return datarefs.Value{}, err
	}
	return refs.Reference(l.to, string(cluster.PartURL))
}

// followers returns the new values of the variables that were set by command, and refer to a database that the file
// replaces with another. A shared one becomes the service's own. inFile has the variables that the file sets or removes.
func (p *pass) followers(s *service, refs *datarefs.Resolver, have datarefs.Values, inFile []string) (datarefs.Values, error) {
	app, all := p.app(s), datarefs.Values{}
	links, _ := p.links(s) // wantedConfig has reported its error
	for _, l := range links {
		old, replaces := refs.Replaced(have, l.variable, l.to)
		if l.variable == "" || !replaces {
			continue
		}
		for key, value := range refs.Move(have, old.Host, l.host) {
			additional := slices.ContainsFunc(value.Parts(), func(to cluster.LinkPart) bool { return to.Database != "" })
			switch {
			case slices.Contains(inFile, key):
			case additional, slices.Contains(old.Variables(), key): // an apply creates no additional database
				return nil, cluster.Conflict("link", "%s cannot move to %s", l.variable, l.to.Name).Because("%s would stay with %s", key, old.To).
					WithFix("once that database exists, move all variables first", "paas links add %s %s --replace", app.Name, l.to.Name)
			default:
				all[key] = value
			}
		}
	}
	return all, nil
}

// defaultVariable returns the variable of a link for which the file names none; "" if the file sets that variable
// itself. A link keeps its variable, so that a second database does not take it over.
func defaultVariable(to *cluster.App, existing cluster.Link, s *service, taken func(string) bool) string {
	usual := cluster.URLVariable(to.Name)
	if to.Service != nil {
		if recipe, err := services.Find(to.Service.Kind); err == nil {
			usual = recipe.Variable
		}
	}
	if _, set := s.Env[usual]; set {
		return ""
	}
	for _, variable := range []string{existing.Variable, usual, cluster.URLVariable(cluster.AppName(to.Name))} {
		if variable != "" && !taken(variable) {
			return variable
		}
	}
	return ""
}

// connect returns the apps to which a service must have a link, and those to which it must not.
func (p *pass) connect(s *service, stated []link) (links, unlinks []cluster.AppName) {
	app := p.app(s)
	wanted := map[cluster.AppName]bool{}
	for _, l := range stated {
		wanted[l.to.Name] = true
		links = append(links, l.to.Name)
	}
	linked := map[cluster.AppName]cluster.Link{}
	for _, l := range app.Links {
		linked[l.To] = l
	}
	for _, other := range p.services {
		l, exists := linked[other.plan.App]
		switch {
		case other == s || other.refused || s.Database != nil || wanted[other.plan.App]:
		case reaches(s, other):
			links = append(links, other.plan.App)
		case exists && l.Variable == "" && len(app.VariablesOf(l)) == 0:
			unlinks = append(unlinks, other.plan.App)
			s.record(remove, "link", "%s", other.Name)
		case exists: // finishLinks decides after the release, in a pass that may not know the other services
			s.plan.Separated = append(s.plan.Separated, other.plan.App)
		}
	}
	for _, name := range s.DependsOn {
		if to := p.apps[name]; to != "" && s.Database == nil && !wanted[to] && slices.Contains(p.project.Skipped, name) {
			if r, _ := p.st.App(to); r != nil && len(r.Jobs) == 0 {
				links = append(links, to)
			}
		}
	}
	for _, to := range links {
		_, exists := linked[to]
		_, err := p.before.App(to)
		if !exists && err == nil && (s.plan.Action != api.ActionCreate || wanted[to]) { // a new service is shown itself
			s.record(add, "link", "%s", to)
		}
	}
	return links, unlinks
}

// reaches reports whether the containers of one service may connect to another. Nothing connects to a job.
func reaches(from, to *service) bool {
	return !to.isJob() && (slices.Contains(from.DependsOn, to.Name) ||
		slices.ContainsFunc(from.Networks, func(n string) bool { return slices.Contains(to.Networks, n) }))
}

// finishLinks returns the variables of the service's links, and the links that have left the file. Those to services
// that it still reaches only lose their variable. A variable that was set by command stays with its link while it leads there.
func (p *pass) finishLinks(s *service, stated []link) (variables map[cluster.AppName]string, unlinks []cluster.AppName, err error) {
	app := p.app(s)
	refs, err := datarefs.NewResolver(p.Plane, p.st, app)
	if err != nil {
		return nil, nil, err
	}
	actual, err := refs.Links()
	if err != nil {
		return nil, nil, err
	}
	variables = map[cluster.AppName]string{}
	for n, l := range app.Links {
		i := slices.IndexFunc(stated, func(o link) bool { return o.to.Name == l.To })
		_, overridden := s.Env[l.Variable]
		overridden = overridden || l.Variable != "" && slices.ContainsFunc(stated, func(o link) bool { return o.variable == l.Variable })
		removed := actual[n].Variable != l.Variable || app.Config[l.Variable].Shared != 0
		to, _ := p.st.App(l.To)
		switch owned := slices.Contains(app.Project.Owned.Links, l.Host); {
		case i >= 0 && stated[i].variable != "":
			variables[l.To] = stated[i].variable
		case i < 0 && owned && to != nil && (!app.SameProject(to) || (removed || overridden) && len(l.Databases) == 0 && slices.Contains(s.plan.Separated, l.To)):
			unlinks = append(unlinks, l.To)
			s.record(remove, "link", "%s", l.To)
			if !removed && app.SameProject(to) {
				p.note(s, "environment."+l.Variable, "to keep the link, add "+to.Project.Service+" to depends_on",
					"refers to %s, which %s can no longer connect to", to.Project.Service, s.Name)
			}
		case overridden, removed && (owned || i >= 0):
			variables[l.To] = ""
		}
	}
	return variables, unlinks, nil
}

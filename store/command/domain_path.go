package command

import (
	"slices"

	"paas/cluster"
)

// putPath adds a path, or changes it in place, so that its requests never go to another app in between.
func (c AddDomain) putPath(d *cluster.Draft) (Outcome, error) {
	x := c.domain()
	old := d.State().LookupDomain(x.HostPath())
	if old == nil || old.App != c.App {
		if err := c.checkPathFree(d.State()); err != nil {
			return Outcome{}, err
		}
		return c.add(d)
	}
	x.CreatedAt, x.CreatedBy = old.CreatedAt, old.CreatedBy
	if x == *old {
		return Outcome{}, errUnchanged
	}
	if err := c.checkRedirect(d.State()); err != nil {
		return Outcome{}, err
	}
	d.PutDomain(x)
	c.event(d, cluster.Event{Action: "domain.changed", App: c.App, Target: x.HostPath(), Text: c.text()})
	return Outcome{}, nil
}

// checkPathFree returns an error if another app has the path, or if its host name cannot get one.
func (c AddDomain) checkPathFree(s *cluster.State) error {
	name, settings := c.domain().HostPath(), s.Settings()
	if x := s.LookupDomain(name); x != nil {
		return cluster.Conflict("domain_taken", "domain %s cannot be added", name).Because("it belongs to app %s", x.App).
			WithFix("remove it from that app first", "paas domains remove %s -a %s", name, x.App)
	}
	refused := cluster.Conflict("domain_path", "domain %s cannot be added", name).WithHint("choose another host name")
	switch root := s.RootApp(c.Host); {
	case slices.Contains(settings.OwnHosts(), c.Host):
		return refused.Because("%s serves the dashboard", c.Host)
	case len(slices.Collect(s.PathsOn(c.Host))) >= cluster.MaxPathsPerHost:
		return refused.Because("%s has %d paths, which is the limit", c.Host, cluster.MaxPathsPerHost)
	case settings.AppOf(c.Host) == "" || s.AnyDomainOn(c.Host) != nil:
		return nil
	case root == nil || root.Destroying || root.Service != nil:
		return refused.Because("%s is reserved for an app of that name, and there is none", c.Host)
	case root.Child == nil && c.Host != settings.Host(root.Name):
		return refused.Because("it is under an old base domain, which has the same paths as the current one").
			WithFix("add it there", "paas domains add %s%s -a %s", settings.Host(root.Name), c.Path, c.App)
	default:
		return root.NoChild(refused.Message)
	}
}

// authorizeSharing requires the developer role in all apps on the host name, because they share cookies.
func (c AddDomain) authorizeSharing(p permission) error {
	var apps []cluster.AppName
	if root := p.state.RootApp(c.Host); root != nil && c.Path != "" {
		apps = append(apps, root.Name)
	}
	for x := range p.state.PathsOn(c.Host) {
		apps = append(apps, x.App)
	}
	for _, app := range apps {
		if err := p.needDeveloper(app); err != nil {
			return refusedAs(err, "app %s cannot share %s and its cookies with app %s", c.App, c.Host, app)
		}
	}
	return nil
}

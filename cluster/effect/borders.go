package effect

import (
	"maps"
	"slices"

	"paas/cluster"
)

// compareBorders finds an app that joins or leaves a project, and what a service newly reaches outside its project.
func (c appChange) compareBorders() {
	was, now := c.was.app.Project, c.now.app.Project
	if now == nil {
		if was != nil && c.New.Members(was.Name)[was.Service] == nil { // after a major upgrade, its successor is that service
			c.add(Leaves, "", "takes %s out of project %s", c.name, was.Name)
		}
		return
	}
	if c.was.exists && (was == nil || was.Adopted && !now.Adopted || was.Service != now.Service) {
		c.add(Extends, "", "takes over app %s", c.name)
	}
	for _, l := range c.now.app.Links {
		to := c.New.LookupApp(l.To)
		if _, had := c.was.app.LinkTo(l.To); had || to == nil || c.now.app.SameProject(to) {
			continue
		}
		if c.sharesWithOtherEnvironment(to) {
			c.record(Effect{Kind: Crosses, App: c.name, Subject: "the link " + string(l.Host), Before: "its own environment", After: string(l.To)},
				"links %s to %s, which another environment uses", c.name, l.To)
		} else {
			c.add(Extends, string(l.To), "links %s to %s, outside the project", now.Service, l.To)
		}
	}
}

// sharesWithOtherEnvironment reports whether target belongs to another environment of the app's project, or is linked from
// one. For an environment, an app without a project counts too, because it is no copy.
func (c appChange) sharesWithOtherEnvironment(target *cluster.App) bool {
	own, _ := c.New.Project(c.now.app.Project.Name)
	return slices.ContainsFunc(append(c.New.LinkedTo(target.Name), target.Name), func(name cluster.AppName) bool {
		app := c.New.LookupApp(name)
		other := c.New.ProjectOf(app)
		switch {
		case c.New.Temporary(app):
			return false
		case other == nil:
			return own.Parent != "" && name != target.Name
		}
		return other.Name != own.Name && other.Root() == own.Root()
	})
}

// compareExternal finds the databases outside the cluster that an environment newly shares with its parent.
func (c appChange) compareExternal(was, now Uses) {
	own := c.New.ProjectOf(c.now.app)
	if own == nil || own.Parent == "" || own.Cloning != "" { // a clone gets only the variables that the user has named
		return
	}
	for _, at := range slices.Sorted(maps.Keys(now)) {
		usesIt := func(app *cluster.App) bool { return c.databasesOf(sideOf(c.New, app.Name)).has(now[at]) }
		_, shared := own.Config[at] // a user has named it for all services, also for a new one
		if now[at].External && !was.has(now[at]) && (!shared || c.was.app.Current != 0) &&
			slices.ContainsFunc(c.New.MembersInOrder(own.Parent), usesIt) {
			c.record(Effect{Kind: Crosses, App: c.name, Subject: at, Before: "its own environment", After: "a database of " + string(own.Parent)},
				"points %s of %s to a database that %s uses", at, c.name, own.Parent)
		}
	}
}

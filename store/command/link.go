package command

import (
	"fmt"
	"maps"
	"slices"

	"paas/cluster"
)

// LinkApp lets App connect to To, and sets the config variable with the URL in a new release. For an existing link it
// sets the variable again, and removes the earlier variable if that has another name. It is refused if the app uses the
// variable for something else, unless Replace is set. A link whose variable is replaced remains, because replicas use
// it until they are replaced.
type LinkApp struct {
	By
	App, To  cluster.AppName
	Variable string
	URL      cluster.Secret
	Replace  bool
	// Databases has the URLs of additional databases by their names. They are added to those of an existing link.
	Databases map[string]cluster.Secret `cbor:",omitempty"`
	// Pool is cluster.Link.Pool.
	Pool bool `cbor:",omitempty"`
	// Followers has the new values of the other variables that refer to this link, or to the one that it replaces.
	Followers map[string]cluster.Secret `cbor:",omitempty"`
}

func (c LinkApp) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	to, err := liveApp(d, c.To)
	if err != nil {
		return Outcome{}, err
	}
	for _, end := range []*cluster.App{&app, &to} {
		if err := end.NoChild(fmt.Sprintf("app %s was not linked to %s", c.App, c.To)); err != nil {
			return Outcome{}, err
		}
	}
	if u := to.Upgrade; u != nil && !u.Serves {
		return Outcome{}, cluster.Conflict("link", "app %s was not linked to %s", c.App, c.To).
			Because("it is only a replication follower of %s", u.Other).WithFix("link that database instead", "paas links add %s %s", c.App, u.Other)
	}
	link, exists := app.LinkTo(c.To)
	if err := c.check(d.State(), &app, link); err != nil {
		return Outcome{}, err
	}
	before := app
	config := ChangeConfig{By: c.By, App: c.App, Set: map[string]cluster.Secret{c.Variable: c.URL}}
	added := slices.Sorted(maps.Keys(c.Databases))
	for _, name := range added {
		config.Set[cluster.DatabaseVariable(name)] = c.Databases[name]
	}
	_, reused := config.Set[link.Variable]
	if _, set := app.Config[link.Variable]; set && !reused {
		config.Unset = []string{link.Variable}
	}
	link = withoutVariables(link, config.Set)
	link.Variable, link.Pool, link.Retired = c.Variable, c.Pool, false
	link.Databases = slices.Sorted(slices.Values(slices.Concat(link.Databases, added)))
	if err := cluster.ValidateLinkedDatabases(link.Databases); err != nil {
		return Outcome{}, err
	}
	others := withoutLink(app.Links, c.To)
	for i, other := range others {
		others[i] = withoutVariables(other, config.Set)
		others[i].Retired = other.Retired || other.Variable == c.Variable && retiresLinks(d)
	}
	maps.Copy(config.Set, c.Followers)
	app.Links = append(others, link)
	if !exists {
		app.NextLink = (link.Number + 1) % cluster.LinkNumbers
	}
	d.PutApp(app)
	c.event(d, cluster.Event{Action: "link.created", App: c.App, Target: string(c.To),
		Text: fmt.Sprintf("%s linked to %s at %s", c.App, c.To, link.Host)})
	out, err := config.apply(d)
	if err == nil && to.Service != nil && firstReleaseFailed(d.State(), &app) {
		return Rollback{By: c.By, App: c.App, To: app.Latest, Again: true}.apply(d)
	}
	recordRelink(d, out.Deployment, &before, link)
	return out, err
}

func retiresLinks(d *cluster.Draft) bool {
	return d.State().Supports(cluster.LevelOrigins)
}

func hasLinkReferences(config map[string]cluster.Secret) bool {
	for _, value := range config { // any of them: order does not matter
		if value.Links != nil {
			return true
		}
	}
	return false
}

// recordRelink prepares the deployment that sets the variables of link for its failure. before is the app without that
// change.
func recordRelink(d *cluster.Draft, id cluster.DeploymentID, before *cluster.App, link cluster.Link) {
	found, err := d.State().Deployment(id)
	if err != nil || !d.State().Supports(cluster.LevelDataOwners) {
		return
	}
	x := *found
	x.Relink = &cluster.Relink{Link: link, Before: append([]cluster.Link(nil), before.Links...)}
	d.PutDeployment(x)
	was, _ := before.LinkTo(link.To)
	if slices.ContainsFunc(before.VariablesOf(link), func(key string) bool { return !slices.Contains(was.Variables(), key) }) {
		skipTrial(d, id) // the link has replaced the address of other data
	}
}

// revertConfig gives app the config of the release that serves after x has failed, and returns the variables of its
// links to those that had them.
func revertConfig(app *cluster.App, serves *cluster.Release, x *cluster.Deployment) {
	app.Config = cluster.CloneConfig(serves.Config)
	if x.Relink == nil {
		return
	}
	app.Links = slices.Clone(app.Links)
	for i, l := range app.Links {
		app.Links[i].Variable, app.Links[i].Databases, app.Links[i].Pool = "", nil, false
		for _, was := range x.Relink.Before {
			if was.Host == l.Host {
				app.Links[i].Variable, app.Links[i].Databases, app.Links[i].Pool = was.Variable, was.Databases, was.Pool
				app.Links[i].Retired = was.Retired
			}
		}
	}
}

func (c LinkApp) check(s *cluster.State, app *cluster.App, link cluster.Link) error {
	if app.Service != nil {
		return cluster.Conflict("link", "app %s was not linked to %s", c.App, c.To).
			Because("%s is a database; only an app can be linked to a database", c.App).
			WithFix("put the app first", "paas links add %s %s", c.To, c.App)
	}
	if err := cluster.ValidateConfigKey(c.Variable); err != nil {
		return err
	}
	refused := cluster.Conflict("link", "app %s was not linked to %s", c.App, c.To)
	otherName := cluster.Fixes{cluster.NewFix("choose another variable", "paas links add %s %s --as NAME", c.App, c.To),
		cluster.NewFix("or replace its value", "paas links add %s %s --as %s --replace", c.App, c.To, c.Variable)}
	if len(withoutLink(app.Links, c.To)) >= cluster.MaxLinks {
		return refused.Because("it has reached the limit of %d links", cluster.MaxLinks).
			WithFix("list them", "paas links -a %s", c.App)
	}
	for _, other := range withoutLink(app.Links, c.To) {
		if other.Variable == c.Variable && !c.Replace {
			return refused.Because("%s already points to %s", c.Variable, other.To).WithFixes(otherName...)
		}
		if other.Host == link.Host {
			return refused.Because("%s points to %s, which previously had that name", link.Host, other.To).
				WithFix("unlink it first", "paas links remove %s %s", c.App, other.To)
		}
	}
	if _, set := app.Config[c.Variable]; set && link.Variable != c.Variable && !c.Replace {
		return refused.Because("%s is already set, and its value would be overwritten", c.Variable).WithFixes(otherName...)
	}
	if err := c.checkDatabases(app, link, refused); err != nil {
		return err
	}
	for n := range s.Nodes() {
		if n.Apps && !n.Supports(cluster.LevelLinks) {
			return refused.Because("node %s runs version %s, which does not support links", n.Name, n.Version).
				WithHint("upgrade " + n.Name + ", then try again")
		}
	}
	return nil
}

// checkDatabases refuses additional databases whose variables are in use.
func (c LinkApp) checkDatabases(app *cluster.App, link cluster.Link, refused *cluster.Error) error {
	for _, name := range slices.Sorted(maps.Keys(c.Databases)) {
		variable := cluster.DatabaseVariable(name)
		if variable == c.Variable {
			return refused.Because("%s cannot hold two URLs", variable).WithFlags("choose another variable", "as=NAME")
		}
		if _, set := app.Config[variable]; set && !slices.Contains(link.Databases, name) && !c.Replace {
			return refused.Because("%s is already set, and its value would be overwritten", variable).
				WithFlags("to replace its value", "replace")
		}
	}
	return nil
}

// withoutVariables returns l without the variables that are keys of taken.
func withoutVariables(l cluster.Link, taken map[string]cluster.Secret) cluster.Link {
	if _, lost := taken[l.Variable]; lost {
		l.Variable = ""
	}
	var kept []string
	for _, name := range l.Databases {
		if _, lost := taken[cluster.DatabaseVariable(name)]; !lost {
			kept = append(kept, name)
		}
	}
	l.Databases = kept
	l.Pool = l.Pool && len(l.Variables()) > 0
	return l
}

// UnlinkApp removes a link, and removes its config variables in a new release. Between services of a project, a link
// with variables only loses them.
type UnlinkApp struct {
	By
	App, To cluster.AppName
	// Keep lists variables of the link that stay, because a user has given them another address.
	Keep []string `cbor:",omitempty"`
	// Shared has the project's values for variables of the link, sealed for the app. They take the place of the link's.
	Shared map[string]cluster.Secret `cbor:",omitempty"`
}

func (c UnlinkApp) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	link, exists := app.LinkTo(c.To)
	if !exists {
		return Outcome{}, cluster.NotFound("link", "app %s has no link to %.60q", c.App, c.To).
			WithFix("list its links", "paas links -a %s", c.App)
	}
	app.Links = withoutLink(app.Links, c.To)
	text := sentence(d, "link.removed", c.App, c.To)
	if to, err := d.State().App(c.To); err == nil && app.SameProject(to) && !app.ProjectLink(link, to) {
		app.Links = append(app.Links, cluster.Link{To: link.To, Host: link.Host, Number: link.Number, Retired: retiresLinks(d)})
		text = fmt.Sprintf("the link from %s to %s no longer sets variables", c.App, c.To)
	}
	d.PutApp(app)
	c.event(d, cluster.Event{Action: "link.removed", App: c.App, Target: string(c.To), Text: text})
	unset := slices.DeleteFunc(app.VariablesOf(link), func(key string) bool {
		_, replaced := c.Shared[key]
		return replaced || slices.Contains(c.Keep, key)
	})
	if len(unset)+len(c.Shared) == 0 {
		return Outcome{}, nil
	}
	return ChangeConfig{By: c.By, App: c.App, Set: c.Shared, Unset: unset}.apply(d)
}

// withoutLink returns a copy of links without the one to an app; nil if none is left.
func withoutLink(links []cluster.Link, to cluster.AppName) []cluster.Link {
	if left := slices.DeleteFunc(slices.Clone(links), func(l cluster.Link) bool { return l.To == to }); len(left) > 0 {
		return left
	}
	return nil
}

// endsWithTarget reports whether the link from one app to another is removed when that one is destroyed. A child
// derives its links again at its next deployment.
func endsWithTarget(s *cluster.State, from *cluster.App, to cluster.AppName) bool {
	link, _ := from.LinkTo(to)
	target, err := s.App(to)
	return from.Child != nil || err == nil && from.ProjectLink(link, target)
}

// checkNoLinks returns an error if other apps are linked to app, which then cannot be destroyed.
func checkNoLinks(s *cluster.State, app cluster.AppName) error {
	var names []string
	for _, from := range s.LinkedTo(app) {
		if a, err := s.App(from); err == nil && from != app && !endsWithTarget(s, a, app) {
			names = append(names, string(from))
		}
	}
	if len(names) == 0 {
		return nil
	}
	return cluster.Conflict("linked", "%s was not destroyed", app).Because("apps are linked to it: %s", list(names)).
		WithFix("unlink each first", "paas links remove %s %s", names[0], app)
}

package command

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"paas/cluster"
)

// JoinProject makes an app a service of a project, or updates its membership and links. It is refused if the app is
// another service already, or if another app is that service. It creates no release.
type JoinProject struct {
	By
	App    cluster.AppName
	Member cluster.ProjectMember
	// Create creates the app, so that it never exists outside its project.
	Create bool `cbor:",omitempty"`
	// Links are added unless they exist, and Unlinks are removed.
	Links   []cluster.AppName
	Unlinks []cluster.AppName `cbor:",omitempty"`
	// Variables sets Link.Variable, by target. The next release sets the values.
	Variables map[cluster.AppName]string `cbor:",omitempty"`
}

func (c JoinProject) apply(d *cluster.Draft) (Outcome, error) {
	if c.Create {
		if _, err := (CreateApp{By: c.By, Name: c.App}).apply(d); err != nil {
			return Outcome{}, err
		}
	}
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if err := c.check(d.State(), &app); err != nil {
		return Outcome{}, err
	}
	before := app
	app.Project = &c.Member
	if err := c.link(d, &app); err != nil {
		return Outcome{}, err
	}
	if reflect.DeepEqual(before, app) {
		return Outcome{}, errUnchanged
	}
	d.PutApp(app)
	if before.Project == nil {
		c.event(d, cluster.Event{Action: "project.joined", App: c.App, Target: string(c.Member.Name),
			Text: fmt.Sprintf("%s is service %s of project %s", c.App, c.Member.Service, c.Member.Name)})
	}
	return Outcome{}, nil
}

func (c JoinProject) check(s *cluster.State, app *cluster.App) error {
	if err := cmp.Or(c.Member.Validate(), app.NoChild("the app was not added to the project")); err != nil {
		return err
	}
	if err := checkSecrets(c.Member.Generated); err != nil {
		return err
	}
	refused := cluster.Conflict("project", "%s cannot be service %s of project %s", c.App, c.Member.Service, c.Member.Name)
	if m := app.Project; m != nil && m.Name != c.Member.Name {
		return refused.Because("it is service %s of project %s", m.Service, m.Name)
	}
	if m := app.Project; m != nil && m.Service == c.Member.Service {
		return nil
	}
	if other := s.Members(c.Member.Name)[c.Member.Service]; other != nil {
		return refused.Because("app %s is that service", other.Name)
	}
	for n := range s.Nodes() {
		if n.Apps && n.FeatureLevel < cluster.LevelProjects {
			return refused.Because("node %s runs version %s, which does not support projects", n.Name, n.Version).
				WithHint("upgrade " + n.Name + ", then try again")
		}
	}
	return nil
}

// link changes the links of app. Only links with a variable get an event, because a project has many without.
func (c JoinProject) link(d *cluster.Draft, app *cluster.App) error {
	app.Links = slices.Clone(app.Links)
	for _, to := range c.Unlinks {
		if l, exists := app.LinkTo(to); exists && l.Variable != "" {
			c.event(d, cluster.Event{Action: "link.removed", App: c.App, Target: string(to), Text: fmt.Sprintf("%s unlinked from %s", c.App, to)})
		}
		app.Links = withoutLink(app.Links, to)
	}
	for _, to := range c.Links {
		if link, exists := app.LinkTo(to); !exists {
			if err := c.checkLink(d, app, link); err != nil {
				return err
			}
			app.Links, app.NextLink = append(app.Links, link), (link.Number+1)%cluster.LinkNumbers
		}
	}
	for i, l := range app.Links {
		variable, set := c.Variables[l.To]
		if !set || variable == l.Variable {
			continue
		}
		if app.Links[i].Variable = variable; variable == "" {
			continue
		}
		if err := cluster.ValidateConfigKey(variable); err != nil {
			return err
		}
		c.event(d, cluster.Event{Action: "link.created", App: c.App, Target: string(l.To),
			Text: fmt.Sprintf("%s linked to %s at %s", c.App, l.To, l.Host)})
	}
	return nil
}

func (c JoinProject) checkLink(d *cluster.Draft, app *cluster.App, link cluster.Link) error {
	to, err := d.State().App(link.To)
	if err != nil {
		return err
	}
	const refusal = "%s cannot be linked to %s"
	switch i := slices.IndexFunc(app.Links, func(l cluster.Link) bool { return l.Host == link.Host }); {
	case app.Service != nil || to.Child != nil || to.Destroying || to.Upgrade != nil && !to.Upgrade.Serves:
		return cluster.Conflict("link", refusal, c.App, link.To).
			Because("a database has no links, and review apps, replication followers and destroyed apps accept none")
	case len(app.Links) >= cluster.MaxLinks:
		return cluster.Conflict("link", refusal, c.App, link.To).Because("it has reached the limit of %d links", cluster.MaxLinks)
	case i >= 0:
		return cluster.Conflict("link", refusal, c.App, link.To).
			Because("%s points to %s, which previously had that name", link.Host, app.Links[i].To).
			WithHint(fmt.Sprintf("unlink it first: paas unlink %s %s", c.App, app.Links[i].To))
	}
	return nil
}

// ArrangeService changes the mounts and replica counts of a project's app in one step, so that no replica starts with
// only some of its volumes. The types need not be part of the current release.
type ArrangeService struct {
	By
	App cluster.AppName
	// From is set if the service's process type changes to To. From is scaled to 0, and its mounts move to To.
	From, To cluster.ProcessType `cbor:",omitempty"`
	// Detach and Attach need no By.
	Detach     []DetachVolume              `cbor:",omitempty"`
	Attach     []AttachVolume              `cbor:",omitempty"`
	Quantities map[cluster.ProcessType]int `cbor:",omitempty"`
}

func (c ArrangeService) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if app.Project == nil || app.Service != nil {
		return Outcome{}, cluster.Conflict("project", "%s was not changed", c.App).Because("it is not an app of a project")
	}
	if c.From != "" {
		if err := c.retype(d, app); err != nil {
			return Outcome{}, err
		}
	}
	for _, detach := range c.Detach {
		detach.By = c.By
		if err := applyNested(d, detach); err != nil {
			return Outcome{}, err
		}
	}
	if err := c.scale(d); err != nil {
		return Outcome{}, err
	}
	return Outcome{}, c.attach(d)
}

// applyNested applies a command as a part of another.
func applyNested(d *cluster.Draft, c Command) error {
	if _, err := c.apply(d); err != errUnchanged {
		return err
	}
	return nil
}

func (c ArrangeService) retype(d *cluster.Draft, app cluster.App) error {
	if err := cmp.Or(c.From.Validate(), c.To.Validate()); err != nil {
		return err
	}
	app.Formation, app.Autoscale = cluster.CloneConfig(app.Formation), maps.Clone(app.Autoscale)
	app.Formation[c.From], app.Formation[c.To] = 0, 1
	delete(app.Autoscale, c.From)
	delete(app.Autoscale, c.To)
	d.PutApp(app)
	members := d.State().Members(app.Project.Name)
	for _, service := range slices.Sorted(maps.Keys(members)) {
		for _, v := range slices.Collect(d.State().VolumesOf(members[service].Name)) {
			all := v.Attachments()
			for i, a := range all {
				if cmp.Or(a.Guest, v.App) == c.App && a.Process == c.From {
					all[i].Process = c.To
					changeVolume(d, v.App, v.Name, func(v *cluster.Volume) { v.SetAttachments(all...) })
				}
			}
		}
	}
	return nil
}

func (c ArrangeService) scale(d *cluster.Draft) error {
	app, err := liveApp(d, c.App)
	if err != nil || len(c.Quantities) == 0 {
		return err
	}
	var changes []string
	app.Formation = cluster.CloneConfig(app.Formation)
	for _, t := range slices.Sorted(maps.Keys(c.Quantities)) {
		n := c.Quantities[t]
		if err := cmp.Or(checkQuantity(d.State(), &cluster.App{}, t, n), singleUser(d.State(), c.App, t, n)); err != nil {
			return err
		}
		if before := app.Scaled(t); before != n {
			changes = append(changes, fmt.Sprintf("%s %d → %d", t, before, n))
		}
		app.Formation[t] = n
	}
	d.PutApp(app)
	if len(changes) > 0 {
		c.event(d, cluster.Event{Action: "scale.changed", App: c.App, Text: list(changes)})
	}
	return nil
}

// attach hides the current release meanwhile, because AttachVolume accepts only the types that it has.
func (c ArrangeService) attach(d *cluster.Draft) error {
	setCurrent := func(v cluster.ReleaseVersion) (old cluster.ReleaseVersion) {
		app, _ := liveApp(d, c.App) // apply has found it
		old, app.Current = app.Current, v
		d.PutApp(app)
		return old
	}
	defer setCurrent(setCurrent(0))
	for _, attach := range c.Attach {
		attach.By = c.By
		if err := applyNested(d, attach); err != nil {
			return err
		}
	}
	return nil
}

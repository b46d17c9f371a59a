package command

import (
	"cmp"
	"fmt"

	"paas/cluster"
)

// SetSource makes an app follow a Git repository, or changes the settings of its source. It refuses databases and child
// apps. A source that keeps its ID also keeps Paused and Last, so that a new token does not undo a rollback.
type SetSource struct {
	By
	App    cluster.AppName
	Source cluster.Source
	// Branch replaces the app's deploy branch unless it is "".
	Branch string
	// Pause pauses the source, so that it deploys no commit until it is resumed.
	Pause bool
	// Project takes the place of App. Files replaces its Compose files unless it is nil.
	Project cluster.ProjectName `cbor:",omitempty"`
	Files   *[]string           `cbor:",omitempty"`
}

func (c SetSource) apply(d *cluster.Draft) (Outcome, error) {
	if err := checkUnit(d, c.unit()); err != nil {
		return Outcome{}, err
	}
	if app := d.State().LookupApp(c.App); app != nil {
		if err := CheckSourceApp(app); err != nil {
			return Outcome{}, err
		}
	}
	s := c.Source
	if err := s.Validate(); err != nil {
		return Outcome{}, err
	}
	if err := validateBranch(c.Branch); err != nil {
		return Outcome{}, err
	}
	s.Paused, s.Last, s.UpdatedAt, s.UpdatedBy = false, nil, c.At, c.Actor
	if old := d.State().SourceOf(c.unit()); old != nil && old.ID == s.ID {
		s.Paused, s.Last = old.Paused, old.Last
	}
	text := "source set to " + s.URL
	if c.Branch != "" {
		text += ", branch " + c.Branch
	}
	if c.Pause {
		s.Paused, text = true, text+", paused"
	}
	unitEvent(c.By, d, c.unit(), cluster.Event{Action: "source.set", Target: c.unit().Name(), Text: text})
	if c.Project != "" {
		return Outcome{}, c.setInProject(d, s)
	}
	app, err := liveApp(d, c.App)
	app.Source, app.DeployBranch = &s, cmp.Or(c.Branch, app.DeployBranch)
	d.PutApp(app)
	return Outcome{}, err
}

// CheckSourceApp returns an error if app cannot have a source.
func CheckSourceApp(app *cluster.App) error {
	if app.Child != nil {
		return cluster.Conflict("git_source", "app %s cannot have a source", app.Name).Because("it belongs to app %s", app.Child.Parent)
	}
	return app.NoService("the source was not set")
}

// RemoveSource stops following an app's repository, and deletes its credentials. The app keeps running.
type RemoveSource struct {
	By
	App     cluster.AppName
	Project cluster.ProjectName `cbor:",omitempty"`
}

func (c RemoveSource) apply(d *cluster.Draft) (Outcome, error) {
	u := c.unit()
	if err := checkUnit(d, u); err != nil {
		return Outcome{}, err
	}
	s := d.State().SourceOf(u)
	if s == nil {
		return Outcome{}, NoSource(u)
	}
	unitEvent(c.By, d, u, cluster.Event{Action: "source.removed", Target: u.Name(), Text: "source " + s.URL + " removed"})
	storeSource(d, u, nil)
	if c.Project != "" { // only a source has pull requests
		return Outcome{}, applyNested(d, SetReviews{By: c.By, Project: c.Project})
	}
	return Outcome{}, nil
}

// storeSource replaces or removes the source that u has.
func storeSource(d *cluster.Draft, u cluster.Unit, s *cluster.Source) {
	if app, err := liveApp(d, u.App); err == nil {
		app.Source = s
		d.PutApp(app)
		return
	}
	p, _ := d.State().Project(u.Project)
	if s == nil {
		p.Source = nil
	} else {
		p.Source = new(*p.Source)
		p.Source.Source = *s
	}
	d.PutProject(p)
}

// NoSource returns the error for an app or a project without a source.
func NoSource(u cluster.Unit) error {
	return cluster.NotFound("git_source", "%s has no Git source", u).WithFix("set one", "paas source set URL %s", u.Flag())
}

// RecordSource changes the fields of a source that are not nil. It is refused if the app's source has another ID.
type RecordSource struct {
	By
	App    cluster.AppName
	ID     string
	Paused *bool
	Last   *cluster.SourceCommit
	// Posted marks the last commit as posted, if it still has this hash and state.
	Posted *cluster.SourceCommit
	// Project takes the place of App, and Applied completes its Last.
	Project cluster.ProjectName `cbor:",omitempty"`
	Applied *AppliedCommit      `cbor:",omitempty"`
}

func (c RecordSource) apply(d *cluster.Draft) (Outcome, error) {
	u := c.unit()
	if err := checkUnit(d, u); err != nil {
		return Outcome{}, err
	}
	old := d.State().SourceOf(u)
	if old == nil || old.ID != c.ID {
		return Outcome{}, NoSource(u)
	}
	s := *old
	if c.Paused != nil && *c.Paused != s.Paused {
		s.Paused = *c.Paused
		verb := map[bool]string{true: "paused", false: "resumed"}[s.Paused]
		unitEvent(c.By, d, u, cluster.Event{Action: "source." + verb, Target: u.Name(), Text: "source " + verb})
	}
	if c.Last != nil {
		if err := c.Last.Validate(); err != nil {
			return Outcome{}, err
		}
		s.Last = new(*c.Last)
		c.commitEvent(d)
	}
	if p, last := c.Posted, s.Last; p != nil && last != nil && !last.Posted && p.Commit == last.Commit && p.State == last.State {
		s.Last = new(*last)
		s.Last.Posted = true
	}
	if s.Paused == old.Paused && s.Last == old.Last {
		return Outcome{}, errUnchanged
	}
	storeSource(d, u, &s)
	if c.Project != "" && c.Last != nil {
		c.recordInProject(d)
	}
	return Outcome{}, nil
}

// commitEvent records why a commit was not deployed. Builds and deployments have their own events.
func (c RecordSource) commitEvent(d *cluster.Draft) {
	switch last := c.Last; {
	case last.Build != "":
	case last.State == cluster.CommitSkipped, last.State == cluster.CommitBlocked, last.State == cluster.CommitFailed,
		last.State == cluster.CommitHeld:
		unitEvent(c.By, d, c.unit(), cluster.Event{Action: "source." + string(last.State), Target: last.Commit[:7],
			Text: fmt.Sprintf("commit %.7s was not deployed: %.200s", last.Commit, last.Reason),
			Args: cluster.EventArgs{Project: c.Project, Reason: last.Reason}})
	}
}

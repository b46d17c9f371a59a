package command

import (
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
}

func (c SetSource) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if err := CheckSourceApp(&app); err != nil {
		return Outcome{}, err
	}
	s := c.Source
	if err := s.Validate(); err != nil {
		return Outcome{}, err
	}
	if err := validateBranch(c.Branch); err != nil {
		return Outcome{}, err
	}
	s.Paused, s.Last, s.UpdatedAt, s.UpdatedBy = false, nil, c.At, c.Actor
	if old := app.Source; old != nil && old.ID == s.ID {
		s.Paused, s.Last = old.Paused, old.Last
	}
	text := "source set to " + s.URL
	if c.Branch != "" {
		app.DeployBranch, text = c.Branch, text+", branch "+c.Branch
	}
	if c.Pause {
		s.Paused, text = true, text+", paused"
	}
	app.Source = &s
	d.PutApp(app)
	c.event(d, cluster.Event{Action: "source.set", App: c.App, Target: string(c.App), Text: text})
	return Outcome{}, nil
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
	App cluster.AppName
}

func (c RemoveSource) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if app.Source == nil {
		return Outcome{}, NoSource(c.App)
	}
	c.event(d, cluster.Event{Action: "source.removed", App: c.App, Target: string(c.App), Text: "source " + app.Source.URL + " removed"})
	app.Source = nil
	d.PutApp(app)
	return Outcome{}, nil
}

// NoSource returns the error for an app without a source.
func NoSource(app cluster.AppName) error {
	return cluster.NotFound("git_source", "app %s has no Git source", app).WithHint("set one: paas source set URL -a " + string(app))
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
}

func (c RecordSource) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if app.Source == nil || app.Source.ID != c.ID {
		return Outcome{}, NoSource(c.App)
	}
	s := *app.Source
	if c.Paused != nil && *c.Paused != s.Paused {
		s.Paused = *c.Paused
		verb := map[bool]string{true: "paused", false: "resumed"}[s.Paused]
		c.event(d, cluster.Event{Action: "source." + verb, App: c.App, Target: string(c.App), Text: "source " + verb})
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
	if s.Paused == app.Source.Paused && s.Last == app.Source.Last {
		return Outcome{}, errUnchanged
	}
	app.Source = &s
	d.PutApp(app)
	return Outcome{}, nil
}

// commitEvent records why a commit was not deployed. Builds and deployments have their own events.
func (c RecordSource) commitEvent(d *cluster.Draft) {
	switch last := c.Last; {
	case last.Build != "":
	case last.State == cluster.CommitSkipped, last.State == cluster.CommitBlocked, last.State == cluster.CommitFailed:
		c.event(d, cluster.Event{Action: "source." + string(last.State), App: c.App, Target: last.Commit[:7],
			Text: fmt.Sprintf("commit %.7s was not deployed: %.200s", last.Commit, last.Reason)})
	}
}

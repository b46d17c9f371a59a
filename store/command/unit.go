package command

import (
	"slices"

	"paas/cluster"
)

// The commands of sources and reviews apply to their Project if it is set, and otherwise to their App.

func (c SetSource) unit() cluster.Unit     { return cluster.Unit{App: c.App, Project: c.Project} }
func (c RemoveSource) unit() cluster.Unit  { return cluster.Unit{App: c.App, Project: c.Project} }
func (c RecordSource) unit() cluster.Unit  { return cluster.Unit{App: c.App, Project: c.Project} }
func (c SetReviews) unit() cluster.Unit    { return cluster.Unit{App: c.App, Project: c.Project} }
func (c RecordReviews) unit() cluster.Unit { return cluster.Unit{App: c.App, Project: c.Project} }
func (c ChangeReview) unit() cluster.Unit  { return cluster.Unit{App: c.App, Project: c.Project} }

// checkUnit returns an error unless u is a live app or a permanent project.
func checkUnit(d *cluster.Draft, u cluster.Unit) (err error) {
	switch {
	case u.Project == "":
		_, err = liveApp(d, u.App)
	case u.App != "":
		err = cluster.Invalid("project", "the change names both an app and a project")
	default:
		_, err = permanentProject(d.State(), u.Project)
	}
	return err
}

// unitEvent records an event of an app or a project. A project has no events of its own, so the text names it.
func unitEvent(b By, d *cluster.Draft, u cluster.Unit, e cluster.Event) {
	e.App = u.App
	if u.Project != "" {
		e.Text = u.String() + ": " + e.Text
	}
	b.event(d, e)
}

// liveReviews returns a copy of the reviews of u.
func liveReviews(d *cluster.Draft, u cluster.Unit) (*cluster.Reviews, error) {
	if err := checkUnit(d, u); err != nil {
		return nil, err
	}
	found := d.State().ReviewsOf(u)
	if found == nil {
		return nil, cluster.Conflict("reviews", "review apps are off for %s", u.Name()).WithFix("turn them on", "paas reviews on %s", u.Flag())
	}
	reviews := *found
	reviews.Open = slices.Clone(reviews.Open)
	return &reviews, nil
}

func storeReviews(d *cluster.Draft, u cluster.Unit, reviews *cluster.Reviews) {
	if app, err := liveApp(d, u.App); err == nil {
		app.Reviews = reviews
		d.PutApp(app)
		return
	}
	p, _ := d.State().Project(u.Project)
	p.Reviews = reviews
	d.PutProject(p)
}

// putReviews stores the reviews of u, and destroys the apps of those that are gone.
func putReviews(b By, d *cluster.Draft, u cluster.Unit, reviews *cluster.Reviews) {
	if len(reviews.Open) == 0 {
		reviews.Open = nil // as a snapshot restores it
	}
	storeReviews(d, u, reviews)
	destroyReviews(b, d, u, func(r *cluster.ProjectReview) bool { return reviews.Find(r.ID) == nil })
}

// destroyReviews destroys the review apps or review environments of u for which ended is true.
func destroyReviews(b By, d *cluster.Draft, u cluster.Unit, ended func(*cluster.ProjectReview) bool) {
	if u.Project != "" {
		destroyEnvironments(b, d, u.Project, ended)
		return
	}
	destroyChildren(b, d, u.App, func(c *cluster.Child) bool {
		return c.Review != "" && ended(&cluster.ProjectReview{ID: c.Review, Trusted: c.Trusted})
	})
}

// retryTrusted makes the leader deploy the reviews again that have a trusted app or environment.
func retryTrusted(s *cluster.State, u cluster.Unit, reviews *cluster.Reviews) {
	for i, r := range reviews.Open {
		child, env := s.ReviewApp(u.App, r.ID), s.ReviewEnvironment(u.Project, r.ID)
		if child != nil && child.Child.Trusted || env != nil && env.Review.Trusted {
			reviews.Open[i].Retries++
		}
	}
}

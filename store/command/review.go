package command

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"paas/cluster"
)

// SetReviews turns review apps on or changes their settings. Without settings it turns them off and destroys them. A
// change of the inherited variables deploys the trusted review apps again. If they may no longer have a variable or the
// data, they are destroyed first, because their releases and databases would keep it.
type SetReviews struct {
	By
	App      cluster.AppName
	Settings *cluster.ReviewSettings
}

func (c SetReviews) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if c.Settings == nil {
		return c.turnOff(d, app)
	}
	settings := *c.Settings
	settings.Inherit = slices.Compact(slices.Sorted(slices.Values(settings.Inherit)))
	if err := checkReviewSettings(d.State(), &app, settings); err != nil {
		return Outcome{}, err
	}
	var reviews cluster.Reviews
	if app.Reviews != nil {
		if reviews = *app.Reviews; reflect.DeepEqual(reviews.ReviewSettings, settings) {
			return Outcome{}, errUnchanged
		}
	}
	revoked := reviews.RevokedBy(settings)
	reviews.Open = slices.Clone(reviews.Open)
	for i, r := range reviews.Open {
		child := d.State().ReviewApp(c.App, r.ID)
		if child != nil && child.Child.Trusted && (revoked || !slices.Equal(reviews.Inherit, settings.Inherit)) {
			reviews.Open[i].Retries++
		}
	}
	reviews.ReviewSettings, app.Reviews = settings, &reviews
	d.PutApp(app)
	text := "review apps turned on"
	if len(settings.Inherit) > 0 {
		text += "; they inherit " + list(settings.Inherit)
	}
	if settings.CopyData {
		text += "; they get a copy of the data"
	}
	c.event(d, cluster.Event{Action: "reviews.on", App: c.App, Text: text})
	destroyChildren(c.By, d, c.App, func(child *cluster.Child) bool { return revoked && child.Trusted })
	return Outcome{}, nil
}

func checkReviewSettings(s *cluster.State, app *cluster.App, settings cluster.ReviewSettings) error {
	const refusal = "the review settings were not changed"
	for _, err := range []error{app.NoService(refusal), app.NoChild(refusal), settings.Validate()} {
		if err != nil {
			return err
		}
	}
	for _, key := range settings.Inherit {
		if _, set := app.Config[key]; !set {
			return cluster.NotFound("config_key", refusal).Because("app %s has no environment variable %s", app.Name, key).
				WithHint("list them with: paas config -a " + string(app.Name))
		}
		for _, l := range app.Links {
			if to, err := s.App(l.To); err == nil && to.Service != nil && slices.Contains(app.VariablesOf(l), key) {
				return cluster.Invalid("reviews", refusal).
					Because("%s points to database %s, and each review app has its own", key, l.To).
					WithHint("remove it from --inherit; to start from the app's data, add --copy-data")
			}
		}
	}
	return nil
}

func (c SetReviews) turnOff(d *cluster.Draft, app cluster.App) (Outcome, error) {
	if app.Reviews == nil {
		return Outcome{}, errUnchanged
	}
	app.Reviews = nil
	d.PutApp(app)
	c.event(d, cluster.Event{Action: "reviews.off", App: c.App, Text: "review apps turned off"})
	destroyChildren(c.By, d, c.App, func(child *cluster.Child) bool { return child.Review != "" })
	return Outcome{}, nil
}

// RecordReviews records what the leader has observed. It adds pull requests up to cluster.MaxReviews, and skips other
// unknown reviews.
type RecordReviews struct {
	By
	App     cluster.AppName
	Heads   map[cluster.ReviewID]cluster.ReviewHead
	Results map[cluster.ReviewID]cluster.ReviewResult
	// Closed reviews are removed, and their apps destroyed.
	Closed []cluster.ReviewID
}

func (c RecordReviews) fieldLevel() int {
	for _, head := range c.Heads { // any of them: order does not matter
		if head.Unverified != "" {
			return cluster.LevelReviewAuthors
		}
	}
	return 0
}

func (c RecordReviews) apply(d *cluster.Draft) (Outcome, error) {
	app, reviews, err := liveReviews(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	reviews.Open = slices.DeleteFunc(reviews.Open, func(r cluster.Review) bool { return slices.Contains(c.Closed, r.ID) })
	for _, id := range slices.SortedFunc(maps.Keys(c.Heads), compareReviews) {
		head := c.Heads[id]
		if err := cmp.Or(id.Validate(), cluster.ValidateCommit(head.Commit)); err != nil {
			return Outcome{}, err
		}
		for _, text := range []*string{&head.Branch, &head.Title, &head.Author, &head.URL, &head.Ref, &head.Base, &head.Unverified} {
			*text = oneLine(*text)
		}
		_, branch := id.Branch()
		if r := reviews.Find(id); r != nil {
			if head.Unverified != "" && r.Head.Unverified == "" {
				r.Approved = "" // it was given for an app that inherits nothing
			}
			r.Head = head
		} else if !branch && len(reviews.Open) < cluster.MaxReviews {
			reviews.Open = append(reviews.Open, cluster.Review{ID: id, Head: head})
		}
	}
	for id, result := range c.Results { // each review once: order does not matter
		if r := reviews.Find(id); r != nil {
			result.Failure = oneLine(result.Failure)
			r.Result = result
		}
	}
	if slices.Equal(reviews.Open, app.Reviews.Open) {
		return Outcome{}, errUnchanged
	}
	putReviews(c.By, d, app, reviews)
	return Outcome{}, nil
}

func compareReviews(a, b cluster.ReviewID) int { return cluster.CompareNames(string(a), string(b)) }

// liveReviews returns copies of an app and its reviews.
func liveReviews(d *cluster.Draft, name cluster.AppName) (cluster.App, *cluster.Reviews, error) {
	app, err := liveApp(d, name)
	if err != nil {
		return app, nil, err
	}
	if app.Reviews == nil {
		return app, nil, cluster.Conflict("reviews", "review apps are off for %s", name).
			WithHint("turn them on: paas reviews on -a " + string(name))
	}
	reviews := *app.Reviews
	reviews.Open = slices.Clone(reviews.Open)
	return app, &reviews, nil
}

// putReviews stores an app's reviews, and destroys the apps of those that are gone.
func putReviews(b By, d *cluster.Draft, app cluster.App, reviews *cluster.Reviews) {
	if len(reviews.Open) == 0 {
		reviews.Open = nil // as a snapshot restores it
	}
	app.Reviews = reviews
	d.PutApp(app)
	destroyChildren(b, d, app.Name, func(c *cluster.Child) bool { return c.Review != "" && reviews.Find(c.Review) == nil })
}

// ReviewAction is a change of a review.
type ReviewAction uint8

const (
	// ReviewDeploy deploys the newest commit again. It adds the review of a branch if that is missing.
	ReviewDeploy ReviewAction = iota + 1
	// ReviewApprove allows one untrusted commit.
	ReviewApprove
	// ReviewDestroy destroys the review app. A pull request gets a new one with its next commit.
	ReviewDestroy
)

// ChangeReview applies an action to a review. An approval is refused unless Commit is the review's newest commit.
type ChangeReview struct {
	By
	App    cluster.AppName
	ID     cluster.ReviewID
	Action ReviewAction
	Commit string
}

func (c ChangeReview) apply(d *cluster.Draft) (Outcome, error) {
	app, reviews, err := liveReviews(d, c.App)
	if err = cmp.Or(err, c.ID.Validate()); err != nil {
		return Outcome{}, err
	}
	_, branch := c.ID.Branch()
	if branch && c.Action == ReviewDeploy && reviews.Find(c.ID) == nil {
		if len(reviews.Open) >= cluster.MaxReviews {
			return Outcome{}, cluster.Conflict("reviews", "app %s already has %d reviews", c.App, cluster.MaxReviews).
				WithHint("close some of them first: paas reviews -a " + string(c.App))
		}
		reviews.Open = append(reviews.Open, cluster.Review{ID: c.ID})
	}
	r := reviews.Find(c.ID)
	if r == nil {
		return Outcome{}, cluster.NotFound("review", "app %s has no review of %s", c.App, c.ID.Describe()).
			WithHint("list them: paas reviews -a " + string(c.App))
	}
	e := cluster.Event{App: c.App, Target: string(c.ID)}
	switch c.Action {
	case ReviewDeploy:
		r.Retries++
		e.Action, e.Text = "review.requested", "review app requested for "+c.ID.Describe()
	case ReviewApprove:
		if err := c.checkApproval(r); err != nil {
			return Outcome{}, err
		}
		if r.Approved = c.Commit; !r.Outdated() { // its earlier app was destroyed
			r.Retries++
		}
		e.Action, e.Text = "review.approved", fmt.Sprintf("commit %s of %s approved", c.Commit, c.ID.Describe())
	case ReviewDestroy:
		r.Result = cluster.ReviewResult{Commit: r.Head.Commit, Retries: r.Retries, At: c.At}
		reviews.Open = slices.DeleteFunc(reviews.Open, func(x cluster.Review) bool { return branch && x.ID == c.ID })
		e.Action, e.Text = "review.destroyed", "review app of "+c.ID.Describe()+" destroyed"
	default:
		return Outcome{}, cluster.Invalid("review", "unknown action")
	}
	c.event(d, e)
	putReviews(c.By, d, app, reviews)
	destroyChildren(c.By, d, c.App, func(child *cluster.Child) bool {
		return c.Action == ReviewDestroy && child.Review == c.ID
	})
	return Outcome{}, nil
}

// checkApproval requires the full hash, because the author of a pull request can make another commit with the same
// short one.
func (c ChangeReview) checkApproval(r *cluster.Review) error {
	refused := cluster.Conflict("review_commit", "%s was not approved", c.ID.Describe())
	hint := fmt.Sprintf("review that commit, then run: paas reviews approve %s --commit %s -a %s", c.ID, r.Head.Commit, c.App)
	switch {
	case r.Head.Trusted || r.Head.Commit == "":
		return refused.Because("it needs no approval: its branch is in the app's repository")
	case c.Commit != r.Head.Commit && strings.HasPrefix(r.Head.Commit, c.Commit):
		return refused.Because("the full hash of its commit is required, because short hashes can be forged").WithHint(hint)
	case c.Commit != r.Head.Commit:
		return refused.Because("its newest commit is %s", r.Head.Commit).WithHint(hint)
	case r.Approved == c.Commit:
		return errUnchanged
	}
	return nil
}

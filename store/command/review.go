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
	Project  cluster.ProjectName `cbor:",omitempty"`
}

func (c SetReviews) apply(d *cluster.Draft) (Outcome, error) {
	s, u := d.State(), c.unit()
	if err := checkUnit(d, u); err != nil {
		return Outcome{}, err
	}
	if c.Settings == nil {
		return c.turnOff(d)
	}
	settings := *c.Settings
	settings.Inherit = slices.Compact(slices.Sorted(slices.Values(settings.Inherit)))
	if err := c.check(s, settings); err != nil {
		return Outcome{}, err
	}
	var reviews cluster.Reviews
	if old := s.ReviewsOf(u); old != nil {
		if reviews = *old; reflect.DeepEqual(reviews.ReviewSettings, settings) {
			return Outcome{}, errUnchanged
		}
	}
	revoked := reviews.RevokedBy(settings)
	reviews.Open = slices.Clone(reviews.Open)
	if revoked || !slices.Equal(reviews.Inherit, settings.Inherit) {
		retryTrusted(s, u, &reviews)
	}
	reviews.ReviewSettings = settings
	storeReviews(d, u, &reviews)
	text := "review apps turned on"
	if len(settings.Inherit) > 0 {
		text += "; they inherit " + list(settings.Inherit)
	}
	if settings.CopyData {
		text += "; they get a copy of the data"
	}
	unitEvent(c.By, d, u, cluster.Event{Action: "reviews.on", Text: text})
	destroyReviews(c.By, d, u, func(r *cluster.ProjectReview) bool { return revoked && r.Trusted })
	return Outcome{}, nil
}

func (c SetReviews) inheritsByPattern() bool {
	return c.Settings != nil && cluster.Inherit(c.Settings.Inherit).HasPattern()
}

func (c SetReviews) check(s *cluster.State, settings cluster.ReviewSettings) error {
	// A pattern that an older version has refused stays refused in its log.
	if !s.Supports(cluster.LevelInheritPatterns) && c.inheritsByPattern() {
		return cluster.Invalid("config_key", "the cluster is too old for patterns in --inherit")
	}
	if c.Project == "" {
		return checkReviewSettings(s, s.LookupApp(c.App), settings)
	}
	const refusal = "the review settings were not changed"
	p, _ := s.Project(c.Project)
	switch {
	case p.Source == nil:
		return NoSource(c.unit())
	case p.Parent != "":
		return cluster.Conflict("reviews", refusal).Because("%s is an environment", p.Name).
			WithFix("turn them on for its project", "paas reviews on -p %s", p.Parent)
	}
	inherited := map[string]cluster.Secret{}
	for _, key := range settings.Inherit {
		shared := selectedBy(key, p.Config)
		if _, generated := p.Secrets[key]; generated {
			inherited[key] = cluster.Secret{}
		} else if len(shared) == 0 {
			return cluster.NotFound("config_key", refusal).Because("project %s has no shared variable %.60q", p.Name, key).
				WithFix("list them", "paas config -p %s", p.Name)
		}
		maps.Copy(inherited, shared)
	}
	return cmp.Or(settings.Validate(), s.ValidateReferences(inherited, "in review environments"))
}

// selectedBy returns the variables that an entry of cluster.Inherit matches.
func selectedBy(entry string, config map[string]cluster.Secret) map[string]cluster.Secret {
	config = maps.Clone(config)
	maps.DeleteFunc(config, func(key string, _ cluster.Secret) bool { return !cluster.Inherit{entry}.Selects(key) })
	return config
}

func checkReviewSettings(s *cluster.State, app *cluster.App, settings cluster.ReviewSettings) error {
	const refusal = "the review settings were not changed"
	for _, err := range []error{app.NoService(refusal), app.NoChild(refusal), settings.Validate()} {
		if err != nil {
			return err
		}
	}
	for _, key := range settings.Inherit {
		if len(selectedBy(key, app.Config)) == 0 {
			return cluster.NotFound("config_key", refusal).Because("app %s has no environment variable %s", app.Name, key).
				WithFix("list them", "paas config -a %s", app.Name)
		}
		for _, l := range app.Links {
			if to, err := s.App(l.To); err == nil && to.Service != nil && slices.Contains(app.VariablesOf(l), key) {
				return cluster.Invalid("reviews", refusal).
					Because("%s points to database %s, and each review app has its own", key, l.To).
					WithFlags("do not inherit it; to start from the app's data", "copy-data")
			}
		}
	}
	return nil
}

func (c SetReviews) turnOff(d *cluster.Draft) (Outcome, error) {
	if d.State().ReviewsOf(c.unit()) == nil {
		return Outcome{}, errUnchanged
	}
	storeReviews(d, c.unit(), nil)
	unitEvent(c.By, d, c.unit(), cluster.Event{Action: "reviews.off", Text: "review apps turned off"})
	destroyReviews(c.By, d, c.unit(), func(*cluster.ProjectReview) bool { return true })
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
	Closed  []cluster.ReviewID
	Project cluster.ProjectName `cbor:",omitempty"`
}

func (c RecordReviews) apply(d *cluster.Draft) (Outcome, error) {
	u := c.unit()
	reviews, err := liveReviews(d, u)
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
	if slices.Equal(reviews.Open, d.State().ReviewsOf(u).Open) {
		return Outcome{}, errUnchanged
	}
	putReviews(c.By, d, u, reviews)
	return Outcome{}, nil
}

func compareReviews(a, b cluster.ReviewID) int { return cluster.CompareNames(string(a), string(b)) }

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
	App     cluster.AppName
	ID      cluster.ReviewID
	Action  ReviewAction
	Commit  string
	Project cluster.ProjectName `cbor:",omitempty"`
}

func (c ChangeReview) apply(d *cluster.Draft) (Outcome, error) {
	u := c.unit()
	reviews, err := liveReviews(d, u)
	if err != nil {
		return Outcome{}, err
	}
	if err := c.ID.Validate(); err != nil {
		return Outcome{}, err
	}
	_, branch := c.ID.Branch()
	if branch && c.Action == ReviewDeploy && reviews.Find(c.ID) == nil {
		if len(reviews.Open) >= cluster.MaxReviews {
			return Outcome{}, cluster.Conflict("reviews", "%s already has %d reviews", u, cluster.MaxReviews).
				WithFix("close some of them first", "paas reviews %s", u.Flag())
		}
		reviews.Open = append(reviews.Open, cluster.Review{ID: c.ID})
	}
	r := reviews.Find(c.ID)
	if r == nil {
		return Outcome{}, cluster.NotFound("review", "%s has no review of %s", u, c.ID.Describe()).
			WithFix("list them", "paas reviews %s", u.Flag())
	}
	e := cluster.Event{Target: string(c.ID)}
	switch c.Action {
	case ReviewDeploy:
		r.Retries++
		e.Action, e.Text = "review.requested", "review app requested for "+c.ID.Describe()
	case ReviewApprove:
		if err := c.checkApproval(r); err != nil {
			return Outcome{}, err
		}
		r.Approved = c.Commit
		if !r.Outdated() { // its earlier app was destroyed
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
	unitEvent(c.By, d, u, e)
	putReviews(c.By, d, u, reviews)
	destroyReviews(c.By, d, u, func(r *cluster.ProjectReview) bool { return c.Action == ReviewDestroy && r.ID == c.ID })
	return Outcome{}, nil
}

// checkApproval requires the full hash, because the author of a pull request can make another commit with the same
// short one.
func (c ChangeReview) checkApproval(r *cluster.Review) error {
	refused := cluster.Conflict("review_commit", "%s was not approved", c.ID.Describe())
	fix := cluster.NewFix("review that commit, then approve it", "paas reviews approve %s --commit %s %s", c.ID, r.Head.Commit, c.unit().Flag())
	switch {
	case r.Head.Trusted || r.Head.Commit == "":
		return refused.Because("it needs no approval: its branch is in the app's repository")
	case c.Commit != r.Head.Commit && strings.HasPrefix(r.Head.Commit, c.Commit):
		return refused.Because("the full hash of its commit is required, because short hashes can be forged").WithFixes(fix)
	case c.Commit != r.Head.Commit:
		return refused.Because("its newest commit is %s", r.Head.Commit).WithFixes(fix)
	case r.Approved == c.Commit:
		return errUnchanged
	}
	return nil
}

package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"paas/cluster/radix"
)

// LevelDelivery is the feature level of jobs, sources, child apps, promotion, CI rules and SSH keys.
const LevelDelivery = 4

// LevelReviewAuthors is the feature level of ReviewHead.Unverified.
const LevelReviewAuthors = 5

// Child marks a review app, a test app, or a database of one of them. A child has the roles of its parent, and no
// backups, alerts, jobs or custom domains. It is destroyed with its parent, and its volumes are destroyed with it.
type Child struct {
	Parent AppName `json:"parent"`
	// Review is set for a review app.
	Review ReviewID `json:"review,omitempty"`
	// Build is set for a test app, which is destroyed when that build of its parent ends.
	Build BuildID `json:"build,omitempty"`
	// Trusted lets a review app have the parent's variables, data, links and registry logins. It never changes.
	Trusted bool `json:"trusted,omitempty"`
	// Inherited lists the variables that a review app has from its parent, sorted.
	Inherited []string `json:"inherited,omitempty"`
	// Seeded is set when a review app's databases have their initial data.
	Seeded bool `json:"seeded,omitempty"`
}

// IsReview reports whether a is a review app.
func (a *App) IsReview() bool { return a.Child != nil && a.Child.Review != "" }

// NoChild returns a conflict with the message refusal if a is a child.
func (a *App) NoChild(refusal string) error {
	if a.Child == nil {
		return nil
	}
	return Conflict("child_app", "%s", refusal).
		Because("%s is temporary: it is part of a review app or test run of %s", a.Name, a.Child.Parent).
		WithHint("use a permanent app or database instead: paas apps")
}

// Children returns the direct children of an app by name.
func (s *State) Children(parent AppName) []*App {
	var all []*App
	for a := range radix.Values(s.apps) {
		if a.Child != nil && a.Child.Parent == parent {
			all = append(all, a)
		}
	}
	return all
}

// RootOf returns the permanent app that a belongs to: a itself unless it is a child. It returns nil if that app is
// gone.
func (s *State) RootOf(a *App) *App {
	for a != nil && a.Child != nil {
		parent, _ := radix.Get(s.apps, a.Child.Parent)
		if a.Destroying && parent != nil && !parent.CreatedAt.Before(a.CreatedAt) { // a later app has the name
			return nil
		}
		a = parent
	}
	return a
}

// ParentRelease returns the release that a child takes after: the current one of its permanent app, or the latest if
// none is live yet. It returns nil if there is none.
func (s *State) ParentRelease(child *App) *Release {
	root := s.RootOf(child)
	if root == nil {
		return nil
	}
	r, _ := radix.Get(s.releases, releaseKey(root.Name, cmp.Or(root.Current, root.Latest)))
	return r
}

// ServesWeb reports whether a, or the permanent app that it belongs to, has a web process. Before the first release, only
// a Compose service is assumed to have none.
func (s *State) ServesWeb(a *App) bool {
	if r := s.ParentRelease(a); r != nil {
		_, web := r.Processes[ProcessWeb]
		return web
	}
	root := s.RootOf(a)
	return root != nil && root.Project == nil
}

// PrivateChild reports whether a is a child without routes. Only a review app has any, and only while its parent has a
// web process.
func (s *State) PrivateChild(a *App) bool {
	return a.Child != nil && (!a.IsReview() || !s.ServesWeb(a))
}

// ReviewApp returns the app of a review, or nil if it has none or that is being destroyed.
func (s *State) ReviewApp(parent AppName, id ReviewID) *App {
	for _, a := range s.Children(parent) {
		if a.Child.Review == id && !a.Destroying {
			return a
		}
	}
	return nil
}

// NameUnused reports whether no app, domain, volume or backup has a name, and no app had it before a rename. A child
// needs such a name, because everything under its name is deleted with it.
func (s *State) NameUnused(name AppName) bool {
	_, app := radix.Get(s.apps, name)
	domain := slices.ContainsFunc(s.settings.Hosts(name), func(host Hostname) bool {
		_, custom := radix.Get(s.domains, host)
		return custom || slices.Contains(s.settings.OwnHosts(), host)
	})
	if app || domain || s.CurrentName(name) != name || len(slices.Collect(s.VolumesOf(name))) > 0 {
		return false
	}
	return !slices.ContainsFunc(slices.Collect(s.Archives()), func(x *Archive) bool { return x.App == name })
}

// maxAppName is the length limit of an AppName.
const maxAppName = 40

// ChildName returns an unused name for a child of parent, such as shop-pr-12. It shortens the parent's name as needed,
// and appends a number if the name is taken or reserved.
func (s *State) ChildName(parent AppName, suffix string, reserved func(AppName) bool) AppName {
	words := strings.FieldsFunc(strings.ToLower(suffix), func(r rune) bool { return (r < 'a' || r > 'z') && (r < '0' || r > '9') })
	suffix = "-" + strings.Join(words, "-")
	suffix = strings.TrimRight(suffix[:min(len(suffix), maxAppName/2)], "-")
	for n, end := 2, suffix; ; n, end = n+1, fmt.Sprintf("%s-%d", suffix, n) {
		start := strings.TrimRight(string(parent[:min(len(parent), maxAppName-len(end))]), "-")
		if name := AppName(start + end); name.Validate() == nil && s.NameUnused(name) && !reserved(name) {
			return name
		}
	}
}

// renameParent updates the children of a renamed app.
func (d *Draft) renameParent(from, to AppName) {
	for _, found := range d.State().Children(from) {
		a, child := *found, *found.Child
		child.Parent, a.Child = to, &child
		d.PutApp(a)
	}
}

// Limits of review apps.
const (
	DefaultMaxReviews = 5
	MaxReviewApps     = 50
	// MaxReviews limits the pull requests and branches that an app tracks.
	MaxReviews = 100
	// ReviewIdle is the time without a request after which a review app sleeps.
	ReviewIdle = 30 * time.Minute
	// ReviewLifetime is the time without a deployment after which a review app is destroyed.
	ReviewLifetime = 7 * 24 * time.Hour
	// ReviewNamesPerWeek limits the certificates that review apps order. Let's Encrypt issues 50 per week and domain,
	// and the other apps need them too.
	ReviewNamesPerWeek = 20
)

// ReviewSettings configure the review apps of an app. They are not in paas.toml, because a pull request can change
// every file.
type ReviewSettings struct {
	// Inherit lists the app's variables that trusted review apps get, sorted.
	Inherit []string `json:"inherit,omitempty" maxItems:"200" doc:"Variables of the app that trusted review apps get"`
	// Max limits the review apps that exist at once; 0 means DefaultMaxReviews.
	Max int `json:"max,omitempty" doc:"Maximum number of review apps; by default 5"`
	// CopyData starts the databases of trusted review apps from the latest backups of the app's databases.
	CopyData bool `json:"copy_data,omitempty" doc:"Restore the app's latest database backups into trusted review apps"`
}

// Validate checks the limit and the names of the variables.
func (r ReviewSettings) Validate() error {
	if r.Max < 0 || r.Max > MaxReviewApps {
		return Invalid("reviews", "%d is out of range for --max", r.Max).Because("it must be 1 to %d", MaxReviewApps)
	}
	for _, key := range r.Inherit {
		if err := ValidateConfigKey(key); err != nil {
			return err
		}
	}
	return nil
}

// RevokedBy reports whether next takes a variable or the data away from review apps.
func (r ReviewSettings) RevokedBy(next ReviewSettings) bool {
	return r.CopyData && !next.CopyData || slices.ContainsFunc(r.Inherit, func(key string) bool { return !slices.Contains(next.Inherit, key) })
}

// Reviews holds the review settings of an app and its open reviews.
type Reviews struct {
	ReviewSettings
	Open []Review `json:"-" cbor:"open,omitempty"`
	// Named has the creation times of the last week's review apps that needed a certificate of their own.
	Named []time.Time `json:"-" cbor:"named,omitempty"`
}

// Find returns the open review with an ID, or nil. r may be nil.
func (r *Reviews) Find(id ReviewID) *Review {
	if r == nil {
		return nil
	}
	if i := slices.IndexFunc(r.Open, func(x Review) bool { return x.ID == id }); i >= 0 {
		return &r.Open[i]
	}
	return nil
}

// ReviewsNeedCertificates reports whether each new review app orders a certificate from a public CA.
func (s *State) ReviewsNeedCertificates() bool {
	host := s.settings.Host("new-review-app")
	return !host.Private() && s.Coverage().Of(host) == nil
}

// ReviewNamesLeft returns the number of review apps that may still get a certificate of their own at a time.
func (s *State) ReviewNamesLeft(at time.Time) int {
	left := ReviewNamesPerWeek
	for a := range radix.Values(s.apps) {
		if a.Reviews != nil {
			left -= len(a.Reviews.NamedSince(at))
		}
	}
	return left
}

// NamedSince returns the elements of Named from the week before at.
func (r *Reviews) NamedSince(at time.Time) []time.Time {
	return slices.DeleteFunc(slices.Clone(r.Named), func(t time.Time) bool { return at.Sub(t) >= 7*24*time.Hour })
}

// ReviewID identifies a review within its app: "12" for a pull request, "branch:NAME" for a branch.
type ReviewID string

const branchReview = "branch:"

// PullRequestReview returns the ID of a pull request's review.
func PullRequestReview(number int) ReviewID { return ReviewID(strconv.Itoa(number)) }

// BranchReview returns the ID of a branch's review.
func BranchReview(branch string) ReviewID { return ReviewID(branchReview + branch) }

// Branch returns the branch of a branch review, and whether id is one.
func (id ReviewID) Branch() (string, bool) { return strings.CutPrefix(string(id), branchReview) }

// Describe returns "pull request 12" or "branch NAME".
func (id ReviewID) Describe() string {
	if branch, ok := id.Branch(); ok {
		return "branch " + branch
	}
	return "pull request " + string(id)
}

// Validate checks that id is a positive number or names a valid branch.
func (id ReviewID) Validate() error {
	if branch, ok := id.Branch(); ok {
		return ValidateBranch(branch)
	}
	if n, err := strconv.Atoi(string(id)); err != nil || n < 1 || PullRequestReview(n) != id {
		return Invalid("review", "%s is not the number of a pull request", Quote(string(id))).WithHint("list them: paas reviews")
	}
	return nil
}

// Review is an open pull request, or a branch for which a user has requested a review app.
type Review struct {
	ID ReviewID `json:"id"`
	// Approved is the full hash of the untrusted commit that a user has approved.
	Approved string `json:"approved,omitempty"`
	// Retries counts the requests of users to deploy the commit again.
	Retries int `json:"retries,omitempty"`
	// Head is what the repository has, and Result the last deployment. The leader writes both.
	Head   ReviewHead   `json:"head"`
	Result ReviewResult `json:"result,omitzero"`
}

// ReviewHead describes the newest commit of a review. Its texts come from the forge.
type ReviewHead struct {
	Commit string `json:"commit,omitempty"` // "" until the repository was read
	Branch string `json:"branch,omitempty"`
	Title  string `json:"title,omitempty"`
	Author string `json:"author,omitempty"`
	URL    string `json:"url,omitempty"`
	// Ref is the ref that has Commit, and Base the branch that a pull request targets.
	Ref  string `json:"ref,omitempty"`
	Base string `json:"base,omitempty"`
	// Trusted is set if Branch of the app's own repository points to Commit, and the author of the pull request can
	// write to the repository.
	Trusted bool `json:"trusted,omitempty"`
	// Unverified is set instead of Trusted if only the author is in doubt, and gives the reason.
	Unverified string `json:"unverified,omitempty"`
}

// ReviewResult is the outcome of deploying a commit of a review.
type ReviewResult struct {
	Commit  string    `json:"commit"`
	Retries int       `json:"retries,omitempty"` // Review.Retries when the deployment began
	At      time.Time `json:"at"`
	// Skipped is set if the review changes no watched file.
	Skipped bool `json:"skipped,omitempty"`
	// Failure is "" after a success.
	Failure string  `json:"failure,omitempty"`
	Build   BuildID `json:"build,omitempty"`
}

// Outdated reports whether the review's newest commit still has to be deployed.
func (r *Review) Outdated() bool {
	return r.Head.Commit != "" && (r.Result.Commit != r.Head.Commit || r.Result.Retries != r.Retries)
}

// Allowed reports whether the review's newest commit may be built.
func (r *Review) Allowed() bool {
	return r.Head.Commit != "" && (r.Head.Trusted || r.Approved == r.Head.Commit)
}

// Inherits reports whether the review's newest commit may have the parent's variables, data, links and registry logins.
// An approval makes up for the author, but never for a commit from outside the repository.
func (r *Review) Inherits() bool { return r.Head.Trusted || r.Head.Unverified != "" && r.Allowed() }

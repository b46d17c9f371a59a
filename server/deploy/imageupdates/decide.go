package imageupdates

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/api"
	"paas/builder"
	"paas/cluster"
)

const (
	checkInterval = 24 * time.Hour
	// freshTime is the age up to which "paas updates" shows a result without a new check.
	freshTime = time.Hour
	// windowLength is the time after a window opens in which updates may begin.
	windowLength = 2 * time.Hour
	// retryPause follows a failed check, and rateLimitPause one that met the registry's rate limit.
	retryPause, rateLimitPause = 15 * time.Minute, time.Hour
	// maxPatches limits the requests of a check. Older patches matter only if all of these have failed.
	maxPatches = 5
)

// imageOf returns the prebuilt image that an app runs, or "".
func imageOf(st *cluster.State, app *cluster.App) string {
	if r, err := st.Release(app.Name, app.Current); err == nil {
		return r.Prebuilt
	}
	return ""
}

// checkable returns the reason why an app's image cannot be looked up, or nil.
func checkable(st *cluster.State, app *cluster.App) error {
	refused := cluster.Conflict("updates", "the image of %s cannot be checked", app.Name)
	switch image := imageOf(st, app); {
	case st.Temporary(app) || app.Destroying:
		return refused.Because("the app is temporary, or is being destroyed").WithFix("list the other images", "paas updates")
	case image == "":
		return refused.Because("the app does not run an image from a registry").
			WithFix("an app that paas builds gets newer base images", "paas rebuild -a %s", app.Name)
	case strings.Contains(image, "@"):
		return refused.Because("it is pinned to a digest").WithHint("deploy the image by its tag")
	}
	return nil
}

// digestIn returns the digest that a release's image had in its registry, by the newest of an app's builds that pulled it, or "".
func digestIn(st *cluster.State, app cluster.AppName, r *cluster.Release) (digest string) {
	var newest time.Time
	for b := range st.Builds(app) {
		for _, base := range b.Bases {
			name, _, _ := strings.Cut(base.Name, "@")
			if b.Image.Digest == r.Image.Digest && name == r.Prebuilt && !b.CreatedAt.Before(newest) {
				digest, newest = base.Digest, b.CreatedAt
			}
		}
	}
	return digest
}

// runningDigest returns the registry's digest of an app's current image, or "" if no build of it is kept. A clone and a restored
// database have the image of another app.
func runningDigest(st *cluster.State, app *cluster.App) string {
	current, err := st.Release(app.Name, app.Current)
	if err != nil {
		return ""
	}
	digest := digestIn(st, app.Name, current)
	for other := range st.Apps() {
		if digest != "" {
			break
		}
		digest = digestIn(st, other.Name, current)
	}
	return digest
}

// triedDigests maps the images that an app has had to whether they failed. It includes those that users deployed.
func triedDigests(st *cluster.State, app *cluster.App) map[string]bool {
	failed := map[string]bool{}
	for _, t := range app.OwnUpdates().Tried {
		failed[t.Digest] = t.Failed
	}
	for r := range st.Releases(app.Name) {
		if digest := digestIn(st, app.Name, r); digest != "" && r.State != cluster.ReleasePending {
			failed[digest] = r.State == cluster.ReleaseFailed
		}
	}
	return failed
}

// newerTags returns the newest patch versions of image, and the highest version beyond those. Tags of another form, such as
// release candidates and other base systems, are ignored.
func newerTags(image string, tags []string) (patches []string, newest string) {
	name, _ := cluster.SplitImage(image)
	current, _ := cluster.ParseImageVersion(image)
	versions := map[string]cluster.ImageVersion{}
	for _, tag := range tags {
		ref := name + ":" + tag
		if v, ok := cluster.ParseImageVersion(ref); ok && v.SameForm(current) && v.Compare(current) > 0 &&
			!strings.ContainsAny(tag, ":/@") && cluster.ValidateImageRef(ref) == nil {
			versions[ref] = v
		}
	}
	order := func(a, b string) int { return cmp.Or(versions[b].Compare(versions[a]), cmp.Compare(a, b)) }
	for _, ref := range slices.SortedFunc(maps.Keys(versions), order) {
		if versions[ref].PatchOf(current) {
			patches = append(patches, ref)
		} else if newest == "" {
			newest = ref
		}
	}
	return patches[:min(len(patches), maxPatches)], newest
}

// choose returns the image that follows the app's own, or nil, and the newer ones that were rolled back. After a failure it
// offers the next older patch. After a user's rollback it offers only newer ones.
func choose(st *cluster.State, app *cluster.App, check *cluster.ImageCheck) (next *cluster.Base, rejected []string) {
	current, err := st.Release(app.Name, app.Current)
	if err != nil || check == nil || check.Image != current.Prebuilt {
		return nil, nil
	}
	var candidates []cluster.Base
	policy, running := app.OwnUpdates().Settings.Policy, runningDigest(st, app)
	if policy != cluster.UpdatesDigest {
		candidates = slices.Clone(check.Patches)
	}
	if check.Digest != "" && check.Digest != running && (running != "" || policy.Deploys()) { // a pull reveals an unknown digest
		candidates = append(candidates, cluster.Base{Name: check.Image, Digest: check.Digest})
	}
	tried := triedDigests(st, app)
	delete(tried, running) // a newer tag for the same image is no rollback
	for _, c := range candidates {
		failed, known := tried[c.Digest]
		if !known {
			return &c, rejected
		}
		if c.Name == check.Image {
			c.Name = fmt.Sprintf("%s@%.19s", c.Name, c.Digest)
		}
		rejected = append(rejected, c.Name)
		if !failed {
			break
		}
	}
	return nil, rejected
}

// hold returns why an update must leave an app alone, or "".
func hold(st *cluster.State, app *cluster.App) string {
	current, err := st.Release(app.Name, app.Current)
	if err != nil {
		return "the app has no release"
	}
	if err := app.OwnUpdates().Settings.Policy.Suits(app, current.Prebuilt); err != nil {
		return "the policy does not suit the current image"
	}
	if app.Maintenance != nil {
		return "the app is in maintenance mode"
	}
	replicas := 0
	for t := range current.Processes {
		replicas += app.Quantity(t)
	}
	if replicas == 0 {
		return "the app has no replica that would test a new image"
	}
	for _, v := range volumesOf(st, app) {
		if v.Copy != nil {
			return fmt.Sprintf("volume %s of %s is being restored or moved", v.Name, v.App)
		}
	}
	if app.Project == nil {
		return ""
	}
	for _, other := range st.MembersInOrder(app.Project.Name) {
		r, err := st.Release(other.Name, other.Current)
		if err == nil && r.Declaration != nil && r.Declaration.Once && slices.Contains(app.Project.DependsOn, other.Project.Service) &&
			builder.RepositoryName(r.Prebuilt) == builder.RepositoryName(current.Prebuilt) {
			return fmt.Sprintf("service %s must run first with the same image, which only paas apply does", other.Project.Service)
		}
	}
	return ""
}

// volumesOf returns the data that a new image could change: the volumes that the app mounts, and those of the databases and
// the services of its project that it links to.
func volumesOf(st *cluster.State, app *cluster.App) (all []*cluster.Volume) {
	users := []cluster.AppName{app.Name}
	for _, l := range app.Links {
		if to := st.LookupApp(l.To); to != nil && (to.Service != nil || to.SameProject(app)) {
			users = append(users, to.Name)
		}
	}
	for v := range st.Volumes() {
		used := slices.ContainsFunc(v.Attachments(), func(a cluster.Attachment) bool { return slices.Contains(users, v.AppOf(a)) })
		if used && !v.Destroyed && (v.Written || v.Copy != nil) && !isStandby(st.LookupApp(v.App), v) {
			all = append(all, v)
		}
	}
	return all
}

// isStandby reports whether v is a database's second copy, which has no backups of its own. owner may be nil.
func isStandby(owner *cluster.App, v *cluster.Volume) bool {
	return owner != nil && owner.Service != nil && v.Name == owner.Service.StandbyVolume()
}

// nextWindow returns the start of the first window that is not handled; zero if the policy deploys nothing.
func nextWindow(u cluster.ImageUpdates) time.Time {
	windows, err := u.Settings.Windows()
	if err != nil || !u.Settings.Policy.Deploys() {
		return time.Time{}
	}
	return windows.Next(u.Handled)
}

// inWindow reports whether an update may begin now.
func inWindow(u cluster.ImageUpdates, now time.Time) bool {
	windows, err := u.Settings.Windows()
	if err != nil || !u.Settings.Policy.Deploys() {
		return false
	}
	opened := windows.Last(now)
	return opened.After(u.Handled) && now.Sub(opened) < windowLength
}

// dueAt returns the time from which the leader has work for an app, and false if it has none. It reads only the app's own
// records.
func dueAt(st *cluster.State, app *cluster.App) (at time.Time, ok bool) {
	u := app.OwnUpdates()
	switch {
	case u.Last.Active() && !app.Destroying:
		return time.Time{}, true
	case !u.Settings.Policy.Checks() || checkable(st, app) != nil:
		return time.Time{}, false
	case u.Check == nil || u.Check.Image != imageOf(st, app):
		return time.Time{}, true
	}
	at = u.Check.At.Add(checkInterval)
	if window := nextWindow(u); !window.IsZero() && window.Before(at) {
		at = window
	}
	if at.Before(u.Check.RetryAt) {
		at = u.Check.RetryAt
	}
	return at, true
}

// description is that of an update's release.
func description(x *cluster.ImageUpdate) string {
	if x.To.Name == x.From {
		return fmt.Sprintf("Update %.160s to %.19s", x.To.Name, x.To.Digest)
	}
	return fmt.Sprintf("Update to %.180s", x.To.Name)
}

// releaseOf returns the release that an update has made, or nil.
func releaseOf(st *cluster.State, app *cluster.App, x *cluster.ImageUpdate) *cluster.Release {
	if r, err := st.Release(app.Name, x.After+1); err == nil && r.Prebuilt == x.To.Name && r.Description == description(x) {
		return r
	}
	return nil
}

// obstacle returns why an update that has no release yet must not continue, or "".
func obstacle(st *cluster.State, app *cluster.App, now time.Time) string {
	u := app.OwnUpdates()
	switch policy := u.Settings.Policy; {
	case u.Last.RequestedBy == "" && (!policy.Deploys() || policy == cluster.UpdatesDigest && u.Last.To.Name != u.Last.From):
		return "the policy was changed"
	case app.Latest != u.Last.After || imageOf(st, app) != u.Last.From:
		return "the app got another release meanwhile"
	case now.Sub(u.Last.StartedAt) > maxDuration:
		return "it has taken too long"
	}
	return hold(st, app)
}

// failureOf returns why a release was rolled back.
func failureOf(st *cluster.State, r *cluster.Release) string {
	for x := range st.Deployments(r.App) {
		if x.Release == r.Version && x.Failure != nil {
			return x.Failure.Message
		}
	}
	return r.Version.String() + " was rolled back"
}

// describe returns what users see of an app's updates.
func describe(st *cluster.State, app *cluster.App, now time.Time) api.ImageStatus {
	u := app.OwnUpdates()
	s := api.ImageStatus{App: app.Name, Database: app.Service != nil, Image: imageOf(st, app), UpdateSettings: u.Settings.WithDefaults(),
		FromFile: u.FromFile, Last: u.Last, Stale: checkable(st, app) == nil}
	if app.Project != nil {
		s.Project = app.Project.Name
	}
	s.Policies = slices.DeleteFunc(cluster.UpdatePolicies(), func(p cluster.UpdatePolicy) bool {
		return st.Temporary(app) && p.Checks() || p.Suits(app, s.Image) != nil
	})
	if s.Policy.Deploys() {
		if u.Handled.Before(now) {
			u.Handled = now
		}
		s.Held, s.NextWindow = hold(st, app), nextWindow(u)
	}
	if x := u.Last; x != nil && x.Phase == cluster.UpdateSucceeded {
		if r := releaseOf(st, app, x); r != nil && r.State == cluster.ReleaseFailed { // it crashed after going live
			s.Last = new(*x)
			s.Last.Phase, s.Last.Reason = cluster.UpdateFailed, failureOf(st, r)
		}
	}
	if c := u.Check; c != nil && c.Image == s.Image {
		s.CheckedAt, s.Error, s.Newest, s.UnknownDigest = c.At, c.Error, c.Newest, runningDigest(st, app) == ""
		s.Stale = s.Stale && now.Sub(c.At) > freshTime && !now.Before(c.RetryAt)
		s.Available, s.Rejected = choose(st, app, c)
		if s.Policy == cluster.UpdatesDigest && s.Newest == "" && len(c.Patches) > 0 {
			s.Newest = c.Patches[0].Name
		}
	}
	return s
}

// outdated reports whether a newer image waits for a user: the policy only reports it, or could not deploy it.
func outdated(s api.ImageStatus) bool {
	stuck := !s.Policy.Deploys() || s.Held != "" || s.Last != nil && s.Last.Phase == cluster.UpdateSkipped
	return s.Available != nil && stuck || s.Available == nil && len(s.Rejected) > 0
}

package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"paas/cluster/radix"
)

// Child marks a review app, a test app, a rehearsal app, or a database of one of them. A child has the roles of its
// parent, and no backups, alerts, jobs or custom domains. It is destroyed with its parent, and its volumes with it.
type Child struct {
	Parent AppName `json:"parent"`
	// Review is set for a review app.
	Review ReviewID `json:"review,omitempty"`
	// Build is set for a test app, which is destroyed when that build of its parent ends.
	Build BuildID `json:"build,omitempty"`
	// Rehearsal is set for a rehearsal app.
	Rehearsal *RehearsalRun `json:"rehearsal,omitempty"`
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
		Because("%s is temporary: it is part of a review app, test run or rehearsal of %s", a.Name, a.Child.Parent).
		WithFix("use a permanent app or database instead", "paas apps")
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

// PrivateChild reports whether a is a temporary app without routes. Only a review app or a service of a review environment
// has any, and only while the app that it takes after has a web process.
func (s *State) PrivateChild(a *App) bool {
	if original := s.OriginalOf(a); original != nil {
		return original.Latest != 0 && !s.ServesWeb(original)
	}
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
	return s.NameHasOnlyBackups(name) && !s.HasData(name)
}

// NameHasOnlyBackups is NameUnused, except that backups may exist under the name.
func (s *State) NameHasOnlyBackups(name AppName) bool {
	_, app := radix.Get(s.apps, name)
	domain := slices.ContainsFunc(s.settings.Hosts(name), func(host Hostname) bool {
		return s.AnyDomainOn(host) != nil || slices.Contains(s.settings.OwnHosts(), host)
	})
	return !app && !domain && s.CurrentName(name) == name && len(slices.Collect(s.VolumesOf(name))) == 0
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

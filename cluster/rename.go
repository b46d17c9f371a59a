package cluster

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	// LevelRenames is the feature level from which apps can get another name. Agents below it
	// find a volume by the name that its app has.
	LevelRenames = 3
	// maxFormerNames bounds the earlier names that lead to an app.
	maxFormerNames = 20
)

// AppKey is the name under which servers keep what belongs to an app: its repository, and the
// seals of its config values. An app keeps its key for ever, and no other app has the same.
type AppKey string

var appKeyRE = Pattern(`^[a-z]([a-z0-9-]{0,38}[a-z0-9])?(_[0-9]{1,20})?$`)

// Validate reports why k is no app's key.
func (k AppKey) Validate() error {
	if !appKeyRE().MatchString(string(k)) {
		return Invalid("app_name", "%s is no app's key", quote(string(k)))
	}
	return nil
}

// Key returns the app's key: the name that it was made with, unless that was taken.
func (a *App) Key() AppKey { return cmp.Or(a.FixedKey, AppKey(a.Name)) }

// KeyOf returns the key of the app that is called name.
func (s *State) KeyOf(name AppName) AppKey {
	if a, ok := s.apps.get(name); ok {
		return a.Key()
	}
	return AppKey(name)
}

// Called returns the present name of the app that was called name before. It returns name itself if an
// app is called so, or never was.
func (s *State) Called(name AppName) AppName {
	if _, ok := s.apps.get(name); ok {
		return name
	}
	for a := range s.apps.all() {
		if slices.Contains(a.FormerNames, name) {
			return a.Name
		}
	}
	return name
}

// WithFormer returns names together with those that these apps had before.
func (s *State) WithFormer(names []AppName) []AppName {
	all := slices.Clone(names)
	for _, name := range names {
		if a, ok := s.apps.get(name); ok {
			all = append(all, a.FormerNames...)
		}
	}
	return all
}

// NewKey returns the FixedKey of a new app called name. It is "" unless another app, which was called so
// before, keeps its things under the name.
func (d *Draft) NewKey(name AppName) AppKey {
	for a := range d.s.apps.all() {
		if a.Key() == AppKey(name) {
			return AppKey(fmt.Sprintf("%s_%d", name, d.s.index))
		}
	}
	return ""
}

// ForgetFormerName has name lead to none of the apps that were called so before.
func (d *Draft) ForgetFormerName(name AppName) {
	for a := range d.State().Apps() {
		if slices.Contains(a.FormerNames, name) {
			changed := *a
			changed.FormerNames = without(a.FormerNames, name)
			changed.NamedAt = changed.ownNames(a.NamedAt)
			d.PutApp(changed)
		}
	}
}

func without(names []AppName, name AppName) []AppName {
	return slices.DeleteFunc(slices.Clone(names), func(n AppName) bool { return n == name })
}

// RenameApp gives app another name, which is free, and with it everything that is recorded under the
// one that it has. Its Leftovers stay under the old name.
func (d *Draft) RenameApp(app App, to AppName, at time.Time) {
	from, stay := app.Name, app.leftovers()
	since := d.State().NamedAt(d.State().WithFormer([]AppName{from}))
	if _, had := since[to]; !had {
		since[to] = at
	}
	app.Leftovers = d.State().LeftoversFor(to, &app)
	d.ForgetFormerName(to)
	d.ClaimName(to)
	if app.FixedKey = app.Key(); app.FixedKey == AppKey(to) {
		app.FixedKey = ""
	}
	app.FormerNames = append(without(app.FormerNames, to), from)
	app.FormerNames = app.FormerNames[max(0, len(app.FormerNames)-maxFormerNames):]
	app.Name, app.Autoscale = to, CloneConfig(app.Autoscale)
	if d.s.settings.FeatureLevel >= LevelRecovery {
		app.NamedAt = app.ownNames(since)
	}
	for t, policy := range app.Autoscale { // each type once: order does not matter
		policy.Query = renamedQuery(policy.Query, from, to)
		app.Autoscale[t] = policy
	}
	if len(app.Autoscale) == 0 {
		app.Autoscale = nil
	}
	d.s.apps = d.s.apps.del(from)
	d.PutApp(app)
	d.renameReleases(from, to)
	d.renameReplicas(from, to, stay)
	d.renameHosts(from, to)
	d.renameRights(from, to)
	d.renameRecords(from, to)
	d.MoveLinks(from, to)
	for x := range d.State().Archives() {
		if now := *x; x.App == from && !slices.Contains(stay.Archives, x.ID) {
			now.App = to
			d.PutArchive(now)
		}
	}
}

// renameReleases is RenameApp for what was built and deployed.
func (d *Draft) renameReleases(from, to AppName) {
	s := d.State()
	for r := range s.Releases(from) {
		d.RemoveRelease(from, r.Version)
		now := *r
		now.App = to
		d.PutRelease(now)
	}
	for b := range s.Builds(from) {
		d.RemoveBuild(b)
		now := *b
		now.App = to
		d.PutBuild(now)
	}
	for x := range s.Deployments(from) {
		d.RemoveDeployment(x)
		now := *x
		now.App = to
		d.PutDeployment(now)
	}
	if r, ok := s.repositories.get(from); ok {
		d.s.repositories = d.s.repositories.del(from)
		now := *r
		now.App = to
		d.PutRepository(now)
	}
}

// renameReplicas is RenameApp for what runs, and for its data.
func (d *Draft) renameReplicas(from, to AppName, stay Leftovers) {
	s := d.State()
	for a := range s.AllocationsOf(from) {
		d.RemoveAllocation(a)
		now := *a
		now.App, now.StartedAs = to, cmp.Or(a.StartedAs, from)
		d.PutAllocation(now)
	}
	for v := range s.VolumesOf(from) {
		if stay.Volumes[v.ID] {
			continue
		}
		d.RemoveVolume(v)
		now := *v
		now.App = to
		d.PutVolume(now)
	}
}

// renameHosts is RenameApp for host names, and for where output goes.
func (d *Draft) renameHosts(from, to AppName) {
	s := d.State()
	for x := range s.Domains() {
		if x.App != from {
			continue
		}
		now := *x
		now.App = to
		if x.Redirect == s.settings.Host(from) {
			now.Redirect = s.settings.Host(to)
		}
		d.PutDomain(now)
	}
	for x := range s.Drains() {
		if x.App == from {
			now := *x
			now.App = to
			d.PutDrain(now)
		}
	}
}

// renameRights is RenameApp for those who may do something with it.
func (d *Draft) renameRights(from, to AppName) {
	s := d.State()
	for u := range s.Users() {
		if role := u.Apps[from]; role > RoleNone {
			now := *u
			now.Rights = u.With(from, RoleNone).With(to, role)
			d.PutUser(now)
		}
	}
	for t := range s.Tokens() {
		if slices.Contains(t.Apps, from) {
			now := *t
			now.Apps = append(without(t.Apps, from), to)
			d.PutToken(now)
		}
	}
	if s.provider == nil {
		return
	}
	now := *s.provider
	now.Groups = slices.Clone(now.Groups)
	for i := range now.Groups {
		if now.Groups[i].App == from {
			now.Groups[i].App = to
		}
	}
	d.PutProvider(&now)
}

// renameRecords is RenameApp for the audit and for alerts.
func (d *Draft) renameRecords(from, to AppName) {
	s := d.State()
	d.moveEvents(from, to)
	for a := range s.Alerts() {
		if a.Labels["app"] == string(from) && s.settings.FeatureLevel >= LevelRecovery {
			now := *a
			now.Labels = CloneConfig(a.Labels)
			now.Labels["app"] = string(to)
			d.PutAlert(now)
		}
	}
	for r := range s.alertRules.all() {
		query := renamedQuery(r.Query, from, to)
		if s.settings.FeatureLevel >= LevelRecovery {
			query = renamedInLists(query, from, to)
		}
		if query != r.Query {
			now := *r
			now.Query = query
			d.PutAlertRule(now)
		}
	}
	for x := range s.silences.all() {
		if x.Labels["app"] == string(from) {
			d.s.silences = d.s.silences.del(x.key())
			now := *x
			now.Labels = CloneConfig(x.Labels)
			now.Labels["app"] = string(to)
			d.s.silences = d.s.silences.set(now.key(), &now)
		}
	}
}

// renamedQuery returns a query in PromQL that compares the label app with to where it did with from.
func renamedQuery(query string, from, to AppName) string {
	return comparison(from, "!?=").ReplaceAllString(query, `app$1"`+string(to)+`"`)
}

// Past returns a query in PromQL that also finds what was measured under the names that the app had.
func (a *App) Past(query string) string {
	if len(a.FormerNames) == 0 {
		return query
	}
	names := []string{string(a.Name)}
	for _, n := range a.FormerNames {
		names = append(names, string(n))
	}
	return comparison(a.Name, "=").ReplaceAllString(query, `app=~"`+strings.Join(names, "|")+`"`)
}

// comparison finds the label app beside an operator and an app's name, of which no character is special.
func comparison(name AppName, operator string) *regexp.Regexp {
	return regexp.MustCompile(`\bapp(\s*` + operator + `\s*)["'` + "`]" + string(name) + `["'` + "`]")
}

package cluster

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"paas/cluster/radix"
)

const (
	// maxFormerNames limits the former names that still resolve to an app.
	maxFormerNames = 20
)

// AppKey is the name under which servers store an app's repository and encrypt its config values. An app's key never
// changes, but unlike an AppID it can pass to a later app.
type AppKey string

var appKeyRE = Pattern(`^[a-z]([a-z0-9-]{0,38}[a-z0-9])?(_[0-9]{1,20})?$`)

// Validate checks that k is well formed.
func (k AppKey) Validate() error {
	if !appKeyRE().MatchString(string(k)) {
		return Invalid("app_name", "app key %s is not valid", Quote(string(k)))
	}
	return nil
}

// Key returns the app's key: its original name, unless another app already had that key.
func (a *App) Key() AppKey { return cmp.Or(a.FixedKey, AppKey(a.Name)) }

// KeyOf returns the key of the named app.
func (s *State) KeyOf(name AppName) AppKey {
	if a, ok := radix.Get(s.apps, name); ok {
		return a.Key()
	}
	return AppKey(name)
}

// CurrentName resolves a former name to the app's current name. It returns name unchanged if an app has that name now,
// or if no app ever had it.
func (s *State) CurrentName(name AppName) AppName {
	if _, ok := radix.Get(s.apps, name); ok {
		return name
	}
	for a := range radix.Values(s.apps) {
		if slices.Contains(a.FormerNames, name) {
			return a.Name
		}
	}
	return name
}

// WithFormer returns names together with the former names of these apps.
func (s *State) WithFormer(names []AppName) []AppName {
	all := slices.Clone(names)
	for _, name := range names {
		if a, ok := radix.Get(s.apps, name); ok {
			all = append(all, a.FormerNames...)
		}
	}
	return all
}

// NewKey returns the FixedKey for a new app with the given name. It is "" unless a renamed app still uses that name as
// its key.
func (d *Draft) NewKey(name AppName) AppKey {
	for a := range radix.Values(d.s.apps) {
		if a.Key() == AppKey(name) {
			return AppKey(fmt.Sprintf("%s_%d", name, d.s.index))
		}
	}
	return ""
}

// ForgetFormerName removes name from the former names of all apps.
func (d *Draft) ForgetFormerName(name AppName) {
	for a := range d.State().Apps() {
		if slices.Contains(a.FormerNames, name) {
			changed := *a
			changed.FormerNames = withoutName(a.FormerNames, name)
			changed.NamedAt = changed.ownNames(a.NamedAt)
			d.PutApp(changed)
		}
	}
}

func withoutName(names []AppName, name AppName) []AppName {
	return slices.DeleteFunc(slices.Clone(names), func(n AppName) bool { return n == name })
}

// RenameApp renames app to a free name, along with all records stored under its old name. Its Leftovers stay under the
// old name.
func (d *Draft) RenameApp(app App, to AppName, at time.Time) {
	from, stay := app.Name, d.State().LeftBehind(&app)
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
	app.FormerNames = append(withoutName(app.FormerNames, to), from)
	app.FormerNames = app.FormerNames[max(0, len(app.FormerNames)-maxFormerNames):]
	app.Name, app.Autoscale = to, CloneConfig(app.Autoscale)
	if d.s.Supports(LevelRecovery) {
		app.NamedAt = app.ownNames(since)
	}
	for t, policy := range app.Autoscale { // each type once: order does not matter
		policy.Query = renameInQuery(policy.Query, from, to)
		app.Autoscale[t] = policy
	}
	if len(app.Autoscale) == 0 {
		app.Autoscale = nil
	}
	radix.Delete(&d.s.apps, from)
	d.PutApp(app)
	d.renameReleases(from, to)
	d.renameReplicas(from, to, stay)
	d.renameHosts(from, to)
	d.renameRights(from, to)
	d.renameRecords(from, to)
	d.MoveLinks(from, to)
	d.renameParent(from, to)
	d.renameFormer(from, to)
	for x := range d.State().Archives() {
		if now := *x; x.App == from && !slices.Contains(stay.Archives, x.ID) {
			now.App = to
			d.PutArchive(now)
		}
	}
}

// renameReleases moves the app's releases, builds, deployments and repository.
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
	if r, ok := radix.Get(s.repositories, from); ok {
		radix.Delete(&d.s.repositories, from)
		now := *r
		now.App = to
		d.PutRepository(now)
	}
}

// renameReplicas moves the app's allocations and volumes.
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

// renameHosts moves the app's domains, drains and registry logins.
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
	d.MovePaths(from, s.settings.Host(to))
	for x := range s.Drains() {
		if x.App == from {
			now := *x
			now.App = to
			d.PutDrain(now)
		}
	}
	for l := range s.RegistryLoginsOf(from) {
		d.RemoveRegistryLogin(l)
		now := *l
		now.App = to
		d.PutRegistryLogin(now)
	}
}

// renameRights updates the users, tokens and SSO groups that have a role in the app.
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
			now.Apps = append(withoutName(t.Apps, from), to)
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

// renameRecords updates the app's events, alerts, alert rules and silences.
func (d *Draft) renameRecords(from, to AppName) {
	s := d.State()
	d.moveEvents(from, to)
	for a := range s.Alerts() {
		if a.Labels["app"] == string(from) && s.Supports(LevelRecovery) {
			now := *a
			now.Labels = CloneConfig(a.Labels)
			now.Labels["app"] = string(to)
			d.PutAlert(now)
		}
	}
	for r := range radix.Values(s.alertRules) {
		query := renameInQuery(r.Query, from, to)
		if s.Supports(LevelRecovery) {
			query = renameInRegexps(query, from, to)
		}
		if query != r.Query {
			now := *r
			now.Query = query
			d.PutAlertRule(now)
		}
	}
	for x := range radix.Values(s.silences) {
		if x.Labels["app"] == string(from) {
			radix.Delete(&d.s.silences, x.key())
			now := *x
			now.Labels = CloneConfig(x.Labels)
			now.Labels["app"] = string(to)
			radix.Set(&d.s.silences, now.key(), &now)
		}
	}
}

// renameInQuery rewrites the matchers in a PromQL query that compare the label app with from.
func renameInQuery(query string, from, to AppName) string {
	return appMatcher(from, "!?=").ReplaceAllString(query, `app$1"`+string(to)+`"`)
}

// QueryWithFormerNames rewrites a PromQL query so that it also matches samples recorded under the app's former names.
func (a *App) QueryWithFormerNames(query string) string {
	if len(a.FormerNames) == 0 {
		return query
	}
	names := []string{string(a.Name)}
	for _, n := range a.FormerNames {
		names = append(names, string(n))
	}
	return appMatcher(a.Name, "=").ReplaceAllString(query, `app=~"`+strings.Join(names, "|")+`"`)
}

// appMatcher returns a regular expression for the label app, an operator and an app's name. App names have no special
// characters.
func appMatcher(name AppName, operator string) *regexp.Regexp {
	return regexp.MustCompile(`\bapp(\s*` + operator + `\s*)["'` + "`]" + string(name) + `["'` + "`]")
}

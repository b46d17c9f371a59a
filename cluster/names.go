package cluster

import (
	"maps"
	"slices"
	"time"
)

// releaseName removes the SSO group roles and the silences of an app that is gone, so that they do not apply to the
// next app of that name. It does nothing below LevelRecovery, because older servers keep them.
func (d *Draft) releaseName(name AppName) {
	if d.s.settings.FeatureLevel < LevelRecovery {
		return
	}
	inApp := func(g GroupRole) bool { return g.App == name }
	if p := d.s.provider; p != nil && slices.ContainsFunc(p.Groups, inApp) {
		now := *p
		now.Groups = slices.DeleteFunc(slices.Clone(p.Groups), inApp)
		d.PutProvider(&now)
	}
	for x := range d.State().Silences() {
		if x.Labels["app"] == string(name) {
			d.s.silences = d.s.silences.del(x.key())
		}
	}
}

// ClaimName prepares a free name for a new or renamed app. It removes the records that older servers left of an earlier
// app, and reassigns that app's events to the cluster, where users with a role only in the new app cannot see them. It
// does nothing below LevelRecovery.
func (d *Draft) ClaimName(name AppName) {
	if d.s.settings.FeatureLevel >= LevelRecovery {
		d.releaseName(name)
		d.moveEvents(name, "")
	}
}

// moveEvents reassigns the events of an app to another app, or to the cluster if to is "".
func (d *Draft) moveEvents(from, to AppName) {
	if d.s.events.tree == nil {
		return
	}
	it := d.s.events.tree.Root().Iterator()
	for k, e, ok := it.Next(); ok; k, e, ok = it.Next() {
		if e := e.(*Event); e.App == from {
			now := *e
			now.App = to
			d.s.events = d.s.events.set(string(k), &now)
		}
	}
}

// RightsAtSignIn is Provider.RightsOf, except that a group gives no role in an app that was created after the provider
// was set. Such a group was meant for an earlier app of that name, and an older server left it behind.
func (s *State) RightsAtSignIn(p *Provider, had Rights, groups []string, email string) Rights {
	current := *p
	current.Groups = slices.Clone(p.Groups)
	for i, g := range p.Groups {
		if a, ok := s.apps.get(g.App); ok && a.CreatedAt.After(p.CreatedAt) {
			current.Groups[i].Role = RoleNone // the entry stays, so that it revokes the role that it gave before
		}
	}
	return current.RightsOf(had, groups, email)
}

// NamedAt returns the time since which each name, current or former, has belonged to its present app. It omits names
// that belong to no app. Older servers recorded a rename only as an event; without that event, the app's creation time
// is used.
func (s *State) NamedAt(names []AppName) map[AppName]time.Time {
	since, recorded := map[AppName]time.Time{}, map[AppName]time.Time{}
	for _, name := range names {
		if a, ok := s.apps.get(s.Called(name)); ok {
			since[name] = a.CreatedAt
			if at, ok := a.NamedAt[name]; ok {
				recorded[name] = at
			}
		}
	}
	for e := range s.events.all() {
		name := AppName(e.Target)
		if at, ok := since[name]; ok && e.Action == "app.renamed" && e.At.After(at) {
			since[name] = e.At
		}
	}
	maps.Copy(since, recorded)
	return since
}

// LastNamedAt is like NamedAt but also covers destroyed apps, for the tokens that outlive them. For a destroyed app it
// returns the time of the oldest event under the name, or now if no event is left.
func (s *State) LastNamedAt(names []AppName, now time.Time) map[AppName]time.Time {
	since := s.NamedAt(names)
	for _, name := range names {
		if _, exists := since[name]; exists {
			continue
		}
		at := now
		for e := range s.events.all() {
			if e.App == name && (e.At.Before(at) || e.Target == string(name) && (e.Action == "app.renamed" || e.Action == "app.created")) {
				at = e.At
			}
		}
		since[name] = at
	}
	return since
}

// ownNames returns the entries for a's name and its former names; nil if there are none.
func (a *App) ownNames(since map[AppName]time.Time) map[AppName]time.Time {
	own := maps.Clone(since)
	maps.DeleteFunc(own, func(name AppName, _ time.Time) bool { return name != a.Name && !slices.Contains(a.FormerNames, name) })
	if len(own) == 0 {
		return nil
	}
	return own
}

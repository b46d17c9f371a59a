package cluster

import (
	"maps"
	"slices"
	"time"

	"paas/cluster/radix"
)

// maxDestroyedApps limits the records of destroyed apps. Those of the oldest apps are dropped first.
const maxDestroyedApps = 1000

// DestroyedApp records since when a destroyed app had its name, because its logs and metrics outlive it.
type DestroyedApp struct {
	Name    AppName   `json:"name"`
	NamedAt time.Time `json:"named_at"`
}

// NamedAt returns the time since which each name, current or former, has belonged to its present app. It omits names
// that belong to no app.
func (s *State) NamedAt(names []AppName) map[AppName]time.Time {
	since, recorded := map[AppName]time.Time{}, map[AppName]time.Time{}
	for _, name := range names {
		if a, ok := radix.Get(s.apps, s.CurrentName(name)); ok {
			since[name] = a.CreatedAt
			if at, ok := a.NamedAt[name]; ok {
				recorded[name] = at
			}
		}
	}
	s.addRenamesFromEvents(since)
	maps.Copy(since, recorded)
	return since
}

// addRenamesFromEvents moves each time to the last rename by an older version, which recorded that only in an event.
func (s *State) addRenamesFromEvents(since map[AppName]time.Time) {
	for e := range radix.Values(s.events) {
		name := AppName(e.Target)
		if at, ok := since[name]; ok && e.Action == "app.renamed" && e.At.After(at) {
			since[name] = e.At
		}
	}
}

// LastNamedAt is like NamedAt but also covers destroyed apps, for the tokens that outlive them. It returns now for a
// name of which nothing is known.
func (s *State) LastNamedAt(names []AppName, now time.Time) map[AppName]time.Time {
	since := s.NamedAt(names)
	for _, name := range names {
		if _, exists := since[name]; exists {
			continue
		}
		if gone, ok := radix.Get(s.destroyedApps, name); ok {
			since[name] = gone.NamedAt
		} else {
			since[name] = s.destroyedFromEvents(name, now)
		}
	}
	return since
}

// destroyedFromEvents is DestroyedApp.NamedAt for an app that an older version has destroyed, or now if no event is left.
func (s *State) destroyedFromEvents(name AppName, now time.Time) time.Time {
	at := now
	for e := range radix.Values(s.events) {
		if e.App == name && (e.At.Before(at) ||
			e.Target == string(name) && (e.Action == "app.renamed" || e.Action == "app.created")) {
			at = e.At
		}
	}
	return at
}

// recordDestroyed adds the record of an app that is being removed. It does nothing below LevelStoredFacts.
func (d *Draft) recordDestroyed(name AppName) {
	at, exists := d.State().NamedAt([]AppName{name})[name]
	if !exists || !d.s.Supports(LevelStoredFacts) {
		return
	}
	if radix.Len(d.s.destroyedApps) >= maxDestroyedApps {
		oldest := slices.MinFunc(values(d.s.destroyedApps), func(a, b DestroyedApp) int { return a.NamedAt.Compare(b.NamedAt) })
		radix.Delete(&d.s.destroyedApps, oldest.Name)
	}
	d.putDestroyedApp(DestroyedApp{name, at})
}

func (d *Draft) putDestroyedApp(a DestroyedApp) { radix.Set(&d.s.destroyedApps, a.Name, &a) }

// ownNames returns the entries for a's name and its former names; nil if there are none.
func (a *App) ownNames(since map[AppName]time.Time) map[AppName]time.Time {
	own := maps.Clone(since)
	maps.DeleteFunc(own, func(name AppName, _ time.Time) bool { return name != a.Name && !slices.Contains(a.FormerNames, name) })
	if len(own) == 0 {
		return nil
	}
	return own
}

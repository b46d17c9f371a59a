package cluster

import (
	"maps"
	"slices"

	"paas/cluster/radix"
)

// Leftovers records the volumes and backups that earlier apps left under an app's name. A role in the app gives no
// right to them. Older servers recorded nothing, so an unlisted item is a leftover if it is older than the app. From
// LevelAppIDs on, Volume.Owner and Archive.Owner replace this record.
type Leftovers struct {
	// Volumes is true for a leftover, and false for a volume that was handed over to the app.
	Volumes  map[VolumeID]bool `json:"volumes,omitempty"`
	Archives []ArchiveID       `json:"archives,omitempty"`
}

func (a *App) leftovers() Leftovers {
	if a == nil || a.Leftovers == nil {
		return Leftovers{}
	}
	return *a.Leftovers
}

// HasData reports whether a volume or a backup is stored under the name of an app, which may have been destroyed.
func (s *State) HasData(app AppName) bool {
	for range s.VolumesOf(app) {
		return true
	}
	for x := range s.Archives() {
		if x.App == app {
			return true
		}
	}
	return false
}

// IsLeftover reports whether v is unattached, and comes from an earlier app with the name of the current one.
func (s *State) IsLeftover(v *Volume) bool {
	app, ok := radix.Get(s.apps, v.App)
	return ok && !v.Attached() && app.isForeignVolume(v)
}

func (a *App) isForeignVolume(v *Volume) bool {
	if a.ID != "" {
		return v.Owner != a.ID
	}
	if left, listed := a.leftovers().Volumes[v.ID]; listed {
		return left
	}
	return !v.CreatedAt.IsZero() && v.CreatedAt.Before(a.CreatedAt)
}

// IsLeftoverArchive reports whether x holds backups of an earlier app with the name of the current one.
func (s *State) IsLeftoverArchive(x *Archive) bool {
	app, ok := radix.Get(s.apps, x.App)
	if ok && app.ID != "" {
		return x.Owner != app.ID
	}
	return ok && (slices.Contains(app.leftovers().Archives, x.ID) || x.CreatedAt.Before(app.CreatedAt))
}

// LeftBehind returns the volumes and backups that stay under the app's name when it is renamed.
func (s *State) LeftBehind(app *App) Leftovers {
	if app.ID == "" {
		return app.leftovers()
	}
	l := Leftovers{Volumes: map[VolumeID]bool{}}
	for v := range s.VolumesOf(app.Name) {
		l.Volumes[v.ID] = v.Owner != app.ID
	}
	for x := range s.Archives() {
		if x.App == app.Name && x.Owner != app.ID {
			l.Archives = append(l.Archives, x.ID)
		}
	}
	return l
}

// LeftoversFor returns the Leftovers of an app that takes a free name. before is that app, or nil for a new app. The
// result is nil if there are no leftovers, below LevelRecovery, and from LevelAppIDs on.
func (s *State) LeftoversFor(name AppName, before *App) *Leftovers {
	if level := s.settings.FeatureLevel; level < LevelRecovery || level >= LevelAppIDs {
		return nil
	}
	l := Leftovers{Volumes: CloneConfig(before.leftovers().Volumes)}
	maps.DeleteFunc(l.Volumes, func(_ VolumeID, left bool) bool { return left }) // they stay under the old name
	for v := range s.VolumesOf(name) {
		l.Volumes[v.ID] = true
	}
	for x := range s.Archives() {
		if x.App == name {
			l.Archives = append(l.Archives, x.ID)
		}
	}
	return l.stored()
}

// stored returns l in the form that a snapshot restores: empty parts are nil.
func (l Leftovers) stored() *Leftovers {
	if len(l.Volumes) == 0 {
		l.Volumes = nil
	}
	if len(l.Archives) == 0 {
		l.Archives = nil
	}
	if l.Volumes == nil && l.Archives == nil {
		return nil
	}
	return &l
}

// changeLeftovers lets change edit a copy of an app's Leftovers. It does nothing below LevelRecovery.
func (d *Draft) changeLeftovers(app App, change func(*Leftovers)) {
	if !d.s.Supports(LevelRecovery) {
		return
	}
	l := Leftovers{CloneConfig(app.leftovers().Volumes), slices.Clone(app.leftovers().Archives)}
	change(&l)
	app.Leftovers = l.stored()
	d.PutApp(app)
}

// HandOver gives a leftover volume to the app, along with the archive that receives its new backups.
func (d *Draft) HandOver(v *Volume) {
	app, ok := radix.Get(d.s.apps, v.App)
	if !ok || !app.isForeignVolume(v) {
		return
	}
	if app.ID != "" {
		d.setOwner(v, app.ID)
		return
	}
	d.changeLeftovers(*app, func(l *Leftovers) {
		l.Volumes[v.ID] = false
		if x := d.State().ArchiveOf(v.App, v.Name); x != nil {
			l.Archives = slices.DeleteFunc(l.Archives, func(id ArchiveID) bool { return id == x.ID })
		}
	})
}

// setOwner sets the owner of a volume, and of the archive that receives its new backups.
func (d *Draft) setOwner(v *Volume, owner AppID) {
	now := *d.State().VolumeByID(v.App, v.ID)
	now.Owner = owner
	d.PutVolume(now)
	if found := d.State().ArchiveOf(now.App, now.Name); found != nil {
		x := *found
		x.Owner = owner
		d.PutArchive(x)
	}
}

// AddLeftoverVolume records v as a leftover, whatever its age.
func (d *Draft) AddLeftoverVolume(v *Volume) {
	if app, ok := radix.Get(d.s.apps, v.App); ok && app.ID != "" {
		d.setOwner(v, "")
	} else if ok {
		d.changeLeftovers(*app, func(l *Leftovers) { l.Volumes[v.ID] = true })
	}
}

// AddLeftoverArchive records that the new archive x, which the caller stores next, holds backups of the leftover volume
// v. A rename leaves both behind.
func (d *Draft) AddLeftoverArchive(x *Archive, v *Volume) {
	if app, ok := radix.Get(d.s.apps, x.App); ok && app.ID != "" {
		x.Owner = v.Owner
	} else if ok {
		d.changeLeftovers(*app, func(l *Leftovers) { l.Volumes[v.ID], l.Archives = true, append(l.Archives, x.ID) })
	}
}

// releaseName removes the SSO group roles and the silences of an app that is gone, so that they do not apply to the
// next app of that name. It does nothing below LevelRecovery, because older servers keep them.
func (d *Draft) releaseName(name AppName) {
	if !d.s.Supports(LevelRecovery) {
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
			radix.Delete(&d.s.silences, x.key())
		}
	}
}

// ClaimName prepares a free name for a new or renamed app. It removes the records that older servers left of an earlier
// app, and reassigns that app's events to the cluster, where users with a role only in the new app cannot see them. It
// does nothing below LevelRecovery.
func (d *Draft) ClaimName(name AppName) {
	if d.s.Supports(LevelRecovery) {
		d.releaseName(name)
		d.moveEvents(name, "")
		radix.Delete(&d.s.destroyedApps, name)
	}
}

// moveEvents reassigns the events of an app to another app, or to the cluster if to is "".
func (d *Draft) moveEvents(from, to AppName) {
	for k, e := range radix.From(d.s.events, "") {
		if e.App == from {
			now := *e
			now.App = to
			radix.Set(&d.s.events, k, &now)
		}
	}
}

// RightsAtSignIn is Provider.RightsOf, except that a group gives no role in an app that was created after the provider
// was set. Such a group was meant for an earlier app of that name, and an older server left it behind.
func (s *State) RightsAtSignIn(p *Provider, had Rights, groups []string, email string) Rights {
	current := *p
	current.Groups = slices.Clone(p.Groups)
	for i, g := range p.Groups {
		if a, ok := radix.Get(s.apps, g.App); ok && a.CreatedAt.After(p.CreatedAt) {
			current.Groups[i].Role = RoleNone // the entry stays, so that it revokes the role that it gave before
		}
	}
	return current.RightsOf(had, groups, email)
}

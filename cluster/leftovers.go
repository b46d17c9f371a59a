package cluster

import (
	"maps"
	"slices"
)

// Leftovers records the volumes and backups that earlier apps left under an app's name. A role in the app gives no
// right to them. Older servers recorded nothing, so an unlisted item is a leftover if it is older than the app.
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

// IsLeftover reports whether v is unattached, and comes from an earlier app with the name of the current one.
func (s *State) IsLeftover(v *Volume) bool {
	app, ok := s.apps.get(v.App)
	return ok && !v.Attached() && app.isForeignVolume(v)
}

func (a *App) isForeignVolume(v *Volume) bool {
	if left, listed := a.leftovers().Volumes[v.ID]; listed {
		return left
	}
	return !v.CreatedAt.IsZero() && v.CreatedAt.Before(a.CreatedAt)
}

// IsLeftoverArchive reports whether x holds backups of an earlier app with the name of the current one.
func (s *State) IsLeftoverArchive(x *Archive) bool {
	app, ok := s.apps.get(x.App)
	return ok && (slices.Contains(app.leftovers().Archives, x.ID) || x.CreatedAt.Before(app.CreatedAt))
}

// LeftoversFor returns the Leftovers of an app that takes a free name. before is that app, or nil for a new app. The
// result is nil if there are no leftovers, and below LevelRecovery.
func (s *State) LeftoversFor(name AppName, before *App) *Leftovers {
	if s.settings.FeatureLevel < LevelRecovery {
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
	if d.s.settings.FeatureLevel < LevelRecovery {
		return
	}
	l := Leftovers{CloneConfig(app.leftovers().Volumes), slices.Clone(app.leftovers().Archives)}
	change(&l)
	app.Leftovers = l.stored()
	d.PutApp(app)
}

// HandOver gives a leftover volume to the app, along with the archive that receives its new backups.
func (d *Draft) HandOver(v *Volume) {
	app, ok := d.s.apps.get(v.App)
	if !ok || !app.isForeignVolume(v) {
		return
	}
	d.changeLeftovers(*app, func(l *Leftovers) {
		l.Volumes[v.ID] = false
		if x := d.State().ArchiveOf(v.App, v.Name); x != nil {
			l.Archives = slices.DeleteFunc(l.Archives, func(id ArchiveID) bool { return id == x.ID })
		}
	})
}

// AddLeftoverVolume records v as a leftover, whatever its age.
func (d *Draft) AddLeftoverVolume(v *Volume) {
	if app, ok := d.s.apps.get(v.App); ok {
		d.changeLeftovers(*app, func(l *Leftovers) { l.Volumes[v.ID] = true })
	}
}

// AddLeftoverArchive records that a new archive holds backups of the leftover volume v. A rename leaves both behind.
func (d *Draft) AddLeftoverArchive(x *Archive, v *Volume) {
	if app, ok := d.s.apps.get(x.App); ok {
		d.changeLeftovers(*app, func(l *Leftovers) { l.Volumes[v.ID], l.Archives = true, append(l.Archives, x.ID) })
	}
}

package lineage

import (
	"slices"
	"time"

	"paas/cluster"
	"paas/server/data/archive"
	"paas/store/command"
)

// sourceOf returns the volume that x backs up. That of a database with a standby is left out, because it only starts with the
// roles that its own state has.
func sourceOf(st *cluster.State, x *cluster.Archive) archive.SourceVolume {
	v, err := st.Volume(x.App, x.Volume)
	if app := st.LookupApp(x.App); err != nil || !x.EndedAt.IsZero() || !v.Written || app == nil || app.Pair != nil {
		return archive.SourceVolume{}
	}
	return archive.SourceVolume{ID: v.ID, CreatedAt: v.CreatedAt, Node: v.Node}
}

// FollowVolumes returns st with the volumes that a restore, an import or a move has put in the place of its own, so that a
// surviving node does not serve replaced data. st is the result of Follow for the state backup.
//
// A volume whose replacement is unknown, or has a standby, gets an ID that no node has. The recovery then fills it from the
// bucket. refilled lists those.
func FollowVolumes(
	backup, st *cluster.State, described []archive.Description, now time.Time,
) (_ *cluster.State, refilled []*cluster.Volume) {
	d := st.Draft(st.Index())
	for _, last := range described {
		x := st.Archive(last.ID)
		if x == nil || !x.EndedAt.IsZero() || last.Index <= backup.Index() && backup.Archive(x.ID) != nil {
			continue
		}
		app := st.LookupApp(x.App)
		v, err := d.State().Volume(x.App, x.Volume)
		switch source := last.Source; {
		case err != nil || app == nil || source.ID == v.ID:
		case source.ID != "" && app.Pair == nil:
			next := *v
			next.ID, next.CreatedAt, next.Node, next.Written = source.ID, source.CreatedAt, source.Node, true
			command.ReplaceVolume(d, v, next)
		case wasReplaced(backup, st, x):
			disown(d, app, v, now)
			refilled = append(refilled, v)
		}
	}
	return d.State(), refilled
}

// wasReplaced reports whether the volume of x got other data after the state backup.
func wasReplaced(backup, st *cluster.State, x *cluster.Archive) bool {
	return slices.ContainsFunc(slices.Collect(st.Archives()), func(a *cluster.Archive) bool {
		return volumeOf(a) == volumeOf(x) && a.Origin != nil && backup.Archive(a.ID) == nil
	})
}

// disown turns what nodes have of v and of its standby into orphans.
func disown(d *cluster.Draft, app *cluster.App, v *cluster.Volume, now time.Time) {
	names := []cluster.VolumeName{v.Name}
	if app.Pair != nil {
		names = append(names, app.Service.StandbyVolume())
	}
	for _, name := range names {
		if old, err := d.State().Volume(app.Name, name); err == nil {
			next := *old
			next.ID, next.CreatedAt, next.Written = command.UnusedVolumeID(d, now), now, true
			command.ReplaceVolume(d, old, next)
		}
	}
}

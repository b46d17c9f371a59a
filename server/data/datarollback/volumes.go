package datarollback

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/cluster/format"
	"paas/server/control"
	"paas/store/command"
)

// volumesOf returns the volumes that have the data of an app: those that it or a service that it depends on can write,
// such as a database that paas does not manage. The dependencies of its migration services count too.
func volumesOf(st *cluster.State, app *cluster.App) (all []*cluster.Volume) {
	users := []*cluster.App{app}
	for _, other := range st.Dependencies(app) {
		users = append(users, other)
		if st.RunsOnce(other) {
			users = append(users, st.Dependencies(other)...)
		}
	}
	for _, user := range users {
		r, err := st.Release(user.Name, user.Current)
		if err != nil || user.Service != nil {
			continue
		}
		for _, m := range st.MountSetOf(user.Name).All {
			readOnly := cmp.Or(r.Processes[m.Process].Container, &cluster.Container{}).ReadOnlyMounts
			v := st.VolumeMountedBy(user.Name, m.Volume)
			if v != nil && v.Written && !slices.Contains(readOnly, m.Path) && !hasVolume(all, v) {
				all = append(all, v)
			}
		}
	}
	return all
}

func hasVolume(all []*cluster.Volume, v *cluster.Volume) bool {
	return slices.ContainsFunc(all, func(other *cluster.Volume) bool { return other.ID == v.ID })
}

// usersOf returns the apps that mount v, sorted.
func usersOf(v *cluster.Volume) (all []cluster.AppName) {
	for _, a := range v.Attachments() {
		all = append(all, v.AppOf(a))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// planVolumes decides on the app's volumes, and on all others that the change has recorded.
func (p *plan) planVolumes(ctx context.Context, in api.DataRollback) error {
	own, points := volumesOf(p.st, p.app), map[cluster.VolumeID]cluster.DataPoint{}
	all := slices.Clone(own)
	for _, point := range p.change.Data {
		if v := liveVolume(p.st, point); v != nil && point.Files != "" {
			points[v.ID] = point
			if !hasVolume(all, v) && p.visible(v.App) {
				all = append(all, v)
			}
		}
	}
	for _, v := range all {
		entry := api.VolumeRollback{Name: api.VolumeLabel(p.app.Name, v.App, v.Name)}
		point, recorded := points[v.ID]
		switch {
		case v.Location.Directory != "":
			entry.Stays = "it is an existing directory, which paas never replaces"
		case !recorded && p.change.SwapsData:
			entry.Stays = fmt.Sprintf("%s did not roll it back", p.change.Release)
		case !recorded:
			entry.Stays = fmt.Sprintf("no backup of it was made for %s", p.change.Release)
		case slices.Contains(in.Volumes, entry.Name):
		case len(in.Volumes)+len(in.Databases) > 0:
			entry.Stays = "it was not named"
		case !hasVolume(own, v) && !p.change.SwapsData:
			entry.Stays = "neither the app nor a service that it depends on writes to it"
		}
		if entry.Stays == "" {
			if err := p.addVolume(ctx, v, point, &entry); err != nil {
				return err
			}
		}
		p.preview.Data.Volumes = append(p.preview.Data.Volumes, entry)
	}
	for _, name := range in.Volumes {
		if !slices.ContainsFunc(p.preview.Data.Volumes, func(v api.VolumeRollback) bool { return v.Name == name && v.Stays == "" }) {
			return refused().Because("%s has no restore point of a volume %.90q", p.change.Release, name).
				WithFix("restore a volume alone; see its backups", "paas volumes backups -a %s", p.app.Name)
		}
	}
	return nil
}

// liveVolume returns the volume that has the present data of a point, or nil.
func liveVolume(st *cluster.State, p cluster.DataPoint) (v *cluster.Volume) {
	if owner := st.AppWithID(p.Database); owner != nil {
		v, _ = st.Volume(owner.Name, p.LiveVolume(owner)) // nil if it was destroyed
	}
	return v
}

// addVolume adds v to the command, and describes that in entry.
func (p *plan) addVolume(ctx context.Context, v *cluster.Volume, point cluster.DataPoint, entry *api.VolumeRollback) (err error) {
	owner := p.st.LookupApp(v.App)
	p.begin.Points = append(p.begin.Points, point)
	if err := command.Authorize(p.st, p.begin); err != nil {
		return err
	}
	if p.change.SwapsData {
		entry.Moment, err = p.change.at(), p.checkKept(ctx, v, point)
	} else if entry.Moment, err = p.config.Backups.Restorable(ctx, point); err != nil {
		err = p.unrestorable(point, control.FailureText(err))
	} else if !entry.Moment.Equal(point.Moment) { // a restore point is never thinned, so an older backup is no substitute
		err = p.unrestorable(point, "no running server has the backup from "+format.Second(point.Moment))
	} else {
		err = p.reserveSpace(v, p.config.Backups.BackupBytes(ctx, point))
	}
	entry.Kept, entry.Behind = p.st.KeptName(owner, v.Name), max(0, p.begin.At.Sub(entry.Moment))
	entry.Others = slices.DeleteFunc(usersOf(v), func(other cluster.AppName) bool { return other == p.app.Name || !p.visible(other) })
	// Released clients print warnings, but not DataPlan.Volumes.
	p.warn("all files in volume %s are replaced by those of %s", entry.Name, format.Second(api.BackupSecond(entry.Moment)))
	for _, other := range entry.Others {
		if h := historyOf(p.st, other); h.hasNewCodeSince(entry.Moment) && !p.st.RunsOnce(p.st.LookupApp(other)) {
			p.warn("%s has got new code since, which may migrate volume %s again", other, entry.Name)
		}
	}
	if err != nil {
		return err
	}
	return p.config.Volumes.CheckAvailable(p.st, v)
}

// warnOfVolumes tells released clients too if the app's volumes stay.
func (p *plan) warnOfVolumes() {
	returns := func(v api.VolumeRollback) bool { return v.Stays == "" }
	if len(p.st.MountSetOf(p.app.Name).All) > 0 && !slices.ContainsFunc(p.preview.Data.Volumes, returns) {
		p.warn("the files in the app's own volumes are not rolled back")
	}
}

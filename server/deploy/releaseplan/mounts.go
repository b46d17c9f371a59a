package releaseplan

import (
	"slices"

	"paas/api"
	"paas/cluster"
)

// A Mount is a volume at a path of a process type. The volume may not exist yet.
type Mount struct {
	Owner   cluster.AppName
	Volume  cluster.VolumeName
	Process cluster.ProcessType
	Path    string
}

// MountsOf returns the mounts that the given process types of an app have.
func MountsOf(st *cluster.State, app cluster.AppName, types []cluster.ProcessType) (all []Mount) {
	for _, t := range types {
		for _, m := range st.MountsOf(app, t) {
			all = append(all, Mount{m.Volume.App, m.Volume.Name, t, m.Path})
		}
	}
	return all
}

// OfManualJob reports whether m belongs to a job that was added to the app by command.
func (m Mount) OfManualJob(st *cluster.State, name cluster.AppName) bool {
	app, err := st.App(name)
	if err != nil {
		return false
	}
	r, err := st.Release(name, app.Current)
	return err == nil && r.Processes[m.Process].ManualJob() != nil
}

// Under returns m as a mount of the process type that d declares. It is unchanged if d is nil, or if it belongs to a
// manual job, which the next release keeps.
func (m Mount) Under(st *cluster.State, app cluster.AppName, d *cluster.Declaration) Mount {
	if d != nil && !m.OfManualJob(st, app) {
		m.Process = d.Type()
	}
	return m
}

// Restores describes the data with which the unused volume of a mount will start, or returns "". A nil function means none.
type Restores func(Mount) string

// RestoredFrom describes data that comes from the backups of an app.
func RestoredFrom(app cluster.AppName) string {
	return "restored from the latest backup of " + string(app)
}

// MountChanges lists how two lists of an app's mounts differ. d is the declaration of the next release, or nil.
func MountChanges(before *cluster.State, app cluster.AppName, d *cluster.Declaration, was, now []Mount, from Restores) []api.PlanChange {
	var all changes
	was = slices.Clone(was)
	for i, m := range was {
		if moved := m.Under(before, app, d); moved != m && !slices.Contains(now, m) {
			all.record(api.OpChange, "volume", "%s moves from %s to %s", m.Volume, m.Process, moved.Process)
			was[i] = moved
		}
		if !slices.Contains(now, was[i]) {
			all.record(api.OpRemove, "volume", "%s at %s; its data is kept", m.Volume, m.Path)
		}
	}
	for _, m := range now {
		if !slices.Contains(was, m) {
			all.record(api.OpAdd, "volume", "%s at %s, %s", m.Volume, m.Path, m.Contents(before, app, d, from))
		}
	}
	return all
}

// Contents describes the data that a new mount gives to an app. d may be nil.
func (m Mount) Contents(before *cluster.State, app cluster.AppName, d *cluster.Declaration, from Restores) string {
	text := "empty"
	if v, err := before.Volume(m.Owner, m.Volume); err == nil && v.Written {
		text = "with its existing data"
	} else if from != nil && from(m) != "" {
		text = from(m)
	} else if d.Container().Seeds(m.Path) {
		text = "with the local files"
	}
	if d.Container().MountsReadOnly(m.Path) {
		text += ", read-only"
	}
	if m.Owner != app {
		text += ", shared with " + string(m.Owner)
	}
	return text
}

// SeedWarnings explains the changes of files that the running release has written into one of the mounts.
func SeedWarnings(running *cluster.Release, mounts []Mount, all []api.PlanChange) (warnings []string) {
	for _, m := range mounts {
		seen := map[string]bool{}
		for _, c := range all {
			if c.Subject != "files" || seen[c.Op] || !running.Declaration.Container().Seeds(m.Path) || !cluster.WithinPath(c.Text, m.Path) {
				continue
			}
			seen[c.Op] = true
			if c.Op == api.OpRemove {
				warnings = append(warnings, "removed files, such as "+c.Text+", stay in volume "+string(m.Volume)+"; paas exec can delete them")
			} else if c.Op == api.OpChange {
				warnings = append(warnings, "files in volume "+string(m.Volume)+", such as "+c.Text+", are updated unless the app has changed them")
			}
		}
	}
	return warnings
}

//go:build slow

package model

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"paas/api/mesh"
	"paas/cluster"
	"paas/server/servertest"
)

func (m *model) migrationFailed() (failed bool) {
	m.programs.With(func() { failed = m.programs.Failed })
	return failed
}

func (m *model) imageOf(app cluster.AppName) string { return m.current(app).Image.Digest }

// hasMigrated reports whether a migration has succeeded with the image that an app has.
func (m *model) hasMigrated(app cluster.AppName) bool {
	var runs []mesh.Assignment
	m.programs.With(func() { runs, m.programs.Migrated = m.programs.Migrated, nil })
	for _, run := range runs {
		m.migrated[m.label(run.App)+" "+run.Image.Digest] = true
	}
	return m.migrated[m.label(app)+" "+m.imageOf(app)]
}

// wantMigrated makes a change of a whole project. If that gives web new code, the service migrate must have succeeded with
// its image.
func (m *model) wantMigrated(name cluster.ProjectName, change func() error) error {
	code := func() string { return m.imageOf(cmp.Or(m.state().Members(name)["web"], &cluster.App{}).Name) }
	before := code()
	err := change()
	members := m.state().Members(name)
	if web, job := members["web"], members["migrate"]; web != nil && job != nil && slices.Contains(web.Project.DependsOn, "migrate") &&
		code() != before && !m.hasMigrated(job.Name) && !m.allows(web.Name, toSkip) {
		return fmt.Errorf("%s has new code, although %s has not succeeded", web.Name, job.Name)
	}
	return err
}

// observeImages records the code of each app. Its release command must have succeeded. Only on request may it be an image
// that a user has rolled back, or an older version than the one that last wrote to its volume.
func (m *model) observeImages(before map[string]string) error {
	var errs []error
	st := m.state()
	for app := range st.Apps() {
		label, r := m.label(app.Name), m.current(app.Name)
		if !m.hasMigrated(app.Name) && slices.Contains(r.Processes[cluster.ProcessRelease].Command, "migrate") {
			errs = append(errs, fmt.Errorf("%s runs %s, whose release command has never succeeded", app.Name, r.Version))
		}
		if r.Version == 0 && m.allows(app.Name, toRegress) { // the user has accepted its old data, although no release has succeeded
			for v := range st.VolumesOf(app.Name) {
				delete(m.writers, v.ID)
			}
		}
		if st.Temporary(app) || r.Version == 0 {
			continue
		}
		digest := r.Image.Digest
		m.facts[label+" image"] = digest
		if m.rejected[label+" "+digest] && before[label+" image"] != digest && !m.allows(app.Name, toRegress) {
			errs = append(errs, fmt.Errorf("%s has returned to an image that was rolled back", app.Name))
		}
		if m.rejected[label+" "+digest] {
			m.rejected[label+" "+digest] = false
		}
		if v, _ := cluster.ParseImageVersion(r.Prebuilt); len(v.Numbers) == 3 {
			m.patches[digest] = v.Numbers[2]
		}
		patch, versioned := m.patches[digest]
		for _, mount := range servertest.Pick(m.replicas(app.Name), 0).Mounts {
			if versioned && patch < m.writers[mount.Volume] && !m.allows(app.Name, toRegress) {
				errs = append(errs, fmt.Errorf("%s runs 1.0.%d on the data of 1.0.%d", app.Name, patch, m.writers[mount.Volume]))
			}
			m.writers[mount.Volume] = patch
		}
	}
	return errors.Join(errs...)
}

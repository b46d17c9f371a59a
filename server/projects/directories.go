package projects

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

// resolveDirectories decides what becomes of the files of local directories. have are the service's present mounts.
//
// A volume that did not start with local files never gets any: the directory has then filled up on the user's machine,
// with the data of development.
func (p *pass) resolveDirectories(s *service, have []mount) error {
	for _, m := range s.Mounts {
		if m.Undelivered == "" && !s.Declaration.Container().Seeds(m.Path) {
			continue
		}
		mounted := slices.ContainsFunc(have, func(o mount) bool { return o.Path == m.Path && o.Volume == m.Volume })
		switch {
		case mounted && p.current(s) != nil && !p.wasSeeded(s, m.Path):
			s.dropSeeds(m.Path)
			p.noteWithFix(s, "volumes", cluster.NewFix("to copy files into it", "paas cp --help"),
				"volume %s keeps its own data, and gets no local files", m.Volume)
		case m.Undelivered != "":
			return cluster.Invalid("project", "%.300s", m.Undelivered).
				WithFix(fmt.Sprintf("copy it into the image with a Dockerfile, or mount the named volume %s:%s and fill it", m.Volume, m.Path),
					"paas cp --help")
		case p.hasUnsavedCopy(s, m.Path, have):
			return cluster.Conflict("project", "a volume at %s would replace the files that the running replica has written there", m.Path).
				WithFix("if the service only reads the directory, add :ro; otherwise save the files with paas cp, and stop it first",
					"paas ps stop -a %s", s.plan.App)
		}
	}
	return nil
}

func (p *pass) wasSeeded(s *service, at string) bool {
	for r := range p.st.Releases(s.plan.App) {
		if r.Declaration.Container().Seeds(at) {
			return true
		}
	}
	return false
}

// hasUnsavedCopy reports whether a replica runs with a directory that was copied into its container. Older versions did
// that with writable directories too.
func (p *pass) hasUnsavedCopy(s *service, at string, have []mount) bool {
	current := p.current(s)
	if current == nil || s.Declaration.Container().MountsReadOnly(at) ||
		slices.ContainsFunc(have, func(m mount) bool { return m.Path == at }) ||
		!slices.ContainsFunc(current.Files, func(f cluster.ReleaseFile) bool { return cluster.WithinPath(f.Path, at) }) {
		return false
	}
	for a := range p.st.AllocationsOf(s.plan.App) {
		if a.Live() && a.Run == nil && a.Desired != cluster.DesiredStop {
			return true
		}
	}
	return false
}

// dropSeeds makes the mount at a path an ordinary volume. It leaves the request as it is, which a later pass reads again.
func (s *service) dropSeeds(at string) {
	if !s.Declaration.Container().Seeds(at) {
		return
	}
	s.Files = slices.DeleteFunc(slices.Clone(s.Files), func(f api.ServiceFile) bool {
		return f.Seed && cluster.WithinPath(f.Path, at) && !slices.ContainsFunc(s.Mounts, func(inner api.ServiceMount) bool {
			return len(inner.Path) > len(at) && cluster.WithinPath(f.Path, inner.Path)
		})
	})
	s.Declaration = new(*s.Declaration)
	s.Declaration.Processes = maps.Clone(s.Declaration.Processes)
	for t, process := range s.Declaration.Processes {
		if process.Container != nil {
			c := *process.Container
			c.SeededMounts = sorted(slices.DeleteFunc(slices.Clone(c.SeededMounts), func(o string) bool { return o == at }))
			process.Container = &c
			s.Declaration.Processes[t] = process
		}
	}
}

// mountImageVolumes adds the volumes that the current image declares to an update. Those of a new image are known
// only after its build, when the deployer adds them.
func (p *pass) mountImageVolumes(s *service, u *update) error {
	app, t := p.app(s), s.processType()
	if !u.newImage && !u.changed {
		for _, at := range u.Unmounted(p.st, app.Name, releaseplan.UnsavedPaths(p.st, app)) {
			p.noteWithFix(s, "volumes", releaseplan.SaveAdvice(at), "the image's VOLUME %s has no volume, so a restart deletes its files", at)
		}
		return nil
	}
	declared := cmp.Or(u.release.Origin, &cluster.Origin{}).Volumes
	unknown := api.PlanNote{Key: "image", Text: "each VOLUME that a new image declares becomes a volume, unless the file mounts its path"}
	if u.newImage { // it probably declares the same paths, and replacing a volume there needs a confirmation
		declared = slices.DeleteFunc(slices.Clone(declared), func(at string) bool { return !p.mountsAt(app.Name, at) })
		if max(s.Replicas[t], s.Autoscale[t].Max) > 1 && !slices.Contains(p.notes, unknown) { // a volume allows one replica
			p.notes = append(p.notes, unknown)
		}
	}
	u.MaxReplicas = max(s.Replicas[t], s.Autoscale[t].Max)
	all, err := u.ImageVolumes(p.st, app, declared)
	if err != nil {
		return err
	}
	for _, v := range all {
		m := mount{Owner: app.Name, Volume: v.Name, Path: v.Path}
		s.record(add, "volume", "%s at the image's VOLUME %s, %s", v.Name, v.Path, m.Contents(p.before, app.Name, s.Declaration, p.restoredFrom))
		err := u.Mount(p.st, app.Name, v, func(c command.CreateVolume) (*cluster.State, error) {
			err := p.do(c)
			return p.st, err
		})
		if err != nil {
			return err
		}
	}
	u.release.Mounts = u.Mounts
	return nil
}

// mountsAt reports whether an app has a volume at a path.
func (p *pass) mountsAt(app cluster.AppName, at string) bool {
	return slices.ContainsFunc(p.st.MountSetOf(app).All, func(m cluster.ServiceMount) bool { return m.Path == path.Join("/", at) })
}

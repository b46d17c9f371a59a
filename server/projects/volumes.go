package projects

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/api"
	"paas/cluster"
	"paas/server/deploy/releaseplan"
	"paas/store/command"
)

type mount = releaseplan.Mount

func (p *pass) resolveMounts(s *service) error {
	have := slices.DeleteFunc(mounted(p.st, p.app(s)), func(m mount) bool { return p.leavesToJob(s, m) })
	for _, m := range s.Mounts {
		t := cmp.Or(m.Process, s.processType())
		if i := slices.IndexFunc(have, func(o mount) bool { return o.Path == m.Path && o.Owner == s.plan.App }); m.Anonymous && i >= 0 {
			s.mounts = append(s.mounts, mount{Owner: s.plan.App, Volume: have[i].Volume, Process: t, Path: m.Path})
			continue
		}
		owner, known := p.apps[m.Owner]
		if m.Owner == "" {
			owner = p.ownerOf(m.Volume)
		} else if !known {
			return cluster.NotFound("project", "volume %s belongs to service %.60q, which does not exist", m.Volume, m.Owner)
		}
		if other := p.service(m.Owner); other == nil || !other.refused {
			s.mounts = append(s.mounts, mount{Owner: owner, Volume: m.Volume, Process: t, Path: m.Path})
		}
	}
	return p.resolveDirectories(s, have)
}

// leavesToJob reports whether m belongs to a manual job and not to the file, which may use the same path for another
// process type. Only a service without a declaration can have listed the mounts of such a job.
func (p *pass) leavesToJob(s *service, m mount) bool {
	pathUsed := false
	for _, o := range s.Mounts {
		if o.Path == m.Path && cmp.Or(o.Process, s.processType()) == m.Process {
			return false
		}
		pathUsed = pathUsed || o.Path == m.Path
	}
	return (s.Declaration != nil || pathUsed) && m.OfManualJob(p.st, s.plan.App)
}

// ownerOf returns the app that has a volume of the file. An existing volume always wins, or a change of the file could
// replace it with an empty one.
func (p *pass) ownerOf(volume cluster.VolumeName) cluster.AppName {
	exists := func(app cluster.AppName) bool { _, err := p.st.Volume(app, volume); return err == nil }
	for _, name := range slices.Sorted(maps.Values(p.apps)) {
		if app, _ := p.st.App(name); app != nil && app.Project != nil && app.Project.Name == p.project.Name &&
			slices.Contains(app.Project.Owned.Volumes, volume) && exists(name) {
			return name
		}
	}
	users := slices.DeleteFunc(slices.Clone(p.services), func(s *service) bool {
		return s.refused || !slices.ContainsFunc(s.Mounts, func(m api.ServiceMount) bool { return m.Volume == volume && m.Owner == "" })
	})
	hasIt := slices.IndexFunc(users, func(s *service) bool { return exists(s.plan.App) })
	if hasIt >= 0 {
		return users[hasIt].plan.App
	}
	return users[max(0, slices.IndexFunc(users, func(s *service) bool { return !s.isJob() }))].plan.App
}

func (p *pass) createVolumes(s *service) error {
	for _, m := range s.mounts {
		var err error
		at := p.locationOf(s, m)
		if v, missing := p.st.Volume(m.Owner, m.Volume); missing == nil {
			err = p.checkLocation(s, v, at)
		} else {
			err = p.do(command.CreateVolume{By: p.by, App: m.Owner, Name: m.Volume, Node: p.nodeForLocation(s, at), Location: at})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// mounted returns the mounts that an app has.
func mounted(st *cluster.State, app *cluster.App, types ...cluster.ProcessType) []mount {
	if r, err := st.Release(app.Name, app.Current); err == nil {
		types = slices.AppendSeq(types, maps.Keys(r.Processes))
	}
	return releaseplan.MountsOf(st, app.Name, sorted(types, []cluster.ProcessType{cluster.ProcessWeb, cluster.ProcessMain}))
}

// followsRelease reports whether the service's mounts change with its release, which can then restore them.
func (p *pass) followsRelease(s *service) bool { return s.Declaration != nil && p.current(s) != nil }

// arrange changes the replica counts that the present mounts allow, and the mounts that no release carries.
func (p *pass) arrange(s *service) (err error) {
	if s.Database != nil {
		return nil
	}
	c := command.ArrangeService{By: p.by, App: s.plan.App, Quantities: p.quantities(s)}
	maps.DeleteFunc(c.Quantities, func(t cluster.ProcessType, n int) bool { return n > 1 && len(p.st.AttachedTo(c.App, t)) > 0 })
	s.recordQuantities(p.app(s), p.current(s), c.Quantities)
	for t, n := range c.Quantities { // ApplyService waits for new replicas, after the services that they depend on
		s.plan.Pending = s.plan.Pending || p.current(s) != nil && n > p.app(s).Scaled(t)
	}
	if !p.followsRelease(s) {
		var changes []api.PlanChange
		if c.Mounts, changes, err = p.wantedMounts(s); err != nil {
			return err
		}
		s.recordAll(changes)
		s.plan.Restart = c.Mounts != nil && p.current(s) != nil
	}
	if c.Mounts == nil && len(c.Quantities) == 0 {
		return nil
	}
	before := p.st
	if err = p.do(c); err == nil && s.plan.Restart {
		p.recordRestart(s, before)
	}
	return err
}

// scale changes the replica counts that arrange has left, because a volume was still attached.
func (p *pass) scale(s *service) error {
	c := command.ArrangeService{By: p.by, App: s.plan.App, Quantities: p.quantities(s)}
	s.recordQuantities(p.app(s), p.current(s), c.Quantities)
	if len(c.Quantities) == 0 {
		return nil
	}
	return p.do(c)
}

// wantedMounts returns the service's next mounts and their changes, or nil if it has them. Those made by command
// stay, and move to the service's process type if that changes.
func (p *pass) wantedMounts(s *service) (*cluster.MountSet, []api.PlanChange, error) {
	var types []cluster.ProcessType
	for _, m := range s.mounts {
		types = append(types, m.Process)
	}
	have, want := mounted(p.st, p.app(s), types...), slices.Clone(s.mounts)
	owned := p.app(s).Project.Owned.Mounts
	if current := p.current(s); current != nil && current.Declaration != nil {
		owned = sorted(owned, current.Declaration.Mounts)
	}
	for _, m := range have {
		m = m.Under(p.st, s.plan.App, s.Declaration)
		replaced := slices.ContainsFunc(s.mounts, func(o mount) bool { return o.Process == m.Process && o.Path == m.Path }) ||
			s.Declaration.Container().HasTmpfs(m.Path)
		switch {
		case slices.Contains(s.mounts, m):
		case p.leavesToJob(s, m), !replaced && !slices.Contains(owned, m.Path):
			want = append(want, m)
		default:
			if err := p.checkNotShadowed(s, m); err != nil {
				return nil, nil, err
			}
		}
	}
	set := &cluster.MountSet{}
	for _, m := range want {
		v, err := p.st.Volume(m.Owner, m.Volume)
		if !slices.ContainsFunc(have, func(o mount) bool { return o.Under(p.st, s.plan.App, s.Declaration) == m }) && err == nil {
			err = cmp.Or(command.Authorize(p.st, command.AttachVolume{By: p.by, App: v.App, Name: v.Name}), p.checkNewMount(s, m))
		}
		if err != nil {
			return nil, nil, err
		}
		set.All = append(set.All, cluster.ServiceMount{Volume: v.ID, Process: m.Process, Path: m.Path})
	}
	if changes := releaseplan.MountChanges(p.before, s.plan.App, s.Declaration, have, want, p.restoredFrom); len(changes) > 0 {
		return set, changes, nil
	}
	return nil, nil, nil
}

// checkNewMount refuses the volume of a service that has left the file, or that gives it up in the same apply. Both
// services could then write to it.
func (p *pass) checkNewMount(s *service, m mount) error {
	owner, err := p.st.App(m.Owner)
	if err != nil || owner.Project == nil || p.report != nil { // an apply has passed its plan
		return err
	}
	if old := owner.Project.Service; p.service(old) == nil && !slices.Contains(p.project.Skipped, old) {
		return cluster.Conflict("project", "volume %s belongs to service %s, which is not in the file", m.Volume, old).
			WithHint(fmt.Sprintf("if %s is its new name, add x-paas: {app: %s}\nor keep %s in the file, with deploy.replicas: 0\n"+
				"or choose another volume name", s.Name, m.Owner, old))
	}
	if other := p.releasing(s, m); other != nil {
		return cluster.Conflict("project", "volume %s is still attached to service %s", m.Volume, other.Name).
			WithHint(fmt.Sprintf("remove it from %s in one apply, and add it to %s in the next", other.Name, s.Name))
	}
	project, _ := p.before.Project(p.project.Name)
	for v := range p.before.Volumes() {
		if _, gone := p.before.App(v.App); gone != nil && v.Written && !v.Destroyed && v.Name == m.Volume && v.App != m.Owner &&
			(slices.Contains(project.Former, v.App) || strings.HasPrefix(string(v.App), string(p.project.Name)+"-")) {
			p.note(s, "volumes", fmt.Sprintf("to use that data, add x-paas: {app: %s}", v.App), "the destroyed app %s has left a volume %s", v.App, v.Name)
		}
	}
	return nil
}

// releasing returns another service that has the volume of m now, but not in the file, or nil. It returns nil if s has
// the volume too.
func (p *pass) releasing(s *service, m mount) (found *service) {
	v, err := p.before.Volume(m.Owner, m.Volume)
	if err != nil {
		return nil
	}
	same := func(o mount) bool { return o.Owner == m.Owner && o.Volume == m.Volume }
	for _, other := range p.services {
		for _, a := range v.Attachments() {
			app, err := p.before.App(v.AppOf(a))
			switch {
			case err != nil || app.Name != other.plan.App:
			case other == s:
				return nil
			case !other.refused && app.Project != nil && slices.Contains(app.Project.Owned.Mounts, a.Path) &&
				!slices.ContainsFunc(other.mounts, same):
				found = other
			}
		}
	}
	return found
}

// restoredFrom describes the existing directory or the backup that the volume of m starts with, or returns "".
func (p *pass) restoredFrom(m mount) string {
	if v, err := p.st.Volume(m.Owner, m.Volume); err == nil && v.Location.Directory != "" {
		return "with the files of the node's " + v.Location.Describe()
	}
	for _, s := range p.services {
		if s.plan.App == m.Owner && slices.Contains(s.Restored, m.Volume) {
			return releaseplan.RestoredFrom(s.Original.Name)
		}
	}
	return ""
}

// checkNotShadowed refuses to replace a volume with files. That happens by accident when a mounted directory, which was
// empty, fills up on the user's machine.
func (p *pass) checkNotShadowed(s *service, m mount) error {
	v, err := p.st.Volume(m.Owner, m.Volume)
	if err != nil || !v.Written || !slices.ContainsFunc(s.Files, func(f api.ServiceFile) bool { return !f.Seed && cluster.WithinPath(f.Path, m.Path) }) {
		return nil
	}
	return cluster.Conflict("project", "local files would replace volume %s at %s", m.Volume, m.Path).Because("the volume has data").
		WithFix(fmt.Sprintf("to keep it, mount %s:%s; to use the files, detach it first", m.Volume, m.Path),
			"paas volumes detach %s -a %s", m.Volume, m.Owner)
}

// quantities returns the replica counts that must change. A count that the file leaves open stays as it is, and an
// autoscaler's is no difference.
func (p *pass) quantities(s *service) map[cluster.ProcessType]int {
	app, wanted := p.app(s), cluster.CloneConfig(s.Replicas)
	current := cmp.Or(p.current(s), &cluster.Release{})
	if old, runs := current.Processes[s.processType()]; s.Declaration != nil && !s.isJob() && (!runs || old.Job != nil) {
		if _, stated := wanted[s.processType()]; !stated {
			wanted[s.processType()] = 1
		}
	}
	maps.DeleteFunc(wanted, func(t cluster.ProcessType, want int) bool {
		_, autoscaled := app.Autoscale[t]
		_, stays := s.Autoscale[t]
		old, runs := current.Processes[t]
		n, set := app.Formation[t]
		return autoscaled && (stays || !slices.Contains(app.Project.Owned.Autoscale, t)) || set && n == want ||
			runs && old.Job == nil && app.Scaled(t) == want
	})
	return wanted
}

// recordQuantities records new replica counts. current may be nil.
func (s *service) recordQuantities(app *cluster.App, current *cluster.Release, counts map[cluster.ProcessType]int) {
	for _, t := range slices.Sorted(maps.Keys(counts)) {
		if _, runs := cmp.Or(current, &cluster.Release{}).Processes[t]; runs {
			s.record(change, "replicas", "%s: %d → %d", t, app.Scaled(t), counts[t])
		} else if counts[t] != 1 {
			s.record(add, "replicas", "%s: %d", t, counts[t])
		}
	}
}

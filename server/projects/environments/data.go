package environments

import (
	"context"
	"fmt"
	"slices"

	"paas/api"
	"paas/cluster"
	"paas/scheduler"
	"paas/server/control"
	"paas/server/deploy/tempcopy"
	"paas/store/command"
)

// volumesWithData returns the volumes of an app whose data its copy s in project p can use.
func volumesWithData(st *cluster.State, app *cluster.App, s *api.ProjectService, p *api.Project) (all []*cluster.Volume) {
	for v := range st.VolumesOf(app.Name) {
		mounts := func(user api.ProjectService) bool {
			return slices.ContainsFunc(user.Mounts, func(m api.ServiceMount) bool { return m.Volume == v.Name })
		}
		switch db := app.Service; {
		case v.Destroyed || !v.Written || !v.Attached() || v.Location.Directory != "" || (db != nil) != (s.Database != nil):
		case db != nil && !db.Cache && v.Name == db.Volume() && db.Kind == s.Database.Kind, db == nil && slices.ContainsFunc(p.Services, mounts):
			all = append(all, v)
		}
	}
	return all
}

// findBackup returns an error of KindNotFound if a volume has no backup that can be restored.
func (m *Manager) findBackup(ctx context.Context, app *cluster.App, v *cluster.Volume) error {
	if app.Service != nil {
		return m.config.Backups.CheckBackup(ctx, app.Name, "")
	}
	return m.config.Backups.CheckBackup(ctx, app.Name, v.Name)
}

// explainMissing words an error of findBackup for users. It returns nil and temporary errors as they are.
func explainMissing(ctx context.Context, app *cluster.App, v *cluster.Volume, err error) error {
	if err == nil || ctx.Err() != nil || cluster.KindOf(err) == cluster.KindUnavailable {
		return err
	}
	hint := fmt.Sprintf("paas volumes backup %s -a %s", v.Name, app.Name)
	if app.Service != nil {
		hint = "paas databases backup " + string(app.Name)
	}
	e := cluster.Conflict("data_backup", "volume %s of %s has no backup to copy", v.Name, app.Name).WithFix("create one", "%s", hint)
	if cluster.KindOf(err) != cluster.KindNotFound {
		e = e.Because("%s", control.ErrorLine(err))
	}
	return e
}

// needsBackup reports whether a clone has to back up a volume before it can copy it. It returns an error if the volume's
// backups cannot be read, or if the user may not make one.
func (m *Manager) needsBackup(ctx context.Context, app *cluster.App, v *cluster.Volume) (bool, error) {
	if m.Store.State().ArchiveOf(app.Name, v.Name) != nil { // any other backups are of an earlier volume with this name
		if err := m.findBackup(ctx, app, v); cluster.KindOf(err) != cluster.KindNotFound {
			return false, explainMissing(ctx, app, v, err)
		}
	}
	return true, m.Authorize(command.KeepArchive{By: m.By(ctx), App: app.Name, Volume: v.Name})
}

// backUpSources backs up the volumes that the clone still has to copy, and that have no backup.
func (c *clone) backUpSources(ctx context.Context, r *control.Report) error {
	for _, s := range c.project.Services {
		app := c.members[s.Name]
		for _, v := range c.dataOf(app, &s) {
			if hasVolume(c.st, &s, v.Name) {
				continue
			}
			needed, err := c.needsBackup(ctx, app, v)
			if err == nil && needed {
				err = c.backUp(ctx, r, app, v)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (m *Manager) backUp(ctx context.Context, r *control.Report, app *cluster.App, v *cluster.Volume) error {
	r.Step("Backing up volume %s of %s", v.Name, app.Name)
	_, err := m.services.Backups.BackUp(ctx, app.Name, v.Name, api.BackUp{Action: api.BackUpNow}, nil)
	if err == nil {
		return nil
	}
	if needed, unknown := m.needsBackup(ctx, app, v); needed || unknown != nil {
		return err
	}
	r.Warn(control.ErrorLine(err)) // the backup exists, although not in every location
	return nil
}

// dataCopy is a database or a volume that a service gets from its original.
type dataCopy struct {
	tempcopy.Copy
	service *api.ProjectService
	volume  cluster.VolumeName
}

// copiesOf returns the data that p can get from another project, including what it has already.
func copiesOf(st *cluster.State, from cluster.ProjectName, p *api.Project, data tempcopy.Data) (all []dataCopy) {
	members := st.Members(from)
	for i := range p.Services {
		s := &p.Services[i]
		app := members[s.Name]
		if app == nil {
			continue
		}
		for _, v := range volumesWithData(st, app, s, p) {
			c := tempcopy.Copy{Of: app.Name, Volume: v, Data: data}
			if s.Database != nil {
				c.Volume, c.Service, c.Plan = nil, app.Service, s.Database.Plan
			}
			all = append(all, dataCopy{c, s, v.Name})
		}
	}
	return all
}

// checkRoom returns an error unless the missing copies fit on the disks of their services' nodes.
func (m *Manager) checkRoom(ctx context.Context, copies []dataCopy, nodeFor func(*api.ProjectService) cluster.NodeID) error {
	var needs []scheduler.Need
	for _, c := range copies {
		if hasVolume(m.Store.State(), c.service, c.volume) {
			continue
		}
		if need := m.config.Copies.Need(ctx, &c.Copy); need.DiskBytes > 0 {
			need.On, need.Process = nodeFor(c.service), nil // the plan of the project has placed the containers
			needs = append(needs, need)
		}
	}
	return m.config.Copies.Place("the data", nil, needs)
}

// copyData creates the databases and volumes of p from the backups of a project. It leaves those that exist as they are.
func (m *Manager) copyData(ctx context.Context, r *control.Report, from cluster.ProjectName, p *api.Project, data tempcopy.Data) error {
	copies := copiesOf(m.Store.State(), from, p, data)
	if err := m.checkRoom(ctx, copies, func(s *api.ProjectService) cluster.NodeID { return m.nodeFor(ctx, p, s) }); err != nil {
		return err
	}
	for _, c := range copies {
		s := c.service
		exists, err := m.awaitCopy(ctx, s, c.volume)
		if err == nil && !exists && !m.skipUnreadable(ctx, r, c) {
			c.Node = m.nodeFor(ctx, p, s)
			member := cluster.ProjectMember{Name: p.Name, Service: s.Name, Revision: p.Revision, Adopted: s.Added}
			_, _, err = m.config.Copies.Create(ctx, &c.Copy, tempcopy.Owner{App: s.App, Member: &member}, r.Prefixed(s.Name))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// skipUnreadable warns and returns true if a copy may start empty, and its backups cannot be read. It leaves a missing backup
// and a temporary error to the restore.
func (m *Manager) skipUnreadable(ctx context.Context, r *control.Report, c dataCopy) bool {
	if c.Data != tempcopy.BackupOrEmpty {
		return false
	}
	volume := c.volume
	if c.Service != nil {
		volume = ""
	}
	err := m.config.Backups.CheckBackup(ctx, c.Of, volume)
	if kind := cluster.KindOf(err); err == nil || ctx.Err() != nil || kind == cluster.KindNotFound || kind == cluster.KindUnavailable {
		return false
	}
	r.Warn(fmt.Sprintf("the backup of volume %s of %s cannot be read, so its copy starts empty: %s",
		c.volume, c.Of, control.ErrorLine(err)))
	return true
}

// hasVolume reports whether a service has a volume or its database already. One that a destroyed app has left does not count.
func hasVolume(st *cluster.State, s *api.ProjectService, name cluster.VolumeName) bool {
	app := st.LookupApp(s.App)
	v, _ := st.Volume(s.App, name)
	return app != nil && (app.Service != nil || v != nil && !st.IsLeftover(v))
}

// awaitCopies waits for the restores that an earlier attempt of a clone has begun, because a plan refuses their volumes.
func (m *Manager) awaitCopies(ctx context.Context, in api.CloneProject) error {
	return m.Until(ctx, func(st *cluster.State) (bool, error) {
		source, _ := st.Project(in.From)
		name := cloneName(source, in)
		if p, _ := st.Project(name); p.Cloning != in.From {
			return true, nil
		}
		return !slices.ContainsFunc(st.MembersInOrder(name), func(app *cluster.App) bool {
			return slices.ContainsFunc(slices.Collect(st.VolumesOf(app.Name)), func(v *cluster.Volume) bool { return v.Copy != nil })
		}), nil
	})
}

// awaitCopy waits for the end of a restore that an earlier leader has begun. It reports whether the service has its volume.
func (m *Manager) awaitCopy(ctx context.Context, s *api.ProjectService, name cluster.VolumeName) (exists bool, err error) {
	err = m.Until(ctx, func(st *cluster.State) (bool, error) {
		app := st.LookupApp(s.App)
		v, _ := st.Volume(s.App, name)
		exists = hasVolume(st, s, name)
		return (v == nil || v.Copy == nil) && (app == nil || !app.Destroying), nil
	})
	return exists, err
}

// nodeFor returns the node for a service's data: that of its other volumes, or the one on which the plan of p runs it. It
// returns "" if there is no such plan, whose faults the apply reports.
func (m *Manager) nodeFor(ctx context.Context, p *api.Project, s *api.ProjectService) cluster.NodeID {
	st := m.Store.State()
	for v := range st.VolumesOf(s.App) {
		if v.Node != "" && !v.Destroyed && hasVolume(st, s, v.Name) {
			return v.Node
		}
	}
	if plan, err := m.config.Projects.PlanProject(ctx, *p); err == nil && plan.Verdict != nil {
		return plan.Verdict.Nodes[s.Name]
	}
	return ""
}

package command

import (
	"slices"

	"paas/cluster"
)

// DestroyProject destroys all apps of a project and its review environments, and removes its roles, source and repository.
// Its secrets and shared variables are kept while it has data. It is refused while the project is protected, has other
// environments, or is used by an app outside of it.
type DestroyProject struct {
	By
	Name cluster.ProjectName
	// Data also destroys the volumes of its apps.
	Data bool `cbor:",omitempty"`
}

func (c DestroyProject) apply(d *cluster.Draft) (Outcome, error) {
	p, err := d.State().FindProject(c.Name)
	if err == nil {
		err = checkDestroyable(d.State(), p)
	}
	if err != nil {
		return Outcome{}, err
	}
	destroyEnvironments(c.By, d, c.Name, func(*cluster.ProjectReview) bool { return true })
	if c.Data {
		for _, app := range d.State().MembersInOrder(c.Name) {
			doomVolumes(d, c.Name, app.Name)
		}
	}
	destroyProject(c.By, d, c.Name)
	return Outcome{}, nil
}

func checkDestroyable(s *cluster.State, p cluster.Project) error {
	refused := cluster.Conflict("project", "project %s was not destroyed", p.Name)
	if p.Protected {
		return refused.Because("it is protected").WithFix("lift the protection first", "paas projects unprotect %s", p.Name)
	}
	for _, e := range s.Environments(p.Name) {
		if e.Review == nil {
			return refused.Because("it has the environment %s", e.Name).WithFix("destroy that first", "paas projects destroy %s", e.Name)
		}
	}
	for _, app := range s.MembersInOrder(p.Name) {
		if err := app.NoUpgrade("the project was not destroyed"); err != nil {
			return err
		}
		for _, name := range s.LinkedTo(app.Name) {
			if from := s.LookupApp(name); !from.SameProject(app) && from.Child == nil {
				return refused.Because("app %s is linked to %s", name, app.Name).
					WithFix("unlink it first", "paas links remove %s %s", name, app.Name)
			}
		}
	}
	return nil
}

// destroyEnvironments destroys the review environments of a project for which ended is true.
func destroyEnvironments(b By, d *cluster.Draft, parent cluster.ProjectName, ended func(*cluster.ProjectReview) bool) {
	for _, e := range d.State().Environments(parent) {
		if e.Review != nil && ended(e.Review) {
			destroyProject(b, d, e.Name)
		}
	}
}

func destroyProject(b By, d *cluster.Draft, name cluster.ProjectName) {
	for _, app := range d.State().MembersInOrder(name) {
		destroyApp(b, d, app.Name)
	}
	p, _ := d.State().Project(name)
	if d.State().Supports(cluster.LevelOrigins) {
		p.SetConfigAside()
	}
	d.PutProject(cluster.Project{Name: name, Secrets: p.Secrets, Former: p.Former, Doomed: p.Doomed, Config: p.Config, Revision: p.Revision,
		FormerParent: p.Parent, FormerConfigs: p.FormerConfigs})
	destroyDoomed(b, d, name)
	if !slices.ContainsFunc(p.Former, d.State().HasData) {
		d.RemoveProject(name)
	}
	b.record(d, cluster.Event{Action: "project.destroyed", Target: string(name)}, name)
}

// doomVolumes marks the volumes of a service for destruction. Those that an earlier app of its name has left stay.
func doomVolumes(d *cluster.Draft, project cluster.ProjectName, app cluster.AppName) {
	s := d.State()
	p, _ := s.Project(project)
	for v := range s.VolumesOf(app) {
		if !v.Destroyed && !s.IsLeftover(v) && !slices.Contains(p.Doomed, v.ID) {
			p.Doomed = append(slices.Clone(p.Doomed), v.ID)
		}
	}
	d.PutProject(p)
}

// destroyDoomed destroys the marked volumes of a project that no replica uses any more. A volume that another app has
// taken over meanwhile is kept.
func destroyDoomed(b By, d *cluster.Draft, project cluster.ProjectName) {
	s := d.State()
	p, _ := s.Project(project)
	if len(p.Doomed) == 0 {
		return
	}
	var left []cluster.VolumeID
	for v := range s.Volumes() {
		if owner := s.LookupApp(v.App); v.Destroyed || !slices.Contains(p.Doomed, v.ID) || owner != nil && !owner.Destroying {
			continue
		}
		if _, err := (DestroyVolume{By: b, App: v.App, Name: v.Name}).apply(d); err != nil {
			left = append(left, v.ID)
		}
	}
	p.Doomed = left
	d.PutProject(p)
}

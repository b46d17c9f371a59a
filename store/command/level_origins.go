package command

import (
	"slices"

	"paas/cluster"
)

// migrateOrigins derives the records of cluster.LevelOrigins from an older state. It changes nothing that serves.
func migrateOrigins(b By, d *cluster.Draft) {
	recordAppliedServices(d)
	s := d.State()
	for found := range s.Apps() {
		app := *found
		var previous *cluster.Release
		for r := range s.Releases(app.Name) {
			if r.State != cluster.ReleaseSucceeded {
				continue
			}
			if previous != nil {
				app.Rejections = app.RejectionsAfter(previous, r)
			}
			if previous != nil && followsLastCommit(s, found, r) {
				app.Reverted = revertedAfter(s, &app, previous, r)
			}
			previous = r
		}
		// The file's allowlist has replaced an older one, which must not return in its place.
		if file := s.FileTraffic(found); file != nil && len(file.Allow) > 0 && app.OwnTraffic != nil && app.Traffic != nil &&
			slices.Equal(app.Traffic.Allow, file.Allow) {
			app.OwnTraffic = new(*app.OwnTraffic)
			app.OwnTraffic.Allow = nil
		}
		if app.Rejections != nil || app.Reverted != nil || app.OwnTraffic != found.OwnTraffic {
			d.PutApp(app)
		}
	}
	d.AssignProjectIDs(&cluster.State{}, b.At)
	for found := range d.State().Projects() {
		if p := *found; !p.Kept && len(s.Members(p.Name)) == 0 {
			p.SetConfigAside()
			d.PutProject(p)
		}
	}
}

// followsLastCommit reports whether a release of a service is newer than the last commit of its project's source.
func followsLastCommit(s *cluster.State, app *cluster.App, r *cluster.Release) bool {
	p := s.ProjectOf(app)
	return p != nil && p.Source != nil && p.Source.Last != nil && r.CreatedAt.After(p.Source.Last.At)
}

// recordAppliedServices notes that the services of a project match the last commit of its source, if that was deployed.
func recordAppliedServices(d *cluster.Draft) {
	s := d.State()
	for found := range s.Projects() {
		p := *found
		if p.Source == nil || p.Source.Last == nil || p.Source.Last.State != cluster.CommitDeployed {
			continue
		}
		applied := cluster.AppliedService{Commit: p.Source.Last.Commit}
		for _, key := range p.Source.Uses {
			applied.Shared = cluster.CloneConfig(applied.Shared)
			applied.Shared[key] = p.Config[key].Shared
		}
		p.Source = new(*p.Source)
		for _, app := range s.MembersInOrder(p.Name) {
			if !app.Project.Adopted {
				p.Source.Services = cluster.CloneConfig(p.Source.Services)
				p.Source.Services[app.Project.Service] = applied
			}
		}
		d.PutProject(p)
	}
}

package command

import "paas/cluster"

// putProject creates the project's record if it has none, and stores the secrets. It reports whether it wrote anything.
func (c JoinProject) putProject(d *cluster.Draft, app *cluster.App) bool {
	p, exists := d.State().Project(c.Member.Name)
	if exists && len(c.Secrets) == 0 || !d.State().Supports(cluster.LevelDataOwners) {
		return false
	}
	for name, value := range c.Secrets { // each name once: order does not matter
		p.Secrets = withSecret(p.Secrets, name, value, app)
	}
	d.PutProject(p)
	return true
}

// leaveProject makes the project of an app that is being destroyed outlive the app's data. The project also takes the
// secrets that an older version has stored in the app.
func leaveProject(d *cluster.Draft, app *cluster.App) {
	if app.Project == nil || !d.State().Supports(cluster.LevelDataOwners) {
		return
	}
	if d.State().Temporary(app) {
		doomVolumes(d, app.Project.Name, app.Name)
	}
	p, _ := d.State().Project(app.Project.Name)
	for name, value := range app.Project.Generated { // each name once: order does not matter
		if _, has := p.Secrets[name]; !has {
			p.Secrets = withSecret(p.Secrets, name, value, app)
		}
	}
	p.AddFormer(app.Name)
	d.PutProject(p)
}

func withSecret(all map[string]cluster.ProjectSecret, name string, value cluster.Secret, app *cluster.App) map[string]cluster.ProjectSecret {
	all = cluster.CloneConfig(all)
	all[name] = cluster.ProjectSecret{Value: value, SealedFor: app.Key()}
	return all
}

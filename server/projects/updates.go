package projects

import (
	"cmp"

	"paas/cluster"
	"paas/store/command"
)

// setUpdates gives a service the update policy of its file, and ends one that has left the file. A temporary environment
// has none.
func (p *pass) setUpdates(s *service) error {
	app := p.app(s)
	u := app.OwnUpdates()
	if p.st.Temporary(app) || s.Updates == "" && !u.FromFile {
		return nil
	}
	c := command.SetUpdates{By: p.by, App: app.Name, Settings: cluster.UpdateSettings{Policy: cmp.Or(s.Updates, cluster.UpdatesOff)}}
	if s.Updates.Checks() {
		c.FileImage = s.Image
		if s.Image == "" {
			return cluster.Invalid("updates", "the service cannot have an update policy").Because("it has no image from a registry").
				WithFix("remove the key; a managed database gets alerts", "paas updates set --policy notify -a %s", app.Name)
		}
	}
	if was := u.Settings.WithDefaults().Policy; was != c.Settings.Policy {
		s.record(change, "updates", "%s → %s", was, c.Settings.Policy)
	}
	return p.do(c)
}

// keepUpdate replaces the image of a service with the one that it runs, if automatic updates have led there. A policy that
// deploys also overrides pull_policy, which would skip the backups, and try a failed image again.
func (p *pass) keepUpdate(s *service) {
	current := p.current(s)
	if current == nil || s.Image == "" {
		return
	}
	u := p.app(s).OwnUpdates()
	if u.Supersedes(current.Prebuilt, s.Image) {
		p.noteWithFix(s, "image", cluster.NewFix("to return to the older image", "paas rollback -a %s", s.plan.App),
			"keeps %s, because an automatic update has replaced %s", current.Prebuilt, s.Image)
		s.Image = current.Prebuilt
	}
	s.Pull = s.Pull && !u.Settings.Policy.Deploys()
}

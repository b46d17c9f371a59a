package command

import (
	"cmp"
	"slices"

	"paas/cluster"
)

// keptUpdates limits ImageUpdates.Tried and Lineage.
const keptUpdates = 100

// SetUpdates changes the fields of an app's update settings that are not empty. It is refused for a temporary app, and if a
// new policy does not suit the image. Only windows that open after the change are used.
type SetUpdates struct {
	By
	App      cluster.AppName
	Settings cluster.UpdateSettings
	// FileImage is the image in the Compose file that sets the policy; "" for a user's command.
	FileImage string `cbor:",omitempty"`
}

func (c SetUpdates) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if err := cmp.Or(c.Settings.Validate(), c.check(d.State(), &app)); err != nil {
		return Outcome{}, err
	}
	u := app.OwnUpdates()
	was, fromFile := u.Settings.WithDefaults(), u.FromFile
	next := cluster.UpdateSettings{Policy: cmp.Or(c.Settings.Policy, was.Policy), Schedule: cmp.Or(c.Settings.Schedule, was.Schedule),
		Timezone: cmp.Or(c.Settings.Timezone, was.Timezone)}
	if c.FileImage != "" || next.Policy != was.Policy {
		u.FromFile = c.FileImage != ""
	}
	if next == was && fromFile == u.FromFile {
		return Outcome{}, errUnchanged
	}
	u.Settings = next
	if next != was {
		u.Handled = c.At
	}
	c.record(d, cluster.Event{Action: "updates.set", App: c.App, Before: string(was.Policy), After: string(next.Policy)},
		next.Policy, next.Schedule, next.Timezone)
	app.Updates = &u
	d.PutApp(app)
	return Outcome{}, nil
}

func (c SetUpdates) check(s *cluster.State, app *cluster.App) error {
	if s.Temporary(app) {
		return cluster.Conflict("child_app", "app %s cannot have an update policy", app.Name).
			Because("it is temporary").WithHint("set the policy of the permanent app")
	}
	image := c.FileImage
	if r, err := s.Release(app.Name, app.Current); err == nil && image == "" {
		image = r.Prebuilt
	}
	return c.Settings.Policy.Suits(app, image)
}

// RecordImageCheck stores what a registry has for an app's image. It is refused if the name has passed to another app.
type RecordImageCheck struct {
	By
	App   cluster.AppName
	ID    cluster.AppID
	Check cluster.ImageCheck
	// Handled marks the windows that have opened so far as used.
	Handled bool `cbor:",omitempty"`
	// Begin starts an update to this image. It is ignored unless the policy deploys, the app runs Check.Image, and no
	// update is in progress.
	Begin *cluster.Base `cbor:",omitempty"`
}

func (c RecordImageCheck) apply(d *cluster.Draft) (Outcome, error) {
	app, err := identifiedApp(d, c.App, c.ID)
	if err != nil {
		return Outcome{}, err
	}
	if err := cluster.ValidateImageRef(c.Check.Image); err != nil {
		return Outcome{}, err
	}
	u := app.OwnUpdates()
	c.Check.Error = clip(c.Check.Error, maxFailure)
	u.Check = &c.Check
	if c.Handled {
		u.Handled = c.At
	}
	r, err := d.State().Release(app.Name, app.Current)
	if c.Begin != nil && err == nil && r.Prebuilt == c.Check.Image && u.Settings.Policy.Deploys() && !u.Last.Active() {
		if err := beginUpdate(c.By, d, &app, &u, cluster.ImageUpdate{From: r.Prebuilt, To: *c.Begin}); err != nil {
			return Outcome{}, err
		}
	}
	app.Updates = &u
	d.PutApp(app)
	return Outcome{}, nil
}

// BeginUpdate starts an update from the image that an app runs to another one, whatever its policy. It is refused for a
// database and a temporary app, and while an update is in progress.
type BeginUpdate struct {
	By
	App  cluster.AppName
	From string
	To   cluster.Base
}

func (c BeginUpdate) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	u, refused := app.OwnUpdates(), cluster.Conflict("updates", "app %s was not updated", c.App)
	switch r, err := d.State().Release(app.Name, app.Current); {
	case app.Service != nil:
		return Outcome{}, refused.Because("it is a managed database").WithFix("install its new image", "paas rebuild -a %s", c.App)
	case d.State().Temporary(&app):
		return Outcome{}, refused.Because("it is temporary")
	case u.Last.Active():
		return Outcome{}, refused.Because("its update to %s is in progress", u.Last.To.Name).WithFix("follow it", "paas tasks")
	case err != nil || c.From == "" || r.Prebuilt != c.From:
		return Outcome{}, refused.Because("it no longer runs the image %s", cluster.Quote(c.From)).
			WithFix("check again", "paas updates -a %s", c.App)
	}
	if err := beginUpdate(c.By, d, &app, &u, cluster.ImageUpdate{From: c.From, To: c.To, RequestedBy: c.Actor}); err != nil {
		return Outcome{}, err
	}
	app.Updates = &u
	d.PutApp(app)
	return Outcome{}, nil
}

// beginUpdate makes x the update in progress of u.
func beginUpdate(b By, d *cluster.Draft, app *cluster.App, u *cluster.ImageUpdates, x cluster.ImageUpdate) error {
	if err := cluster.ValidateImageRef(x.To.Name + "@" + x.To.Digest); err != nil {
		return err
	}
	x.Phase, x.StartedAt, x.After = cluster.UpdateBackingUp, b.At, app.Latest
	u.Last, u.Lineage = &x, extendLineage(u.Lineage, x.From, x.To.Name)
	b.record(d, cluster.Event{Action: "update.started", App: app.Name, Target: x.To.Name, Before: x.From, After: x.To.Name},
		x.To.Name, x.To.Digest)
	return nil
}

// extendLineage adds an update to a lineage, or begins a new one. The first image is always kept, because a file may name it.
func extendLineage(all []string, from, to string) []string {
	if all = slices.Clone(all); !slices.Contains(all, from) {
		all = []string{from}
	}
	if !slices.Contains(all, to) {
		all = append(all, to)
	}
	return slices.Delete(all, 1, 1+max(0, len(all)-keptUpdates))
}

// AdvanceUpdate moves the update in progress to a phase, and does nothing if there is none. UpdateBackingUp counts an
// attempt. After UpdateSucceeded and UpdateFailed, the image is among those that were tried.
type AdvanceUpdate struct {
	By
	App    cluster.AppName
	ID     cluster.AppID
	Phase  cluster.UpdatePhase
	Reason string `cbor:",omitempty"`
}

func (c AdvanceUpdate) apply(d *cluster.Draft) (Outcome, error) {
	app, err := identifiedApp(d, c.App, c.ID)
	if err != nil {
		return Outcome{}, err
	}
	u := app.OwnUpdates()
	if !u.Last.Active() {
		return Outcome{}, errUnchanged
	}
	x := *u.Last
	x.Phase, x.Reason = c.Phase, clip(c.Reason, maxFailure)
	switch c.Phase {
	case cluster.UpdateBackingUp:
		x.Attempts++
	case cluster.UpdateDeploying:
	case cluster.UpdateSucceeded:
		c.record(d, cluster.Event{Action: "update.succeeded", App: c.App, Target: x.To.Name}, x.To.Name)
	case cluster.UpdateFailed:
		c.record(d, cluster.Event{Action: "update.failed", App: c.App, Target: x.To.Name}, x.To.Name, x.Reason)
	case cluster.UpdateSkipped:
		c.record(d, cluster.Event{Action: "update.skipped", App: c.App, Target: x.To.Name}, x.To.Name, x.Reason)
	default:
		return Outcome{}, cluster.Invalid("updates", "unknown phase %s of an update", cluster.Quote(string(c.Phase)))
	}
	if c.Phase == cluster.UpdateSucceeded || c.Phase == cluster.UpdateFailed {
		tried := cluster.TriedImage{Digest: x.To.Digest, Failed: c.Phase == cluster.UpdateFailed}
		u.Tried = slices.Concat(u.Tried[max(0, len(u.Tried)+1-keptUpdates):], []cluster.TriedImage{tried})
	}
	u.Last, app.Updates = &x, &u
	d.PutApp(app)
	return Outcome{}, nil
}

// identifiedApp is liveApp for a command that was decided before slow work, during which names may have changed.
func identifiedApp(d *cluster.Draft, name cluster.AppName, id cluster.AppID) (cluster.App, error) {
	app, err := liveApp(d, name)
	if err == nil && app.Identity() != id {
		err = cluster.Conflict("destroying", "app %s was destroyed or renamed meanwhile", name).WithFix("list the apps", "paas apps")
	}
	return app, err
}

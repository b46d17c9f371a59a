package command

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"paas/cluster"
)

// JoinProject makes an app a service of a project, or updates its membership and links. It is refused if the app is
// another service already, or if another app is that service. It creates no release.
type JoinProject struct {
	By
	App    cluster.AppName
	Member cluster.ProjectMember
	// Create creates the app, so that it never exists outside its project.
	Create bool `cbor:",omitempty"`
	// Links are added unless they exist, and Unlinks are removed.
	Links   []cluster.AppName
	Unlinks []cluster.AppName `cbor:",omitempty"`
	// Variables sets Link.Variable, by target. The next release sets the values.
	Variables map[cluster.AppName]string `cbor:",omitempty"`
	// Secrets are added to the project, or replace its values. They are sealed like the app's config.
	Secrets map[string]cluster.Secret `cbor:",omitempty"`
}

func (c JoinProject) apply(d *cluster.Draft) (Outcome, error) {
	if c.Create {
		create := CreateApp{By: c.By, Name: c.App}
		for _, other := range d.State().Members(c.Member.Name) { // nodes tell apps apart by App.Born; order does not matter
			if !other.CreatedAt.Before(create.At) {
				create.At = other.CreatedAt.Add(time.Nanosecond)
			}
		}
		if _, err := create.apply(d); err != nil {
			return Outcome{}, err
		}
	}
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if err := c.check(d.State(), &app); err != nil {
		return Outcome{}, err
	}
	before := app
	app.Project = &c.Member
	if c.Create && d.State().Temporary(&app) {
		app.FixedKey = temporaryKey(d, c.App)
	}
	if err := c.link(d, &app); err != nil {
		return Outcome{}, err
	}
	if stored := c.putProject(d, &app); !stored && reflect.DeepEqual(before, app) {
		return Outcome{}, errUnchanged
	}
	d.PutApp(app)
	if before.Project == nil {
		c.event(d, cluster.Event{Action: "project.joined", App: c.App, Target: string(c.Member.Name),
			Text: fmt.Sprintf("%s is service %s of project %s", c.App, c.Member.Service, c.Member.Name)})
	}
	return Outcome{}, nil
}

func (c JoinProject) check(s *cluster.State, app *cluster.App) error {
	if err := cmp.Or(c.Member.Validate(), app.NoChild("the app was not added to the project")); err != nil {
		return err
	}
	if err := cmp.Or(checkSecrets(c.Member.Generated), checkSecrets(c.Secrets)); err != nil {
		return err
	}
	refused := cluster.Conflict("project", "%s cannot be service %s of project %s", c.App, c.Member.Service, c.Member.Name)
	if m := app.Project; m != nil && m.Name != c.Member.Name {
		refused = refused.Because("it is service %s of project %s", m.Service, m.Name)
		if !m.Adopted {
			return refused.WithDetails("that project's Compose file defines it", "paas projects info %s", m.Name)
		}
		return refused.WithFix("take it out of that project first", "paas projects remove %s %s", m.Name, c.App)
	}
	if m := app.Project; m != nil && m.Service == c.Member.Service {
		return nil
	}
	if p, _ := s.Project(c.Member.Name); p.Review != nil && app.Project == nil && !c.Create && !app.CreatedAt.Equal(c.At) {
		return refused.Because("the project is temporary, and its data is destroyed with it")
	}
	if other := s.Members(c.Member.Name)[c.Member.Service]; other != nil {
		return refused.Because("app %s is that service", other.Name)
	}
	return s.RequireProjects(refused)
}

// link changes the links of app. Only links with a variable get an event, because a project has many without.
func (c JoinProject) link(d *cluster.Draft, app *cluster.App) error {
	app.Links = slices.Clone(app.Links)
	for _, to := range c.Unlinks {
		if l, exists := app.LinkTo(to); exists && l.Variable != "" {
			c.record(d, cluster.Event{Action: "link.removed", App: c.App, Target: string(to)}, c.App, to)
		}
		app.Links = withoutLink(app.Links, to)
	}
	for _, to := range c.Links {
		if link, exists := app.LinkTo(to); !exists {
			if err := c.checkLink(d, app, link); err != nil {
				return err
			}
			app.Links, app.NextLink = append(app.Links, link), (link.Number+1)%cluster.LinkNumbers
		}
	}
	for i, l := range app.Links {
		variable, set := c.Variables[l.To]
		if !set || variable == l.Variable {
			continue
		}
		app.Links[i].Variable = variable
		if variable == "" {
			app.Links[i].Pool = l.Pool && len(l.Databases) > 0
			continue
		}
		if err := cluster.ValidateConfigKey(variable); err != nil {
			return err
		}
		app.Links[i].Retired = false
		c.event(d, cluster.Event{Action: "link.created", App: c.App, Target: string(l.To),
			Text: fmt.Sprintf("%s linked to %s at %s", c.App, l.To, l.Host)})
	}
	return nil
}

func (c JoinProject) checkLink(d *cluster.Draft, app *cluster.App, link cluster.Link) error {
	to, err := d.State().App(link.To)
	if err != nil {
		return err
	}
	const refusal = "%s cannot be linked to %s"
	switch i := slices.IndexFunc(app.Links, func(l cluster.Link) bool { return l.Host == link.Host }); {
	case app.Service != nil || to.Child != nil || to.Destroying || to.Upgrade != nil && !to.Upgrade.Serves:
		return cluster.Conflict("link", refusal, c.App, link.To).
			Because("a database has no links, and review apps, replication followers and destroyed apps accept none")
	case len(app.Links) >= cluster.MaxLinks:
		return cluster.Conflict("link", refusal, c.App, link.To).Because("it has reached the limit of %d links", cluster.MaxLinks)
	case i >= 0:
		return cluster.Conflict("link", refusal, c.App, link.To).
			Because("%s points to %s, which previously had that name", link.Host, app.Links[i].To).
			WithFix("unlink it first", "paas links remove %s %s", c.App, app.Links[i].To)
	}
	return nil
}

// ArrangeService changes the replica counts of a project's app, and then its mounts, in one step. The types need not
// be part of the current release.
type ArrangeService struct {
	By
	App        cluster.AppName
	Quantities map[cluster.ProcessType]int `cbor:",omitempty"`
	// Mounts is nil if they stay.
	Mounts *cluster.MountSet `cbor:",omitempty"`
	// Paused replaces the stopped types of an app without a release, unless it is nil.
	Paused []cluster.ProcessType `cbor:",omitempty"`
}

func (c ArrangeService) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.App)
	if err != nil {
		return Outcome{}, err
	}
	if app.Project == nil || app.Service != nil {
		return Outcome{}, cluster.Conflict("project", "%s was not changed", c.App).Because("it is not an app of a project")
	}
	if len(c.Paused) > 0 && app.Current == 0 {
		app.Stopped = slices.Compact(slices.Sorted(slices.Values(c.Paused)))
		d.PutApp(app)
	}
	if err := c.scale(d); err != nil || c.Mounts == nil {
		return Outcome{}, err
	}
	return Outcome{}, setMounts(c.By, d, c.App, c.Mounts.All)
}

// applyNested applies a command as a part of another.
func applyNested(d *cluster.Draft, c Command) error {
	if _, err := c.apply(d); err != errUnchanged {
		return err
	}
	return nil
}

func (c ArrangeService) scale(d *cluster.Draft) error {
	app, err := liveApp(d, c.App)
	if err != nil || len(c.Quantities) == 0 {
		return err
	}
	var changes []string
	app.Formation = cluster.CloneConfig(app.Formation)
	for _, t := range slices.Sorted(maps.Keys(c.Quantities)) {
		n := c.Quantities[t]
		if err := cmp.Or(checkQuantity(d.State(), &cluster.App{}, t, n), singleUser(d.State(), c.App, t, n)); err != nil {
			return err
		}
		if before := app.Scaled(t); before != n {
			changes = append(changes, fmt.Sprintf("%s %d → %d", t, before, n))
		}
		app.Formation[t] = n
	}
	d.PutApp(app)
	if len(changes) > 0 {
		c.event(d, cluster.Event{Action: "scale.changed", App: c.App, Text: list(changes)})
	}
	return nil
}

// setMounts replaces the mounts of an app. It skips volumes that no longer exist.
func setMounts(b By, d *cluster.Draft, app cluster.AppName, want []cluster.ServiceMount) error {
	volumes := map[cluster.VolumeID]*cluster.Volume{}
	for v := range d.State().Volumes() {
		if !v.Destroyed {
			volumes[v.ID] = v
		}
	}
	for _, m := range d.State().MountSetOf(app).All {
		// A detach removes all paths of a volume, so an earlier one may have removed m.
		if v := volumes[m.Volume]; !slices.Contains(want, m) && slices.Contains(d.State().MountSetOf(app).All, m) {
			if err := applyNested(d, DetachVolume{By: b, App: v.App, Name: v.Name, Process: m.Process, Guest: app}); err != nil {
				return err
			}
		}
	}
	for _, m := range want {
		if v := volumes[m.Volume]; v != nil {
			attach := AttachVolume{By: b, App: v.App, Name: v.Name, Process: m.Process, Path: m.Path, Share: true, Guest: app}
			if _, err := attach.attach(d); err != nil && err != errUnchanged {
				return err
			}
		}
	}
	return nil
}

// switchMounts gives an app the mounts of release next, and records the previous ones in the other releases.
func switchMounts(
	b By, d *cluster.Draft, app cluster.AppName, next cluster.ReleaseVersion, want []cluster.ServiceMount,
) error {
	before := d.State().MountSetOf(app)
	if err := setMounts(b, d, app, want); err != nil {
		return err
	}
	for _, found := range slices.Collect(d.State().Releases(app)) {
		if r := *found; r.Version == next {
			r.Mounts = nil
			d.PutRelease(r)
		} else if r.Mounts == nil {
			r.Mounts = before
			d.PutRelease(r)
		}
	}
	return nil
}

// replaceRecordedMounts makes the mounts that match, in the releases of an app, refer to another volume. A rollback
// would otherwise attach the old data of a volume that has been moved or replaced.
func replaceRecordedMounts(d *cluster.Draft, app cluster.AppName, with cluster.VolumeID, match func(cluster.ServiceMount) bool) {
	for _, found := range slices.Collect(d.State().Releases(app)) {
		if found.Mounts == nil || !slices.ContainsFunc(found.Mounts.All, match) {
			continue
		}
		r := *found
		r.Mounts = &cluster.MountSet{All: slices.Clone(r.Mounts.All)}
		for i, m := range r.Mounts.All {
			if match(m) {
				r.Mounts.All[i].Volume = with
			}
		}
		d.PutRelease(r)
	}
}

// succeedVolume makes the releases of all services of old's project refer to its successor.
func succeedVolume(d *cluster.Draft, old *cluster.Volume, successor cluster.VolumeID) {
	owner, err := d.State().App(old.App)
	if err != nil || owner.Project == nil {
		return
	}
	for _, app := range d.State().Members(owner.Project.Name) { // each app once: order does not matter
		replaceRecordedMounts(d, app.Name, successor, func(m cluster.ServiceMount) bool { return m.Volume == old.ID })
	}
}

// restoredMounts returns the mounts with which an earlier release runs again: its own, and the volumes that were added
// since, whose data it would otherwise hide. It returns nil if they are the present ones.
func restoredMounts(s *cluster.State, r *cluster.Release) (*cluster.MountSet, error) {
	if r.Mounts == nil && r.Declaration == nil {
		return nil, nil
	}
	now := s.MountSetOf(r.App).All
	var all []cluster.ServiceMount
	if r.Mounts != nil {
		all = slices.Clone(r.Mounts.All)
	}
	own, jobs := len(all), keptJobs(s, r)
	for _, m := range now {
		replaced := slices.ContainsFunc(all[:own], func(o cluster.ServiceMount) bool { return o.Volume == m.Volume || o.Path == m.Path })
		shared := slices.ContainsFunc(all[:own], func(o cluster.ServiceMount) bool { return o.Volume == m.Volume })
		if !replaced || shared && jobs[m.Process] && !slices.Contains(all, m) {
			all = append(all, m)
		}
	}
	for i, m := range all {
		if _, runs := r.Processes[m.Process]; !runs && !jobs[m.Process] && r.Declaration != nil {
			all[i].Process = r.Declaration.Type()
		}
		if !slices.ContainsFunc(now, func(o cluster.ServiceMount) bool { return o.Volume == m.Volume }) {
			if err := checkRestorable(s, r, m); err != nil {
				return nil, err
			}
		}
	}
	if slices.Equal(all, now) {
		return nil, nil
	}
	return &cluster.MountSet{All: all}, nil
}

// keptJobs returns the jobs that were set by command, and keep their mounts in a rollback to r. It is empty below
// cluster.LevelOrigins.
func keptJobs(s *cluster.State, r *cluster.Release) map[cluster.ProcessType]bool {
	jobs := map[cluster.ProcessType]bool{}
	current, err := s.Release(r.App, s.LookupApp(r.App).Current)
	if err == nil && r.Version < current.Version && s.Supports(cluster.LevelOrigins) {
		for t, p := range current.Processes { // each type once: order does not matter
			jobs[t] = p.ManualJob() != nil
		}
	}
	return jobs
}

// checkRestorable refuses to attach the volume of an earlier release again if it is gone, or another service uses it.
func checkRestorable(s *cluster.State, r *cluster.Release, m cluster.ServiceMount) error {
	refused := cluster.Conflict("volume_attach", "%s of app %s cannot run again", r.Version, r.App)
	for v := range s.Volumes() {
		if v.ID != m.Volume || v.Destroyed {
			continue
		}
		if !v.Attached() {
			return nil
		}
		return refused.Because("its volume %s is now attached to app %s", v.Name, v.AppOf(v.FirstAttachment())).
			WithFix("apply the earlier Compose file instead", "paas apply")
	}
	return refused.Because("its volume at %s has been destroyed", m.Path).
		WithFix(fmt.Sprintf("attach a volume at %s first, or apply the earlier Compose file", m.Path), "paas apply")
}

// revertMounts gives an app the mounts of the release that serves, after a later one has failed. If that is refused,
// it stops the release's processes, which must not start without their data.
func revertMounts(b By, d *cluster.Draft, name cluster.AppName) {
	if err := restoreCurrentMounts(b, d, name); err != nil {
		_ = applyNested(d, pause{By: b, App: name}) // the app is live and has a release
		b.event(d, cluster.Event{Action: "volume.detached", App: name,
			Text: clip("the app is stopped, because its volumes cannot be attached again: "+err.Error(), maxFailure)})
	}
}

// restoreCurrentMounts attaches the volumes of an app's current release, if a later release has changed them. A type
// with a volume is scaled down to one replica.
func restoreCurrentMounts(b By, d *cluster.Draft, name cluster.AppName) error {
	app, err := liveApp(d, name)
	if err != nil {
		return nil // nothing will run
	}
	r, err := d.State().Release(name, app.Current)
	if err != nil || r.Mounts == nil || d.State().ActiveDeployment(name) != nil {
		return nil
	}
	single := ArrangeService{By: b, App: name, Quantities: map[cluster.ProcessType]int{}}
	for _, m := range r.Mounts.All {
		if app.Scaled(m.Process) > 1 {
			single.Quantities[m.Process] = 1
		}
	}
	if err := single.scale(d); err != nil {
		return err
	}
	return switchMounts(b, d, name, r.Version, r.Mounts.All)
}

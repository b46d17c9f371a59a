package command

import (
	"cmp"
	"fmt"
	"slices"

	"paas/cluster"
)

// CreateApp makes an app.
type CreateApp struct {
	By
	Name         cluster.AppName
	DeployBranch string
	// Project makes the app part of an existing project, like AdoptApps.
	Project cluster.ProjectName `cbor:",omitempty"`
}

func (c CreateApp) apply(d *cluster.Draft) (Outcome, error) {
	if err := c.Name.Validate(); err != nil {
		return Outcome{}, err
	}
	if err := validateBranch(c.DeployBranch); err != nil {
		return Outcome{}, err
	}
	if err := nameFree(d.State(), c.Name); err != nil {
		return Outcome{}, err
	}
	dropTokens(c.By, d, c.Name)
	endAlerts(c.By, d, c.Name)
	d.ForgetFormerName(c.Name)
	d.ClaimName(c.Name)
	d.PutApp(cluster.App{ID: d.NewAppID(c.Name, c.At), Name: c.Name, CreatedAt: c.At, CreatedBy: c.Actor,
		DeployBranch: c.DeployBranch, FixedKey: d.NewKey(c.Name), Leftovers: d.State().LeftoversFor(c.Name, nil)})
	d.PutRepository(cluster.Repository{App: c.Name})
	c.event(d, cluster.Event{Action: "app.created", App: c.Name, Target: string(c.Name), Text: fmt.Sprintf("app %s created", c.Name)})
	if c.Project != "" {
		return AdoptApps{By: c.By, Project: c.Project, Apps: []cluster.AppName{c.Name}}.apply(d)
	}
	return Outcome{}, nil
}

// nameFree reports why no app can get a name.
func nameFree(s *cluster.State, name cluster.AppName) error {
	if err := checkOlderServers(s, name); err != nil {
		return err
	}
	if app, err := s.App(name); err == nil {
		if app.Destroying {
			return destroying(name)
		}
		return cluster.Conflict("app_exists", "app %s already exists", name).WithHint("choose another name")
	}
	for _, host := range s.Settings().Hosts(name) {
		if slices.Contains(s.Settings().OwnHosts(), host) {
			return cluster.Conflict("domain_taken", "app name %s is not available", name).
				Because("its domain %s serves the dashboard", host).WithHint("choose another name")
		}
		if x := s.AnyDomainOn(host); x != nil {
			return cluster.Conflict("domain_taken", "app name %s is not available", name).
				Because("its domain %s belongs to app %s", host, x.App).WithHint("choose another name")
		}
	}
	return nil
}

// dropTokens takes name out of the tokens that were for an earlier app of that
// name, so that they open nothing of the new one. A token for no app at all would
// be one for every app: it goes.
func dropTokens(b By, d *cluster.Draft, name cluster.AppName) {
	for t := range d.State().Tokens() {
		if !slices.Contains(t.Apps, name) {
			continue
		}
		left := *t
		left.Apps = slices.DeleteFunc(slices.Clone(t.Apps), func(a cluster.AppName) bool { return a == name })
		if len(left.Apps) > 0 {
			d.PutToken(left)
			continue
		}
		d.RemoveToken(t.ID)
		b.record(d, cluster.Event{Action: "token.revoked/app", Target: string(t.ID)}, t.Name, name)
	}
}

// UpdateApp changes an app's settings; nil fields stay.
type UpdateApp struct {
	By
	Name         cluster.AppName
	DeployBranch *string
	// Folder is the app's folder of its source tree; "" takes the setting back.
	Folder *string `cbor:",omitempty"`
	// Build replaces the app's build settings.
	Build *cluster.BuildSettings `cbor:",omitempty"`
}

func (c UpdateApp) setBuildSettings(d *cluster.Draft, app *cluster.App) error {
	const refusal = "the build settings were not changed"
	if app.BuildSettings = nil; *c.Build != (cluster.BuildSettings{}) {
		if r, err := d.State().Release(app.Name, app.Latest); err == nil && r.Declaration != nil {
			return cluster.Conflict("process", refusal).Because("%s is a Compose service", app.Name).WithHint("change them in its Compose file")
		}
		app.BuildSettings = c.Build
	}
	c.updated(d, "build settings changed", "", "")
	return cmp.Or(c.Build.Validate(), app.NoService(refusal), app.NoChild(refusal))
}

func (c UpdateApp) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.Name)
	if err != nil {
		return Outcome{}, err
	}
	before := app
	if c.DeployBranch != nil {
		app.DeployBranch = *c.DeployBranch
	}
	if c.Folder != nil {
		if app.Folder, err = cluster.ParseFolder(*c.Folder); err != nil {
			return Outcome{}, err
		}
	}
	if c.Build != nil && *c.Build != app.OwnBuildSettings() {
		if err := c.setBuildSettings(d, &app); err != nil {
			return Outcome{}, err
		}
	} else if app.DeployBranch == before.DeployBranch && app.Folder == before.Folder {
		return Outcome{}, errUnchanged
	}
	if err := validateBranch(app.DeployBranch); err != nil {
		return Outcome{}, err
	}
	d.PutApp(app)
	if app.DeployBranch != before.DeployBranch {
		text := sentence(d, "app.updated/branches")
		if app.DeployBranch != "" {
			text = sentence(d, "app.updated/branch", app.DeployBranch)
		}
		c.updated(d, text, before.DeployBranch, app.DeployBranch)
	}
	if app.Folder != before.Folder {
		text := sentence(d, "app.updated/no-folder")
		if app.Folder != "" {
			text = sentence(d, "app.updated/folder", app.Folder)
		}
		c.updated(d, text, before.Folder, app.Folder)
	}
	return Outcome{}, nil
}

func (c UpdateApp) updated(d *cluster.Draft, text, before, after string) {
	c.event(d, cluster.Event{Action: "app.updated", App: c.Name, Target: string(c.Name), Text: text, Before: before, After: after})
}

// DestroyApp begins the end of an app: its replicas are stopped, its routes and
// domains go at once, its name is free again when nothing of it is left.
type DestroyApp struct {
	By
	Name cluster.AppName
}

// The app's routes go with Destroying: State.Routes leaves it out. The scheduler
// stops what runs and then asks for its removal with Plan.RemoveApps.
func (c DestroyApp) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	found, err := s.App(c.Name)
	if err != nil {
		return Outcome{}, err
	}
	if found.Destroying {
		return Outcome{}, errUnchanged
	}
	if err := checkNoLinks(s, c.Name); err != nil {
		return Outcome{}, err
	}
	if err := checkNoGuests(s, c.Name); err != nil {
		return Outcome{}, err
	}
	if err := found.NoUpgrade("the database was not destroyed"); err != nil && found.Upgrade.Phase != cluster.UpgradeEnding {
		return Outcome{}, err
	}
	destroyApp(c.By, d, c.Name)
	return Outcome{}, nil
}

// destroyApp marks an existing app and its children as being destroyed.
func destroyApp(b By, d *cluster.Draft, name cluster.AppName) {
	abandonDataRollback(b, d, name)
	s := d.State()
	if x := s.ActiveDeployment(name); x != nil {
		endDeployment(b, d, *x, cluster.DeploymentCancelled,
			&cluster.Failure{Code: "cancelled", Message: "the app was destroyed"})
	}
	for x := range s.Builds(name) {
		if !x.State.Ended() {
			endBuild(b, d, *x, cluster.BuildCancelled, "the app was destroyed")
		}
	}
	for x := range s.Domains() {
		if x.App == name {
			d.RemoveDomain(x.HostPath())
		}
	}
	for _, x := range d.State().PathsOnDefaultDomain(name) { // a later app of this name must not inherit them
		removeDomain(b, d, x)
	}
	detachAll(d, name)
	endArchives(b, d, name, "")
	gone, _ := liveApp(d, name) // read again: the end of a deployment changes it
	leaveProject(d, &gone)
	gone.Destroying, gone.Links, gone.Pair, gone.Upgrade, gone.Reviews = true, nil, nil, nil, nil
	d.PutApp(gone)
	b.event(d, cluster.Event{Action: "app.destroying", App: name, Target: string(name), Text: fmt.Sprintf("app %s is being destroyed", name)})
	dropLinksOfChildren(d, name)
	destroyChildren(b, d, name, func(*cluster.Child) bool { return true })
}

// liveApp returns a copy of an app that is not being destroyed. Its maps are
// shared with the state: clone before changing one.
func liveApp(d *cluster.Draft, name cluster.AppName) (cluster.App, error) {
	app, err := d.State().App(name)
	if err != nil {
		return cluster.App{}, err
	}
	if app.Destroying {
		return cluster.App{}, destroying(name)
	}
	return *app, nil
}

func destroying(name cluster.AppName) error {
	return cluster.Conflict("app_destroying", "app %s is being destroyed", name).
		Because("its replicas are still stopping").WithHint("try again in a moment")
}

func validateBranch(branch string) error {
	if branch == "" {
		return nil
	}
	return cluster.ValidateBranch(branch)
}

// RenameApp renames an app and all its records. It is refused while the app is being built or deployed. Replicas keep
// running.
type RenameApp struct {
	By
	Name cluster.AppName
	To   cluster.AppName
}

func (c RenameApp) apply(d *cluster.Draft) (Outcome, error) {
	app, err := liveApp(d, c.Name)
	if err != nil {
		return Outcome{}, err
	}
	if c.To == c.Name {
		return Outcome{}, cluster.Invalid("app_name", "app %s was not renamed", c.Name).
			Because("it already has that name").WithHint("choose another name")
	}
	if err := c.To.Validate(); err != nil {
		return Outcome{}, err
	}
	if err := cmp.Or(nameFree(d.State(), c.To), checkNoEarlyLogin(d.State(), c.To)); err != nil {
		return Outcome{}, err
	}
	if err := cmp.Or(app.NoUpgrade("the database was not renamed"), app.NoChild("nothing was renamed")); err != nil {
		return Outcome{}, err
	}
	if err := noActiveDeployment(d, c.Name); err != nil {
		return Outcome{}, err
	}
	for b := range d.State().Builds(c.Name) {
		if !b.State.Ended() {
			return Outcome{}, cluster.Conflict("deploy_active", "app %s is being built", c.Name).
				Because("build %s is in progress", b.ID).
				WithFix("wait for it, or cancel it", "paas builds cancel %s -a %s", b.ID, c.Name)
		}
	}
	app = settleLeftovers(c.By, d, app)
	if err := c.checkVolumes(d.State(), &app); err != nil {
		return Outcome{}, err
	}
	dropTokens(c.By, d, c.To)
	endAlerts(c.By, d, c.To)
	d.RenameApp(app, c.To, c.At)
	d.RenameGuest(c.Name, c.To)
	c.event(d, cluster.Event{Action: "app.renamed", App: c.To, Target: string(c.To),
		Text:   fmt.Sprintf("app %s renamed to %s", c.Name, c.To),
		Before: string(c.Name), After: string(c.To)})
	return Outcome{}, nil
}

// checkVolumes checks that the app's volumes can be found under its new name. They cannot if a destroyed app left a
// volume of the same name, or if the volume's host is too old and looks it up by the old name.
func (c RenameApp) checkVolumes(s *cluster.State, app *cluster.App) error {
	stay := s.LeftBehind(app)
	for v := range s.VolumesOf(c.Name) {
		if v.Destroyed || stay.Volumes[v.ID] {
			continue
		}
		if _, err := s.Volume(c.To, v.Name); err == nil {
			return cluster.Conflict("volume_exists", "app %s was not renamed", c.Name).
				Because("both it and a previous app %s have a volume %s", c.To, v.Name).
				WithFix("choose another name, or destroy the old volume", "paas volumes destroy %s -a %s", v.Name, c.To)
		}
		if n, err := s.Node(v.Node); err == nil && !n.Supports(cluster.LevelRenames) {
			return cluster.Conflict("upgrade", "app %s was not renamed", c.Name).
				Because("node %s holds its volume %s and runs version %s, which does not support renames", n.Name, v.Name, n.Version).
				WithHint("upgrade " + n.Name + ", then try again")
		}
	}
	return nil
}

// removeAlertRules removes the rules that are only about a destroyed app. The event keeps the query.
func removeAlertRules(b By, d *cluster.Draft, app cluster.AppName) {
	if !d.State().Supports(cluster.LevelRecovery) {
		return
	}
	for _, r := range d.State().AlertRules() {
		if r.IsAbout(app) {
			d.RemoveAlertRule(r.Name)
			b.event(d, cluster.Event{Action: "alert.removed", Target: string(r.Name), Before: r.Query,
				Text: fmt.Sprintf("alert rule %s removed with app %s; its query was: %s", r.Name, app, r.Query)})
		}
	}
}

// endAlerts ends the alerts about a free name that an app is about to take, so that it does not inherit them.
func endAlerts(b By, d *cluster.Draft, name cluster.AppName) {
	if !d.State().Supports(cluster.LevelRecovery) {
		return
	}
	end := ChangeAlerts{By: b}
	for a := range d.State().Alerts() {
		if a.Labels["app"] == string(name) {
			end.Ended = append(end.Ended, a.ID)
		}
	}
	_, _ = end.apply(d) // it can only report that none was firing
}

// settleLeftovers prepares a rename, and returns the changed app. Leftovers that it uses go with it. The others stay
// under the old name, where no app makes new backups of them.
func settleLeftovers(b By, d *cluster.Draft, app cluster.App) cluster.App {
	if app.ID == "" && app.Leftovers == nil {
		return app
	}
	stay := d.State().LeftBehind(&app)
	for v := range d.State().VolumesOf(app.Name) {
		if v.Attached() {
			d.HandOver(v)
		} else if stay.Volumes[v.ID] && !v.Destroyed {
			endArchives(b, d, app.Name, v.Name)
		}
	}
	now, _ := liveApp(d, app.Name) // the caller has found it
	return now
}

// guardLeftovers removes a destroyed app from its tokens if earlier apps left data under its name. Without the app,
// that data cannot be distinguished from its own.
func guardLeftovers(b By, d *cluster.Draft, app cluster.AppName) {
	s := d.State()
	if !s.Supports(cluster.LevelRecovery) {
		return
	}
	left := slices.ContainsFunc(slices.Collect(s.VolumesOf(app)), s.IsLeftover)
	for x := range s.Archives() {
		left = left || x.App == app && s.IsLeftoverArchive(x)
	}
	if left {
		dropTokens(b, d, app)
	}
}

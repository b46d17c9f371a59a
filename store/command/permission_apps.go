package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"paas/cluster"
)

// A name that still leads to another app, or to its data, needs the role that creates apps. Its taker would get the
// pushes and requests that were meant for that app.
func (c RenameApp) authorize(p permission) error {
	switch taken := p.state.LookupApp(c.To); {
	case p.has(cluster.RoleDeveloper, ""):
		return nil
	case p.state.HasData(c.To) && (taken == nil || taken.Destroying):
		return cluster.Errorf(cluster.KindForbidden, "volume_exists", "app %s was not renamed", c.Name).
			Because("it would inherit the volumes or backups of a previous app %s", c.To).
			WithHint("choose another name, or ask a user with the cluster-wide developer role")
	case slices.Contains([]cluster.AppName{c.Name, c.To}, p.state.CurrentName(c.To)):
		return nil
	}
	return refusedAs(p.needDeveloper(""), "app %s cannot take %s, which is a former name of another app", c.Name, c.To)
}

// The subdomains of an app's default domain are its own, because they can get its cookies.
func (c AddDomain) authorize(p permission) error {
	if err := c.authorizeSharing(p); err != nil {
		return err
	}
	for _, parent, more := strings.Cut(string(c.Host), "."); more; _, parent, more = strings.Cut(parent, ".") {
		if app := p.state.LookupApp(p.state.Settings().AppOf(cluster.Hostname(parent))); app != nil {
			return refusedAs(p.needDeveloper(app.Name), "domain %s is below that of app %s", c.Host, app.Name)
		}
	}
	return nil
}

// A link opens all ports of its target, and reveals a database's password.
func (c LinkApp) authorize(p permission) error {
	if err := p.needOthers(fmt.Sprintf("app %s was not linked to %s", c.App, c.To), c.To); err != nil {
		return err
	}
	return p.needUnprotected(c.To, c.App)
}

// needOthers requires the developer role in the further apps that a change affects.
func (p permission) needOthers(refusal string, apps ...cluster.AppName) error {
	for _, app := range apps {
		if !p.has(cluster.RoleDeveloper, app) {
			return cluster.Errorf(cluster.KindForbidden, "link", "%s", refusal).
				Because("this also requires the developer role in %s", app).
				WithFix(fmt.Sprintf("ask an owner of %s for access", app), "paas access add YOU -a %s", app)
		}
	}
	return nil
}

// A new password restarts the linked apps.
func (c SetLogins) authorize(p permission) error {
	return p.needOthers("the password was not changed", p.state.LinkedTo(c.App)...)
}

func (c MoveUpgrade) authorize(p permission) error {
	if app := p.state.LookupApp(c.App); app != nil && app.Upgrade != nil {
		return p.needOthers("the upgrade cannot continue", app.Upgrade.Other)
	}
	return nil
}

// An open port is taken on every router. Closing one concerns only the app.
func (c SetPorts) authorize(p permission) error {
	app := p.state.LookupApp(c.App)
	for _, port := range c.Ports {
		if app == nil || !slices.ContainsFunc(app.Ports, port.Equal) {
			return p.need(cluster.RoleOperator, "")
		}
	}
	return nil
}

// A promotion takes another app's image, unless the app already runs it.
func (c CreateRelease) authorize(p permission) error {
	if app := p.state.LookupApp(c.App); app != nil && c.PromotedFrom != "" {
		if current, err := p.state.Release(c.App, app.Current); err != nil || current.Image.Digest != c.Image.Digest {
			return cmp.Or(p.needDeveloper(c.PromotedFrom), p.needMounts(c.App, c.Mounts))
		}
	}
	return p.needMounts(c.App, c.Mounts)
}

func (c FinishBuild) authorize(p permission) error {
	if b, err := p.state.Build(c.ID); err == nil {
		return p.needDeveloper(b.App)
	}
	return nil
}

func (c StopRun) authorize(p permission) error {
	if a, err := p.state.Allocation(c.ID); err == nil {
		return p.needDeveloper(a.App)
	}
	return nil
}

// A caller can cancel or promote a deployment. All other parts of a plan are the scheduler's.
func (c ApplyPlan) authorize(p permission) error {
	for _, update := range c.Plan.Deployments {
		if x, err := p.state.Deployment(update.ID); err == nil && !p.has(cluster.RoleDeveloper, x.App) {
			return p.needDeveloper(x.App)
		}
	}
	c.Plan.Deployments = nil
	if !c.Plan.Empty() {
		return errPlatformOnly()
	}
	return nil
}

// A source keeps what others have allowed for its URL. The GitHub App can read the repositories of all apps.
func (c SetSource) authorize(p permission) error {
	var had cluster.Source
	if old := p.state.SourceOf(c.unit()); old != nil && old.URL == c.Source.URL {
		had = *old
	}
	switch err := p.needUnit(c.unit()); {
	case err != nil:
		return err
	case c.Source.Inside && !had.Inside:
		return p.needOwner()
	case c.Source.GitHubApp && !had.GitHubApp:
		return p.needDeveloper("")
	}
	return nil
}

// Copying the data of a database needs the same role as restoring it.
func (c SetReviews) authorize(p permission) error {
	if err := p.needUnit(c.unit()); err != nil {
		return err
	}
	app := p.state.LookupApp(c.App)
	if app == nil || c.Settings == nil || !c.Settings.CopyData {
		return nil
	}
	for _, l := range app.Links {
		if to := p.state.LookupApp(l.To); to != nil && to.Service != nil && !p.has(cluster.RoleDeveloper, l.To) {
			return p.needDeveloper(l.To)
		}
	}
	return nil
}

func (c RemoveSource) authorize(p permission) error { return p.needUnit(c.unit()) }

func (c RecordSource) authorize(p permission) error {
	if c.Applied != nil {
		return errPlatformOnly()
	}
	return p.needUnit(c.unit())
}

func (c ChangeReview) authorize(p permission) error { return p.needUnit(c.unit()) }

// A child's links are derived from its parent, never requested.
func (c ConfigureChild) authorize(permission) error {
	if c.Setup != nil {
		return errPlatformOnly()
	}
	return nil
}

func (c AddDrain) authorize(p permission) error {
	if c.Drain.Inside {
		return p.needOwner()
	}
	return p.needAppOrAll("log drain", c.Drain.App)
}

func (c RemoveDrain) authorize(p permission) error {
	if d, err := p.state.Drain(c.Name); err == nil {
		return p.needAppOrAll("log drain", d.App)
	}
	return nil
}

func (c SetRegistryLogin) authorize(p permission) error {
	return p.needLogins(c.Login.App)
}

func (c RemoveRegistryLogin) authorize(p permission) error {
	return p.needLogins(c.App)
}

func (p permission) needLogins(app cluster.AppName) error {
	if err := p.needAppOrAll("registry login", app); err != nil {
		return err
	}
	return p.needDeveloper(LoginScope(p.state, app))
}

// needAppOrAll checks a setting that applies to one app, or to all if app is "".
func (p permission) needAppOrAll(setting string, app cluster.AppName) error {
	if app == "" && !p.has(cluster.RoleOperator, "") {
		return cluster.Errorf(cluster.KindForbidden, "scope", "permission denied").
			Because("a %s for all apps requires the cluster-wide operator role, or an admin token", setting).
			WithHint("select one app with -a APP")
	}
	return p.needDeveloper(app)
}

package command

import (
	"fmt"
	"slices"

	"paas/cluster"
)

// SetRegistryLogin stores a login, and replaces an earlier one for the same registry and app. It is refused if the
// app or the cluster already has cluster.MaxRegistryLogins. The app need not exist yet.
type SetRegistryLogin struct {
	By
	Login cluster.RegistryLogin // CreatedAt and CreatedBy are By's
}

func (c SetRegistryLogin) apply(d *cluster.Draft) (Outcome, error) {
	l, s := c.Login, d.State()
	if err := l.Registry.Validate(); err != nil {
		return Outcome{}, err
	}
	if err := cluster.ValidateRegistryUser(l.Username); err != nil {
		return Outcome{}, err
	}
	if len(l.Password.Box) == 0 {
		return Outcome{}, cluster.Invalid("registry_password", "the password is not encrypted")
	}
	if err := checkLoginApp(d, l.App); err != nil {
		return Outcome{}, err
	}
	if s.RegistryLogin(l.App, l.Registry) == nil && len(slices.Collect(s.RegistryLoginsOf(l.App))) >= cluster.MaxRegistryLogins {
		return Outcome{}, cluster.Conflict("registry_logins", "the login was not saved").
			Because("there are already %d logins for %s", cluster.MaxRegistryLogins, l.Scope()).
			WithFix("remove one", "paas registry logout REGISTRY")
	}
	l.CreatedAt, l.CreatedBy = c.At, c.Actor
	d.PutRegistryLogin(l)
	c.event(d, cluster.Event{Action: "registry.login", App: l.App, Target: string(l.Registry),
		Text: fmt.Sprintf("logged in to %s as %s for %s", l.Registry, l.Username, l.Scope())})
	return Outcome{}, nil
}

func checkLoginApp(d *cluster.Draft, name cluster.AppName) error {
	switch s := d.State(); {
	case name == "":
		return nil
	case s.LookupApp(name) == nil && s.Supports(cluster.LevelEarlyLogins):
		return name.Validate()
	}
	_, err := liveApp(d, name)
	return err
}

// LoginScope returns the app whose roles apply to its registry logins. Until it exists, only cluster-wide roles do.
func LoginScope(s *cluster.State, app cluster.AppName) cluster.AppName {
	if s.LookupApp(app) == nil && s.Supports(cluster.LevelEarlyLogins) {
		return ""
	}
	return app
}

// checkNoEarlyLogin refuses a free name that has a registry login. Otherwise the developer of one app could obtain the
// login with a rename or a review app.
func checkNoEarlyLogin(s *cluster.State, name cluster.AppName) error {
	if logins := slices.Collect(s.RegistryLoginsOf(name)); len(logins) > 0 && name != "" && s.LookupApp(name) == nil {
		return cluster.Conflict("app_exists", "app name %s is not available", name).
			Because("a registry login was saved for a new app of that name").
			WithFix("choose another name, or remove the login", "paas registry logout REGISTRY -a %s", name)
	}
	return nil
}

// RemoveRegistryLogin removes the login of an app, or the cluster-wide login if App is "".
type RemoveRegistryLogin struct {
	By
	App      cluster.AppName
	Registry cluster.Registry
}

func (c RemoveRegistryLogin) apply(d *cluster.Draft) (Outcome, error) {
	l := d.State().RegistryLogin(c.App, c.Registry)
	if l == nil {
		scope := (&cluster.RegistryLogin{App: c.App}).Scope()
		return Outcome{}, cluster.NotFound("registry", "there is no login to %.255q for %s", c.Registry, scope).
			WithFix("list the logins", "paas registry list")
	}
	d.RemoveRegistryLogin(l)
	c.event(d, cluster.Event{Action: "registry.logout", App: l.App, Target: string(l.Registry),
		Text: fmt.Sprintf("logged out of %s for %s", l.Registry, l.Scope())})
	return Outcome{}, nil
}

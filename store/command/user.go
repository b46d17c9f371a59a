package command

import (
	"maps"
	"slices"

	"paas/cluster"
)

// CreateUser creates a user. It is refused if the name is taken, or if there are cluster.MaxUsers users.
type CreateUser struct {
	By
	User cluster.User // CreatedAt and CreatedBy are taken from By; Password is ignored
	// Projects holds the user's roles in projects, which the projects store.
	Projects map[cluster.ProjectName]cluster.Role `cbor:",omitempty"`
}

func (c CreateUser) apply(d *cluster.Draft) (Outcome, error) {
	u := c.User
	if err := u.Validate(); err != nil {
		return Outcome{}, err
	}
	if _, err := d.State().User(u.Name); err == nil {
		return Outcome{}, cluster.Conflict("user_exists", "user %s already exists", u.Name).
			WithFixes(cluster.NewFix("send another invitation", "paas users invite %s", u.Name),
				cluster.NewFix("or change their role", "paas users set %s --role ROLE", u.Name))
	}
	if n := len(slices.Collect(d.State().Users())); n >= cluster.MaxUsers {
		return Outcome{}, cluster.Conflict("users", "user %s was not created", u.Name).
			Because("the cluster has reached the limit of %d users", n).
			WithFix("remove one", "paas users remove NAME")
	}
	given := u.Rights
	u.Rights, u.Password, u.CreatedAt, u.CreatedBy = cluster.Rights{Role: given.Role}, "", c.At, c.Actor
	for _, app := range slices.Sorted(maps.Keys(given.Apps)) {
		if _, err := liveApp(d, app); err != nil {
			return Outcome{}, err
		}
		u.Rights = u.With(app, given.Apps[app])
	}
	d.PutUser(u)
	text := "user " + string(u.Name) + " created"
	if u.Role != cluster.RoleNone || len(u.Apps) > 0 || !d.State().Supports(cluster.LevelStoredFacts) {
		text += ": " + u.Rights.String()
	}
	c.event(d, cluster.Event{Action: "user.created", Target: string(u.Name), Text: text, After: u.Rights.String()})
	for _, project := range slices.Sorted(maps.Keys(c.Projects)) {
		if err := applyNested(d, SetProjectRole{By: c.By, Project: project, User: u.Name, Role: c.Projects[project]}); err != nil {
			return Outcome{}, err
		}
	}
	return Outcome{}, nil
}

// UpdateUser changes a user. Nil fields and unlisted apps are unchanged. It is refused if it would remove the cluster's
// last owner.
type UpdateUser struct {
	By
	Name     cluster.UserName
	FullName *string
	Role     *cluster.Role
	// Apps sets roles in individual apps; RoleNone removes a role. A role that the user already has cluster-wide is
	// refused.
	Apps map[cluster.AppName]cluster.Role
	// Unlink removes the link to the user's account at the identity provider.
	Unlink bool `cbor:",omitempty"`
}

func (c UpdateUser) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	old, err := s.User(c.Name)
	if err != nil {
		return Outcome{}, err
	}
	u := *old
	if c.FullName != nil {
		u.FullName = *c.FullName
	}
	if c.Role != nil {
		u.Rights = cluster.Rights{Role: *c.Role}
		for _, app := range slices.Sorted(maps.Keys(old.Apps)) { // With drops the roles that the new role includes
			u.Rights = u.With(app, old.Apps[app])
		}
	}
	for _, app := range slices.Sorted(maps.Keys(c.Apps)) {
		if err := c.checkAppRole(d, &u, app); err != nil {
			return Outcome{}, err
		}
		u.Rights = u.With(app, c.Apps[app])
	}
	if err := u.Validate(); err != nil {
		return Outcome{}, err
	}
	if c.Unlink && u.Account != nil {
		u.Account = nil
		c.record(d, cluster.Event{Action: "user.unlinked", Target: string(u.Name)}, u.Name)
	}
	if u.FullName == old.FullName && u.Account == old.Account && old.Covers(u.Rights) && u.Covers(old.Rights) {
		return Outcome{}, errUnchanged
	}
	d.PutUser(u)
	recordRoleChanges(c.By, d, old, &u, "")
	if old.FullName != u.FullName {
		c.record(d, cluster.Event{Action: "user.named", Target: string(u.Name), Before: old.FullName,
			After: u.FullName}, u.Name, u.FullName)
	}
	return Outcome{}, checkOwnerRemains(c.By, s, d)
}

// checkAppRole returns an error for a role in an app that would change nothing.
func (c UpdateUser) checkAppRole(d *cluster.Draft, u *cluster.User, app cluster.AppName) error {
	if _, err := liveApp(d, app); err != nil {
		return err
	}
	everywhere := "users set " + string(u.Name) + " --role ROLE"
	switch role := c.Apps[app]; {
	case role > cluster.RoleNone && role <= u.Role:
		return cluster.Conflict("role_covered", "access to app %s was not changed", app).
			Because("%s has the cluster-wide role %s, which already includes it", u.Name, u.Role).
			WithFix("change that role", "paas %s", everywhere)
	case role == cluster.RoleNone && u.Apps[app] == cluster.RoleNone && u.Role > cluster.RoleNone:
		return cluster.Conflict("role_covered", "%s keeps access to app %s", u.Name, app).
			Because("%s has the cluster-wide role %s", u.Name, u.Role).WithFix("change that role", "paas %s", everywhere)
	case role == cluster.RoleNone && u.Apps[app] == cluster.RoleNone:
		return cluster.NotFound("access", "%s has no access to app %s", u.Name, app).
			WithFix("list the users with access", "paas access -a %s", app)
	}
	return nil
}

// recordRoleChanges records an event for each changed role. Each app gets its own event, so that it appears in that
// app's events. why is appended to each text.
func recordRoleChanges(b By, d *cluster.Draft, old, now *cluster.User, why string) {
	name := string(now.Name)
	tell := func(app cluster.AppName, before, after cluster.Role) {
		text := name + ": " + before.String() + " → " + after.String()
		if app != "" {
			text += " in app " + string(app)
		}
		b.event(d, cluster.Event{Action: "user.role", App: app, Target: name, Text: text + why, Before: before.String(),
			After: after.String()})
	}
	if old.Role != now.Role {
		tell("", old.Role, now.Role)
	}
	apps := cluster.CloneConfig(old.Apps)
	maps.Copy(apps, now.Apps)
	for _, app := range slices.Sorted(maps.Keys(apps)) {
		if before, after := old.In(app), now.In(app); before != after {
			tell(app, before, after)
		}
	}
}

// RemoveUser removes a user and all their tokens. It is refused for the last owner.
type RemoveUser struct {
	By
	Name cluster.UserName
}

func (c RemoveUser) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	u, err := s.User(c.Name)
	if err != nil {
		return Outcome{}, err
	}
	d.RemoveUser(c.Name)
	c.event(d, cluster.Event{Action: "user.removed", Target: string(c.Name),
		Text: "user " + string(c.Name) + " removed, with all tokens", Before: u.Rights.String()})
	return Outcome{}, checkOwnerRemains(c.By, s, d)
}

// checkOwnerRemains returns an error if a change removes the cluster's last owner. It applies only from
// cluster.LevelUsers on, because all servers must get the same result.
func checkOwnerRemains(b By, before *cluster.State, d *cluster.Draft) error {
	if !before.Supports(cluster.LevelUsers) || !before.Owned(b.At) || d.State().Owned(b.At) {
		return nil
	}
	return cluster.Conflict("last_owner", "nothing was changed").Because("the cluster must have at least one owner").
		WithFix("add another owner first", "paas users invite NAME --role owner")
}

// SetPassword replaces a user's password. It ends all their browser sessions except Keep.
type SetPassword struct {
	By
	Name cluster.UserName
	Hash string // from package identity
	Keep cluster.TokenID
}

func (c SetPassword) apply(d *cluster.Draft) (Outcome, error) {
	old, err := d.State().User(c.Name)
	if err != nil {
		return Outcome{}, err
	}
	if c.Hash == "" {
		return Outcome{}, cluster.Invalid("password", "the password of %s has no hash", c.Name)
	}
	u := *old
	u.Password = c.Hash
	d.PutUser(u)
	for t := range d.State().Tokens() {
		switch {
		case t.User != c.Name:
		case t.ID != c.Keep && (t.Session || t.Once):
			d.RemoveToken(t.ID)
		case t.Invited:
			settled := *t
			settled.Invited = false
			d.PutToken(settled)
		}
	}
	stopTasksOfEndedSessions(d, c.Name)
	c.event(d, cluster.Event{Action: "user.password", Target: string(c.Name), Text: string(c.Name) + " has a new password"})
	return Outcome{}, nil
}

// ForgetTokens removes the listed tokens that have expired.
type ForgetTokens struct {
	By
	IDs []cluster.TokenID
}

func (c ForgetTokens) apply(d *cluster.Draft) (Outcome, error) {
	unchanged := errUnchanged
	for _, id := range c.IDs {
		t, err := d.State().Token(id)
		if err != nil || !t.Expired(c.At) {
			continue
		}
		unchanged = nil
		d.RemoveToken(id)
		if !t.Once && !t.Session && t.Rule == "" { // its owner may look for it
			c.record(d, cluster.Event{Action: "token.expired", Target: string(id)}, t.Name)
		}
	}
	return Outcome{}, unchanged
}

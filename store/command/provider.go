package command

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
)

// SetProvider sets the identity provider through which users sign in.
type SetProvider struct {
	By
	Provider cluster.Provider // CreatedAt and CreatedBy are By's
}

func (c SetProvider) apply(d *cluster.Draft) (Outcome, error) {
	p := c.Provider
	if err := p.Validate(); err != nil {
		return Outcome{}, err
	}
	for _, g := range p.Groups {
		if err := checkOlderServers(d.State(), g.App); err != nil {
			return Outcome{}, err
		}
	}
	if len(p.ClientSecret.Box) > maxSecretBytes {
		return Outcome{}, cluster.Invalid("client_secret", "the client secret is too long")
	}
	p.CreatedAt, p.CreatedBy = c.At, c.Actor
	d.PutProvider(&p)
	c.record(d, cluster.Event{Action: "provider.set", Target: p.Name}, p.Name, p.Issuer, rolesText(d, &p))
	return Outcome{}, nil
}

// rolesText describes the provider's role mapping: "ops=operator, all viewer".
func rolesText(d *cluster.Draft, p *cluster.Provider) string {
	var parts []string
	for _, g := range p.Groups {
		parts = append(parts, g.String())
	}
	switch {
	case p.Default > cluster.RoleNone && len(p.Domains) > 0:
		parts = append(parts, sentence(d, "provider.set/domains", strings.Join(p.Domains, ", "), p.Default))
	case p.Default > cluster.RoleNone:
		parts = append(parts, sentence(d, "provider.set/all", p.Default.String()))
	case len(parts) == 0:
		return sentence(d, "provider.set/invited")
	}
	return strings.Join(parts, ", ")
}

// RemoveProvider ends sign-in through the identity provider. Users keep their roles and their links to accounts at the
// provider.
type RemoveProvider struct{ By }

func (c RemoveProvider) apply(d *cluster.Draft) (Outcome, error) {
	p := d.State().Provider()
	if p == nil {
		return Outcome{}, errUnchanged
	}
	d.PutProvider(nil)
	c.record(d, cluster.Event{Action: "provider.removed", Target: p.Name}, p.Name)
	return Outcome{}, nil
}

// SignIn applies the identity provider's claims about a user. It creates the user if necessary, links them to the
// account, sets their rights, and stores their browser session. The cluster's last owner stays an owner. It is refused
// if the name belongs to another account of the same provider.
type SignIn struct {
	By
	Name     cluster.UserName
	FullName string // used only for a new user
	Account  cluster.ProviderAccount
	Rights   cluster.Rights // replaces all of the user's rights
	Groups   []string       // from the provider, for events
	Token    cluster.Token  // the browser session; not stored if the user is left without a role
}

func (c SignIn) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	p := s.Provider()
	if p == nil || p.Issuer != c.Account.Issuer {
		return Outcome{}, cluster.Conflict("provider", "sign-in failed for %s", c.Name).
			Because("the identity provider changed during sign-in").WithHint("sign in again")
	}
	old, u, err := c.findUser(d)
	if err != nil {
		return Outcome{}, err
	}
	u.Account = &c.Account
	u.Rights = c.rights(s, old)
	if err := u.Validate(); err != nil {
		return Outcome{}, err
	}
	by := " by " + p.Name + groupsText(c.Groups)
	switch {
	case old == nil:
		c.event(d, cluster.Event{Action: "user.created", Target: string(u.Name),
			Text: "user " + string(u.Name) + " created: " + u.Rights.String() + by, After: u.Rights.String()})
	case old.Account == nil || *old.Account != c.Account:
		c.event(d, cluster.Event{Action: "user.linked", Target: string(u.Name),
			Text: string(u.Name) + " is linked to an account at " + p.Name})
	}
	if old != nil {
		recordRoleChanges(c.By, d, old, &u, by)
	}
	d.PutUser(u)
	if u.Highest() == cluster.RoleNone && d.State().ProjectRoles(u.Name) == nil {
		return Outcome{}, nil
	}
	t, err := newToken(c.By, d.State(), c.Token)
	if err != nil {
		return Outcome{}, err
	}
	replaceOldest(c.By, d, &t)
	d.PutToken(t)
	c.record(d, cluster.Event{Action: "user.login/provider", Target: string(u.Name)}, u.Name, p.Name, t.Name)
	return Outcome{}, nil
}

// findUser returns the existing user, or nil for a new user, and a copy to modify.
func (c SignIn) findUser(d *cluster.Draft) (*cluster.User, cluster.User, error) {
	s := d.State()
	if linked := s.UserAt(c.Account); linked != nil && linked.Name != c.Name {
		return nil, cluster.User{}, cluster.Conflict("account", "sign-in failed for %s", c.Name).
			Because("the account belongs to %s", linked.Name).WithHint("sign in again")
	}
	old, err := s.User(c.Name)
	if err != nil {
		u := cluster.User{Name: c.Name, FullName: c.FullName, CreatedAt: c.At, CreatedBy: c.Actor}
		if n := len(slices.Collect(s.Users())); n >= cluster.MaxUsers {
			return nil, u, cluster.Conflict("users", "user %s was not created", u.Name).
				Because("the cluster has reached the limit of %d users", n)
		}
		return nil, u, nil
	}
	if old.Account != nil && old.Account.Issuer == c.Account.Issuer && *old.Account != c.Account {
		return nil, *old, cluster.Conflict("account", "sign-in failed for %s", c.Name).
			Because("that user is linked to another identity provider account with the same email address").
			WithFix("if both are yours, ask an owner to unlink the old account", "paas users set %s --unlink", c.Name)
	}
	return old, *old, nil
}

// rights returns c.Rights without apps that are gone. The cluster's last owner stays an owner.
func (c SignIn) rights(s *cluster.State, old *cluster.User) cluster.Rights {
	r := cluster.Rights{Role: c.Rights.Role}
	if old != nil && old.Role == cluster.RoleOwner && r.Role < cluster.RoleOwner && !ownedWithout(s, old.Name) {
		r.Role = cluster.RoleOwner
	}
	for _, app := range slices.Sorted(maps.Keys(c.Rights.Apps)) {
		if a, err := s.App(app); err == nil && !a.Destroying {
			r = r.With(app, c.Rights.Apps[app])
		}
	}
	return r
}

// ownedWithout reports whether a user other than name owns the cluster.
func ownedWithout(s *cluster.State, name cluster.UserName) bool {
	for u := range s.Users() {
		if u.Role == cluster.RoleOwner && u.Name != name {
			return true
		}
	}
	return false
}

// groupsShown limits how many groups an event names.
const groupsShown = 10

// groupsText returns a suffix for an event's text, such as ", groups ops, devs".
func groupsText(groups []string) string {
	if len(groups) == 0 {
		return ", no groups"
	}
	text := ", groups " + strings.Join(groups[:min(len(groups), groupsShown)], ", ")
	if more := len(groups) - groupsShown; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

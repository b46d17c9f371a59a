package store

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"paas/cluster"
)

// SetProvider makes an identity provider the one through which people sign in.
type SetProvider struct {
	By
	Provider cluster.Provider // CreatedAt and CreatedBy are By's
}

// RemoveProvider ends sign-in through the identity provider. People stay,
// with their roles, and with it their links to accounts there.
type RemoveProvider struct{ By }

// SignIn applies what the identity provider said of a person: it makes them if they are new, links
// them to their account there, gives them their role, and logs their browser in. The last
// person who owns the cluster stays its owner. It is refused if the name belongs to another
// account of the same provider.
type SignIn struct {
	By
	Name     cluster.UserName
	FullName string // of who is new
	Account  cluster.ProviderAccount
	Rights   cluster.Rights // all that the person has from now on
	Groups   []string       // those that the provider named, for events
	Token    cluster.Token  // the browser's; it is not kept if the person has no role any more
}

func (c SetProvider) apply(d *cluster.Draft) (Outcome, error) {
	p := c.Provider
	if err := p.Validate(); err != nil {
		return Outcome{}, err
	}
	if len(p.ClientSecret.Box) > maxSecretBytes {
		return Outcome{}, cluster.Invalid("client_secret", "the client secret is too long")
	}
	p.CreatedAt, p.CreatedBy = c.At, c.Actor
	d.PutProvider(&p)
	c.event(d, cluster.Event{Action: "provider.set", Target: p.Name, Text: fmt.Sprintf("people sign in through %s, %s: %s", p.Name, p.Issuer, rolesText(&p))})
	return Outcome{}, nil
}

// rolesText says who gets which role: "ops=operator, others viewer".
func rolesText(p *cluster.Provider) string {
	var parts []string
	for _, g := range p.Groups {
		parts = append(parts, g.String())
	}
	switch {
	case p.Default > cluster.RoleNone && len(p.Domains) > 0:
		parts = append(parts, fmt.Sprintf("all of %s %s", strings.Join(p.Domains, ", "), p.Default))
	case p.Default > cluster.RoleNone:
		parts = append(parts, "all "+p.Default.String())
	case len(parts) == 0:
		return "those who were invited"
	}
	return strings.Join(parts, ", ")
}

func (c RemoveProvider) apply(d *cluster.Draft) (Outcome, error) {
	p := d.State().Provider()
	if p == nil {
		return Outcome{}, errUnchanged
	}
	d.PutProvider(nil)
	c.event(d, cluster.Event{Action: "provider.removed", Target: p.Name, Text: "people no longer sign in through " + p.Name})
	return Outcome{}, nil
}

func (c SignIn) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	p := s.Provider()
	if p == nil || p.Issuer != c.Account.Issuer {
		return Outcome{}, cluster.Conflict("provider", "%s is not logged in", c.Name).Because("the identity provider was changed meanwhile").WithHint("sign in again")
	}
	old, u, err := c.person(d)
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
		c.event(d, cluster.Event{Action: "user.created", Target: string(u.Name), Text: "user " + string(u.Name) + " created: " + u.Rights.String() + by, After: u.Rights.String()})
	case old.Account == nil || *old.Account != c.Account:
		c.event(d, cluster.Event{Action: "user.linked", Target: string(u.Name), Text: string(u.Name) + " is linked to an account at " + p.Name})
	}
	if old != nil {
		c.roles(d, old, &u, by)
	}
	d.PutUser(u)
	if u.Highest() == cluster.RoleNone {
		return Outcome{}, nil
	}
	t, err := c.newToken(d.State(), c.Token)
	if err != nil {
		return Outcome{}, err
	}
	c.replaceOldest(d, &t)
	d.PutToken(t)
	c.event(d, cluster.Event{Action: "user.login", Target: string(u.Name), Text: fmt.Sprintf("%s logged in through %s: %s", u.Name, p.Name, t.Name)})
	return Outcome{}, nil
}

// person returns who signs in as they were, nil if they are new, and a copy to change.
func (c SignIn) person(d *cluster.Draft) (*cluster.User, cluster.User, error) {
	s := d.State()
	if linked := s.UserAt(c.Account); linked != nil && linked.Name != c.Name {
		return nil, cluster.User{}, cluster.Conflict("account", "%s is not logged in", c.Name).Because("the account belongs to %s", linked.Name).WithHint("sign in again")
	}
	old, err := s.User(c.Name)
	if err != nil {
		u := cluster.User{Name: c.Name, FullName: c.FullName, CreatedAt: c.At, CreatedBy: c.Actor}
		if n := len(slices.Collect(s.Users())); n >= cluster.MaxUsers {
			return nil, u, cluster.Conflict("users", "user %s is not made", u.Name).Because("the cluster has %d, which is the limit", n)
		}
		return nil, u, nil
	}
	if old.Account != nil && old.Account.Issuer == c.Account.Issuer && *old.Account != c.Account {
		return nil, *old, cluster.Conflict("account", "%s is not logged in", c.Name).Because("that name belongs to another account at the provider, which had the same email address").
			WithHint("if it is the same person, an owner unlinks the old account: paas users set " + string(c.Name) + " --unlink")
	}
	return old, *old, nil
}

// rights are c's, without apps that are gone. The last person who owns the cluster stays one.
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

// ownedWithout reports whether a person other than name owns the cluster.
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

// groupsText is ", groups ops, devs" for the end of an event's text.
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

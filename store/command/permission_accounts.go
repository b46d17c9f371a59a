package command

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"paas/cluster"
)

func (c CreateJoin) authorize(p permission) error { return p.need(c.Join.IssuerRole(), "") }

// The owner of an app decides who has a role in it.
func (c UpdateUser) authorize(p permission) error {
	if c.FullName != nil || c.Role != nil || c.Unlink {
		return p.needOwner()
	}
	for _, app := range slices.Sorted(maps.Keys(c.Apps)) {
		if err := p.need(cluster.RoleOwner, app); err != nil {
			return err
		}
	}
	return nil
}

func (c SetPassword) authorize(p permission) error   { return p.needAccount(c.Name) }
func (c SetCodes) authorize(p permission) error      { return p.needAccount(c.Name) }
func (c AddPasskey) authorize(p permission) error    { return p.needAccount(c.Name) }
func (c RemovePasskey) authorize(p permission) error { return p.needAccount(c.Name) }

// needAccount allows a user's own account, and all accounts to an owner.
func (p permission) needAccount(name cluster.UserName) error {
	if user, _ := p.caller.Credential(); user != "" && user == name {
		return nil
	}
	return p.needOwner()
}

// A token has no more rights than its creator, and only an owner creates one for another user.
func (c CreateToken) authorize(p permission) error {
	t := &c.Token
	if user, _ := p.caller.Credential(); user != t.User || t.CI != nil && t.CI.Inside {
		return cmp.Or(p.needOwner(), p.checkOverlap(t, c.At))
	}
	rights := p.state.RightsOf(t)
	for _, app := range append(slices.Sorted(maps.Keys(rights.Apps)), "") {
		if err := p.need(rights.In(app), app); err != nil {
			return err
		}
	}
	return p.checkOverlap(t, c.At)
}

// checkOverlap refuses a CI rule that matches the same jobs as another user's. Those jobs would have to select a rule,
// and fail until they do.
func (p permission) checkOverlap(t *cluster.Token, now time.Time) error {
	if t.CI == nil {
		return nil
	}
	for other := range p.state.Tokens() {
		if other.CI == nil || other.User == t.User || other.Expired(now) || !t.CI.Overlaps(other.CI) ||
			p.state.RightsOf(other).Highest() < cluster.RoleViewer {
			continue
		}
		refused := cluster.Conflict("ci_rule", "CI rule %s was not created", t.Name)
		if p.needOwner() == nil {
			return refused.Because("rule %s of %s matches the same jobs", other.Name, other.CreatedBy).
				WithFix("require another value for one of its claims, or revoke it", "paas token revoke %s", other.ID)
		}
		return refused.Because("a rule of another user matches the same jobs").
			WithHint("ask an owner to narrow that rule, for example by the claim environment")
	}
	return nil
}

func (c ExchangeToken) authorize(p permission) error {
	if _, own := p.caller.Credential(); own == c.Once {
		return nil
	}
	return errPlatformOnly()
}

func (c RevokeToken) authorize(p permission) error {
	t, err := p.state.Token(c.ID)
	if _, own := p.caller.Credential(); err != nil || own == c.ID {
		return nil
	}
	return p.needAccount(t.User)
}

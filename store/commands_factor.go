package store

import (
	"fmt"
	"slices"

	"paas/cluster"
)

// SetCodes gives a person another second factor; nil takes it away. A person who has one proves
// that. It is refused for people without a password, who would never be asked for a code.
type SetCodes struct {
	By
	Name  cluster.UserName
	Proof cluster.Proof
	Codes *cluster.Codes
}

// LogIn makes the token of a person who showed a second factor or a passkey, which is used up. It is
// refused if it was before.
type LogIn struct {
	By
	Token cluster.Token
	Proof cluster.Proof
}

// ResetLogin makes a person forget all that they log in with: password, second factor and passkeys. All
// browsers are logged out but the one that holds Keep.
type ResetLogin struct {
	By
	Name cluster.UserName
	Keep cluster.TokenID
}

// AddPasskey gives a person a passkey. It is refused if it is known already, and if they have
// cluster.MaxPasskeys.
type AddPasskey struct {
	By
	Name    cluster.UserName
	Passkey cluster.Passkey // CreatedAt is By's
}

// RemovePasskey takes one from a person.
type RemovePasskey struct {
	By
	Name cluster.UserName
	ID   []byte
}

func (c SetCodes) apply(d *cluster.Draft) (Outcome, error) {
	old, err := d.State().User(c.Name)
	if err != nil {
		return Outcome{}, err
	}
	u, text := *old, "has a second factor: codes of an app"
	switch {
	case old.Codes != nil:
		if u, err = u.Spend(c.Proof); err != nil {
			return Outcome{}, err
		}
		if text = "has new recovery codes"; c.Codes == nil {
			text = "has no second factor any more"
		}
	case c.Codes == nil:
		return Outcome{}, errUnchanged
	case old.Password == "":
		return Outcome{}, cluster.Conflict("no_password", "%s gets no second factor", c.Name).Because("there is no password that it could be asked for with").
			WithHint("choose a password first")
	}
	u.Codes = c.Codes
	if u.Codes != nil && old.Codes != nil { // a login in the meantime used up a later code
		kept := *u.Codes
		kept.Step = max(kept.Step, old.Codes.Step)
		u.Codes = &kept
	}
	d.PutUser(u)
	c.event(d, cluster.Event{Action: "user.second_factor", Target: string(c.Name), Text: string(c.Name) + " " + text})
	return Outcome{}, nil
}

func (c LogIn) apply(d *cluster.Draft) (Outcome, error) {
	old, err := d.State().User(c.Token.User)
	if err != nil {
		return Outcome{}, err
	}
	u, err := old.Spend(c.Proof)
	if err != nil {
		return Outcome{}, err
	}
	t, err := c.newToken(d.State(), c.Token)
	if err != nil {
		return Outcome{}, err
	}
	d.PutUser(u)
	c.replaceOldest(d, &t)
	d.PutToken(t)
	c.event(d, cluster.Event{Action: "user.login", Target: string(t.User), Text: fmt.Sprintf("%s logged in with %s: %s", t.User, c.Proof, t.Name)})
	return Outcome{}, nil
}

func (c ResetLogin) apply(d *cluster.Draft) (Outcome, error) {
	old, err := d.State().User(c.Name)
	if err != nil {
		return Outcome{}, err
	}
	u := *old
	u.Password, u.Codes, u.Passkeys = "", nil, nil
	d.PutUser(u)
	for t := range d.State().Tokens() {
		if t.User == c.Name && t.ID != c.Keep && (t.Session || t.Once) {
			d.RemoveToken(t.ID)
		}
	}
	c.event(d, cluster.Event{Action: "user.reset", Target: string(c.Name), Text: string(c.Name) + " has no password, second factor and passkey any more, and is logged out of all browsers; tokens stay"})
	return Outcome{}, nil
}

func (c AddPasskey) apply(d *cluster.Draft) (Outcome, error) {
	old, err := d.State().User(c.Name)
	if err != nil {
		return Outcome{}, err
	}
	k := c.Passkey
	if err := cluster.ValidateLine("passkey name", k.Name); err != nil {
		return Outcome{}, err
	}
	refused := cluster.Conflict("passkey", "the passkey is not added")
	for u := range d.State().Users() {
		if u.Passkey(k.ID) >= 0 {
			return Outcome{}, refused.Because("the cluster knows it already")
		}
	}
	if len(old.Passkeys) >= cluster.MaxPasskeys {
		return Outcome{}, refused.Because("you have %d, which is the limit", len(old.Passkeys)).WithHint("remove one first")
	}
	k.CreatedAt = c.At
	u := *old
	u.Passkeys = append(slices.Clone(old.Passkeys), k)
	d.PutUser(u)
	c.event(d, cluster.Event{Action: "user.passkey", Target: string(c.Name), Text: fmt.Sprintf("%s has a new passkey: %s", c.Name, k.Name), After: k.Name})
	return Outcome{}, nil
}

func (c RemovePasskey) apply(d *cluster.Draft) (Outcome, error) {
	old, err := d.State().User(c.Name)
	if err != nil {
		return Outcome{}, err
	}
	i := old.Passkey(c.ID)
	if i < 0 {
		return Outcome{}, cluster.NotFound("passkey", "%s has no such passkey", c.Name)
	}
	u, name := *old, old.Passkeys[i].Name
	u.Passkeys = slices.Delete(slices.Clone(old.Passkeys), i, i+1)
	d.PutUser(u)
	c.event(d, cluster.Event{Action: "user.passkey", Target: string(c.Name), Text: fmt.Sprintf("%s has the passkey %s no more", c.Name, name), Before: name})
	return Outcome{}, nil
}

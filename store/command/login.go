package command

import (
	"slices"

	"paas/cluster"
)

// SetCodes replaces a user's second factor; nil removes it. If the user already has a second factor, Proof must be
// valid for it. It is refused for users without a password, because they would never be asked for a code.
type SetCodes struct {
	By
	Name  cluster.UserName
	Proof cluster.Proof
	Codes *cluster.Codes
}

func (c SetCodes) apply(d *cluster.Draft) (Outcome, error) {
	old, err := d.State().User(c.Name)
	if err != nil {
		return Outcome{}, err
	}
	u, text := *old, sentence(d, "user.second_factor/on", c.Name)
	switch {
	case old.Codes != nil:
		if u, err = u.Spend(c.Proof); err != nil {
			return Outcome{}, err
		}
		text = string(c.Name) + " has new recovery codes"
		if c.Codes == nil {
			text = sentence(d, "user.second_factor/off", c.Name)
		}
	case c.Codes == nil:
		return Outcome{}, errUnchanged
	case old.Password == "":
		return Outcome{}, cluster.Conflict("no_password", "cannot turn on two-factor authentication for %s", c.Name).
			Because("the account has no password").
			WithHint("set a password first")
	}
	u.Codes = c.Codes
	if u.Codes != nil && old.Codes != nil { // a login in the meantime used up a later code
		kept := *u.Codes
		kept.Step = max(kept.Step, old.Codes.Step)
		u.Codes = &kept
	}
	d.PutUser(u)
	c.event(d, cluster.Event{Action: "user.second_factor", Target: string(c.Name), Text: text})
	return Outcome{}, nil
}

// LogIn stores the token of a user that presented a second factor or a passkey, and marks the proof as used. It is
// refused if the proof was used before.
type LogIn struct {
	By
	Token cluster.Token
	Proof cluster.Proof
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
	t, err := newToken(c.By, d.State(), c.Token)
	if err != nil {
		return Outcome{}, err
	}
	d.PutUser(u)
	replaceOldest(c.By, d, &t)
	d.PutToken(t)
	c.record(d, cluster.Event{Action: "user.login/proof", Target: string(t.User)}, t.User, c.Proof, t.Name)
	return Outcome{}, nil
}

// ResetLogin removes a user's password, second factor and passkeys. It ends all their browser sessions except Keep.
type ResetLogin struct {
	By
	Name cluster.UserName
	Keep cluster.TokenID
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
	stopTasksOfEndedSessions(d, c.Name)
	c.record(d, cluster.Event{Action: "user.reset", Target: string(c.Name)}, c.Name)
	return Outcome{}, nil
}

// AddPasskey adds a passkey to a user. It is refused if the passkey is already registered, or the user has
// cluster.MaxPasskeys.
type AddPasskey struct {
	By
	Name    cluster.UserName
	Passkey cluster.Passkey // CreatedAt is taken from By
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
	refused := cluster.Conflict("passkey", "the passkey was not added")
	for u := range d.State().Users() {
		if u.Passkey(k.ID) >= 0 {
			return Outcome{}, refused.Because("it is already registered")
		}
	}
	if len(old.Passkeys) >= cluster.MaxPasskeys {
		return Outcome{}, refused.Because("you have reached the limit of %d passkeys", len(old.Passkeys)).WithHint("remove one first")
	}
	k.CreatedAt = c.At
	u := *old
	u.Passkeys = append(slices.Clone(old.Passkeys), k)
	d.PutUser(u)
	c.record(d, cluster.Event{Action: "user.passkey/added", Target: string(c.Name), After: k.Name}, c.Name, k.Name)
	return Outcome{}, nil
}

// RemovePasskey removes a passkey from a user.
type RemovePasskey struct {
	By
	Name cluster.UserName
	ID   []byte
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
	c.record(d, cluster.Event{Action: "user.passkey/removed", Target: string(c.Name), Before: name}, c.Name, name)
	return Outcome{}, nil
}

package command

import (
	"fmt"
	"slices"
	"time"

	"paas/cluster"
)

// CreateToken stores a token's hash, a CI rule or an SSH key.
type CreateToken struct {
	By
	Token cluster.Token
}

func (c CreateToken) apply(d *cluster.Draft) (Outcome, error) {
	t, err := c.newToken(d.State(), c.Token)
	if err != nil {
		return Outcome{}, err
	}
	if t.Delegated() {
		return Outcome{}, c.putDelegated(d, t)
	}
	c.replaceOldest(d, &t)
	d.PutToken(t)
	switch {
	case t.Once && t.Invited:
		c.event(d, cluster.Event{Action: "user.invited", Target: string(t.User),
			Text: fmt.Sprintf("%s is invited until %s", t.User, t.ExpiresAt.Format(time.DateOnly))})
	case t.User != "" && t.Session:
		c.event(d, cluster.Event{Action: "user.login", Target: string(t.User),
			Text: fmt.Sprintf("%s signed in with a password: %s", t.User, t.Name)})
	default:
		c.event(d, cluster.Event{Action: "token.created", Target: string(t.ID), Text: fmt.Sprintf("token %s created with scope %s", t.Name, t.Scope)})
	}
	return Outcome{}, nil
}

func (c CreateToken) fieldLevel() int {
	if c.Token.Delegated() {
		return cluster.LevelDelivery
	}
	return 0
}

// maxSessions limits the concurrent browser sessions of a user.
const maxSessions = 20

// replaceOldest makes room for a user's new token. A new invitation revokes the previous invitation, and a session
// beyond maxSessions revokes the oldest session.
func (b By) replaceOldest(d *cluster.Draft, t *cluster.Token) {
	var sessions []*cluster.Token
	for other := range d.State().Tokens() {
		switch {
		case other.User == "" || other.User != t.User:
		case other.Once && other.Invited && t.Once && t.Invited:
			d.RemoveToken(other.ID)
		case other.Session && t.Session:
			sessions = append(sessions, other)
		}
	}
	slices.SortStableFunc(sessions, func(a, b *cluster.Token) int { return a.CreatedAt.Compare(b.CreatedAt) })
	for len(sessions) >= maxSessions {
		d.RemoveToken(sessions[0].ID)
		sessions = sessions[1:]
	}
}

// newToken validates t and sets its creation time and author.
func (b By) newToken(s *cluster.State, t cluster.Token) (cluster.Token, error) {
	if err := t.Validate(); err != nil {
		return t, err
	}
	if _, err := s.Token(t.ID); err == nil {
		return t, cluster.Conflict("token_exists", "token %s already exists", t.ID)
	}
	for _, app := range t.Apps {
		if _, err := s.App(app); err != nil {
			return t, err
		}
	}
	if t.User != "" {
		if _, err := s.User(t.User); err != nil {
			return t, err
		}
	}
	if !t.ExpiresAt.IsZero() && !t.ExpiresAt.After(b.At) {
		return t, cluster.Invalid("expires_at", "the expiry time of token %s is in the past", t.Name)
	}
	t.CreatedAt, t.CreatedBy = b.At, b.Actor
	return t, nil
}

// ExchangeToken consumes a one-time token and stores its lasting successor.
type ExchangeToken struct {
	By
	Once  cluster.TokenID
	Token cluster.Token
}

// The lasting token can never do more than the one-time token that it replaces.
func (c ExchangeToken) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	once, err := s.Token(c.Once)
	if err != nil || !once.Once || !once.ExpiresAt.IsZero() && !once.ExpiresAt.After(c.At) {
		return Outcome{}, cluster.Errorf(cluster.KindUnauthenticated, "token", "the one-time token is not valid").
			Because("it has been used, revoked or has expired").WithHint("create a new one on the server's console")
	}
	t := c.Token
	t.Scope, t.Apps, t.Once, t.User, t.Invited = once.Scope, once.Apps, false, once.User, once.Invited && t.Session
	t.Rule = once.Rule
	if !once.Until.IsZero() && (t.ExpiresAt.IsZero() || t.ExpiresAt.After(once.Until)) {
		t.ExpiresAt = once.Until
	}
	t, err = c.newToken(s, t)
	if err != nil {
		return Outcome{}, err
	}
	d.RemoveToken(once.ID)
	c.replaceOldest(d, &t)
	d.PutToken(t)
	if t.User != "" {
		c.event(d, cluster.Event{Action: "user.login", Target: string(t.User),
			Text: fmt.Sprintf("%s signed in with a link: %s", t.User, t.Name)})
		return Outcome{}, nil
	}
	c.event(d, cluster.Event{Action: "token.exchanged", Target: string(t.ID), Text: fmt.Sprintf("one-time token %s exchanged for token %s with scope %s", once.ID, t.Name, t.Scope)})
	return Outcome{}, nil
}

// RevokeToken removes a token.
type RevokeToken struct {
	By
	ID cluster.TokenID
}

func (c RevokeToken) apply(d *cluster.Draft) (Outcome, error) {
	s := d.State()
	t, err := s.Token(c.ID)
	if err != nil {
		return Outcome{}, err
	}
	d.RemoveToken(c.ID)
	c.event(d, cluster.Event{Action: "token.revoked", Target: string(t.ID), Text: fmt.Sprintf("token %s revoked", t.Name)})
	return Outcome{}, c.checkOwnerRemains(s, d)
}

package command

import (
	"fmt"
	"slices"

	"paas/cluster"
)

// putDelegated stores a CI rule, an SSH key or the token of a CI job.
func (b By) putDelegated(d *cluster.Draft, t cluster.Token) error {
	switch {
	case t.CI != nil && t.SSHKey == nil && t.Rule == "":
		return b.putRule(d, t)
	case t.CI == nil && t.SSHKey != nil && t.Rule == "":
		return b.putKey(d, t)
	case t.CI == nil && t.SSHKey == nil:
		return b.putJobToken(d, t)
	}
	return cluster.Invalid("token", "token %s is of more than one kind", t.Name)
}

// putRule refuses a name that another valid rule has, because jobs select a rule by name.
func (b By) putRule(d *cluster.Draft, t cluster.Token) error {
	if err := t.CI.Validate(); err != nil {
		return err
	}
	for other := range d.State().Tokens() {
		switch {
		case other.CI == nil || other.Name != t.Name:
		case other.Expired(b.At):
			d.RemoveToken(other.ID)
		default:
			return cluster.Conflict("token_exists", "CI rule %s already exists", t.Name).
				WithHint("choose another name, or revoke the rule: paas token revoke " + string(other.ID))
		}
	}
	d.PutToken(t)
	claim := t.CI.RepositoryClaim()
	b.event(d, cluster.Event{Action: "token.allowed", Target: string(t.ID),
		Text: fmt.Sprintf("CI rule %s created with scope %s for %s %s of %s", t.Name, t.Scope, claim, t.CI.Claims[claim], t.CI.Issuer)})
	return nil
}

// putKey refuses a key that is in use, because SSH identifies the user by the key alone.
func (b By) putKey(d *cluster.Draft, t cluster.Token) error {
	if t.SSHKey.PublicKey == "" || cluster.ValidateLine("fingerprint", t.SSHKey.Fingerprint) != nil {
		return cluster.Invalid("ssh_key", "SSH key %s has no public key or no fingerprint", t.Name)
	}
	if other := d.State().TokenWithKey(t.SSHKey.PublicKey); other != nil {
		if !other.Expired(b.At) {
			return cluster.Conflict("ssh_key_exists", "the SSH key is already in use").
				WithHint("use another key, or remove this one first: paas keys remove " + t.SSHKey.Fingerprint)
		}
		d.RemoveToken(other.ID)
	}
	d.PutToken(t)
	b.event(d, cluster.Event{Action: "key.added", Target: string(t.ID),
		Text: fmt.Sprintf("SSH key %s added with scope %s: %s", t.Name, t.Scope, t.SSHKey.Fingerprint)})
	return nil
}

// maxJobTokens limits the tokens of one CI rule. A new token beyond it replaces the oldest.
const maxJobTokens = 100

// putJobToken stores a token that stays within its rule's rights and lifetime, and removes the rule's expired tokens.
func (b By) putJobToken(d *cluster.Draft, t cluster.Token) error {
	s := d.State()
	rule, err := s.Token(t.Rule)
	if err != nil || rule.CI == nil || rule.Expired(b.At) || rule.User != t.User ||
		!cluster.ScopeRights(rule.Scope, rule.Apps).Covers(cluster.ScopeRights(t.Scope, t.Apps)) {
		return cluster.Conflict("ci_rule", "the token was not created").
			Because("its CI rule has expired, or was revoked or changed").WithHint("list the rules: paas token list")
	}
	if t.ExpiresAt.IsZero() || rule.Expired(t.ExpiresAt) {
		t.ExpiresAt = rule.ExpiresAt
	}
	var valid []*cluster.Token
	for other := range s.Tokens() {
		switch {
		case other.Rule != rule.ID:
		case other.Expired(b.At):
			d.RemoveToken(other.ID)
		default:
			valid = append(valid, other)
		}
	}
	slices.SortStableFunc(valid, func(a, b *cluster.Token) int { return a.CreatedAt.Compare(b.CreatedAt) })
	for _, old := range valid[:max(0, len(valid)+1-maxJobTokens)] {
		d.RemoveToken(old.ID)
	}
	d.PutToken(t)
	b.event(d, cluster.Event{Action: "token.issued", Target: string(t.ID),
		Text: fmt.Sprintf("CI rule %s issued token %s with scope %s", rule.Name, t.Name, t.Scope)})
	return nil
}

// SetHostKey stores the cluster's SSH host key, unless it has one: clients remember the first.
type SetHostKey struct {
	By
	Key cluster.HostKey
}

func (c SetHostKey) apply(d *cluster.Draft) (Outcome, error) {
	if c.Key.PublicKey == "" || len(c.Key.Seed.Box) == 0 {
		return Outcome{}, cluster.Invalid("ssh_key", "the host key is incomplete")
	}
	if d.State().HostKey() != nil {
		return Outcome{}, errUnchanged
	}
	d.PutHostKey(&c.Key)
	c.event(d, cluster.Event{Action: "key.host", Text: "SSH host key created"})
	return Outcome{}, nil
}

// SetGitHubApp stores the cluster's GitHub App. It is refused if there is one already.
type SetGitHubApp struct {
	By
	App cluster.GitHubApp // CreatedAt and CreatedBy are By's
}

func (c SetGitHubApp) apply(d *cluster.Draft) (Outcome, error) {
	a := c.App
	if err := a.Validate(); err != nil {
		return Outcome{}, err
	}
	if err := CheckNoGitHubApp(d.State()); err != nil {
		return Outcome{}, err
	}
	a.CreatedAt, a.CreatedBy = c.At, c.Actor
	d.PutGitHubApp(&a)
	c.event(d, cluster.Event{Action: "github.created", Target: a.Name,
		Text: fmt.Sprintf("GitHub App %s of %s created at %s", a.Name, a.Owner, a.URL)})
	return Outcome{}, nil
}

// CheckNoGitHubApp returns a KindConflict error if the cluster has a GitHub App.
func CheckNoGitHubApp(s *cluster.State) error {
	if a := s.GitHubApp(); a != nil {
		return cluster.Conflict("github_app", "the cluster already has the GitHub App %s", a.Name).
			WithHint("to replace it, remove it first: paas source github remove")
	}
	return nil
}

// RemoveGitHubApp deletes the App's credentials. Sources that use it fail until there is another App.
type RemoveGitHubApp struct{ By }

func (c RemoveGitHubApp) apply(d *cluster.Draft) (Outcome, error) {
	a := d.State().GitHubApp()
	if a == nil {
		return Outcome{}, cluster.NotFound("github_app", "the cluster has no GitHub App")
	}
	d.PutGitHubApp(nil)
	c.event(d, cluster.Event{Action: "github.removed", Target: a.Name, Text: "GitHub App " + a.Name + " removed"})
	return Outcome{}, nil
}

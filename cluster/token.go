package cluster

import (
	"time"

	"paas/cluster/radix"
)

// Token is an API credential. Only a hash of its secret half is kept.
type Token struct {
	ID        TokenID   `json:"id"`
	Name      string    `json:"name"`
	Hash      []byte    `json:"-" cbor:"hash"` // SHA-256 of the secret half, which has 256 random bits
	Scope     Scope     `json:"scope"`
	Apps      []AppName `json:"apps,omitempty"` // empty means all
	CreatedAt time.Time `json:"created_at"`
	CreatedBy string    `json:"created_by"`
	ExpiresAt time.Time `json:"expires_at,omitzero"` // zero means never
	// AppIDs are the apps that Apps meant when the token was created; see State.ScopeOf. It is nil below LevelAppIDs.
	AppIDs []AppID `json:"-" cbor:"app_ids,omitempty"`
	// Restriction narrows the scope for a coding agent.
	Restriction Restriction `json:"restriction,omitempty"`
	// Once makes the token good for a single exchange into a lasting one: the first
	// admin's one-time login.
	Once bool `json:"once,omitempty"`
	// Session says that a browser holds it.
	Session bool `json:"session,omitempty"`
	// Until bounds the lasting token that replaces a one-time token; zero: nothing does.
	Until time.Time `json:"until,omitzero"`
	// User is the person whose token it is: see State.RightsOf. "" for all others.
	User UserName `json:"user,omitempty"`
	// Invited is a person's session, or the one-time token for it, that may choose a
	// password without knowing the last one.
	Invited bool `json:"invited,omitempty"`
	// Issuer is set for an invitation, from LevelOrigins on.
	Issuer Issuer `json:"-" cbor:"issuer,omitzero"`

	// CI and SSHKey make the record a CI rule or an SSH key. Its secret was discarded.
	CI     *CIRule `json:"ci,omitempty"`
	SSHKey *SSHKey `json:"ssh_key,omitempty"`
	// Rule is the CI rule that the token derives from. The token is removed with its rule.
	Rule TokenID `json:"rule,omitempty"`
}

// Whole reports whether t was made for everything that its person, or an admin, may do.
func (t *Token) Whole() bool { return t.Scope == ScopeAdmin && len(t.Apps) == 0 && !t.Delegated() }

// Delegated reports whether t is an SSH key, a CI rule or a CI job's token. These never count as an owner's login.
func (t *Token) Delegated() bool { return t.CI != nil || t.SSHKey != nil || t.Rule != "" }

// Expired reports whether t was good until some moment before at, or until at.
func (t *Token) Expired(at time.Time) bool { return !t.ExpiresAt.IsZero() && !at.Before(t.ExpiresAt) }

// SSHKey is a public key that may push and fetch over SSH.
type SSHKey struct {
	// PublicKey is in the format of authorized_keys, without options or a comment.
	PublicKey string `json:"public_key"`
	// Fingerprint is what ssh-keygen -l prints: "SHA256:…".
	Fingerprint string `json:"fingerprint"`
}

// TokenWithKey returns the token of an SSH public key, or nil.
func (s *State) TokenWithKey(publicKey string) *Token {
	for t := range radix.Values(s.tokens) {
		if t.SSHKey != nil && t.SSHKey.PublicKey == publicKey {
			return t
		}
	}
	return nil
}

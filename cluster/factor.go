package cluster

import (
	"bytes"
	"slices"
	"time"
)

// Codes is a user's second factor: a TOTP authenticator with a 30-second period, and recovery codes.
type Codes struct {
	// Secret is the TOTP key.
	Secret Secret    `json:"secret"`
	Since  time.Time `json:"since"`
	// Step is the last period whose code was used. Codes up to that period are rejected.
	Step int64 `json:"step"`
	// Recovery holds the hashes of the unused recovery codes, as computed by package identity.
	Recovery [][]byte `json:"recovery,omitempty"`
}

// MaxPasskeys limits the passkeys of one user.
const MaxPasskeys = 20

// Passkey is a WebAuthn credential on a user's device. It needs no password, because the device verifies its owner.
type Passkey struct {
	// ID is the credential ID.
	ID        []byte    `json:"id"`
	Name      string    `json:"name"`
	CreatedAt time.Time `json:"created_at"`
	// Host is the only host for which browsers offer the passkey.
	Host      string `json:"host"`
	PublicKey []byte `json:"public_key"`
	// Synced is set if the key may be on several of the user's devices.
	Synced bool `json:"synced,omitempty"`
	// AskedAt is the time of the last challenge that the passkey signed. Responses to older challenges are rejected.
	AskedAt time.Time `json:"asked_at,omitzero"`
}

// Proof records a valid code or passkey that a user presented. It can be used once.
type Proof struct {
	// Step is the period of a TOTP code, or 0 for other proofs.
	Step int64 `json:"step,omitempty"`
	// Recovery is the hash of a recovery code.
	Recovery []byte `json:"recovery,omitempty"`
	// Passkey is the ID of a passkey, and AskedAt the time of its challenge.
	Passkey []byte    `json:"passkey,omitempty"`
	AskedAt time.Time `json:"asked_at,omitzero"`
}

// String names the login method for the audit log.
func (p Proof) String() string {
	switch {
	case len(p.Passkey) > 0:
		return "a passkey"
	case p.Step > 0:
		return "a password and a code"
	}
	return "a password and a recovery code"
}

// Spend returns u with p marked as used. It returns an Error of KindConflict if p was already used or its factor was
// removed.
func (u User) Spend(p Proof) (User, error) {
	if len(p.Passkey) > 0 {
		return u.spendPasskey(p)
	}
	if u.Codes == nil {
		return u, Conflict("no_second_factor", "%s has no second factor", u.Name)
	}
	codes := *u.Codes
	u.Codes = &codes
	i := slices.IndexFunc(codes.Recovery, func(hash []byte) bool { return bytes.Equal(hash, p.Recovery) })
	switch {
	case p.Step > codes.Step:
		codes.Step = p.Step
	case p.Step == 0 && i >= 0:
		codes.Recovery = slices.Delete(slices.Clone(codes.Recovery), i, i+1)
	default:
		return u, Conflict("code_used", "the code was used already").WithHint("wait for the next one, up to 30 seconds")
	}
	return u, nil
}

func (u User) spendPasskey(p Proof) (User, error) {
	i := u.Passkey(p.Passkey)
	if i < 0 || !p.AskedAt.After(u.Passkeys[i].AskedAt) {
		return u, Conflict("passkey_used", "the passkey does not count").Because("its answer was used already, or it was removed").WithHint("try again")
	}
	u.Passkeys = slices.Clone(u.Passkeys)
	u.Passkeys[i].AskedAt = p.AskedAt
	return u, nil
}

// Passkey returns the index of the passkey with the given ID, or -1.
func (u User) Passkey(id []byte) int {
	return slices.IndexFunc(u.Passkeys, func(k Passkey) bool { return bytes.Equal(k.ID, id) })
}

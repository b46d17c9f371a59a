package cluster

import (
	"bytes"
	"iter"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"paas/cluster/radix"
)

// UserName is a user's unique name: an email address or a short name.
type UserName string

const (
	// MaxUsers limits the users of a cluster, because every server keeps them in memory.
	MaxUsers    = 1000
	maxUserName = 120
	// minPasswordLength and MaxPassword limit the length of a password, in characters. The minimum makes it hard to
	// guess; the maximum limits the hashing time.
	minPasswordLength, MaxPassword = 12, 200
	// minDistinctChars is the minimum number of distinct characters in a password.
	minDistinctChars = 5
)

var userNameRE = Pattern(`^[a-z0-9]([a-z0-9._+-]{0,62}[a-z0-9])?(@([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)?$`)

// platformActors are the actor names that events use for the cluster's own components.
var platformActors = []string{"paas", "scheduler"}

// Validate checks that n is a valid user name.
func (n UserName) Validate() error {
	e := Invalid("user_name", "user name %s is not valid", Quote(string(n)))
	switch {
	case slices.Contains(platformActors, string(n)):
		return e.Because("it is reserved for cluster components in events").WithHint("choose another name")
	case len(n) <= maxUserName && userNameRE().MatchString(string(n)):
		return nil
	}
	e = e.Because("a name must be an email address or up to 64 letters, digits and . _ + -, in lower case")
	if lower := UserName(strings.ToLower(string(n))); lower != n && len(n) <= maxUserName &&
		userNameRE().MatchString(string(lower)) {
		return e.WithHint("write it as " + string(lower))
	}
	return e
}

// User is a user account. A user's tokens have at most the user's rights, and are removed with the user.
type User struct {
	Name     UserName `json:"name"`
	FullName string   `json:"full_name,omitempty"`
	Rights
	// Password is a hash from package identity, or "" until the user sets a password.
	Password string `json:"-" cbor:"password,omitempty"`
	// Codes is the second factor that is required with the password, or nil.
	Codes *Codes `json:"-" cbor:"codes,omitempty"`
	// Passkeys are in the order in which they were added.
	Passkeys  []Passkey `json:"-" cbor:"passkeys,omitempty"`
	CreatedAt time.Time `json:"created_at"`
	CreatedBy string    `json:"created_by"`
	// Account identifies the user at the identity provider. It is nil until they sign in through it.
	Account *ProviderAccount `json:"account,omitempty"`
}

// Validate checks the user's names and rights.
func (u *User) Validate() error {
	if err := u.Name.Validate(); err != nil {
		return err
	}
	if u.FullName != "" {
		if err := ValidateLine("full name", u.FullName); err != nil {
			return err
		}
	}
	return u.Rights.Validate()
}

// ValidatePassword checks a new password for the named user. The error does not repeat the password.
func ValidatePassword(name UserName, password Redacted) error {
	text := password.Reveal()
	e := Invalid("password", "the password is not valid")
	n := utf8.RuneCountInString(text)
	switch {
	case n < minPasswordLength || n > MaxPassword:
		return e.Because("it has %d characters; it must have %d to %d", n, minPasswordLength, MaxPassword).
			WithHint("use a passphrase of 4 or 5 words")
	case !utf8.ValidString(text) || strings.ContainsFunc(text, unicode.IsControl):
		return e.Because("it contains unprintable characters")
	case distinctChars(text) < minDistinctChars || strings.EqualFold(text, string(name)):
		return e.Because("it is too easy to guess").WithHint("use a passphrase of 4 or 5 words")
	}
	return nil
}

// distinctChars counts the distinct characters of s.
func distinctChars(s string) int {
	seen := map[rune]bool{}
	for _, r := range s {
		seen[r] = true
	}
	return len(seen)
}

// User returns the named user, or an Error of KindNotFound.
func (s *State) User(name UserName) (*User, error) {
	if u, ok := radix.Get(s.users, name); ok {
		return u, nil
	}
	e := NotFound("user", "no user %s", Quote(string(name)))
	var names []string
	for u := range radix.Values(s.users) {
		names = append(names, string(u.Name))
	}
	return nil, e.WithNearest(string(name), names).WithFix("list them", "paas users")
}

// PasswordOf returns a user's password hash, or "" if there is no such user or no password. Unlike User, it takes the
// same time for all names.
func (s *State) PasswordOf(name UserName) string {
	if u, ok := radix.Get(s.users, name); ok {
		return u.Password
	}
	return ""
}

// Users yields all users, sorted by name.
func (s *State) Users() iter.Seq[*User] { return radix.Values(s.users) }

// RightsOf returns a token's effective rights: the rights it was created with, limited to its user's current rights.
func (s *State) RightsOf(t *Token) Rights {
	own := ScopeRights(s.ScopeOf(t))
	if t.User == "" {
		return own
	}
	u, ok := radix.Get(s.users, t.User)
	if !ok {
		return Rights{}
	}
	held := u.Rights
	held.Projects = s.ProjectRoles(u.Name)
	return own.Within(s.WithMembers(held))
}

// Owned reports whether the cluster has an owner at the given time. An owner is a user with RoleOwner, or an admin
// token that belongs to neither a user nor a browser session.
func (s *State) Owned(at time.Time) bool {
	for u := range radix.Values(s.users) {
		if u.Role == RoleOwner {
			return true
		}
	}
	for t := range radix.Values(s.tokens) {
		if t.User == "" && t.Whole() && !t.Once && !t.Session && !t.Expired(at) {
			return true
		}
	}
	return false
}

// PutUser stores u, new or changed.
func (d *Draft) PutUser(u User) { radix.Set(&d.s.users, u.Name, &u) }

// RemoveUser removes a user and their tokens.
func (d *Draft) RemoveUser(name UserName) {
	for t := range d.State().Tokens() {
		if t.User == name {
			d.RemoveToken(t.ID)
		}
	}
	d.removeProjectRoles(name)
	radix.Delete(&d.s.users, name)
}

// removeRoles removes app from the rights of all users.
func (d *Draft) removeRoles(app AppName) {
	for u := range d.State().Users() {
		if u.Apps[app] > RoleNone {
			changed := *u
			changed.Rights = u.With(app, RoleNone)
			d.PutUser(changed)
		}
	}
}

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
		return u, Conflict("no_second_factor", "two-factor authentication is off for %s", u.Name)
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
		return u, Conflict("code_used", "the code has already been used").WithHint("wait up to 30s for the next code")
	}
	return u, nil
}

func (u User) spendPasskey(p Proof) (User, error) {
	i := u.Passkey(p.Passkey)
	if i < 0 || !p.AskedAt.After(u.Passkeys[i].AskedAt) {
		return u, Conflict("passkey_used", "the passkey was rejected").
			Because("its response has already been used, or the passkey was removed").WithHint("try again")
	}
	u.Passkeys = slices.Clone(u.Passkeys)
	u.Passkeys[i].AskedAt = p.AskedAt
	return u, nil
}

// Passkey returns the index of the passkey with the given ID, or -1.
func (u User) Passkey(id []byte) int {
	return slices.IndexFunc(u.Passkeys, func(k Passkey) bool { return bytes.Equal(k.ID, id) })
}

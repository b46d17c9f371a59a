package cluster

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"paas/cluster/radix"
)

// Secret is a value sealed with the cluster's key by package identity before it
// enters a command. No log, snapshot, backup or API body holds its plaintext.
// Printed, logged or sent as JSON it shows a fingerprint of the sealed bytes,
// so canonical exports can still be compared.
type Secret struct {
	Key string // ID of the sealing key
	Box []byte // nonce and ciphertext
}

// String never shows the value.
func (s Secret) String() string {
	if len(s.Box) == 0 {
		if strings.HasPrefix(s.Key, sealedMark) {
			return s.Key
		}
		return "[empty]"
	}
	sum := sha256.Sum256(s.Box)
	return sealedMark + hex.EncodeToString(sum[:6]) + "]"
}

// LogValue never shows the value.
func (s Secret) LogValue() slog.Value { return slog.StringValue(s.String()) }

// MarshalText is for JSON: the fingerprint. CBOR stores the fields.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText lets API clients read objects that hold secrets and print them
// again as they came: the fingerprint is all that they get.
func (s *Secret) UnmarshalText(b []byte) error {
	*s = Secret{}
	if strings.HasPrefix(string(b), sealedMark) {
		s.Key = string(b)
	}
	return nil
}

// sealedMark begins the fingerprint; no key ID looks like it.
const sealedMark = "[sealed "

// Redacted is a plaintext secret on its way through memory. It prints as dots
// everywhere; Reveal is the only way to the value.
type Redacted string

// Reveal returns the value. Callers are the sealing code, the agent's
// container environment and the audited config route.
func (r Redacted) Reveal() string { return string(r) }

func (r Redacted) String() string       { return "••••••" }
func (r Redacted) GoString() string     { return "cluster.Redacted(••••••)" }
func (r Redacted) LogValue() slog.Value { return slog.StringValue("••••••") }

// ConfigDifference is a key that differs between two configs. It omits the values, which are secret.
type ConfigDifference struct {
	Key string
	Had bool // the first config has the key
	Has bool // the second config has the key
}

// ConfigDifferences returns the keys that differ, sorted. Secrets that came through the
// API are compared by their fingerprints.
func ConfigDifferences(now, next map[string]Secret) []ConfigDifference {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(now)), maps.Keys(next))
	slices.Sort(keys)
	var out []ConfigDifference
	for _, k := range slices.Compact(keys) {
		a, had := now[k]
		b, has := next[k]
		if had != has || a.String() != b.String() {
			out = append(out, ConfigDifference{Key: k, Had: had, Has: has})
		}
	}
	return out
}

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

// CIRule lets CI jobs exchange an OpenID Connect ID token for an API token.
type CIRule struct {
	Issuer string `json:"issuer"`
	// Claims must all match the ID token's. A value that ends with * is a prefix.
	Claims map[string]string `json:"claims"`
	// CA holds the issuer's CA certificates as PEM. If empty, the host's roots are used.
	CA string `json:"ca,omitempty"`
	// Inside allows an issuer on a server's own host. It is set in the rules of owners.
	Inside bool `json:"inside,omitempty"`
}

// The claims that identify a repository. Unlike a name, an ID never passes to another owner.
const (
	ClaimRepositoryID = "repository_id" // GitHub and Forgejo
	ClaimProjectID    = "project_id"    // GitLab
)

const maxClaims = 20

var (
	claimNameRE    = Pattern(`^[A-Za-z][A-Za-z0-9_.-]{0,99}$`)
	repositoryIDRE = Pattern(`^[1-9][0-9]{0,19}$`)
)

// RepositoryClaim returns the name of the claim that identifies r's repository.
func (r *CIRule) RepositoryClaim() string {
	if _, gitLab := r.Claims[ClaimProjectID]; gitLab {
		return ClaimProjectID
	}
	return ClaimRepositoryID
}

// Overlaps reports whether one ID token can match both r and other.
func (r *CIRule) Overlaps(other *CIRule) bool {
	for name, value := range r.Claims { // all must be compatible: order does not matter
		if theirs, both := other.Claims[name]; both && !claimIncludes(value, theirs) && !claimIncludes(theirs, value) {
			return false
		}
	}
	return r.Issuer == other.Issuer && r.RepositoryClaim() == other.RepositoryClaim() // no issuer sends both
}

// claimIncludes reports whether the claim pattern wide matches all values that narrow matches.
func claimIncludes(wide, narrow string) bool {
	prefix, wildcard := strings.CutSuffix(wide, "*")
	return wide == narrow || wildcard && strings.HasPrefix(narrow, prefix)
}

// Validate rejects a rule that is unsafe or can never match. It does not contact the issuer.
func (r *CIRule) Validate() error {
	if err := ValidateIssuer(r.Issuer); err != nil {
		return err
	}
	if len(r.CA) > maxDrainCA || r.CA != "" && !x509.NewCertPool().AppendCertsFromPEM([]byte(r.CA)) {
		return Invalid("ca", "the issuer's CA certificate is not valid").Because("it must be a PEM certificate of at most 256 KiB")
	}
	if len(r.Claims) > maxClaims {
		return Invalid("claim", "the rule has too many claims").Because("the limit is %d", maxClaims)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Claims)) {
		if err := validateClaim(name, r.Claims[name]); err != nil {
			return err
		}
	}
	if !repositoryIDRE().MatchString(r.Claims[r.RepositoryClaim()]) {
		return Invalid("claim", "the rule requires the numeric ID of the repository").
			Because("a repository's name can pass to another owner").
			WithHint("on GitHub and Forgejo, add --claim repository_id=ID; on GitLab, add --claim project_id=ID")
	}
	return r.validateRef()
}

func validateClaim(name, value string) error {
	bad := Invalid("claim", "claim %s is not valid", Quote(name)).WithHint("for example: --claim environment=production")
	switch {
	case !claimNameRE().MatchString(name):
		return bad.Because("a name must be letters, digits, '_', '.' and '-'")
	case name == "sub":
		return bad.Because("its format changes over time; match the claims that it is made of")
	case slices.Contains([]string{"iss", "aud", "exp", "nbf", "iat", "jti"}, name):
		return bad.Because("a rule cannot set the standard claims of a token")
	case ValidateLine("claim", value) != nil:
		return bad.Because("its value must be one line of 1 to %d printable characters", maxLine)
	case strings.Contains(strings.TrimSuffix(value, "*"), "*"):
		return bad.Because("* is allowed only at the end of its value")
	}
	return nil
}

func (r *CIRule) validateRef() error {
	ref, found := r.Claims["ref"]
	full, gitLab := strings.HasPrefix(ref, "refs/"), r.RepositoryClaim() == ClaimProjectID
	switch {
	case gitLab && r.Claims[ClaimRepositoryID] != "":
		return Invalid("claim", "the rule has both repository_id and project_id").Because("no issuer sends both").
			WithHint("keep repository_id for GitHub and Forgejo, or project_id for GitLab")
	case found && gitLab && (full || r.Claims["ref_type"] != "branch" && r.Claims["ref_type"] != "tag"):
		return Invalid("claim", "claim ref must be a short name, together with claim ref_type").
			Because("on GitLab, a branch and a tag with the same name have the same ref").
			WithHint("for example: --claim ref=main --claim ref_type=branch")
	case found && !gitLab && !full:
		return Invalid("claim", "claim ref must start with refs/").WithHint("for example: --claim ref=refs/heads/main")
	}
	return nil
}

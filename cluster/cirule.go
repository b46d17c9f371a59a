package cluster

import (
	"crypto/x509"
	"maps"
	"slices"
	"strings"
)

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
			WithFixes(FlagFix("on GitHub and Forgejo, add", "claim=repository_id=ID"), FlagFix("on GitLab, add", "claim=project_id=ID"))
	}
	return r.validateRef()
}

func validateClaim(name, value string) error {
	bad := Invalid("claim", "claim %s is not valid", Quote(name)).WithFlags("for example", "claim=environment=production")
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
			WithFlags("for example", "claim=ref=main", "claim=ref_type=branch")
	case found && !gitLab && !full:
		return Invalid("claim", "claim ref must start with refs/").WithFlags("for example", "claim=ref=refs/heads/main")
	}
	return nil
}

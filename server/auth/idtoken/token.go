package idtoken

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"

	"paas/cluster"
	"paas/cluster/format"
)

// clockSkew is the tolerated difference between the issuer's clock and ours.
const clockSkew = time.Minute

// Token is a parsed ID token. Its claims are untrusted until Verifier.Verify accepts it.
type Token struct {
	signed *jose.JSONWebSignature
	claims map[string]any
}

// Rejected returns the error for an ID token that cannot be exchanged.
func Rejected(reason string, args ...any) *cluster.Error {
	return cluster.Errorf(cluster.KindUnauthenticated, "id_token", "the ID token was rejected").Because(reason, args...)
}

// Parse decodes a JWT without verifying it. It accepts only public-key algorithms.
func Parse(text cluster.Redacted) (*Token, error) {
	invalid := Rejected("it is not a JWT that is signed with a public-key algorithm").WithDetails("", "paas help login")
	signed, err := jose.ParseSignedCompact(text.Reveal(), []jose.SignatureAlgorithm{jose.RS256, jose.RS384, jose.RS512,
		jose.PS256, jose.PS384, jose.PS512, jose.ES256, jose.ES384, jose.ES512, jose.EdDSA})
	if err != nil {
		return nil, invalid
	}
	t := &Token{signed: signed}
	payload := json.NewDecoder(bytes.NewReader(signed.UnsafePayloadWithoutVerification()))
	payload.UseNumber()
	if payload.Decode(&t.claims) != nil {
		return nil, invalid
	}
	return t, nil
}

// claim returns a claim that is a string, a number or a boolean, and "" for all others.
func (t *Token) claim(name string) string {
	switch v := t.claims[name].(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	case bool:
		return strconv.FormatBool(v)
	}
	return ""
}

// shown returns a claim in a form that is safe for messages.
func (t *Token) shown(name string) string { return format.Excerpt(t.claim(name), 100) }

// Concerns reports whether r is a rule for t's issuer and repository.
func (t *Token) Concerns(r *cluster.CIRule) bool {
	id := r.RepositoryClaim()
	return t.claim("iss") == r.Issuer && t.claim(id) == r.Claims[id]
}

// Repository describes t's repository: "repository_id 7 of https://…".
func (t *Token) Repository() string {
	id := cluster.ClaimRepositoryID
	if t.claim(cluster.ClaimProjectID) != "" {
		id = cluster.ClaimProjectID
	}
	return fmt.Sprintf("%s %s of %s", id, cmp.Or(t.shown(id), "(missing)"), cmp.Or(t.shown("iss"), "(no issuer)"))
}

var (
	commitRE = cluster.Pattern(`^[0-9a-f]{7,64}$`)
	runRE    = cluster.Pattern(`^[0-9]{1,20}$`)
)

// Job describes t's job for events: "commit 4f2c9e1, run 123". It leaves out what t lacks.
func (t *Token) Job() string {
	var parts []string
	if sha := t.claim("sha"); commitRE().MatchString(sha) {
		parts = append(parts, "commit "+sha[:7])
	}
	if run := t.claim("run_id"); runRE().MatchString(run) {
		parts = append(parts, "run "+run)
	} else if pipeline := t.claim("pipeline_id"); runRE().MatchString(pipeline) {
		parts = append(parts, "pipeline "+pipeline)
	}
	return cmp.Or(strings.Join(parts, ", "), "CI job")
}

// CheckValidity checks t's audience and lifetime.
func (t *Token) CheckValidity(audience string, now time.Time) error {
	audiences, isList := t.claims["aud"].([]any)
	if !isList {
		audiences = []any{t.claims["aud"]}
	}
	if !slices.ContainsFunc(audiences, func(a any) bool { text, _ := a.(string); return text == audience }) {
		return Rejected("its audience is not %s", audience).
			WithHint("on GitLab, set aud in id_tokens; elsewhere, add --audience " + audience)
	}
	seconds := func(t time.Time) float64 { return float64(t.Unix()) }
	expiry, _ := t.claims["exp"].(json.Number)
	if end, err := expiry.Float64(); err != nil || end <= seconds(now.Add(-clockSkew)) {
		return Rejected("it has expired").WithHint("log in at the start of the job, and check the server's clock")
	}
	notBefore, _ := t.claims["nbf"].(json.Number)
	if start, err := notBefore.Float64(); err == nil && start > seconds(now.Add(clockSkew)) {
		return Rejected("it is not valid yet").WithHint("check the clocks of the server and the issuer")
	}
	return nil
}

// untrustedEvents are the claims of jobs that strangers can start, but that look like jobs of the repository's own
// branch. GitHub gives these events the ref of the base or default branch. GitLab before 18.2.2 gives a fork's merge
// request the ID of the target project, with the fork's branch as its ref.
var untrustedEvents = [][2]string{
	{"event_name", "pull_request_target"},
	{"event_name", "workflow_run"},
	{"event_name", "issue_comment"},
	{"pipeline_source", "merge_request_event"},
	{"pipeline_source", "external_pull_request_event"},
}

// Mismatch returns why t's claims do not satisfy r, or "" if they do. It does not reveal the values that r requires.
func (t *Token) Mismatch(r *cluster.CIRule) string {
	for _, name := range slices.Sorted(maps.Keys(r.Claims)) {
		got := t.claim(name)
		prefix, wildcard := strings.CutSuffix(r.Claims[name], "*")
		switch {
		case got == "":
			return "requires the claim " + name
		case got != prefix && (!wildcard || !strings.HasPrefix(got, prefix)):
			return fmt.Sprintf("does not allow %s=%s", name, t.shown(name))
		}
	}
	for _, event := range untrustedEvents {
		if name, value := event[0], event[1]; t.claim(name) == value && r.Claims[name] != value {
			return fmt.Sprintf("does not name %s=%s, which can run the code of a fork", name, value)
		}
	}
	return ""
}

package cluster

import "strings"

// Restriction narrows a token of ScopeDeploy for a coding agent. It is not a Scope, because scopes are ordered and
// older clients refuse unknown ones. The zero value restricts nothing.
type Restriction string

const (
	// RestrictionAgent can deploy, scale, roll back and read logs. It reads no values or data, and removes nothing.
	RestrictionAgent Restriction = "agent"
	// RestrictionAgentRead reads what RestrictionAgent does, and changes nothing.
	RestrictionAgentRead Restriction = "agent-read"
)

// ParseTokenScope reads the name that users give to the scope and the restriction of a token.
func ParseTokenScope(name string) (scope Scope, r Restriction, err error) {
	if r := Restriction(name); r == RestrictionAgent || r == RestrictionAgentRead {
		return ScopeDeploy, r, nil
	}
	if scope.UnmarshalText([]byte(name)) != nil || scope == ScopeNone {
		return ScopeNone, "", Invalid("scope", "unknown scope %s", Quote(name)).
			WithHint("use: " + strings.Join(scopeNames[1:], ", ") + ", agent or agent-read")
	}
	return scope, "", nil
}

// ScopeName is the inverse of ParseTokenScope. A restriction is omitted if the scope allows even less.
func (t *Token) ScopeName() string {
	if t.Restriction != "" && t.Scope == ScopeDeploy {
		return string(t.Restriction)
	}
	return t.Scope.String()
}

// ValidateRestriction allows a restriction only on an ordinary API token. The other kinds lead to further tokens.
func (t *Token) ValidateRestriction() error {
	switch {
	case t.Restriction == "":
	case t.Restriction != RestrictionAgent && t.Restriction != RestrictionAgentRead:
		return Invalid("scope", "unknown restriction %s", Quote(string(t.Restriction))).Because("valid values: agent, agent-read")
	case t.Scope != ScopeDeploy:
		return Invalid("scope", "the token was not created").Because("the restriction %s requires the scope deploy", t.Restriction)
	case t.Once || t.Session || t.Delegated():
		return Invalid("scope", "the scope %s is only for API tokens", t.Restriction).
			WithFix("create one", "paas token create NAME --scope %s", t.Restriction)
	}
	return nil
}

// Refusal returns the error for a request that r does not allow. what completes "its scope is agent, which cannot".
func (r Restriction) Refusal(what string) *Error {
	return Errorf(KindForbidden, "agent_scope", "permission denied for this token").
		Because("its scope is %s, which cannot %s", r, what).
		WithDetails("ask a user to do it with their own login", "paas help agents")
}

package cluster

import (
	"strings"

	"paas/cluster/radix"
)

// Issuer is the creator of an invitation or a join token, which is valid only while its creator could still issue it.
// The zero value means that the credential has no creator to depend on.
type Issuer struct {
	User UserName `json:"user,omitempty"`
	// Token is set for a creator that is no user. For a CI job, it is the job's rule.
	Token TokenID `json:"token,omitempty"`
}

// IssuerHas reports whether i still has a cluster-wide role. It is true for the zero Issuer.
func (s *State) IssuerHas(i Issuer, role Role) bool {
	switch {
	case i.User != "":
		u, found := radix.Get(s.users, i.User)
		return found && u.Role >= role
	case i.Token != "":
		t, found := radix.Get(s.tokens, i.Token)
		return found && s.RightsOf(t).Role >= role
	}
	return true
}

// IssuerRole returns the role that creating j needs. A server has the keys to everything.
func (j *Join) IssuerRole() Role {
	if j.Server {
		return RoleOwner
	}
	return RoleOperator
}

// UserOfActor returns the user that a field such as CreatedBy names, also in "USER via TOKEN". The name may instead be
// that of a token without a user.
func UserOfActor(actor string) UserName {
	name, _, _ := strings.Cut(actor, " via ")
	return UserName(name)
}

// CredentialsChanged reports whether a user, a token or a join token was written since the state before.
func (d *Draft) CredentialsChanged(before *State) bool {
	return d.s.users != before.users || d.s.tokens != before.tokens || d.s.joins != before.joins
}

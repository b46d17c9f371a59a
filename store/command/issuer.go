package command

import "paas/cluster"

// revokeOrphanedCredentials removes the invitations and unused join tokens that their creators could no longer issue.
// It follows every command, because a role can also end with a sign-in or with the removal of a token.
func revokeOrphanedCredentials(b By, before *cluster.State, d *cluster.Draft) {
	if !d.CredentialsChanged(before) {
		return
	}
	s := d.State()
	for t := range s.Tokens() {
		if !s.IssuerHas(t.Issuer, cluster.RoleOwner) {
			d.RemoveToken(t.ID)
			b.record(d, cluster.Event{Action: "token.revoked/issuer", Target: string(t.ID)}, t.User, t.CreatedBy)
		}
	}
	for j := range s.Joins() {
		if !j.Used() && !s.IssuerHas(j.Issuer, j.IssuerRole()) {
			d.RemoveJoin(j.ID)
			b.record(d, cluster.Event{Action: "join.revoked/issuer", Target: string(j.ID)}, j.ID, j.CreatedBy)
		}
	}
}

// assignIssuers finds the creators of the credentials from before cluster.LevelOrigins, which have only a name. A name
// that a token without a user has leaves the credential valid until it expires. The credentials of a creator who is gone
// are revoked.
func assignIssuers(d *cluster.Draft) {
	s, tokenNames := d.State(), map[string]bool{}
	for t := range s.Tokens() {
		tokenNames[t.Name] = tokenNames[t.Name] || t.User == ""
	}
	replaceIssuers(d, func(old cluster.Issuer, createdBy string) cluster.Issuer {
		if user := cluster.UserOfActor(createdBy); user.Validate() == nil && !tokenNames[createdBy] {
			return cluster.Issuer{User: user}
		}
		return old
	})
}

// keepIssuedBy makes the credentials that a token has issued independent of it.
func keepIssuedBy(d *cluster.Draft, id cluster.TokenID) {
	replaceIssuers(d, func(old cluster.Issuer, _ string) cluster.Issuer {
		if old.Token == id {
			return cluster.Issuer{}
		}
		return old
	})
}

// replaceIssuers calls replace for each invitation and join token.
func replaceIssuers(d *cluster.Draft, replace func(old cluster.Issuer, createdBy string) cluster.Issuer) {
	for old := range d.State().Tokens() {
		if t := *old; t.Once && t.Invited {
			if t.Issuer = replace(t.Issuer, t.CreatedBy); t.Issuer != old.Issuer {
				d.PutToken(t)
			}
		}
	}
	for old := range d.State().Joins() {
		j := *old
		if j.Issuer = replace(j.Issuer, j.CreatedBy); j.Issuer != old.Issuer {
			d.PutJoin(j)
		}
	}
}

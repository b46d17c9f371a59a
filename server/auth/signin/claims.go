package signin

import (
	"context"
	"errors"
	"slices"
	"strings"
	"unicode"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"paas/cluster"
)

// maxGroups and maxSubject limit the groups and the subject's length, far above the values of real providers.
const maxGroups, maxSubject = 2000, 500

// User is the identity that a provider reports for a login.
type User struct {
	// Subject is the user's permanent ID at the provider.
	Subject string
	// Email is "" unless the address is verified. Claimed is the reported address, verified or not.
	Email, Claimed string
	// OtherEmails are the user's further verified addresses.
	OtherEmails []string
	Name        string
	Groups      []string
}

// claims holds a provider's claims about a user, by name.
type claims map[string]any

// claims returns the provider's claims about a user. It fails if the provider omits the groups because there are too
// many, since the user would otherwise lose their roles.
func (d *discovery) claims(ctx context.Context, p *cluster.Provider, id *oidc.IDToken, token *oauth2.Token) (claims, error) {
	said, err := d.allClaims(ctx, p, id, token)
	if err == nil && len(p.Groups) > 0 && said.isDistributed(p.GroupsClaim) {
		return nil, loginError("%s omitted your groups because you are in too many", p.Name).
			WithHint("ask an owner of this cluster to configure it to send only the groups that paas uses")
	}
	return said, err
}

// allClaims returns the claims of the ID token. If the email, its verification or the groups are missing, it adds the
// claims of the UserInfo endpoint.
func (d *discovery) allClaims(ctx context.Context, p *cluster.Provider, id *oidc.IDToken, token *oauth2.Token) (claims, error) {
	var said claims
	if err := id.Claims(&said); err != nil {
		return nil, loginError("the claims from %s cannot be parsed", p.Name).Wrap(err)
	}
	enough := said.text("email") != "" && (len(p.Groups) == 0 || said.lookup(p.GroupsClaim) != nil)
	if enough && (said["email_verified"] != nil || said.verified(p)) || d.provider.UserInfoEndpoint() == "" {
		return said, nil
	}
	more, err := d.provider.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err != nil && enough { // a user who is already linked needs no verified address
		return said, nil
	}
	if err != nil {
		return nil, providerError(ctx, p.Name, err)
	}
	var also claims
	if err := more.Claims(&also); err != nil || more.Subject != id.Subject {
		return nil, loginError("%s returned claims for two different users", p.Name).
			Wrap(errors.Join(err, errors.New("userinfo has another subject")))
	}
	if said.text("email") != "" && !strings.EqualFold(said.text("email"), also.text("email")) {
		delete(also, "email_verified") // they vouch for another address
		delete(also, "xms_edov")
	}
	for name, value := range also { // map order does not matter
		if said[name] == nil {
			said[name] = value
		}
	}
	return said, nil
}

// user builds a User from the claims.
func (c claims) user(p *cluster.Provider, subject string) (*User, error) {
	if subject == "" || len(subject) > maxSubject || strings.ContainsFunc(subject, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return nil, loginError("%s did not identify you", p.Name)
	}
	who := &User{Subject: subject, Claimed: strings.ToLower(c.text("email")), Name: c.text("name"),
		Groups: c.groups(p.GroupsClaim)}
	if c.verified(p) {
		who.Email = who.Claimed
	}
	return who, nil
}

// verified reports whether the email address is verified. For Google, only Gmail and Workspace addresses count, because
// other addresses may have changed owners. Microsoft instead reports that the address is in a domain of the user's
// organization.
func (c claims) verified(p *cluster.Provider) bool {
	said := c.isTrue("email_verified") || c.isTrue("xms_edov")
	if p.Issuer == cluster.GoogleIssuer {
		return said && (c.text("hd") != "" || strings.HasSuffix(strings.ToLower(c.text("email")), "@gmail.com"))
	}
	return said || p.TrustEmail
}

// isTrue reports whether a claim is true, in any of the encodings that providers use.
func (c claims) isTrue(name string) bool {
	return c[name] == true || c[name] == "true" || c[name] == "1" || c[name] == 1.0
}

// isDistributed reports whether a claim is only referenced in _claim_names, as Microsoft does for more than 200 groups.
func (c claims) isDistributed(name string) bool {
	names, _ := c["_claim_names"].(map[string]any)
	return c.lookup(name) == nil && names[name] != nil
}

func (c claims) text(name string) string {
	s, _ := c[name].(string)
	return s
}

// lookup returns a claim by name. A dot selects a nested claim, as in Keycloak's realm_access.roles.
func (c claims) lookup(name string) any {
	if value, ok := c[name]; ok {
		return value
	}
	outer, inner, _ := strings.Cut(name, ".")
	if in, ok := c[outer].(map[string]any); ok {
		return claims(in).lookup(inner)
	}
	return nil
}

// groups returns the valid group names in a claim, sorted and without duplicates.
func (c claims) groups(name string) []string {
	var all []string
	switch value := c.lookup(name).(type) {
	case string:
		all = []string{value}
	case []any:
		for _, one := range value[:min(len(value), maxGroups)] {
			if group, ok := one.(string); ok {
				all = append(all, group)
			}
		}
	}
	all = slices.DeleteFunc(all, func(g string) bool { return cluster.ValidateLine("group", g) != nil })
	slices.Sort(all)
	return slices.Compact(all)
}

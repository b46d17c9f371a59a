package checklist

import (
	"paas/api"
	"paas/cluster"
)

func checkCertificates(st *cluster.State, certs Certificates) *api.ChecklistItem {
	if len(certs.Missing) > 0 {
		command := "paas settings set acme-email=EMAIL"
		if certs.ACME {
			command = "paas domains -a APP"
		}
		return open("there is no public certificate for "+list(certs.Missing), "browsers warn every visitor", command)
	}
	if !hasPublicDomain(st) {
		return nil
	}
	return done("no domain is waiting for a public certificate")
}

func hasPublicDomain(st *cluster.State) bool {
	for d := range st.Domains() {
		if !d.Host.Private() {
			return true
		}
	}
	return !st.Settings().Domain.Private()
}

func checkNotifications(st *cluster.State) *api.ChecklistItem {
	var names []cluster.TargetName
	for t := range st.AlertTargets() {
		if t.GetsAlerts() {
			names = append(names, t.Name)
		}
	}
	if len(names) > 0 {
		return done("alerts are sent to " + list(names))
	}
	return open("alerts have no notification channel", "a crash or a failed backup can go unnoticed",
		"paas alerts targets add chat --slack URL")
}

// checkOwners does not count a passkey as a second factor, because the password still works without it.
func checkOwners(st *cluster.State) *api.ChecklistItem {
	var passwordOnly []cluster.UserName
	canSignIn := false
	for u := range st.Users() {
		if u.Role != cluster.RoleOwner {
			continue
		}
		canSignIn = canSignIn || u.Password != "" || len(u.Passkeys) > 0 || u.Account != nil
		if u.Password != "" && u.Codes == nil {
			passwordOnly = append(passwordOnly, u.Name)
		}
	}
	const command = "paas open --dashboard"
	switch {
	case !canSignIn:
		return open("no owner has set up an account", "you are locked out when your token expires or is lost", command)
	case len(passwordOnly) > 0:
		return open("two-factor authentication is off for "+list(passwordOnly),
			"an owner's stolen password opens all apps and data", command)
	}
	return done("no owner can sign in to paas with only a password")
}
